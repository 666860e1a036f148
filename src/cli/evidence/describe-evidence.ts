/** Formats evidence as text and JSON. Pure. */
import { shortCid } from '../../api/index.ts';
import { type Evidence, evidenceId, showEvidence } from '../../trust/index.ts';
import { printable } from '../pod/exchange.ts';
import { table } from '../render/table.ts';

/** One double vote, with the fields of `-o json`. */
export interface EvidenceLine {
  readonly id: string;
  readonly reason: 'DoubleVote';
  /** `namespace/network` */
  readonly network: string;
  /** Name of the ValidatorNode with this stake key, if there is one. */
  readonly validator?: string;
  readonly publicKey: string;
  /** Name of the Model, or its uid if it does not exist any more. */
  readonly model: string;
  readonly height: number;
  readonly versions: readonly string[];
}

/** Names of validators by stake key, and of models by uid. */
export interface Names {
  readonly validators: ReadonlyMap<string, string>;
  readonly models: ReadonlyMap<string, string>;
}

/** The strings in a vote come from its signer, so they are sanitised. */
export function evidenceLine(evidence: Evidence, names?: Names): EvidenceLine {
  const { a, b } = evidence;
  const { voter, network, model, age } = a.vote;
  const validator = names?.validators.get(voter);
  return {
    id: evidenceId(evidence),
    reason: showEvidence(evidence).reason,
    network: printable(network),
    ...(validator === undefined ? {} : { validator }),
    publicKey: voter,
    model: names?.models.get(model) ?? printable(model),
    height: age,
    versions: [a.vote.version, b.vote.version],
  };
}

export const evidenceTable = (lines: readonly EvidenceLine[], width: number): readonly string[] =>
  table(
    [
      { head: 'ID', cell: (line) => line.id },
      { head: 'VALIDATOR', cell: (line) => line.validator ?? `${line.publicKey.slice(0, 12)}…` },
      { head: 'REASON', cell: (line) => line.reason },
      { head: 'MODEL', cell: (line) => line.model },
      { head: 'HEIGHT', cell: (line) => String(line.height) },
      { head: 'VERSIONS', cell: (line) => line.versions.map(shortCid).join(' ') },
    ],
    lines,
    width,
  );

/** What valid evidence proves. */
export const verdictText = ({ publicKey, network, model, height, versions }: EvidenceLine): string =>
  [
    'The evidence is valid: both votes are signed with the same stake key, for the same height and different versions.',
    `stake key  ${publicKey}`,
    `network    ${network}`,
    `model      ${model}`,
    `height     ${height}`,
    ...versions.map((version, nth) => `version ${nth + 1}  ${version}`),
  ].join('\n');
