/** Finds out whether versions wait for doppelganger protection. Pure. */
import { type AwaitedVoter, MAX_AWAITED_VOTERS } from '../../api/index.ts';
import type { Member } from '../../network/membership/index.ts';
import type { QuorumRules } from '../../network/trust/index.ts';
import { canCertify } from './absent-proposers.ts';

export interface Voters {
  /** With the weights that count in certificates. */
  readonly voters: readonly Pick<Member, 'peerId' | 'name' | 'owner' | 'weight' | 'factor'>[];
  readonly rules: QuorumRules;
  /** The age of the newest certified version, or 0. */
  readonly certified: number;
  /** See ModelReport.votesFrom. It is 0 for one that votes, and undefined for one that is silent. */
  readonly votesFrom: (peer: string) => number | undefined;
}

/** The voters that skip heights, if the others that are present cannot certify a version by themselves. */
export function awaitedVoters({ voters, rules, certified, votesFrom }: Voters): readonly AwaitedVoter[] {
  const present = voters.flatMap((voter) => {
    const from = votesFrom(voter.peerId);
    return from === undefined ? [] : { ...voter, from };
  });
  const voting = present.filter(({ from }) => from <= certified);
  if (canCertify(voting, voters, rules)) return [];
  return present
    .filter(({ from }) => from > certified)
    .slice(0, MAX_AWAITED_VOTERS)
    .map(({ name, owner, from }) => ({ name: owner ?? name, votesFrom: from }));
}
