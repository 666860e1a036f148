import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { expect, it } from 'vitest';

it('splits and partitions a million rows outside of the JavaScript heap', async () => {
  const resourceLimits = { maxOldGenerationSizeMb: 14, maxYoungGenerationSizeMb: 1 };
  const worker = new Worker(new URL('./many-rows.ts', import.meta.url), { workerData: 1_000_000, resourceLimits });
  expect(await once(worker, 'message')).toEqual([[999_800, 999_800, 999_800, 999_900]]);
});
