import { expect, it } from 'vitest';
import { startWorker } from '../../../../src/lib/threads/index.ts';

it.each([false, true])('lets a worker that is terminated clean up (busy: %s)', async (isBusy) => {
  const cleanups = new Int32Array(new SharedArrayBuffer(4));
  const worker = startWorker(new URL('cleanup-worker.ts', import.meta.url), {
    name: 'cleanup',
    heapMb: 64,
    workerData: { cleanups, isBusy },
  });
  await new Promise((resolve) => worker.on('message', resolve));
  await worker.terminate();
  expect(cleanups[0]).toBe(1);
});
