/**
 * Decides who evaluates a proposal, where that is expensive and gives all the same result. Pure. See ADR 113.
 *
 * More than a third of the weight always includes an honest voter. So the proposer and the next ones in its order evaluate, until they have
 * that much, and the others vote once these have. For example, three of eight equal voters evaluate.
 */
import { parseQuorum, type QuorumRules, weightOf } from './quorum.ts';

/** The wait for the checkers, in slots. */
const WAIT_SLOTS = { least: 0.5, most: 12 } as const;

export interface CheckingVoter {
  readonly peerId: string;
  readonly weight: number;
  /** Whether its vote for the proposal has been counted here. */
  readonly hasVoted: boolean;
  readonly isAbsent: boolean;
}

export interface CheckFacts {
  readonly self: string;
  readonly proposer: string;
  /** In the order of the proposers. */
  readonly voters: readonly CheckingVoter[];
  /** The weight of all that can vote. */
  readonly total: bigint;
  readonly rules: QuorumRules;
  /** Whether this validator has trained beyond the height. Until then, the version may be the last one. */
  readonly hasGoneOn: boolean;
  readonly isWaitOver: boolean;
}

/** `rely`: the proposal is judged without repeating the evaluation of the checkers. */
export type Duty = 'evaluate' | 'rely' | 'wait';

export function dutyOf(facts: CheckFacts): Duty {
  const { self, voters, hasGoneOn, isWaitOver } = facts;
  const voted = voters.filter(({ hasVoted }) => hasVoted);
  if (hasGoneOn && areEnough(voted, facts)) return 'rely';
  return isWaitOver || checkersOf(facts).some(({ peerId }) => peerId === self) ? 'evaluate' : 'wait';
}

/**
 * How long the checkers are waited for. They make the evaluation that the proposer has made, so its time says how long they need.
 * @param proposingMs from the opening of the height until the proposal arrived
 */
export const waitForCheckersMs = (proposingMs: number, slotMs: number): number =>
  Math.min(WAIT_SLOTS.most * slotMs, WAIT_SLOTS.least * slotMs + 2 * proposingMs);

/** All that are there, if they are not enough. */
function checkersOf(facts: CheckFacts): readonly CheckingVoter[] {
  const { proposer, voters } = facts;
  const first = voters.findIndex(({ peerId }) => peerId === proposer);
  const checkers: CheckingVoter[] = [];
  for (const voter of [...voters.slice(first), ...voters.slice(0, first)]) {
    if (areEnough(checkers, facts)) break;
    if (!voter.isAbsent || voter.peerId === proposer) checkers.push(voter);
  }
  return checkers;
}

/** Nobody relies on a proposer alone. A Model that asks for a larger quorum or for more voters gets more checkers too. */
function areEnough(checkers: readonly CheckingVoter[], { total, rules }: CheckFacts): boolean {
  const { numerator, denominator } = parseQuorum(rules.quorum);
  const weight = weightOf(checkers);
  // Two quorums have this share in common, so the Model is meant to withstand liars with less. With a quorum of 3/4, the share is
  // one half, and five of eight equal voters evaluate.
  const isAboveOverlap = weight * BigInt(denominator) > total * BigInt(2 * numerator - denominator);
  return 3n * weight > total && isAboveOverlap && checkers.length >= Math.max(2, rules.minimumVoters);
}
