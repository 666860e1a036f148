import { describe, expect, test } from 'vitest';
import { seeded } from '../../../../../src/lib/base/random.ts';
import { Fleet, MODEL, RULES } from './fleet.ts';

/** Each validator is away until its second, and its run ends at height 100 then. @returns the age of the certificate of each */
async function certifiedAges(fleet: Fleet, dead: number[], endsAt: readonly number[]): Promise<readonly unknown[]> {
  for (let second = 0; second < Math.max(...endsAt) + 300; second += 2) {
    dead.splice(0, dead.length, ...[...endsAt.keys()].filter((index) => endsAt[index]! > second));
    for (const { certifier } of fleet.alive) certifier.conclude(MODEL, 100);
    await fleet.seconds(2);
  }
  return fleet.validators.map(({ certifier }) => certifier.latest(MODEL)?.age);
}

function endingAt(endsAt: readonly number[]): Promise<readonly unknown[]> {
  const dead: number[] = [];
  return certifiedAges(new Fleet({ count: endsAt.length, dead }), dead, endsAt);
}

describe('the last weights of a run', () => {
  test('are certified at the last height if all validators end together', async () => {
    expect(await endingAt([0, 0, 0, 0])).toEqual([100, 100, 100, 100]);
  });

  test.each([[[0, 60]], [[60, 0]], [[0, 3600]]])('take the next height after a split vote: %j', async (endsAt) => {
    expect(await endingAt(endsAt)).toEqual([200, 200]);
  });

  test.each([1, 2, 3, 4])('are certified in whatever order validators end: seed %i', async (seed) => {
    const random = seeded(seed);
    const ages = await endingAt(Array.from({ length: 4 }, () => Math.floor(random() * 600)));
    expect(ages[0]).toBeGreaterThan(0);
    expect(new Set(ages).size).toBe(1);
  });

  test.each([
    [400, 400],
    [Number.POSITIVE_INFINITY, undefined],
  ])('take a limited number of heights if a key refuses those below %d', async (lowest, expected) => {
    const fleet = new Fleet({
      count: 2,
      change: (index, { sign }) => ({
        sign: (vote) =>
          index === 0 && vote.age < lowest
            ? Promise.reject(Object.assign(new Error('refused'), { code: 'DoubleVote' }))
            : sign(vote),
      }),
    });
    expect(await certifiedAges(fleet, [], [300, 300])).toEqual([expected, expected]);
    expect(fleet.validators[1]!.certifier.votedAge(MODEL)).toBe(expected ?? 900);
  });
});

test('a needed voter that skips four heights delays the last version by four turns for each', async () => {
  const fleet = new Fleet({
    count: 3,
    change: (index, { sign }) => ({
      rules: () => ({ ...RULES, quorum: '1/1' }),
      sign: (vote) =>
        index === 0 && vote.age < 500
          ? Promise.reject(Object.assign(new Error('refused'), { code: 'DoubleVote' }))
          : sign(vote),
    }),
  });
  const latest = () => fleet.validators[0]!.certifier.latest(MODEL);
  while (latest() === undefined && fleet.time < 600_000) {
    for (const { certifier } of fleet.validators) certifier.conclude(MODEL, 100);
    await fleet.seconds(1);
  }
  expect(latest()?.age).toBe(500);
  expect(fleet.time).toBeGreaterThanOrEqual(160_000);
  expect(fleet.time).toBeLessThanOrEqual(200_000);
});
