import { expect, it } from 'vitest';
import { exactVotingSet, Tally, type VotingSet } from '../../../../../src/network/trust/index.ts';
import { key, setVote } from '../fixtures.ts';

it('counts the votes of a height anew when an agreement replaces its voting set', () => {
  const setOf = (...voters: number[]) =>
    exactVotingSet(voters.map((n) => ({ stakeKey: key(n).publicKey, weight: 1 })))!;
  const [before, after] = [setOf(0, 1, 2), setOf(0, 1, 3)];
  const tally = new Tally(() => true);
  const vote = (n: number, set: VotingSet) => {
    const signed = setVote(key(n), set);
    tally.add(signed, 1);
    return tally.certifyInSet(signed.vote.age, signed.vote.version, set, { quorum: '1/1', minimumVoters: 1 });
  };
  vote(0, before);
  vote(1, before);
  expect([vote(3, after), vote(0, after)]).toEqual([undefined, undefined]);
  expect(vote(1, after)?.signatures).toHaveLength(3);
});
