/** A base on a volume, without a validator around it. */
import { cp, readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { realDisk, streamFile } from '../../../../src/lib/disk/index.ts';
import {
  encodeBase,
  extentsOf,
  layoutOfFiles,
  readBaseChunk,
  type WantedLayers,
} from '../../../../src/ml/downloads/index.ts';
import { claimSource } from '../../../../src/ml/pretrained/index.ts';
import { ChunkStore, cidOf, decodeManifest, manifestCid } from '../../../../src/network/chunks/index.ts';
import { HeldBase } from '../../../../src/validator/pretrained/held-base.ts';
import { folder } from '../fixtures.ts';

export const WEIGHTS = 'model.safetensors';

export const modelFolder = (family: string): string => join(import.meta.dirname, '../../ml/pretrained/models', family);

/** @param shared the store of another base */
export async function heldBase(source: string, shared?: ChunkStore) {
  const pin = await claimSource(source, { claimName: 'models' }).pin({ signal: new AbortController().signal });
  const layout = await layoutOfFiles(source, pin);
  const chunks = await Promise.all(extentsOf(layout).map((extents) => readBaseChunk(source, extents)));
  const block = encodeBase(
    layout,
    chunks.map((chunk) => cidOf(chunk)),
  );
  const base = { cid: manifestCid(block), manifest: decodeManifest(block), layout };
  const volume = await folder();
  const store = shared ?? (await ChunkStore.open(join(volume, 'chunks'), { cacheBytes: 0 }));
  onTestFinished(() => store.close());
  const options = { root: join(volume, 'base'), cache: join(volume, 'converted'), pin, store, disk: realDisk };
  const held = new HeldBase(options);
  const file = join(held.files, WEIGHTS);
  return {
    ...{ ...options, source, volume, base, chunks, held, file },
    /** Does what a validator does. @returns the chunks that it had to get */
    async hold(layers: WantedLayers = 'all'): Promise<readonly number[]> {
      const missing = await held.missing(base, layers);
      for (const index of missing) await store.put(chunks[index]!, undefined, { durable: false });
      await held.open(base, layers);
      return missing;
    },
    async copyFiles(): Promise<void> {
      for (const { path } of pin.files) await cp(join(source, path), join(held.files, path));
    },
    isIntact: async (): Promise<boolean> =>
      Buffer.concat(await Array.fromAsync(streamFile(file))).equals(await readFile(join(source, WEIGHTS))),
  };
}

/** The length of all files under a folder. */
export async function bytesUnder(root: string): Promise<number> {
  const all = await Promise.all((await readdir(root, { recursive: true })).map((name) => stat(join(root, name))));
  return all.reduce((sum, one) => sum + (one.isFile() ? one.size : 0), 0);
}

export async function flipByte(file: string, at: number): Promise<void> {
  const bytes = await readFile(file);
  bytes[at]! ^= 1;
  await writeFile(file, bytes, { flag: 'r+' });
}
