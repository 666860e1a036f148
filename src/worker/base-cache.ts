/** Gets the files of a pretrained base from the host, and keeps them for later runs. */
import { constants, mkdir, open, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { CID } from 'multiformats/cid';
import type { Architecture, PretrainedPin } from '../api/index.ts';
import { MalformedError } from '../lib/codec/index.ts';
import { BLOCK_BYTES, inBlocks, namesIn } from '../lib/disk/index.ts';
import { noteGarbage } from '../lib/threads/index.ts';
import {
  type Extent,
  encodeBase,
  extentsOf,
  type KnownBase,
  layoutOfFiles,
  layoutOfManifest,
  readBaseChunk,
} from '../ml/downloads/index.ts';
import { convertedBytes, removeUnfinished } from '../ml/graph/index.ts';
import type { BaseModel } from '../ml/learning/index.ts';
import { checkPin, EMBEDDING_TABLE } from '../ml/pretrained/index.ts';
import { decodeManifest, manifestCid, matches, parseBlockCid } from '../network/chunks/index.ts';
import { type CacheOptions, reserve } from './cache-space.ts';

/** As many as a host allows. */
const PARALLEL_CHUNKS = 4;
/** For the folders themselves. */
const FOLDER_BYTES = 16 * BLOCK_BYTES;

export interface BaseOptions extends CacheOptions {
  readonly cid: string;
  readonly pin: PretrainedPin;
  readonly pretrained: Architecture['pretrained'];
  /** Fetches a block, and checks it against its CID. */
  readonly fetch: (cid: CID) => Promise<Uint8Array>;
  /** Called after each chunk that had to be fetched. */
  readonly onProgress: (bytes: number, total: number) => void;
  readonly signal: AbortSignal;
}

export interface CachedBase {
  readonly base: BaseModel;
  release(): Promise<void>;
}

/**
 * Hashes every chunk in the files, and fetches those that differ. That one step downloads, resumes and repairs. Workers can take it at
 * the same time, since the CID determines each byte that they write.
 * @throws WorkerError, MalformedError, PretrainedError, and the errors of `fetch` and the disk
 */
export async function openBase(options: BaseOptions): Promise<CachedBase> {
  const { cid, pin, pretrained } = options;
  const known = await fetchManifest(options);
  const form = (pretrained?.lora?.quantizedBase && pretrained.quantize) || 'float32';
  const base = { cid, folder: join(options.folder, cid), cache: join(options.folder, `${cid}.${form}`) };
  const { isShared, release } = await reserve([cid, `${cid}.${form}`], bytesOf(known, pin, form), options);
  try {
    for (const { path, bytes } of pin.files) await setSize(join(base.folder, path), bytes);
    const hasChanged = await fill(base.folder, known, options);
    // The space for conversions was computed from the manifest, but they follow the headers of the files.
    if (!manifestCid(encodeBase(await layoutOfFiles(base.folder, pin), known.manifest.chunks)).equals(known.cid))
      throw mismatch();
    if (isShared) return { base, release };
    await removeUnfinished(base.cache);
    // They may have been converted from damaged weights.
    if (hasChanged) for (const name of await namesIn(options.disk, base.cache)) await rm(join(base.cache, name));
    return { base, release };
  } catch (error) {
    await release();
    throw error;
  }
}

const mismatch = (): Error => new MalformedError('a base', 'its manifest does not describe its files');

async function fetchManifest({ cid: name, pin, fetch }: BaseOptions): Promise<KnownBase> {
  checkPin(pin);
  const cid = parseBlockCid(name);
  if (cid === undefined) throw new MalformedError('a base', 'it has no valid CID');
  const manifest = decodeManifest(await fetch(cid));
  const layout = layoutOfManifest(manifest, pin);
  if (layout === undefined || !pin.files.every(({ path }) => layout.pieces.some((piece) => piece.name === path)))
    throw mismatch();
  return { cid, manifest, layout };
}

/** The files, and the copies of their weights in the form that is trained on. */
function bytesOf({ layout }: KnownBase, pin: PretrainedPin, form: string): number {
  const converted = layout.pieces.map(({ dtype, ...piece }) => {
    if (dtype !== 'float32' && dtype !== 'float16' && dtype !== 'bfloat16') return 0;
    const name = piece.name.slice(piece.name.indexOf(':') + 1);
    return convertedBytes({ ...piece, name, dtype }, { [form]: true, isTable: EMBEDDING_TABLE.test(name) });
  });
  return [...pin.files.map(({ bytes }) => inBlocks(bytes)), ...converted].reduce((a, b) => a + b, FOLDER_BYTES);
}

async function setSize(path: string, bytes: number): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  await using file = await open(path, constants.O_RDWR | constants.O_CREAT, 0o600);
  if ((await file.stat()).size !== bytes) await file.truncate(bytes);
}

/** @returns whether a chunk was missing or damaged */
async function fill(folder: string, { manifest, layout }: KnownBase, options: BaseOptions): Promise<boolean> {
  const all = extentsOf(layout);
  const queue = manifest.chunks.entries();
  const errors: unknown[] = [];
  let [done, hasChanged] = [0, false];
  const work = async (): Promise<void> => {
    const memory = new Uint8Array(layout.chunkBytes);
    for (const [index, cid] of queue) {
      options.signal.throwIfAborted();
      if (errors.length > 0) return;
      const extents = all[index] ?? [];
      const found = await readBaseChunk(folder, extents, memory);
      if (!matches(cid, found)) {
        const chunk = await options.fetch(cid);
        if (chunk.length !== found.length) throw mismatch();
        await writeChunk(folder, extents, chunk);
        noteGarbage(chunk.length);
        hasChanged = true;
        options.onProgress(done + found.length, layout.bytes);
      }
      done += found.length;
    }
  };
  await Promise.all(Array.from({ length: PARALLEL_CHUNKS }, () => work().catch((error) => errors.push(error))));
  if (errors.length > 0) throw errors[0];
  return hasChanged;
}

/** It is not synced, since the next start checks it again. */
async function writeChunk(folder: string, extents: readonly Extent[], chunk: Uint8Array): Promise<void> {
  for (const { path, offset, at, bytes } of extents) {
    if (path === undefined) continue;
    await using file = await open(join(folder, path), 'r+');
    for (let done = 0; done < bytes; )
      done += (await file.write(chunk, at + done, bytes - done, offset + done)).bytesWritten;
  }
}
