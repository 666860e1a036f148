import { expect, it, vi } from 'vitest';
import { collectGarbage } from '../../../../../src/ml/learning/thread/free-memory.ts';

const MEBIBYTE = 1024 * 1024;

it('frees large arrays that are no longer used, if the model is large', async () => {
  const before = process.memoryUsage().arrayBuffers;
  const take = (): number => new Float32Array(8 * MEBIBYTE).length;
  expect(take()).toBeGreaterThan(0);
  collectGarbage(MEBIBYTE);
  expect(process.memoryUsage().arrayBuffers - before).toBeGreaterThan(30 * MEBIBYTE);
  collectGarbage(64 * MEBIBYTE);
  // The memory is given back by another thread.
  await vi.waitFor(() => expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(MEBIBYTE));
});
