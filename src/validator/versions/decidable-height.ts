import { type VotingEntry, votingRuleAt } from '../../network/membership/index.ts';
import { keepsTwoThirds, type VotingMember, type VotingSet } from '../../network/trust/index.ts';

/**
 * The height at which the last weights of a run can be certified. A new voting set counts only from the height after the next, which a short
 * run never reaches. For example, a run ends at 200, and the validators that replaced its voters vote from 300 on: then it is 300.
 * @param set the voting set of `height`; undefined if nobody here has it
 */
export function decidableHeight(
  height: number,
  voting: readonly VotingEntry[] | undefined,
  set: VotingSet | undefined,
  validators: readonly VotingMember[],
): number {
  const last = voting?.at(-1);
  if (last === undefined || last.set === '' || votingRuleAt(voting, height).kind !== 'set') return height;
  return set !== undefined && keepsTwoThirds(set, validators) ? height : Math.max(height, last.from);
}
