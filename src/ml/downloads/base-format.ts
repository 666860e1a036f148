import { createHash } from 'node:crypto';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import type { CID } from 'multiformats/cid';
import { z } from 'zod';
import type { BaseVersion, PretrainedPin } from '../../api/index.ts';
import { ifMissing } from '../../lib/disk/index.ts';
import {
  BASE_OWNER,
  cidOf,
  encodeManifest,
  MAX_CHUNK_BYTES,
  MAX_TENSORS,
  type Manifest,
  manifestCid,
  merkleRoot,
} from '../../network/chunks/index.ts';
import {
  filesBytes,
  PretrainedError,
  readSafetensorsHeader,
  type SafetensorsEntry,
  type SizedFiles,
} from '../pretrained/index.ts';

// The format of a base version; see docs/pretrained/storage.md. All validators must compute the same CID, so nothing here may change.

export { BASE_OWNER };

const MIN_CHUNK_BYTES = 4096;
/** Chunks are the smallest that give at most this many, up to the largest size. */
const TARGET_CHUNKS = 256;
/** Larger models have larger chunks, so that a report has a bit for each, also with the padding of layers. */
const MAX_FILE_CHUNKS = 31 * 1024;
const MAX_LAYERS = 256;
const MAX_NAME_LENGTH = 256;
const EMPTY_SHA256 = createHash('sha256').digest('hex');
const PADDING = ':padding:';

type Tensor = Extract<Manifest, { v: 2 }>['tensors'][number];
const DTYPES: Partial<Record<SafetensorsEntry['dtype'], Tensor['dtype']>> = {
  ...{ F32: 'float32', F16: 'float16', BF16: 'bfloat16' },
  ...{ I64: 'int64', I32: 'int32', I8: 'int8', U8: 'uint8' },
};

/** A part of the byte stream. It is named `<file>`, `<file>:<tensor>` or `:padding:<layer>`. */
interface Piece extends Tensor {
  /** Position in its file. */
  readonly offset: number;
}

/** How the files of a model are put into one stream of bytes. */
export interface BaseLayout {
  readonly chunkBytes: number;
  readonly bytes: number;
  readonly pieces: readonly Piece[];
  readonly layerStarts: readonly number[];
}

/** The bytes `[at, at + bytes)` of a chunk, which are at `offset` in a file, or else zeros. */
export interface Extent {
  readonly path: string | undefined;
  readonly offset: number;
  readonly at: number;
  readonly bytes: number;
}

/** A base version whose manifest is known. */
export interface KnownBase {
  readonly cid: CID;
  readonly manifest: Manifest;
  readonly layout: BaseLayout;
}

const raw = (name: string, bytes: number, offset = 0): Piece => ({
  name,
  dtype: 'uint8',
  shape: [bytes],
  bytes,
  offset,
});
const pathOf = ({ name }: Piece): string | undefined => (name.startsWith(PADDING) ? undefined : name.split(':')[0]);
const lengthOf = (pieces: readonly Piece[]): number => pieces.reduce((sum, { bytes }) => sum + bytes, 0);

function chunkBytesOf(pin: SizedFiles): number {
  const sizeFor = (chunks: number): number =>
    2 ** (32 - Math.clz32(Math.max(1, Math.ceil(filesBytes(pin) / chunks)) - 1));
  return Math.max(MIN_CHUNK_BYTES, Math.min(MAX_CHUNK_BYTES, sizeFor(TARGET_CHUNKS)), sizeFor(MAX_FILE_CHUNKS));
}

/** Small files, headers and embeddings, then the layers, each from the start of a chunk, then the rest. @throws PretrainedError */
export async function layoutOfHeaders(
  pin: SizedFiles,
  headerOf: (file: SizedFiles['files'][number]) => Promise<readonly SafetensorsEntry[]>,
): Promise<BaseLayout> {
  const pieces: Piece[] = [];
  const layers = new Map<number, Piece[]>();
  const rest: Piece[] = [];
  for (const { path, bytes } of pin.files) {
    const entries = path.endsWith('.safetensors') ? await headerOf({ path, bytes }) : [];
    pieces.push(raw(path, entries[0]?.offset ?? bytes));
    for (const entry of entries) {
      const dtype = DTYPES[entry.dtype];
      const piece = {
        ...raw(`${path}:${entry.name}`, entry.bytes, entry.offset),
        ...(dtype && { dtype, shape: entry.shape }),
      };
      const layer = Number(/(?:^|\.)(?:layers?|blocks?|h)\.(\d{1,3})\./.exec(entry.name)?.[1] ?? MAX_LAYERS);
      if (layer >= MAX_LAYERS) (/embed|wte|wpe/.test(entry.name) ? pieces : rest).push(piece);
      else if (layers.get(layer)?.push(piece) === undefined) layers.set(layer, [piece]);
    }
  }
  const chunkBytes = chunkBytesOf(pin);
  const layerStarts: number[] = [];
  for (const [layer, ofLayer] of [...layers].sort(([a], [b]) => a - b)) {
    const end = lengthOf(pieces);
    const start = Math.ceil(end / chunkBytes);
    if (start * chunkBytes > end) pieces.push(raw(`${PADDING}${layer}`, start * chunkBytes - end));
    layerStarts.push(start);
    for (const piece of ofLayer) pieces.push(piece);
  }
  const all = [...pieces, ...rest];
  if (all.length > MAX_TENSORS || all.some(({ name }) => name.length > MAX_NAME_LENGTH)) {
    throw new PretrainedError(
      'PretrainedUnsupported',
      `The model has more than ${MAX_TENSORS} tensors, or names of more than ${MAX_NAME_LENGTH} characters. Use another model.`,
    );
  }
  return { chunkBytes, bytes: lengthOf(all), pieces: all, layerStarts };
}

