import { mkdir, open, readdir, readFile, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { systemClock } from '../../../src/lib/base/index.ts';
import { realDisk } from '../../../src/lib/disk/index.ts';
import { cidOf } from '../../../src/network/chunks/index.ts';
import { type BaseOptions, openBase } from '../../../src/worker/base-cache.ts';
import { type CacheOptions, reserve } from '../../../src/worker/cache-space.ts';
import { scratch, servedBase } from './fixtures.ts';

const MIB = 2 ** 20;
const llama = await servedBase('llama');
const diskWith = (freeBytes: number) => ({ ...realDisk, space: async () => ({ freeBytes, totalBytes: freeBytes }) });
const cacheIn = (folder: string): CacheOptions => ({
  folder,
  maxBytes: 3 * MIB,
  clock: systemClock,
  disk: diskWith(2 ** 40),
});

/** @returns the number of chunks that were fetched */
async function download(folder: string, changes: Partial<BaseOptions> = {}, base = llama): Promise<number> {
  let chunks = 0;
  const { release } = await openBase({
    ...{ ...cacheIn(folder), ...base, pretrained: undefined, signal: new AbortController().signal },
    fetch: async (cid) => base.blocks.get(`${cid}`)!,
    onProgress: () => chunks++,
    ...changes,
  });
  await release();
  return chunks;
}

async function expectIntact(folder: string): Promise<void> {
  for (const { path } of llama.pin.files)
    expect((await readFile(join(folder, llama.cid, path))).equals(await readFile(join(llama.source, path)))).toBe(true);
}

describe('a base', () => {
  it('is not downloaded again after two workers have got it at the same time', async () => {
    const folder = await scratch();
    await Promise.all([download(folder), download(folder)]);
    await expectIntact(folder);
    expect(await download(folder)).toBe(0);
  });

  it('is resumed after a lost connection', async () => {
    const folder = await scratch();
    let blocks = 0;
    const fetch: BaseOptions['fetch'] = async (cid) =>
      ++blocks > 6 ? Promise.reject(new Error('reset')) : llama.blocks.get(`${cid}`)!;
    await expect(download(folder, { fetch })).rejects.toThrow('reset');
    expect(await download(folder)).toBe(llama.blocks.size - 6);
    await expectIntact(folder);
  });

  it('is repaired, and loses what was converted from the damaged weights', async () => {
    const folder = await scratch();
    await download(folder);
    const converted = join(folder, `${llama.cid}.float32`);
    await writeFile(join(converted, 'tensor.float32'), '');
    await utimes(converted, 1, 1);
    await using file = await open(join(folder, llama.cid, 'model.safetensors'), 'r+');
    await file.write('x', 7);
    expect(await download(folder)).toBe(1);
    await expectIntact(folder);
    expect(await readdir(converted)).toEqual([]);
  });

  const withFile = (path: string) => ({ pin: { files: [...llama.pin.files, { path, bytes: 0, digest: '' }] } });
  it.each([
    ['a path that leaves its folder', withFile('../other'), 'not a plain path'],
    ['a file that its manifest lacks', withFile('other'), 'does not describe its files'],
    ['a path as its CID', { cid: '../other' }, 'no valid CID'],
    ['more bytes than --disk', { maxBytes: 1000 }, 'but the limit is'],
    ['more bytes than are free', { disk: diskWith(MIB) }, 'does not have'],
  ])('with %s is refused before anything is written', async (_, changes, message) => {
    const folder = await scratch();
    await expect(download(folder, changes)).rejects.toThrow(message);
    expect(await readdir(folder)).toEqual([]);
  });

  it('is refused if its manifest hides the tensors that would be converted', async () => {
    const forged = await servedBase('llama', (layout) => ({
      ...layout,
      pieces: layout.pieces.map((piece) => ({ ...piece, dtype: 'uint8', shape: [piece.bytes] })),
    }));
    await expect(download(await scratch(), {}, forged)).rejects.toThrow('does not describe its files');
  });
});

describe('a full cache', () => {
  const [old = '', recent = '', next = ''] = [1, 2, 3].map((byte) => `${cidOf(Uint8Array.of(byte))}`);
  async function filled(): Promise<CacheOptions> {
    const folder = await scratch();
    for (const [time, name] of ['photos', old, recent].entries()) {
      await mkdir(join(folder, name));
      await writeFile(join(folder, name, 'file'), Buffer.alloc(MIB, 1));
      await utimes(join(folder, name), time, time);
    }
    return cacheIn(folder);
  }

  it('loses the base that was used least recently, and nothing else', async () => {
    const cache = await filled();
    await (await reserve([next], MIB, cache)).release();
    expect((await readdir(cache.folder)).sort()).toEqual(['photos', recent, next].sort());
  });

  it('keeps a base while another worker uses it', async () => {
    const cache = await filled();
    const other = await reserve([old], MIB, cache);
    await expect(reserve([next], 3 * MIB, cache)).rejects.toThrow('other workers use');
    await other.release();
    await (await reserve([next], 3 * MIB, cache)).release();
    expect(await readdir(cache.folder)).not.toContain(old);
  });
});
