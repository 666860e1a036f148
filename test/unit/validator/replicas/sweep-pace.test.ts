import { expect, test } from 'vitest';
import { sweepPace } from '../../../../src/validator/replicas/sweep-pace.ts';

test.each([
  [0.5, 60],
  [15, 4],
  [140, 2],
])('a store of %d GiB is swept at once, and %d times in 60 turns', (gibibytes, sweeps) => {
  const turns = Array.from({ length: 60 }, sweepPace({ usedBytes: gibibytes * 2 ** 30 }));

  expect(turns[0]).toBe(true);
  expect(turns.filter(Boolean)).toHaveLength(sweeps);
});
