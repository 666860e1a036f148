import { expect, it } from 'vitest';
import { type OwnersRun, runOwners } from '../../../../bench/quality/owners.ts';
import { wasm } from '../../ml/learning/fleet.ts';

it('owners with few noisy rows serve a version that is better than what they reach alone', async () => {
  const runs: OwnersRun[] = [];
  // At this height, all have overfitted.
  for (const seed of [1, 2, 3])
    runs.push(await runOwners(await wasm(), { rows: 250, signal: 1, shift: 0 }, seed, 1, 1200));
  const sum = (of: keyof OwnersRun): number => runs.reduce((total, run) => total + run[of], 0);
  expect(sum('served')).toBeLessThan(sum('alone'));
  expect(sum('served')).toBeLessThan(sum('atHeights'));
});
