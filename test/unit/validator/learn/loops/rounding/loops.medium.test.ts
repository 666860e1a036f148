import { describe, expect, it } from 'vitest';
import { simulate } from '../../../code/simulated-rounds.ts';
import { Bowl } from './bowl.ts';
import { CODE_LENGTH, LOOPS } from './loops.ts';

const BOWL = { seed: 1, rate: 1e-4, scales: [1e-4, 1, 1e5], outlier: 1 };

describe.each(Object.entries(LOOPS))('%s', (_, loop) => {
  it.each([
    ['small updates add up', BOWL],
    ['small weights learn beside large ones', { ...BOWL, rate: 0.05, outlier: 1e6 }],
  ])('%s', async (_, bowl) => {
    expect((await loop(bowl, 8)) / (await loop(bowl, 32))).toBeCloseTo(1, 1);
  });
});

it.each([false, true])('the last round of code is exact (open-ended: %s)', async (isOpenEnded) => {
  const members = [{ roundMs: () => 100 }, { roundMs: () => 100 }];
  const ended = await simulate({ seed: 1, members, rounds: 4, isOpenEnded, task: new Bowl(BOWL, CODE_LENGTH) });
  for (const { trained, rounded } of ended)
    expect({ trained, rounded }).toEqual({ trained: [1, 2, 3, 4], rounded: [2, 3] });
});
