import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { readBaseChunk } from '../../src/ml/downloads/index.ts';
import { ChunkStore, type ChunkStoreOptions } from '../../src/network/chunks/index.ts';
import { inFolder, randomBlocks } from './blocks.ts';
import { type FigureName, type Row, row } from './figures.ts';
import type { Settings } from './measures.ts';

const CHUNK_BYTES = 1024 * 1024;

type Use = (store: ChunkStore) => Promise<unknown>;

/** The CPU time of all threads from opening a store to closing it. */
async function cpuSeconds(folder: string, options: ChunkStoreOptions, use: Use): Promise<number> {
  const before = process.cpuUsage();
  const store = await ChunkStore.open(folder, options);
  await use(store).finally(() => store.close());
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1e6;
}

/** Measures the check of a base after a start, in both of its forms, with stored checksums and without them. */
export function restart({ rounds, blocks: count, parent }: Settings): Promise<readonly Row[]> {
  const [blocks, secret] = [randomBlocks(count, CHUNK_BYTES), randomBytes(32)];
  const gigabytes = (count * CHUNK_BYTES) / 1e9;
  return inFolder(parent, async (folder) => {
    const measure = async (name: FigureName, fill: Use, check: Use): Promise<Row> => {
      const dir = join(folder, name);
      const [ours, bare]: [number[], number[]] = [[], []];
      await cpuSeconds(dir, { secret }, fill);
      for (let round = 0; round < rounds; round++) {
        ours.push((await cpuSeconds(dir, { secret }, check)) / gigabytes);
        bare.push((await cpuSeconds(dir, {}, check)) / gigabytes);
      }
      return row(name, 'CPU s/GB', 'the store without stored checksums', { ours, bare });
    };
    const put: Use = (store) => store.putAll(blocks);
    const link: Use = async (store) => {
      const memory = new Uint8Array(CHUNK_BYTES);
      for (const [index, { cid }] of blocks.entries()) {
        const extents = [{ path: 'weights', offset: index * CHUNK_BYTES, at: 0, bytes: CHUNK_BYTES }];
        await store.link(cid, { read: (into) => readBaseChunk(folder, extents, into) }, memory);
      }
    };
    const weights = blocks.map(({ bytes }) => bytes);
    await writeFile(join(folder, 'weights'), weights);
    return [
      await measure('restart_chunks_s_gb', put, (store) => store.verified),
      await measure('restart_whole_s_gb', link, link),
    ];
  });
}
