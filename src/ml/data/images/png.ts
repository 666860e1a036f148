import { inflateSync } from 'node:zlib';
import { PNG } from 'pngjs';
import { errorMessage } from '../../../lib/base/index.ts';
import { fromData, type SafeText, safe } from '../safe-text.ts';
import type { ImageHeader, Picture } from './picture.ts';
import { isOutOfMemory, UnreadableImageError } from './unreadable.ts';

const SIGNATURE = Buffer.from([0x89, 0x50, 0x4e, 0x47, 0x0d, 0x0a, 0x1a, 0x0a]);
/** Signature and first chunk. */
const HEADER_BYTES = 29;
/** Bytes for length, name and checksum of a chunk. */
const CHUNK_OVERHEAD = 12;
const PIXEL_CHUNKS = new Set(['IHDR', 'PLTE', 'tRNS', 'IDAT', 'IEND']);
/** pngjs makes objects for each chunk, and for each colour of a palette. A usual file of 32 MiB has up to 4,096 chunks. */
const MAX_PARTS = 100_000;
/** The lines that libvips holds while it scales an image down. */
const HELD_LINES = 1024;
/** Samples per pixel, by colour type. */
const SAMPLES: Readonly<Record<number, number>> = { 0: 1, 2: 3, 3: 1, 4: 2, 6: 4 };
/** The seven Adam7 passes of an interlaced image: first column, first row, and the steps between columns and rows. */
const PASSES = [
  [0, 0, 8, 8],
  [4, 0, 8, 8],
  [0, 4, 4, 8],
  [2, 0, 4, 4],
  [0, 2, 2, 4],
  [1, 0, 2, 2],
  [0, 1, 1, 2],
] as const;

/** Whether a file starts like a PNG. */
export const isPng = (bytes: Buffer): boolean => bytes.subarray(0, SIGNATURE.length).equals(SIGNATURE);

/** Reads size and colours of a PNG. @throws UnreadableImageError if the header is incomplete, or it has too many chunks */
export function pngHeader(bytes: Buffer, name: SafeText): ImageHeader {
  if (bytes.length < HEADER_BYTES) {
    throw new UnreadableImageError('DataTruncated', safe`${name} is incomplete. Copy it again.`);
  }
  const is16Bit = bytes[24] === 16;
  const isInterlaced = bytes[28] !== 0;
  const [width, height] = [bytes.readUInt32BE(16), bytes.readUInt32BE(20)];
  const lines = Math.min(height, HELD_LINES) + (isInterlaced ? height : 0);
  checkChunks(bytes, name);
  return {
    format: 'PNG',
    width,
    height,
    isGrey: bytes[25] === 0 || bytes[25] === 4,
    is16Bit,
    heldBytes: bytes.length + lines * width * (is16Bit ? 8 : 4),
  };
}

/** @throws UnreadableImageError if the chunks would fill the heap, however small the image is */
function checkChunks(bytes: Buffer, name: SafeText): void {
  let parts = 0;
  for (const { kind, at, end } of placesOfChunks(bytes)) {
    parts += kind === 'PLTE' ? (Math.min(end, bytes.length) - at) / 3 : 1;
    if (parts <= MAX_PARTS) continue;
    throw new UnreadableImageError(
      'DataTooLarge',
      safe`${name} is a PNG with more than ${MAX_PARTS} chunks or colours in its palette. Save it again.`,
    );
  }
}

/**
 * Decodes a PNG. Check its size first. Pixels of the transparent colour keep their colour.
 * @throws UnreadableImageError if it is damaged
 */
