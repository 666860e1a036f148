/** Whether rejections keep a model from getting a version. Pure. */
import type { Member } from '../../network/membership/index.ts';
import type { RefusedPeer } from '../../network/overlay/index.ts';
import { isQuorum, type QuorumRules, weightOf } from '../../network/trust/index.ts';

/** After so many failed proposals, those who have not proposed yet are no longer awaited. Between two camps, some may never have to. */
const MANY_PROPOSALS = 8;

export interface Voter extends Pick<Member, 'peerId' | 'weight'> {
  readonly refuses: readonly Pick<RefusedPeer, 'peer' | 'versions' | 'height'>[];
}

/**
 * The voters whose proposals, from a height on, were rejected by so many that the rest is no quorum. So a minority can claim what it likes.
 * @returns for each of them, how many of its proposals have failed in that way
 */
function blockedProposers(voters: readonly Voter[], rules: QuorumRules, from: number): readonly number[] {
  const total = weightOf(voters);
  return voters.flatMap((proposer) => {
    const rejectionsBy = (voter: Voter): number =>
      voter.refuses.find(({ peer, height }) => peer === proposer.peerId && height >= from)?.versions ?? 0;
    const blocks = (times: number): boolean => {
      const rest = voters.filter((voter) => rejectionsBy(voter) < times);
      return !isQuorum({ weight: weightOf(rest), voters: rest.length }, total, rules);
    };
    const failed = voters.map(rejectionsBy).filter((times) => times > 0 && blocks(times));
    return failed.length === 0 ? [] : Math.max(...failed);
  });
}

/** One failed height is no deadlock, and neither is one bad proposer. @param certified the age of the newest certified version, or 0 */
export function isDeadlocked(voters: readonly Voter[], rules: QuorumRules, certified: number): boolean {
  const failed = blockedProposers(voters, rules, certified + 1);
  const proposals = failed.reduce((sum, times) => sum + times, 0);
  return failed.some((times) => times > 1) && (failed.length === voters.length || proposals >= MANY_PROPOSALS);
}
