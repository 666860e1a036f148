import { readdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { realDisk, VolumeFullError } from '../../../../src/lib/disk/index.ts';
import { ChunkStore, cidOf } from '../../../../src/network/chunks/index.ts';
import { EmbeddingStore, setOf } from '../../../../src/validator/volume/embedding-store.ts';
import { folder } from '../fixtures.ts';

const [SHARED, LATER, OWN] = ['a', 'b', 'c'].map((digit) => digit.repeat(64)) as [string, string, string];
const KEYS = { shared: [SHARED, LATER], own: [OWN] };
const [OF_ALL, SECRET] = [Buffer.from('of all'), Buffer.from('secret')];

async function filled() {
  const root = await folder();
  const chunks = await ChunkStore.open(path.join(root, 'chunks'));
  onTestFinished(() => chunks.close());
  const files = path.join(root, 'embeddings');
  const open = () => EmbeddingStore.open(files, realDisk, chunks);
  const store = await open();
  await store.use('one', KEYS);
  await store.writeShared(SHARED, OF_ALL);
  await store.writeOwn(OWN, SECRET);
  return { store, chunks, files, open };
}

describe('the embeddings on a volume', () => {
  it('are there after a restart, and only shared ones are blocks that are offered', async () => {
    const { chunks, open } = await filled();
    const store = await open();
    expect(Buffer.concat([(await store.read(SHARED))!, (await store.read(OWN))!]).toString()).toBe('of allsecret');
    expect(await store.read(LATER)).toBeUndefined();
    const parts = [SHARED, LATER, OWN].map((key) => ({ key, bytes: 6 }));
    expect(await store.unwritten(parts)).toEqual([{ key: LATER, bytes: 6 }]);
    expect(store.sets()).toEqual([setOf(KEYS.shared)]);
    expect(store.blocksOf(setOf(KEYS.shared)).map(String)).toEqual([cidOf(OF_ALL).toString(), 'null']);
    expect(store.blocksOf(setOf(KEYS.own))).toEqual([]);
    expect([chunks.names(), store.inUse()]).toEqual([[cidOf(OF_ALL).toString()], [cidOf(OF_ALL).toString()]]);
  });

  it('count as missing if they are damaged', async () => {
    const { files, open } = await filled();
    for (const name of await readdir(files)) await writeFile(path.join(files, name), 'x'.repeat(40));
    const store = await open();
    expect([await store.read(SHARED), await store.read(OWN), store.sets()]).toEqual([undefined, undefined, []]);
  });

  it('are deleted when no model uses them', async () => {
    const { store, files } = await filled();
    await store.use('other', { shared: [SHARED], own: [] });
    await store.keepOnly(new Set(['other']));
    expect((await readdir(files)).sort()).toEqual([`${SHARED}.shared`, 'other.model']);
    await store.use('other', { shared: [LATER], own: [] });
    expect([await readdir(files), store.inUse()]).toEqual([['other.model'], []]);
  });

  it('are refused by a full volume, which keeps what it has', async () => {
    const { store, chunks } = await filled();
    chunks.maxBytes = 1;
    await expect(store.writeShared(LATER, SECRET)).rejects.toThrow(VolumeFullError);
    await expect(store.writeOwn(OWN, OF_ALL)).rejects.toThrow(VolumeFullError);
    expect([await store.hasShared(SHARED), await store.hasShared(LATER), store.inUse().length]).toEqual([
      true,
      false,
      1,
    ]);
    expect(Buffer.from((await store.read(OWN))!)).toEqual(SECRET);
  });
});
