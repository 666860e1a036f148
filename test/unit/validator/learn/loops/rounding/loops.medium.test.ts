import { describe, expect, it } from 'vitest';
import { LOOPS } from './loops.ts';

const BOWL = { seed: 1, rate: 1e-4, scales: [1e-4, 1, 1e5], outlier: 1 };

describe.each(Object.entries(LOOPS))('%s', (_, loop) => {
  it.each([
    ['small updates add up', BOWL],
    ['small weights learn beside large ones', { ...BOWL, rate: 0.05, outlier: 1e6 }],
  ])('%s', async (_, bowl) => {
    expect((await loop(bowl, 8)) / (await loop(bowl, 32))).toBeCloseTo(1, 1);
  });
});