export function decodePng(bytes: Buffer, name: SafeText): Picture {
  try {
    const { width, height } = pngHeader(bytes, name);
    const depth = bytes[24] ?? 8;
    const { rest, transparent, compressed } = chunksOf(bytes);
    if (bytes[28] !== 0) checkInterlaced(compressed, width, height, depth * (SAMPLES[bytes[25] ?? 0] ?? 4));
    // 16 bits are kept; fewer are scaled to 0 .. 255.
    const { data } = PNG.sync.read(rest, { skipRescale: depth === 16 } as object);
    const picture = { width, height, data, maxValue: depth === 16 ? 65_535 : 255 };
    if (transparent !== undefined) clear(picture, transparent, bytes[25] === 0, depth);
    return picture;
  } catch (error) {
    if (error instanceof UnreadableImageError || isOutOfMemory(error)) throw error;
    const why = errorMessage(error);
    throw new UnreadableImageError(
      'DataMalformed',
      safe`${name} is a damaged PNG (${fromData(why.slice(0, 200))}). Save or copy it again.`,
      {
        cause: error,
      },
    );
  }
}

interface Chunks {
  /** The image without the chunk that sets the transparent colour, because the decoder would turn these pixels black. */
  readonly rest: Buffer;
  readonly transparent: Buffer | undefined;
  /** The compressed pixels. */
  readonly compressed: readonly Buffer[];
}

/** The kind of each chunk, where it starts, and where it says that it ends. */
function* placesOfChunks(
  bytes: Buffer,
): Generator<{ readonly kind: string; readonly at: number; readonly end: number }> {
  for (let at = SIGNATURE.length; at + CHUNK_OVERHEAD <= bytes.length; ) {
    const end = at + CHUNK_OVERHEAD + bytes.readUInt32BE(at);
    yield { kind: bytes.toString('latin1', at + 4, at + 8), at, end };
    at = end;
  }
}

/** A PNG with only the chunks that its pixels depend on. libpng would unpack and keep texts and profiles, which can be a thousand times larger. */
export function withoutMetadata(bytes: Buffer): Buffer<ArrayBuffer> {
  const kept = Buffer.alloc(bytes.length);
  let length = bytes.copy(kept, 0, 0, SIGNATURE.length);
  for (const { kind, at, end } of placesOfChunks(bytes)) {
    if (PIXEL_CHUNKS.has(kind)) length += bytes.copy(kept, length, at, Math.min(end, bytes.length));
  }
  return kept.subarray(0, length);
}

function chunksOf(bytes: Buffer): Chunks {
  const hasPalette = bytes[25] === 3;
  const compressed: Buffer[] = [];
  let transparent: Buffer | undefined;
  let rest = bytes;
  for (const { kind, at, end } of placesOfChunks(bytes)) {
    // The decoder would use the size in the last header, which was not checked.
    if (kind === 'IHDR' && at > SIGNATURE.length) throw new Error('it has a second header');
    if (kind === 'IDAT') compressed.push(bytes.subarray(at + 8, end - 4));
    if (kind === 'tRNS' && !hasPalette && transparent === undefined) {
      transparent = bytes.subarray(at + 8, end - 4);
      rest = Buffer.concat([bytes.subarray(0, at), bytes.subarray(end)]);
    }
  }
  return { rest, transparent, compressed };
}

/** Checks that the data are not larger than the image: the decoder unpacks interlaced images without a limit. */
function checkInterlaced(compressed: readonly Buffer[], width: number, height: number, bitsPerPixel: number): void {
  let size = 0;
  for (const [x, y, dx, dy] of PASSES) {
    const [columns, rows] = [Math.ceil((width - x) / dx), Math.ceil((height - y) / dy)];
    if (columns > 0 && rows > 0) size += rows * (1 + Math.ceil((columns * bitsPerPixel) / 8));
  }
  inflateSync(Buffer.concat(compressed), { maxOutputLength: size });
}

/** Sets alpha to 0 for pixels of the transparent colour, without changing their colour. */
function clear({ data, maxValue }: Picture, transparent: Buffer, isGrey: boolean, depth: number): void {
  if (transparent.length < (isGrey ? 2 : 6)) return;
  const maxSample = 2 ** depth - 1;
  const [red = 0, green = 0, blue = 0] = (isGrey ? [0, 0, 0] : [0, 2, 4]).map((at) =>
    Math.round((transparent.readUInt16BE(at) * maxValue) / maxSample),
  );
  for (let at = 0; at < data.length; at += 4) {
    if (data[at] === red && data[at + 1] === green && data[at + 2] === blue) data[at + 3] = 0;
  }
}
