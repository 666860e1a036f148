import { describe, expect, it } from 'vitest';
import { effortUntil, looksUntil } from '../../../bench/learning/curve.ts';
import { cheapestPace } from '../../../bench/learning/speedup/tune.ts';

describe('a learning curve', () => {
  const curve = [0.5, 0.25, 0.75, 0.125].map((error, nth) => ({ batches: 10 * (nth + 1), seconds: nth + 1, error }));

  it('reaches an error between the first two points around it', async () => {
    expect(await effortUntil(0.375, curve)).toEqual({ batches: 15, seconds: 1.5 });
  });

  it('takes endlessly long for an error that it does not reach', async () => {
    expect((await effortUntil(0.1, curve)).batches).toBe(Number.POSITIVE_INFINITY);
  });

  it('has a point for each of the first updates, fewer later, and one for the last', () => {
    expect(looksUntil(3)).toEqual([1, 2, 3]);
    expect(looksUntil(26).slice(-4)).toEqual([21, 23, 25, 26]);
  });
});

describe('the search for a pace', () => {
  it('finds the cheapest one, and tries none twice', async () => {
    const tried: string[] = [];
    const best = await cheapestPace({ learningRate: 0.05, momentum: 0.95 }, async ({ learningRate, momentum }) => {
      tried.push(`${learningRate} ${momentum}`);
      return Math.abs(learningRate - 0.4) + Math.abs(momentum - 0.7);
    });
    expect(best).toEqual({ learningRate: 0.4, momentum: 0.7 });
    expect(tried).toEqual([...new Set(tried)]);
  });
});
