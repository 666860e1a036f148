/** Checks the size of an image, and chooses its decoder. Held-out rows depend on the pixels, so that choice must stay. See ADR 115. */
import { collectAllGarbage } from '../../../lib/threads/index.ts';
import { type DataLimits, DEFAULT_DATA_LIMITS, sizeText } from '../files/limits.ts';
import { concat, type SafeText, safe } from '../safe-text.ts';
import { inDecoderTurn } from './decoder-turn.ts';
import { decodeJpeg, isJpeg, jpegHeader, releaseJpegDecoder } from './jpeg.ts';
import type { ImageFile, ImageHeader, Picture } from './picture.ts';
import { decodePng, isPng, pngHeader } from './png.ts';
import { UnreadableImageError } from './unreadable.ts';
import { decodeWithVips, isFlawless, releaseVips } from './vips.ts';
import { isWebp, webpHeader } from './webp.ts';

const MAX_IMAGE_BYTES = 32 * 1024 * 1024;
/** The largest side of a JPEG. The time for resizing a thin image depends on its length. */
const MAX_SIDE = 65_535;
/** The limit for `heldBytes`. The thread of libvips and the result take about 120 MB more. A progressive JPEG of 50 megapixels holds 150 MB and its file. */
const MAX_HELD_BYTES = 180_000_000;
/** Less for WebP, since the memory must also have room for what its header does not tell. See vips-worker.ts. */
const MAX_HELD_WEBP_BYTES = 110_000_000;
/** Images with more pixels or bytes can take more than 50 MB, so they are decoded one at a time. */
const LIGHT = { pixels: 1_500_000, bytes: 4 * 1024 * 1024 } as const;

/** The number of pixels up to which an image can be a record without being resized. */
export const maxRecordPixels = ({ columns }: DataLimits): number => Math.floor(columns / 4);

/** Whether a file starts like an image that can be read. Its first 12 bytes are enough. */
export const startsLikeImage = (bytes: Buffer): boolean => isPng(bytes) || isJpeg(bytes) || isWebp(bytes);

/** @throws UnreadableImageError if the file of an image is too large */
export function checkFileSize(bytes: number, name: SafeText): void {
  if (bytes <= MAX_IMAGE_BYTES) return;
  throw new UnreadableImageError(
    'DataTooLarge',
    safe`${name} is larger than ${sizeText(MAX_IMAGE_BYTES)}. Use smaller images.`,
  );
}

/** Checks the size in the header, since decoding could need any amount of memory. @throws UnreadableImageError */
export function checkedImage(bytes: Buffer, name: SafeText, limits: DataLimits): ImageFile {
  const header = headerOf(bytes, name);
  const { width, height } = header;
  const pixels = width * height;
  if (pixels === 0) {
    throw new UnreadableImageError(
      'DataShapeMismatch',
      safe`${name} has no pixels: it is ${width} x ${height}. Save it again, or remove it.`,
    );
  }
  if (pixels <= maxRecordPixels(limits)) return { bytes, name, header, shrink: 1 };
  if (pixels > limits.largePixels || Math.max(width, height) > MAX_SIDE) {
    throw new UnreadableImageError(
      'DataTooLarge',
      safe`${name} is ${width} x ${height}, but the limit is ${limits.largePixels} pixels, and ${MAX_SIDE} on a side. Make it smaller.`,
    );
  }
  const file = { bytes, name, header, shrink: shrinkOf(header, limits) };
  if (isForVips(file)) checkHeldBytes(file);
  return file;
}

/** libvips has the same memory on a user's machine as on a validator. @throws UnreadableImageError */
function checkHeldBytes({ name, header: { format, width, height, heldBytes } }: ImageFile): void {
  const limit = format === 'WebP' ? MAX_HELD_WEBP_BYTES : MAX_HELD_BYTES;
  if (heldBytes <= limit) return;
  throw new UnreadableImageError(
    'DataTooLarge',
    concat(
      safe`${name} is a ${format} of ${width} x ${height} that takes ${Math.ceil(heldBytes / 1e6)} MB to decode, but the limit is ${limit / 1e6} MB. `,
      'Make it smaller, or save it as a baseline JPEG.',
    ),
  );
}

/** @throws UnreadableImageError if it is damaged, or needs more memory than its header says */
export async function decodeImage(file: ImageFile): Promise<Picture> {
  const { bytes, name, header } = file;
  const isLight = header.width * header.height <= LIGHT.pixels && bytes.length <= LIGHT.bytes;
  const decode = async () => (header.format === 'PNG' ? decodePng(bytes, name) : decodeJpeg(bytes, name));
  if (isLight && !isForVips(file)) return decode();
  return inDecoderTurn(async () => {
    // The caller has dropped the previous image by now. V8 would let more than 100 MB of them wait.
    if (!isLight) collectAllGarbage();
    if (isForVips(file)) return decodeWithVips(file);
    await releaseVips();
    try {
      return await decode();
    } finally {
      releaseJpegDecoder();
      collectAllGarbage();
    }
  });
}

/** Makes sure that `decodeImage` would succeed. For a photo, this takes a fraction of its time. @throws UnreadableImageError */
export async function checkDecodable(file: ImageFile): Promise<void> {
  const { format, width, height } = file.header;
  const isPhoto = format === 'JPEG' && width * height > maxRecordPixels(DEFAULT_DATA_LIMITS);
  if (isPhoto && (await inDecoderTurn(() => isFlawless(file)))) return;
  await decodeImage(file);
}

/** The format is detected from the bytes, not from the name. */
function headerOf(bytes: Buffer, name: SafeText): ImageHeader {
  if (isPng(bytes)) return pngHeader(bytes, name);
  if (isJpeg(bytes)) return jpegHeader(bytes, name);
  if (isWebp(bytes)) return webpHeader(bytes, name);
  throw new UnreadableImageError(
    'DataMalformed',
    safe`${name} is not a PNG, JPEG or WebP image. Save it again as one of them, or remove it.`,
  );
}

const needsVips = ({ format, isCmyk }: ImageHeader): boolean => format === 'WebP' || isCmyk === true;

const isForVips = ({ header, shrink }: ImageFile): boolean => shrink > 1 || needsVips(header);

/** For example, 8000 x 6000 becomes 2000 x 1500. */
function shrinkOf(header: ImageHeader, limits: DataLimits): ImageFile['shrink'] {
  const pixels = header.width * header.height;
  if (!needsVips(header)) return pixels > limits.pixels / (header.is16Bit ? 2 : 1) ? 4 : 1;
  // With the higher limit of a user's machine, these images still get the pixels that they have in training.
  const limit = Math.min(limits.pixels, DEFAULT_DATA_LIMITS.pixels);
  if (pixels > limit) return 4;
  // libvips makes several copies of its result, so that must be smaller than the result of the other decoders.
  if (pixels <= limit / 4) return 1;
  // Lossless WebP data leave the least room for them.
  return header.maxTableBytes === undefined ? 2 : 4;
}
