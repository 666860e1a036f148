/** Checks the size of an image, and chooses its decoder. Held-out rows depend on the pixels, so that choice must stay. See ADR 115. */
import { type DataLimits, DEFAULT_DATA_LIMITS, sizeText } from '../files/limits.ts';
import { decodeJpeg, isJpeg, jpegHeader } from './jpeg.ts';
import type { ImageFile, ImageHeader, Picture } from './picture.ts';
import { decodePng, isPng, pngHeader } from './png.ts';
import { UnreadableImageError } from './unreadable.ts';
import { decodeWithVips, isFlawless } from './vips.ts';
import { isWebp, webpHeader } from './webp.ts';

const MAX_IMAGE_BYTES = 32 * 1024 * 1024;
/** The largest side of a JPEG. The time for resizing a thin image depends on its length. */
const MAX_SIDE = 65_535;
/** The memory for decoding an image at its full size. A large image may need as much in all. */
const BYTES_PER_PIXEL = 18;
/** Width and height of a large image are divided by this: 8000 x 6000 becomes 2000 x 1500. */
export const LARGE_SHRINK = 4;

/** The number of pixels up to which an image can be a record without being resized. */
export const maxRecordPixels = ({ columns }: DataLimits): number => Math.floor(columns / 4);

/** Whether a file starts like an image that can be read. Its first 12 bytes are enough. */
export const startsLikeImage = (bytes: Buffer): boolean => isPng(bytes) || isJpeg(bytes) || isWebp(bytes);

/** @throws UnreadableImageError if the file of an image is too large */
export function checkFileSize(bytes: number, name: string): void {
  if (bytes <= MAX_IMAGE_BYTES) return;
  throw new UnreadableImageError(
    'DataTooLarge',
    `${name} is larger than ${sizeText(MAX_IMAGE_BYTES)}. Use smaller images.`,
  );
}

/** Checks the size in the header, since decoding could need any amount of memory. @throws UnreadableImageError */
export function checkedImage(bytes: Buffer, name: string, limits: DataLimits): ImageFile {
  const header = headerOf(bytes, name);
  const { width, height, heldBytesPerPixel } = header;
  const pixels = width * height;
  if (pixels === 0) {
    throw new UnreadableImageError(
      'DataShapeMismatch',
      `${name} has no pixels: it is ${width} x ${height}. Save it again, or remove it.`,
    );
  }
  if (pixels <= maxRecordPixels(limits)) return { bytes, name, header, isLarge: false };
  const maxWhole = maxWholePixels(header, limits);
  // libvips has the same memory on a user's machine as on a validator.
  const memory = Math.min(limits.pixels, DEFAULT_DATA_LIMITS.pixels) * BYTES_PER_PIXEL;
  const fitting = Math.floor(memory / heldBytesPerPixel);
  const maxPixels = Math.max(maxWhole, Math.min(limits.largePixels, fitting));
  if (pixels <= maxPixels && Math.max(width, height) <= MAX_SIDE)
    return { bytes, name, header, isLarge: pixels > maxWhole };
  throw new UnreadableImageError(
    'DataTooLarge',
    `${name} is ${width} x ${height}, but the limit is ${maxPixels} pixels, and ${MAX_SIDE} on a side. Make it smaller.`,
  );
}

/** @throws UnreadableImageError if it is damaged */
export async function decodeImage(file: ImageFile): Promise<Picture> {
  const { bytes, name, header, isLarge } = file;
  if (isLarge || needsVips(header)) return decodeWithVips(file, isLarge ? LARGE_SHRINK : 1);
  return header.format === 'PNG' ? decodePng(bytes, name) : decodeJpeg(bytes, name);
}

/** Makes sure that `decodeImage` would succeed. For a photo, this takes a fraction of its time. @throws UnreadableImageError */
export async function checkDecodable(file: ImageFile): Promise<void> {
  const { format, width, height } = file.header;
  const isPhoto = format === 'JPEG' && width * height > maxRecordPixels(DEFAULT_DATA_LIMITS);
  if (isPhoto && (await isFlawless(file))) return;
  await decodeImage(file);
}

/** The format is detected from the bytes, not from the name. */
function headerOf(bytes: Buffer, name: string): ImageHeader {
  if (isPng(bytes)) return pngHeader(bytes, name);
  if (isJpeg(bytes)) return jpegHeader(bytes, name);
  if (isWebp(bytes)) return webpHeader(bytes, name);
  throw new UnreadableImageError(
    'DataMalformed',
    `${name} is not a PNG, JPEG or WebP image. Save it again as one of them, or remove it.`,
  );
}

const needsVips = ({ format, isCmyk }: ImageHeader): boolean => format === 'WebP' || isCmyk === true;

function maxWholePixels(header: ImageHeader, { pixels }: DataLimits): number {
  // With the higher limit of a user's machine, these images still get the pixels that they have in training.
  if (needsVips(header)) return Math.min(pixels, DEFAULT_DATA_LIMITS.pixels);
  return header.is16Bit ? pixels / 2 : pixels;
}
