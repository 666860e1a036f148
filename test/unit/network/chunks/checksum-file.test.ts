import { expect, it, onTestFinished, vi } from 'vitest';
import { ChecksumFile, MAX_UNSAVED_BYTES } from '../../../../src/network/chunks/checksum-file.ts';
import { Hasher } from '../../../../src/network/chunks/hasher.ts';
import { ChunkStore, cidOf } from '../../../../src/network/chunks/index.ts';
import { ManualClock, settled } from './manual-clock.ts';
import { VolatileDisk } from './volatile-disk.ts';

const [FILE, SIZE, HOUR_MS] = ['/chunks/checksums', 16 * 1024, 3_600_000];

function block(index: number) {
  const bytes = new Uint8Array(SIZE).fill(index);
  return { cid: cidOf(bytes), bytes, path: `/chunks/blocks/${cidOf(bytes)}` };
}

const link = (store: ChunkStore, index: number, bytes = block(index).bytes): Promise<void> =>
  store.link(block(index).cid, { read: async () => bytes }, new Uint8Array(SIZE));

/** The volume of a stopped store, with the blocks 0 to 2 in files, and the block 3 linked. */
async function volume() {
  const [disk, clock] = [new VolatileDisk(), new ManualClock()];
  const hashing = vi.spyOn(Hasher.prototype, 'matches');
  onTestFinished(() => hashing.mockRestore());
  /** Runs a store from its start to its end. */
  const run = async (act?: (store: ChunkStore) => Promise<unknown>, secret = 'identity') => {
    hashing.mockClear();
    const store = await ChunkStore.open('/chunks', { fs: disk, clock, secret: Buffer.from(secret) });
    expect(store.names()).toEqual([]);
    await store.verified;
    await act?.(store);
    await store.close();
    return { held: store.names().length, hashed: hashing.mock.calls.length };
  };
  await run(async (store) => {
    await store.putAll([0, 1, 2].map(block));
    await link(store, 3);
  });
  return { disk, clock, run };
}

it('a restart hashes neither files nor linked blocks', async () => {
  const { run } = await volume();
  expect(await run((store) => link(store, 3))).toEqual({ held: 4, hashed: 0 });
});

it.each([
  ['damaged', block(0).bytes.with(9, 1)],
  ['replaced by another block that has a checksum', block(2).bytes],
])('a block is not held if it was %s while the store was closed', async (_, bytes) => {
  const { disk, run } = await volume();
  await disk.unlink(block(2).path);
  disk.rot(block(0).path, bytes);
  expect(await run((store) => link(store, 3, bytes))).toEqual({ held: 1, hashed: 2 });
});

it.each<[string, (file: Uint8Array) => Uint8Array | undefined, number]>([
  ['missing', () => undefined, 3],
  ['torn', (file) => file.subarray(0, 20), 2],
  ['damaged', (file) => file.with(0, file[0]! ^ 1), 1],
])('if the file of checksums is %s, the blocks that it lacks are hashed once', async (_, change, hashed) => {
  const { disk, run } = await volume();
  const changed = change(await disk.readFile(FILE));
  if (changed === undefined) await disk.unlink(FILE);
  else disk.rot(FILE, changed);
  expect(await run()).toEqual({ held: 3, hashed });
  expect(await run()).toEqual({ held: 3, hashed: 0 });
});

it('checksums that were made with another secret do not count', async () => {
  const { run } = await volume();
  expect(await run(undefined, 'other')).toEqual({ held: 3, hashed: 3 });
});

it.each(['EIO', 'ENOSPC'] as const)('the store works if its checksums fail with %s', async (code) => {
  const { disk, run } = await volume();
  disk.fails = (_, path) => (path.endsWith('checksums') ? code : undefined);
  expect(await run()).toEqual({ held: 3, hashed: 3 });
});

it('a process that ends before it has linked a block passes its checksum on', async () => {
  const { run } = await volume();
  await run((store) => store.put(block(4).bytes));
  expect(await run((store) => link(store, 3))).toEqual({ held: 5, hashed: 0 });
});

it('the checksums of blocks that are gone leave the file', async () => {
  const { disk, clock, run } = await volume();
  await run(async (store) => {
    await store.delete(block(0).cid);
    await clock.pass(HOUR_MS);
    await store.put(block(4).bytes);
  });
  expect(await disk.readFile(FILE)).toHaveLength(3 * 16);
});

it('the regular check still hashes, and writes nothing', async () => {
  const { disk, clock, run } = await volume();
  const before = disk.done.length;
  const { hashed } = await run(async () => {
    await clock.pass(2.5 * HOUR_MS);
    expect(disk.done.slice(before).filter(({ step }) => step === 'write')).toEqual([]);
  });
  expect(hashed).toBe(6);
});

it('checksums are saved once many bytes were hashed, in case the process is killed', async () => {
  const { disk, clock } = await volume();
  new ChecksumFile({ disk, clock, dir: '/chunks', current: () => ['x'.repeat(16)] }).added(MAX_UNSAVED_BYTES);
  await settled();
  expect(await disk.readFile(FILE)).toHaveLength(16);
});
