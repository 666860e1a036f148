import { expect, it, vi } from 'vitest';
import type { KnownBase } from '../../../../src/ml/downloads/index.ts';
import { cidOf, RAW } from '../../../../src/network/chunks/index.ts';
import { blockOfBase, downloadThrottle } from '../../../../src/validator/workers/downloads.ts';
import { VirtualTime } from '../../network/chunks/swarm/simulation.ts';

it('gives workers the chunks of the base, and no other block of the store', async () => {
  const [cid, chunk, upload] = [1, 2, 3].map((byte) => cidOf(Uint8Array.of(byte), RAW));
  const base = { cid, manifest: { chunks: [chunk] } } as unknown as KnownBase;
  const store = { getInto: async () => Uint8Array.of(2) };
  expect(await blockOfBase(base, chunk!, store)).toEqual(Uint8Array.of(2));
  expect(await blockOfBase(base, upload!, store)).toBeUndefined();
});

it('spaces downloads, and cancelled ones read nothing and delay nobody', async () => {
  const time = new VirtualTime();
  const throttle = downloadThrottle(time);
  const read = vi.fn(async () => new Uint8Array(2 ** 20));
  const [wanted, cancelled] = [new AbortController().signal, AbortSignal.abort()];
  await time.until(Promise.allSettled([wanted, cancelled, cancelled, wanted].map((signal) => throttle(read, signal))));
  expect(time.now()).toBe(32);
  expect(read).toHaveBeenCalledTimes(2);
});
