/**
 * The folder that a version is pulled into. It is filled under a temporary name that includes the version, and renamed when
 * it is complete. So an interrupted pull can continue, and there is never an incomplete model under the final name.
 */
import { createHash } from 'node:crypto';
import { closeSync, createReadStream, existsSync, openSync } from 'node:fs';
import { mkdir, open, readFile, rename, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { errorCode, realDisk, syncFolder, writeAtSync } from '../../lib/disk/index.ts';
import { noteGarbage } from '../../lib/threads/index.ts';
import { chunksOfFiles, weightFilesOf } from '../../ml/learning/index.ts';
import { chunkLength, type GetChunk, type Manifest, matches } from '../../network/chunks/index.ts';

/** A file that is added when all chunks are there. */
export interface PulledFile {
  readonly name: string;
  /** Each piece of a stream lasts only until the next is asked for. */
  readonly content: string | Uint8Array | AsyncIterable<Uint8Array>;
}

export const wholeContent = async (content: PulledFile['content']): Promise<Buffer> =>
  typeof content === 'string' || content instanceof Uint8Array
    ? Buffer.from(content)
    : Buffer.concat(await Array.fromAsync(content, (piece) => Buffer.from(piece)));

/** Splits a version's bytes into weight files of at most 4 MiB, as the TensorFlow.js converter does, at chunk boundaries. */
export class Shards {
  /** File names in order. */
  readonly names: readonly string[];
  readonly #manifest: Manifest;
  readonly #bytes: number;

  constructor(manifest: Manifest) {
    this.#manifest = manifest;
    const { names, bytes } = weightFilesOf(manifest);
    this.names = names;
    this.#bytes = bytes;
  }

  /** File and offset of a chunk. */
  locate(chunk: number): { readonly file: string; readonly offset: number; readonly bytes: number } {
    const start = chunk * this.#manifest.chunkBytes;
    const file = this.names[Math.floor(start / this.#bytes)] ?? '';
    return { file, offset: start % this.#bytes, bytes: chunkLength(this.#manifest, chunk) };
  }

  /** Size of the n-th file in bytes. */
  sizeOf(n: number): number {
    return Math.max(0, Math.min(this.#bytes, this.#manifest.bytes - n * this.#bytes));
  }
}

/** A folder that is being filled. */
export class PulledFolder {
  /** Path of the temporary folder. */
  readonly part: string;
  /** Chunks that were missing when it was opened. */
  readonly missing: readonly number[];
  readonly #out: string;
  readonly #shards: Shards;

  private constructor(out: string, part: string, shards: Shards, missing: readonly number[]) {
    this.#out = out;
    this.part = part;
    this.#shards = shards;
    this.missing = missing;
  }

  /** Opens the temporary folder beside `out`. Checks and reuses the chunks of an interrupted pull of this version. */
  static async open(out: string, version: string, manifest: Manifest): Promise<PulledFolder> {
    const part = `${out}.${version.slice(-12)}.part`;
    const shards = new Shards(manifest);
    await mkdir(part, { recursive: true });
    for (const name of shards.names) await (await open(join(part, name), 'a')).close();
    return new PulledFolder(out, part, shards, await missingIn(part, manifest));
  }

  /** Writes a chunk. The caller has checked its bytes. */
  async write(chunk: number, bytes: Uint8Array): Promise<void> {
    const { file, offset } = this.#shards.locate(chunk);
    // Three trips to the thread pool would take longer than the write.
    const shard = openSync(join(this.part, file), 'r+');
    try {
      writeAtSync(shard, bytes, offset);
    } finally {
      closeSync(shard);
    }
  }

  /** Adds the remaining files, syncs everything to disk, and renames the folder to its final name. */
  async finish(files: readonly PulledFile[]): Promise<void> {
    for (const [n, name] of this.#shards.names.entries()) {
      const shard = await open(join(this.part, name), 'r+');
      try {
        await shard.truncate(this.#shards.sizeOf(n));
        await shard.sync();
      } finally {
        await shard.close();
      }
    }
    // Not through `realDisk`, whose files only their owner can read: a model is often served by another user.
    for (const { name, content } of files) await writeFile(join(this.part, name), content, { flush: true });
    await syncFolder(realDisk, this.part);
    await rename(this.part, this.#out);
    await syncFolder(realDisk, dirname(this.#out));
  }
}

/** What exists at the path of the folder. */
export type FolderState =
  | { readonly is: 'nothing' }
  | { readonly is: 'other'; readonly what: string }
  | { readonly is: 'pulled'; readonly version: string };

/** Checks what exists at the path before anything is downloaded. @param note file that every pulled folder has */
export async function inspectFolder(out: string, note: string): Promise<FolderState> {
  try {
    if (!(await stat(out)).isDirectory()) return { is: 'other', what: 'it is not a folder' };
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return { is: 'nothing' };
    throw error;
  }
  try {
    const { version } = JSON.parse(await readFile(join(out, note), 'utf8')) as { version?: { cid?: unknown } };
    if (typeof version?.cid === 'string') return { is: 'pulled', version: version.cid };
  } catch {
    // Missing or not written by `murmur pull`: reported below.
  }
  return { is: 'other', what: `it has no ${note}` };
}

/** Chunks of a version that are missing or damaged in a folder. */
export async function missingIn(folder: string, manifest: Manifest): Promise<readonly number[]> {
  const read = chunksInFolder(folder, manifest);
  const missing: number[] = [];
  for (const [chunk, cid] of manifest.chunks.entries()) {
    const found = await read(cid, chunk);
    if (found === undefined || !matches(cid, found)) missing.push(chunk);
  }
  return missing;
}

/** The chunks in a folder, unchecked. Those of a file that is missing or too short lack bytes. */
export const chunksInFolder = (folder: string, manifest: Manifest): GetChunk =>
  chunksOfFiles(manifest, (name, maxBytes) => readStart(join(folder, name), maxBytes));

/** Adds files to a complete folder, in order. Each appears under its name only when it is whole. */
export async function addFiles(folder: string, files: readonly PulledFile[]): Promise<void> {
  for (const { name, content } of files) {
    await writeFile(join(folder, `${name}.part`), content, { flush: true });
    await rename(join(folder, `${name}.part`), join(folder, name));
  }
  await syncFolder(realDisk, folder);
}

/** A file that was not that of the version, and its new name. */
export interface ReplacedFile {
  readonly name: string;
  readonly keptAs: string;
}

/**
 * Writes the files that a complete folder lacks or has with another content. The other content may be the user's work, so it is kept.
 * @param make is called again for the writing, since a stream can be read only once
 */
export async function restoreFiles(
  folder: string,
  make: () => Promise<readonly PulledFile[]>,
): Promise<readonly ReplacedFile[]> {
  const isThere = (name: string): boolean => existsSync(join(folder, name));
  const replaced: ReplacedFile[] = [];
  const files = await make();
  const present = files.filter(({ name }) => isThere(name));
  for (const { name, content } of present) {
    const found = await hashOf(createReadStream(join(folder, name)));
    if (found === (await hashOf(content))) continue;
    const keptAs = `${name}.${found.slice(0, 8)}.old`;
    await rename(join(folder, name), join(folder, keptAs));
    replaced.push({ name, keptAs });
  }
  if (files.every(({ name }) => isThere(name))) return replaced;
  const lacking = (present.length > 0 ? await make() : files).filter(({ name }) => !isThere(name));
  await addFiles(folder, lacking);
  return replaced;
}

export const replacedText = ({ name, keptAs }: ReplacedFile): string =>
  `${name} was damaged, edited, or written by another release. It was written again, and what it had is now in ${keptAs}.`;

async function hashOf(content: PulledFile['content']): Promise<string> {
  const hash = createHash('sha256');
  const pieces = typeof content === 'string' || content instanceof Uint8Array ? [content] : content;
  for await (const piece of pieces) hash.update(piece);
  return hash.digest('hex');
}

async function readStart(path: string, maxBytes: number): Promise<Uint8Array> {
  try {
    await using file = await open(path, 'r');
    // The files of a new folder are empty.
    const length = Math.min(maxBytes, (await file.stat()).size);
    const { buffer, bytesRead } = await file.read(new Uint8Array(length), 0, length, 0);
    noteGarbage(length);
    return buffer.subarray(0, bytesRead);
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return new Uint8Array();
    throw error;
  }
}
