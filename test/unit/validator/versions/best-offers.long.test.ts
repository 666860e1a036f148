import { expect, it } from 'vitest';
import { runOwners } from '../../../../bench/quality/owners.ts';
import { wasm } from '../../learning/fleet.ts';

it('owners with few noisy rows serve a version that is better than what they reach alone', async () => {
  const { served, alone, atHeights } = await runOwners(await wasm(), { rows: 250, signal: 1, shift: 0 }, 1, 3);
  expect(served).toBeLessThan(alone);
  expect(served).toBeLessThan(atHeights);
});
