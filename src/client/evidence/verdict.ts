/** What `murmur evidence verify` says about a false claim or a forged answer. Pure. */
import { type Accusation, type AccusationReason, accusedBy, type Finding } from '../../audit/index.ts';
import { type CommandError, failed, usageError } from '../errors.ts';
import { printable } from '../pod/exchange.ts';

/** The outcome of computing again. */
export interface Verdict {
  readonly finding: Finding;
  /** Part of a sentence. */
  readonly why: string;
  /** What to do if it is undecided. */
  readonly fix?: string | undefined;
}

const AGAIN = 'Get the evidence again with murmur evidence get, and use the release that the validators run.';

/** The texts may quote the evidence, so they are sanitised. */
export const undecided = (why: string, fix = AGAIN): Verdict => ({
  finding: 'undecided',
  why: printable(why).replace(/\.$/, ''),
  fix: printable(fix),
});

/** Whom an accusation is against, with the fields of `-o json`. */
export interface AccusationLine {
  readonly id: string;
  readonly reason: AccusationReason;
  readonly network: string;
  readonly peerId: string;
  readonly publicKey: string;
  /** uid of the Model. */
  readonly model: string;
}

export function accusationLine(accusation: Accusation, id: string): AccusationLine {
  const { network, peerId, stakeKey, model } = accusedBy(accusation);
  return { id, reason: accusation.reason, network, peerId, publicKey: stakeKey, model: printable(model) };
}

const SIGNED: Readonly<Record<AccusationReason, string>> = {
  FalseClaim: 'a false claim',
  ForgedAnswer: 'a forged answer',
};

const sentence = (text: string): string => `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;

/** Only the identity key signs, so the stake key is no more than a name here. */
export const provenText = ({ reason, peerId, publicKey, network, model }: AccusationLine, why: string): string =>
  [
    `The evidence is valid: this peer has signed ${SIGNED[reason]}. ${sentence(why)}`,
    `peer id    ${peerId}`,
    `stake key  ${publicKey}`,
    `network    ${network}`,
    `model      ${model}`,
    'It counts against the stake key only if a validator has both keys: murmur key list',
  ].join('\n');

/** Exit code 1 if the file proves nothing, and 2 if other input is needed to decide. */
export const errorOf = (file: string, { finding, why, fix }: Verdict): CommandError =>
  finding === 'refuted'
    ? failed(`${file} proves nothing: ${why}.`, 'Do not hold it against the validator.')
    : usageError(`${file} cannot be checked here. ${sentence(why)}`, fix);