/** @throws PretrainedError */
export const layoutOfFiles = (folder: string, pin: SizedFiles): Promise<BaseLayout> =>
  layoutOfHeaders(pin, ({ path }) => readSafetensorsHeader(join(folder, path)));

/** The manifest block of a base version. */
export function encodeBase({ chunkBytes, bytes, pieces, layerStarts }: BaseLayout, chunks: readonly CID[]): Uint8Array {
  return encodeManifest({
    v: 2,
    model: BASE_OWNER,
    network: BASE_OWNER,
    age: 0,
    updates: 0,
    description: { offsets: pieces.map(({ offset }) => offset), layerStarts },
    sha256: { spec: EMPTY_SHA256, data: EMPTY_SHA256, validation: EMPTY_SHA256 },
    tensors: pieces.map(({ offset, ...tensor }) => tensor),
    chunkBytes,
    bytes,
    chunks,
    merkleRoot: merkleRoot(chunks),
  });
}

const counts = z.array(z.int().min(0));
const description = z.object({ offsets: counts, layerStarts: counts.max(MAX_LAYERS) });

/** The layout in an untrusted manifest. Undefined unless it fills exactly the pinned files, with no more padding than layers need. */
export function layoutOfManifest(manifest: Manifest, pin: PretrainedPin): BaseLayout | undefined {
  const { data } = description.safeParse(manifest.v === 2 ? manifest.description : undefined);
  const { chunkBytes, bytes, tensors } = manifest;
  if (data === undefined || chunkBytes !== chunkBytesOf(pin)) return undefined;
  const pieces = tensors.map((tensor, i) => ({ ...tensor, offset: data.offsets[i] ?? 0 }));
  const ends = new Map(pin.files.map(({ path }) => [path, 0]));
  for (const piece of pieces.toSorted((a, b) => a.offset - b.offset || a.bytes - b.bytes)) {
    const path = pathOf(piece);
    if (path === undefined) continue;
    if (ends.get(path) !== piece.offset) return undefined;
    ends.set(path, piece.offset + piece.bytes);
  }
  const { layerStarts } = data;
  const isExact = pin.files.every((file) => ends.get(file.path) === file.bytes);
  const isTight = bytes - filesBytes(pin) <= layerStarts.length * chunkBytes;
  return isExact && isTight ? { chunkBytes, bytes, pieces, layerStarts } : undefined;
}

/** The parts of each chunk. */
export function extentsOf({ chunkBytes, bytes, pieces }: BaseLayout): readonly (readonly Extent[])[] {
  const chunks = Array.from({ length: Math.ceil(bytes / chunkBytes) }, (): Extent[] => []);
  let position = 0;
  for (const piece of pieces) {
    for (let done = 0; done < piece.bytes; ) {
      const at = position % chunkBytes;
      const length = Math.min(piece.bytes - done, chunkBytes - at);
      chunks[(position - at) / chunkBytes]?.push({
        path: pathOf(piece),
        offset: piece.offset + done,
        at,
        bytes: length,
      });
      done += length;
      position += length;
    }
  }
  return chunks;
}

export const versionOf = ({ cid, manifest, layout }: KnownBase): BaseVersion => ({
  cid: cid.toString(),
  bytes: manifest.bytes,
  chunks: manifest.chunks.length,
  layerStarts: [...layout.layerStarts],
});

/** The CID of the version that validators make of these files. Reads all of them. @throws PretrainedError */
export async function cidOfFiles(folder: string, pin: SizedFiles, signal: AbortSignal): Promise<string> {
  const layout = await layoutOfFiles(folder, pin);
  const memory = new Uint8Array(layout.chunkBytes);
  const chunks = [];
  for (const extents of extentsOf(layout)) {
    signal.throwIfAborted();
    chunks.push(cidOf(await readBaseChunk(folder, extents, memory)));
  }
  return manifestCid(encodeBase(layout, chunks)).toString();
}

/** Reads a chunk of a base from its files. What is missing reads as zeros. */
export async function readBaseChunk(
  folder: string,
  extents: readonly Extent[],
  memory?: Uint8Array,
): Promise<Uint8Array> {
  const length = extents.reduce((sum, { bytes }) => sum + bytes, 0);
  const chunk = memory?.subarray(0, length).fill(0) ?? new Uint8Array(length);
  for (const { path, offset, at, bytes } of extents) {
    if (path === undefined) continue;
    await using handle = await open(join(folder, path)).catch(ifMissing);
    await handle?.read(chunk, at, bytes, offset);
  }
  return chunk;
}
