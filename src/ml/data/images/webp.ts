/** Reads the header of a WebP image (RFC 9649). Pure. */

import { type SafeText, safe } from '../safe-text.ts';
import type { ImageHeader } from './picture.ts';
import { UnreadableImageError } from './unreadable.ts';

/** The bytes of "RIFF" and of the size, which the size does not count. */
const RIFF_BYTES = 8;
const FIRST_CHUNK = 12;
/** Where the data of the first chunk start. */
const DATA = 20;
const HEADER_BYTES = DATA + 10;
const ANIMATION_FLAG = 2;
/** Only the first frame is decoded, but libvips lists all of them, in quadratic time. */
const MAX_FRAMES = 1000;
/** Sides of lossy and lossless images have 14 bits. */
const SIDE_MASK = 0x3fff;
const FILE_COPIES = 3;
/** What libwebp holds of each pixel while it scales an image down. It does not scale animations, of which libvips makes several copies. */
const HELD_BYTES = { lossy: 0, lossless: 4, withAlpha: 5, animation: 34 } as const;
/** Lossless data, which alpha can be too, have up to 65,536 groups of prefix codes. libwebp reserves a table for each. */
const CODE_GROUPS = { max: 65_536, minBits: 20, tableBytes: 21_000 } as const;

/** Whether a file starts like a WebP image. */
export const isWebp = (bytes: Buffer): boolean =>
  bytes.toString('latin1', 0, 4) === 'RIFF' && bytes.toString('latin1', 8, 12) === 'WEBP';

/** Reads the size of a WebP image, before it is rotated according to its EXIF data. @throws UnreadableImageError */
export function webpHeader(bytes: Buffer, name: SafeText): ImageHeader {
  if (bytes.length < HEADER_BYTES || bytes.length < RIFF_BYTES + bytes.readUInt32LE(4))
    throw new UnreadableImageError('DataTruncated', safe`${name} is incomplete. Copy it again.`);
  const groups = Math.min(CODE_GROUPS.max, (8 * bytes.length) / CODE_GROUPS.minBits);
  const header = (width: number, height: number, kind: keyof typeof HELD_BYTES): ImageHeader => ({
    format: 'WebP',
    width,
    height,
    isGrey: false,
    heldBytes: FILE_COPIES * bytes.length + width * height * HELD_BYTES[kind],
    ...(kind !== 'lossy' && { maxTableBytes: groups * CODE_GROUPS.tableBytes }),
  });
  switch (bytes.toString('latin1', 12, 16)) {
    case 'VP8 ':
      return header(bytes.readUInt16LE(DATA + 6) & SIDE_MASK, bytes.readUInt16LE(DATA + 8) & SIDE_MASK, 'lossy');
    case 'VP8L': {
      const sides = bytes.readUInt32LE(DATA + 1);
      return header(1 + (sides & SIDE_MASK), 1 + ((sides >>> 14) & SIDE_MASK), 'lossless');
    }
    case 'VP8X': {
      const kind = bytes.readUInt8(DATA) & ANIMATION_FLAG ? 'animation' : kindOfStill(bytes);
      if (kind === 'animation') checkFrames(bytes, name);
      return header(1 + bytes.readUIntLE(DATA + 4, 3), 1 + bytes.readUIntLE(DATA + 7, 3), kind);
    }
    default:
      throw new UnreadableImageError('DataMalformed', safe`${name} is a WebP without an image. Save or copy it again.`);
  }
}

/** The kind of image in the extended format, which a photo has if it has EXIF data or a colour profile. */
function kindOfStill(bytes: Buffer): keyof typeof HELD_BYTES {
  for (let at = FIRST_CHUNK; at + RIFF_BYTES <= bytes.length; ) {
    const chunk = bytes.toString('latin1', at, at + 4);
    if (chunk === 'VP8 ') return 'lossy';
    if (chunk === 'VP8L') return 'lossless';
    if (chunk === 'ALPH') break;
    const size = bytes.readUInt32LE(at + 4);
    at += RIFF_BYTES + size + (size % 2);
  }
  return 'withAlpha';
}

/** Counts the name of a frame's chunk wherever it occurs, since libwebp also finds frames inside of others. @throws UnreadableImageError */
function checkFrames(bytes: Buffer, name: SafeText): void {
  let frames = 0;
  for (let at = bytes.indexOf('ANMF'); at >= 0; at = bytes.indexOf('ANMF', at + 1)) {
    if (++frames <= MAX_FRAMES) continue;
    throw new UnreadableImageError(
      'DataTooLarge',
      safe`${name} is an animation of more than ${MAX_FRAMES} frames. Save its first frame as an image.`,
    );
  }
}
