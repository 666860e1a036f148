import type { PinnedFile, PretrainedPin } from '../../api/index.ts';
import { chunkLength, manifestCid } from '../../network/chunks/index.ts';
import { hasDigest, hashFor, PretrainedError, parseSafetensorsHeader } from '../pretrained/index.ts';
import { type FilePart, partsOfFiles } from './base-files.ts';
import { type BaseLayout, type Extent, encodeBase, extentsOf, type KnownBase, layoutOfHeaders } from './base-format.ts';

/** Chunks that are under way at a time. */
const READ_AHEAD = 4;

export interface CheckBaseOptions {
  /** Gives a chunk that matches its CID. It may use `memory` for it. */
  readonly chunkAt: (index: number, memory: Uint8Array) => Promise<Uint8Array>;
  /** From 0 to 1: where in the list of files to begin. Validators that begin at different ones ask different peers. */
  readonly start: number;
  /** @param done bytes of the files that were read */
  readonly onProgress: (done: number) => void;
}

/** A file that is not the pinned one, and its chunks. */
export interface Mismatch {
  readonly path: string;
  readonly chunks: readonly number[];
}

/**
 * Streams the files of a version against the pin, and writes nothing. Only one CID passes: padding and layout are checked too.
 * @param base with a layout that fills the pinned files
 * @returns undefined if the version is the base of the pin
 */
export async function checkBase(
  base: KnownBase,
  pin: PretrainedPin,
  { chunkAt, start, onProgress }: CheckBaseOptions,
): Promise<Mismatch | undefined> {
  const [files, extents] = [partsOfFiles(base.layout), extentsOf(base.layout)];
  const memory = Array.from({ length: READ_AHEAD }, () => new Uint8Array(base.layout.chunkBytes));
  let done = 0;
  const isPinned = async (file: PinnedFile, parts: readonly FilePart[]): Promise<boolean> => {
    const hash = hashFor(file);
    for await (const [{ index, at, bytes }, chunk] of readAhead(parts, chunkAt, memory)) {
      if (chunk.length !== chunkLength(base.manifest, index) || !isPaddedWithZeros(chunk, extents[index])) return false;
      hash.update(chunk.subarray(at, at + bytes));
      done += bytes;
      onProgress(done);
    }
    return hasDigest(hash, file);
  };
  for (const file of filesFrom(pin, start)) {
    const parts = files.get(file.path) ?? [];
    if (!(await isPinned(file, parts)))
      return { path: file.path, chunks: [...new Set(parts.map(({ index }) => index))] };
  }
  const read = async (path: string, from: number, length: number): Promise<Buffer> => {
    const parts = (files.get(path) ?? []).filter(({ offset }) => offset < from + length);
    const head = Buffer.alloc(from + length);
    for await (const [{ offset, at, bytes }, chunk] of readAhead(parts, chunkAt, memory))
      head.set(chunk.subarray(at, at + Math.min(bytes, head.length - offset)), offset);
    return head.subarray(from);
  };
  return (await hasOwnLayout(base, pin, read)) ? undefined : { path: 'A header', chunks: [...extents.keys()] };
}

/** The chunks in the order in which {@link checkBase} first reads them. It differs from theirs if a file has its tensors in another order. */
export function orderOfCheck(layout: BaseLayout, pin: PretrainedPin, start: number): readonly number[] {
  const files = partsOfFiles(layout);
  const parts = filesFrom(pin, start).flatMap(({ path }) => files.get(path) ?? []);
  return [...new Set(parts.map(({ index }) => index))];
}

function filesFrom({ files }: PretrainedPin, start: number): readonly PinnedFile[] {
  const first = Math.floor(start * files.length);
  return [...files.slice(first), ...files.slice(0, first)];
}

const isPaddedWithZeros = (chunk: Uint8Array, extents: readonly Extent[] = []): boolean =>
  extents.every(
    ({ path, at, bytes }) => path !== undefined || Buffer.alloc(bytes).equals(chunk.subarray(at, at + bytes)),
  );

/** Whether the manifest is the one that follows from the headers in its chunks. */
async function hasOwnLayout(
  { cid, manifest }: KnownBase,
  pin: PretrainedPin,
  read: (path: string, from: number, length: number) => Promise<Buffer>,
): Promise<boolean> {
  try {
    const layout = await layoutOfHeaders(pin, ({ path, bytes }) =>
      parseSafetensorsHeader(path, bytes, (from, length) => read(path, from, length)),
    );
    return layout.bytes === manifest.bytes && manifestCid(encodeBase(layout, manifest.chunks)).equals(cid);
  } catch (error) {
    if (error instanceof PretrainedError) return false;
    throw error;
  }
}

/** Each part with its chunk, which is valid until the next is asked for. */
async function* readAhead(
  parts: readonly FilePart[],
  chunkAt: CheckBaseOptions['chunkAt'],
  memory: readonly Uint8Array[],
): AsyncIterable<readonly [FilePart, Uint8Array]> {
  const rest = parts.values();
  const queue: { readonly part: FilePart; readonly into: Uint8Array; readonly chunk: Promise<Uint8Array> }[] = [];
  const ask = (into: Uint8Array): void => {
    const part = rest.next().value;
    if (part === undefined) return;
    const chunk = chunkAt(part.index, into);
    chunk.catch(() => undefined); // thrown in its turn
    queue.push({ part, into, chunk });
  };
  memory.forEach(ask);
  for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
    yield [next.part, await next.chunk];
    ask(next.into);
  }
}
