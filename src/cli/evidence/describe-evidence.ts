/** Formats evidence as text and JSON. Pure. */
import { shortCid } from '../../api/index.ts';
import type { SaidConviction } from '../../client/evidence/ask-evidence.ts';
import type { AccusationLine } from '../../client/evidence/verdict.ts';
import { printable } from '../../client/pod/exchange.ts';
import { type Evidence, evidenceId, showEvidence, shownModelOf } from '../../network/trust/index.ts';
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
  const { voter, network, age } = a.vote;
  const validator = names?.validators.get(voter);
  return {
    id: evidenceId(evidence),
    reason: showEvidence(evidence).reason,
    network: printable(network),
    ...(validator === undefined ? {} : { validator }),
    publicKey: voter,
    model: shownModelOf(a.vote, (uid) => names?.models.get(uid) ?? printable(uid)),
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

/** A false claim or a forged answer, with the fields of `-o json`. `model` is the name, if the Model exists. */
export interface ConvictionLine extends AccusationLine {
  readonly validator?: string;
  /** Size of the proof; 0 if nobody keeps it. */
  readonly bytes: number;
  /** Pods that say they have checked it. */
  readonly checkedBy: readonly string[];
}

/** One line for each accusation, those that most validators have checked first. */
export function convictionLines(said: readonly SaidConviction[], names: Names): readonly ConvictionLine[] {
  const groups = Map.groupBy(said, (one) =>
    [one.id, one.reason, one.stakeKey, one.peerId, one.network, one.model].join(),
  );
  return [...groups.values()]
    .flatMap(([first, ...others]) => {
      if (first === undefined) return [];
      const { id, reason, network, peerId, stakeKey, model } = first;
      const validator = names.validators.get(stakeKey);
      return {
        ...{ id, reason, network, peerId, publicKey: stakeKey },
        ...(validator === undefined ? {} : { validator }),
        model: names.models.get(model) ?? printable(model),
        bytes: others.reduce((most, { bytes }) => Math.max(most, bytes), first.bytes),
        checkedBy: [...new Set([first, ...others].map(({ pod }) => pod))],
      };
    })
    .sort((a, b) => b.checkedBy.length - a.checkedBy.length);
}

export const convictionTable = (lines: readonly ConvictionLine[], asked: number, width: number): readonly string[] =>
  table(
    [
      { head: 'ID', cell: (line) => line.id },
      { head: 'VALIDATOR', cell: (line) => line.validator ?? `${line.publicKey.slice(0, 12)}…` },
      { head: 'REASON', cell: (line) => line.reason },
      { head: 'MODEL', cell: (line) => line.model },
      { head: 'CHECKED BY', cell: (line) => `${line.checkedBy.length} of ${asked}` },
    ],
    lines,
    width,
  );
