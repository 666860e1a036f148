import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { startWorker, Thread } from '../../../../src/lib/threads/index.ts';

test('each converted tensor starts the deadline of a load anew', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'heartbeat-'));
  await writeFile(join(folder.path, 'weights'), new Uint8Array(6));
  const after = vi.fn(() => () => {});
  const worker = startWorker(new URL('./converting-worker.ts', import.meta.url), { name: 'converting', heapMb: 256 });
  const thread = new Thread<string>(worker, { clock: { after }, stoppedError: (what) => new Error(what) });
  onTestFinished(() => thread.close());

  await thread.call(folder.path, { silenceMs: 1000 });

  expect(after).toHaveBeenCalledTimes(1 + 3);
});
