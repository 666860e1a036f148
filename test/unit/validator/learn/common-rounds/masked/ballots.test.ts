import { describe, expect, it } from 'vitest';
import { ballotOf, countOf } from '../../../../../../src/validator/learn/loops/common-rounds/masked/ballots.ts';
import { WIDE } from '../../../../../../src/validator/learn/loops/common-rounds/masked/rings.ts';

type Votes = readonly (boolean | undefined)[];

function count(voters: number, added: Votes, subtracted: Votes = []): number | undefined {
  const total = ballotOf(undefined, voters);
  for (const vote of added) WIDE(total, ballotOf(vote, voters), 1);
  for (const vote of subtracted) WIDE(total, ballotOf(vote, voters), -1);
  return countOf(total, voters);
}

describe('a sum of ballots', () => {
  it.each([3, 4, 9, 64])('tells how many of %i say yes', (voters) => {
    const counts = [0, 1, 2, voters - 1, voters];
    const votesWith = (yes: number): Votes => Array.from({ length: voters }, (_, at) => at < yes);
    expect(counts.map((yes) => count(voters, [...votesWith(yes), undefined]))).toEqual(counts);
  });

  it.each<[string, Votes, Votes]>([
    ['no vote', [], []],
    ['two votes', [true, true], []],
    ['both answers', [true, false], []],
    ['a yes in place of the no of another', [true, true], [false]],
    ['a no in place of the yes of another', [false, false], [true]],
  ])('is refused if one voter gives %s', (_, added, subtracted) => {
    for (let attempt = 0; attempt < 20; attempt++)
      expect(count(4, [true, true, false, ...added], subtracted)).toBeUndefined();
  });
});
