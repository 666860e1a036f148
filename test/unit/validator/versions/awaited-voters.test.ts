import { expect, it } from 'vitest';
import { awaitedVoters } from '../../../../src/validator/versions/awaited-voters.ts';

/** Of four voters, three are a quorum. Version 2000 is certified. */
function awaitedWith(said: Record<string, number | undefined>) {
  const voters = ['a', 'b', 'c', 'd'].map((name) => ({ peerId: name, name, weight: 1 }));
  const all: typeof said = { a: 0, b: 0, c: 0, d: 0, ...said };
  const rules = { quorum: '2/3', minimumVoters: 1 };
  return awaitedVoters({ voters, rules, certified: 2000, votesFrom: (peer) => all[peer] });
}

it('names a voter that skips heights only if the others that are present have no quorum', () => {
  expect(awaitedWith({ d: 4000 })).toEqual([]);
  expect(awaitedWith({ c: undefined, d: 4000 })).toEqual([{ name: 'd', votesFrom: 4000 }]);
});

it('does not name one whose height is certified by now', () => {
  expect(awaitedWith({ c: undefined, d: 2000 })).toEqual([]);
});
