import type { PretrainedPin } from '../../api/index.ts';
import { noteGarbage } from '../../lib/threads/index.ts';
import { digestMismatch, PretrainedError, type PretrainedSource } from '../pretrained/index.ts';
import type { FilePart } from './base-files.ts';
import { type BaseLayout, type Extent, extentsOf } from './base-format.ts';

/** A chunk with parts from several places waits in memory for the last one. Such chunks take at most this much. */
const MAX_WAITING_BYTES = 128 * 2 ** 20;

/** The bytes `[from, to)` of a file, and the chunks that they go into. */
interface Range {
  readonly path: string;
  readonly from: number;
  to: number;
  readonly parts: FilePart[];
}

type Chunk = readonly [index: number, extents: readonly Extent[]];

export interface ReadChunksOptions {
  readonly source: PretrainedSource;
  readonly pin: PretrainedPin;
  readonly layout: BaseLayout;
  readonly signal: AbortSignal;
  readonly onReceived: (bytes: number) => void;
}

/**
 * Downloads chunks of a base, unchecked. They come in the order of the files, which needs the fewest requests.
 * @param spare where the caller puts chunks that it no longer uses. Their memory is used again
 * @throws PretrainedError, or the signal's reason
 */
export async function* readChunks(
  indexes: readonly number[],
  options: ReadChunksOptions,
  spare: Uint8Array[] = [],
): AsyncIterable<readonly [index: number, bytes: Uint8Array]> {
  const extents = extentsOf(options.layout);
  const chunks = indexes.map((index): Chunk => [index, extents[index] ?? []]);
  const waiting = new Map<number, { readonly bytes: Uint8Array; missing: number }>();
  const zeros = (length: number): Uint8Array => {
    const used = spare.pop();
    return used?.length === length ? used.fill(0) : new Uint8Array(length);
  };
  const begin = (all: readonly Extent[] = []) => ({
    bytes: zeros(lengthOf(all)),
    missing: lengthOf(all.filter(({ path }) => path !== undefined)),
  });
  for (const range of batchesOf(chunks, options.layout.chunkBytes).flatMap(rangesOf)) {
    let [next, done] = [0, 0];
    for await (let rest of readRange(range, options)) {
      for (let part = range.parts[next]; part !== undefined && rest.length > 0; part = range.parts[next]) {
        const chunk = waiting.get(part.index) ?? begin(extents[part.index]);
        waiting.set(part.index, chunk);
        const length = Math.min(rest.length, part.bytes - done);
        chunk.bytes.set(rest.subarray(0, length), part.at + done);
        chunk.missing -= length;
        rest = rest.subarray(length);
        done += length;
        if (done === part.bytes) [next, done] = [next + 1, 0];
        if (chunk.missing > 0) continue;
        waiting.delete(part.index);
        yield [part.index, chunk.bytes];
      }
    }
  }
}

const lengthOf = (extents: readonly Extent[]): number => extents.reduce((sum, { bytes }) => sum + bytes, 0);

function batchesOf(chunks: readonly Chunk[], chunkBytes: number): readonly (readonly Chunk[])[] {
  let scattered = 0;
  const batches = Map.groupBy(chunks, (chunk) => {
    if (rangesOf([chunk]).length > 1) scattered += chunkBytes;
    return Math.floor(scattered / MAX_WAITING_BYTES);
  });
  return [...batches.values()];
}

function rangesOf(chunks: readonly Chunk[]): readonly Range[] {
  const all = chunks.flatMap(([index, extents]) => extents.map((extent) => ({ ...extent, index })));
  const ranges: Range[] = [];
  for (const [path, parts] of Map.groupBy(all, (part) => part.path)) {
    if (path === undefined) continue;
    let last: Range | undefined;
    for (const part of parts.sort((a, b) => a.offset - b.offset)) {
      if (last?.to !== part.offset) {
        last = { path, from: part.offset, to: part.offset, parts: [] };
        ranges.push(last);
      }
      last.parts.push(part);
      last.to += part.bytes;
    }
  }
  return ranges;
}

async function* readRange(
  { path, from, to }: Range,
  { source, pin, signal, onReceived }: ReadChunksOptions,
): AsyncIterable<Uint8Array> {
  for (let at = from; ; ) {
    const before = at;
    try {
      for await (const sent of source.read(pin, path, at, signal, to)) {
        const part = sent.subarray(0, to - at);
        at += part.length;
        onReceived(part.length);
        yield part;
        if (at === to) return;
        noteGarbage(part.length);
      }
    } catch (error) {
      // A connection that has brought something is worth another one at once.
      if (!(error instanceof PretrainedError) || at === before) throw error;
    }
    if (at === before) throw digestMismatch(path, source.name);
  }
}
