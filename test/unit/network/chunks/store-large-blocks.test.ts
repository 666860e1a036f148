import { truncate, writeFile } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { Hasher } from '../../../../src/network/chunks/hasher.ts';
import { ChunkStore, cidOf, WrongBytesError } from '../../../../src/network/chunks/index.ts';
import { folder } from './fixtures.ts';
import { ManualClock } from './manual-clock.ts';

const SIZE = 64 * 1024;
const block = (value: number) => {
  const bytes = new Uint8Array(9 + SIZE).subarray(9).fill(value); // as in a frame
  return { cid: cidOf(bytes), bytes };
};
const { cid, bytes } = block(1);

async function opened(dir: string, inlineHashBytesPerSecond = Number.POSITIVE_INFINITY) {
  const store = await ChunkStore.open(dir, { inlineHashBytesPerSecond });
  onTestFinished(() => store.close());
  return store;
}

describe('a large block', () => {
  it('is read into the memory of the caller, and is not hashed again', async () => {
    const store = await opened(await folder());
    const lent = bytes.slice();
    await store.putVerified(cid, lent, { cache: false });
    lent.fill(9);
    const hashing = vi.spyOn(Hasher.prototype, 'matches');
    onTestFinished(() => hashing.mockRestore());
    const memory = new Uint8Array(SIZE + 100);
    const read = await store.getInto(cid, memory);
    expect(read?.buffer).toBe(memory.buffer);
    expect(Buffer.compare(read!, bytes)).toBe(0);
    expect(Buffer.compare((await store.getInto(cid, new Uint8Array(10)))!, bytes)).toBe(0);
    memory.fill(9);
    expect(Buffer.compare((await store.get(cid))!, bytes)).toBe(0);
    expect(hashing).not.toHaveBeenCalled();
  });

  it.each([
    ['a changed bit', (path: string) => writeFile(path, bytes.with(SIZE - 1, 3))],
    ['a missing end', (path: string) => truncate(path, SIZE - 1)],
  ])('is removed when its file has %s', async (_, damage) => {
    const dir = await folder();
    const store = await opened(dir);
    const onLost = vi.fn();
    store.listen({ onLost });
    for (const read of [() => store.getInto(cid, bytes.slice()), () => store.get(cid)]) {
      await store.putVerified(cid, bytes, { cache: false });
      await damage(`${dir}/blocks/${cid}`);
      expect(await read()).toBeUndefined();
    }
    expect(onLost.mock.calls.map(([, why]) => why)).toEqual(['corrupt', 'corrupt']);
  });

  it('is not returned when its bytes were changed between the check and the write', async () => {
    const store = await opened(await folder());
    const lent = bytes.slice();
    const putting = store.putVerified(cid, lent, { cache: false });
    lent.fill(9);
    await putting;
    expect(await store.get(cid)).toBeUndefined();
  });

  it('is checked by a thread as well', async () => {
    const store = await opened(await folder(), 0);
    const puts = [1, 2, 3, 4, 5, 6].map((value) =>
      store.putVerified(block(value).cid, block(value === 3 ? 9 : value).bytes),
    );
    const outcomes = await Promise.allSettled(puts);
    expect(outcomes.map((one) => one.status === 'rejected' && one.reason instanceof WrongBytesError)).toEqual([
      false,
      false,
      true,
      false,
      false,
      false,
    ]);
    expect(store.names()).toHaveLength(5);
  });
});

describe('the hasher', () => {
  it.each([
    [1, false],
    [2, true],
  ])('of a store with %i cores uses a thread: %s', async (cores, usesThread) => {
    const parallelism = vi.spyOn(os, 'availableParallelism').mockReturnValue(cores);
    const hashing = vi.spyOn(Hasher.prototype, 'matches');
    syncBuiltinESMExports();
    onTestFinished(() => {
      for (const spy of [parallelism, hashing]) spy.mockRestore();
      syncBuiltinESMExports();
    });
    const store = await ChunkStore.open(await folder(), { clock: new ManualClock() });
    const puts = Array.from({ length: 2 ** 24 / SIZE + 1 }, () => store.putVerified(cid, bytes, { durable: false }));
    const answers = hashing.mock.results.map(({ value }) => value);
    await Promise.all([store.close(), ...puts]);
    expect(answers.some((answer) => answer instanceof Promise)).toBe(usesThread);
  });

  it('uses a thread above its rate, until that is idle or closed', async () => {
    const clock = new ManualClock();
    const hasher = new Hasher(clock, 2 * SIZE);
    const three = () => [bytes, bytes, block(2).bytes].map((some) => hasher.matches(cid, some));
    const first = three();
    expect(first).toEqual([true, true, expect.any(Promise)]);
    expect(await first[2]).toBe(false);
    await clock.pass(2000);
    const second = [...three(), ...three()];
    expect(second.slice(0, 3)).toEqual([true, true, expect.any(Promise)]);
    await hasher.close();
    expect(await Promise.all(second)).toEqual([true, true, false, true, true, false]);
    expect(three()).toEqual([true, true, false]);
  });
});
