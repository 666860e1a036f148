/** The verdict on a false claim or a forged answer. Pure. */
import { type Accusation, type AccusationReason, accusedBy, type Finding } from '../../network/audit/index.ts';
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
