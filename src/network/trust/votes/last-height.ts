/**
 * The height at which the last weights of a run are certified. Pure.
 *
 * While a model trains, a height that fails is followed by the next. After the last update no age opens one, so a failed height would leave the
 * run without its version. For example, a validator gets its data late and ends a minute after the other. Each has then voted for its own
 * proposal, and neither may vote for that height again.
 */
import type { ModelRules } from './certifier-options.ts';
import type { ModelState } from './heights.ts';

/** A run uses at most this many heights above its last one, which limits what a faulty peer can add to the number of its version. */
export const SPARE_HEIGHTS = 8;

/**
 * The age that the last weights count as having. A validator may propose heights up to its age, and vote on one more.
 *
 * For example, `everyAge` is 100, the run has ended at the height 100, and our vote there has given no certificate.
 * - The votes were split: we take the age 200, and propose that height in our turn.
 * - Votes are only missing: we keep the age 100, and wait for them.
 * - A peer proposes at 300: we take the age 200. We may vote on 300, but not propose it.
 * @param first the height at which the run has ended
 */
export function finalAge(state: ModelState, first: number, voter: string, { everyAge }: ModelRules): number {
  const { votedAge, latest, heights } = state;
  const hasFailed = votedAge >= first && first > (latest?.age ?? 0) && !heights.has(votedAge);
  if (!hasFailed) return first;
  const own = needsAnotherVote(state, voter) ? votedAge + everyAge : votedAge;
  const highest = Math.max(votedAge, ...heights.keys());
  // One height below that of a peer's proposal, a validator votes on it, and makes no proposal of its own that would split the votes again.
  const age = highest > votedAge ? highest - everyAge : own;
  return Math.min(age, first + SPARE_HEIGHTS * everyAge);
}

/** A height that has failed only because too few were there is not left. Those that come later would never catch up. */
function needsAnotherVote({ tally, votedAge, lateVoteAt }: ModelState, self: string): boolean {
  const votes = tally.allVotes(votedAge);
  const wasRefused = !votes.some(({ voter }) => voter === self);
  const isSplit = new Set(votes.map(({ version }) => version)).size > 1;
  return wasRefused || isSplit || lateVoteAt === votedAge;
}
