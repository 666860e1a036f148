import { readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import type { JpegDecoder } from '@jsquash/jpeg/codec/dec/mozjpeg_dec.js';
import { fromData, type SafeText, safe } from '../safe-text.ts';
import type { ImageHeader, Picture } from './picture.ts';
import { isOutOfMemory, UnreadableImageError } from './unreadable.ts';

/** Second bytes of markers. The first byte is 0xff. */
const MARKER = { start: 0xd8, end: 0xd9, scan: 0xda, progressive: 0xc2 } as const;
/** Types of frames that can be decoded: baseline, extended and progressive. */
const FRAMES = new Set([0xc0, 0xc1, 0xc2]);
/** Other types of frames: lossless, hierarchical, or with arithmetic coding. */
const OTHER_FRAMES = new Set([0xc3, 0xc5, 0xc6, 0xc7, 0xc9, 0xca, 0xcb, 0xcd, 0xce, 0xcf]);
/** Progressive images have about ten scans. More are refused, since a scan of few bytes can take as long as decoding the whole image. */
const MAX_SCANS = 200;
const COEFFICIENT_BYTES = 2;
/** Segments with EXIF data, colour profiles and the like. libvips holds them twice, beside the file. */
const METADATA = { first: 0xe0, last: 0xef, copies: 2 } as const;

/** Whether a file starts like a JPEG. */
export const isJpeg = (bytes: Buffer): boolean =>
  bytes.length >= 3 && bytes[0] === 0xff && bytes[1] === MARKER.start && bytes[2] === 0xff;

/**
 * Reads size and colours of a JPEG, before it is rotated according to its EXIF data.
 * @throws UnreadableImageError if it is incomplete, or of a kind that cannot be decoded
 */
export function jpegHeader(bytes: Buffer, name: SafeText): ImageHeader {
  let header: ImageHeader | undefined;
  let scans = 0;
  let isReadByLines = true;
  let colours = 0;
  let fileBytes = bytes.length;
  for (let at = 2; ; ) {
    at = bytes.indexOf(0xff, at);
    const marker = bytes[at + 1];
    if (at < 0 || marker === undefined) throw truncated(name);
    // Padding, an escaped 0xff in the data, and restart markers inside a scan.
    if (marker === 0xff) at += 1;
    else if (marker === 0 || marker === 1 || (marker >= 0xd0 && marker <= 0xd7)) at += 2;
    else if (marker === MARKER.end) break;
    else {
      if (at + 4 > bytes.length) throw truncated(name);
      if (FRAMES.has(marker) && header === undefined) {
        header = frameOf(bytes, at + 4, name);
        colours = bytes.readUInt8(at + 9);
      }
      // The first pixel is known only at the end if scans refine the image, or have only some of its colours.
      if (marker === MARKER.progressive || (marker === MARKER.scan && bytes[at + 4] !== colours)) isReadByLines = false;
      if (OTHER_FRAMES.has(marker)) throw unsupported(name, safe`of an unusual kind`);
      if (marker === MARKER.scan && ++scans > MAX_SCANS)
        throw unsupported(name, safe`with more than ${MAX_SCANS} scans`);
      const length = bytes.readUInt16BE(at + 2);
      if (marker >= METADATA.first && marker <= METADATA.last) fileBytes += METADATA.copies * length;
      at += 2 + length;
    }
  }
  if (header === undefined || scans === 0)
    throw new UnreadableImageError('DataMalformed', safe`${name} is a JPEG without an image.`);
  return { ...header, heldBytes: fileBytes + (isReadByLines ? 0 : header.heldBytes) };
}

function frameOf(bytes: Buffer, at: number, name: SafeText): ImageHeader {
  if (at + 6 > bytes.length) throw truncated(name);
  const [bits, colours] = [bytes[at], bytes[at + 5]];
  if (bits !== 8) throw unsupported(name, safe`with ${bits} bits a colour`);
  if (colours !== 1 && colours !== 3 && colours !== 4) throw unsupported(name, safe`with ${colours} colour channels`);
  // Each colour has three bytes. The second one has its horizontal and vertical sampling factors.
  const samples = Array.from({ length: colours }, (_, colour) => {
    const factors = bytes[at + 7 + 3 * colour] ?? 0;
    return Math.max(1, (factors >> 4) * (factors & 15));
  });
  const [height, width] = [bytes.readUInt16BE(at + 1), bytes.readUInt16BE(at + 3)];
  return {
    format: 'JPEG',
    height,
    width,
    isGrey: colours === 1,
    isCmyk: colours === 4,
    heldBytes: (width * height * COEFFICIENT_BYTES * samples.reduce((a, b) => a + b)) / Math.max(...samples),
  };
}

const truncated = (name: SafeText): UnreadableImageError =>
  new UnreadableImageError('DataTruncated', safe`${name} is incomplete. Copy it again.`);
const unsupported = (name: SafeText, what: SafeText): UnreadableImageError =>
  new UnreadableImageError(
    'DataFormatUnknown',
    safe`${name} is a JPEG ${what}, which cannot be read. Save it as a baseline JPEG, or as PNG.`,
  );

/** Warnings of the decoder that are treated as errors: it would replace missing parts by grey. */
export const FATAL_WARNINGS = /premature end|bad huffman/i;
const MAX_KEPT_BYTES = 4 * 1024 * 1024;
let codec: Promise<Codec> | undefined;
let hasGrown = false;

/** Frees the decoder if it has decoded a large image, because its memory never shrinks. */
export function releaseJpegDecoder(): void {
  if (hasGrown) codec = undefined;
  hasGrown = false;
}

/** The decoder and its warnings. It is loaded when the first JPEG is read. */
interface Codec {
  readonly decoder: JpegDecoder;
  readonly warnings: string[];
}

/** The class in which the decoder returns pixels. Its own would keep the memory of the first decoder alive for ever. */
class ImageData {
  readonly data: Uint8ClampedArray;
  readonly width: number;
  readonly height: number;

  constructor(data: Uint8ClampedArray, width: number, height: number) {
    this.data = data;
    this.width = width;
    this.height = height;
  }
}

async function load(): Promise<Codec> {
  if (!('ImageData' in globalThis)) Object.assign(globalThis, { ImageData });
  const { default: start } = await import('@jsquash/jpeg/codec/dec/mozjpeg_dec.js');
  const file = fileURLToPath(import.meta.resolve('@jsquash/jpeg/codec/dec/mozjpeg_dec.wasm'));
  const warnings: string[] = [];
  const decoder = await start({
    noInitialRun: true,
    wasmBinary: await readFile(file),
    printErr: (line) => warnings.push(line),
  });
  return { decoder, warnings };
}

/**
 * Decodes a JPEG and rotates it according to its EXIF data. Check its size first.
 * @throws UnreadableImageError if it is damaged
 */
export async function decodeJpeg(bytes: Buffer, name: SafeText): Promise<Picture> {
  codec ??= load();
  const { decoder, warnings } = await codec;
  warnings.length = 0;
  let picture: Pick<Picture, 'width' | 'height' | 'data'> | null;
  try {
    picture = decoder.decode(bytes, true);
  } catch (error) {
    // The decoder cannot be used after an error. The next image gets a new one.
    codec = undefined;
    if (isOutOfMemory(error)) throw error;
    throw damaged(name, warnings[0] ?? String(error), error);
  }
  hasGrown ||= (picture?.data.length ?? 0) > MAX_KEPT_BYTES;
  const fatal = warnings.find((line) => FATAL_WARNINGS.test(line));
  if (picture === null || fatal !== undefined) throw damaged(name, fatal ?? 'no pixels');
  return { width: picture.width, height: picture.height, data: picture.data, maxValue: 255 };
}

const damaged = (name: SafeText, why: string, cause?: unknown): UnreadableImageError =>
  new UnreadableImageError(
    'DataMalformed',
    safe`${name} is a damaged JPEG (${fromData(why.slice(0, 200))}). Save or copy it again.`,
    { cause },
  );
