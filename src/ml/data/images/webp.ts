/** Reads the header of a WebP image (RFC 9649). Pure. */
import type { ImageHeader } from './picture.ts';
import { UnreadableImageError } from './unreadable.ts';

/** The bytes of "RIFF" and of the size, which the size does not count. */
const RIFF_BYTES = 8;
/** Where the data of the first chunk start. */
const DATA = 20;
const HEADER_BYTES = DATA + 10;
const ANIMATION_FLAG = 2;
/** Only the first frame is decoded, but libvips lists all of them, in quadratic time. */
const MAX_FRAMES = 1000;
/** Sides of lossy and lossless images have 14 bits. */
const SIDE_MASK = 0x3fff;
/** What libwebp holds of each pixel while it scales an image down. */
const HELD_BYTES = { lossy: 0, lossless: 4, withAlpha: 5, animation: 16 } as const;

/** Whether a file starts like a WebP image. */
export const isWebp = (bytes: Buffer): boolean =>
  bytes.toString('latin1', 0, 4) === 'RIFF' && bytes.toString('latin1', 8, 12) === 'WEBP';

/** Reads the size of a WebP image, before it is rotated according to its EXIF data. @throws UnreadableImageError */
export function webpHeader(bytes: Buffer, name: string): ImageHeader {
  if (bytes.length < HEADER_BYTES || bytes.length < RIFF_BYTES + bytes.readUInt32LE(4))
    throw new UnreadableImageError('DataTruncated', `${name} is incomplete. Copy it again.`);
  const header = (width: number, height: number, kind: keyof typeof HELD_BYTES): ImageHeader => ({
    format: 'WebP',
    width,
    height,
    isGrey: false,
    heldBytesPerPixel: HELD_BYTES[kind],
  });
  switch (bytes.toString('latin1', 12, 16)) {
    case 'VP8 ':
      return header(bytes.readUInt16LE(DATA + 6) & SIDE_MASK, bytes.readUInt16LE(DATA + 8) & SIDE_MASK, 'lossy');
    case 'VP8L': {
      const sides = bytes.readUInt32LE(DATA + 1);
      return header(1 + (sides & SIDE_MASK), 1 + ((sides >>> 14) & SIDE_MASK), 'lossless');
    }
    case 'VP8X': {
      // The extended format can hold either kind of image, so the more expensive one is assumed.
      const still = bytes.includes('ALPH') ? 'withAlpha' : 'lossless';
      const kind = bytes.readUInt8(DATA) & ANIMATION_FLAG ? 'animation' : still;
      if (kind === 'animation') checkFrames(bytes, name);
      return header(1 + bytes.readUIntLE(DATA + 4, 3), 1 + bytes.readUIntLE(DATA + 7, 3), kind);
    }
    default:
      throw new UnreadableImageError('DataMalformed', `${name} is a WebP without an image. Save or copy it again.`);
  }
}

/** Counts the name of a frame's chunk wherever it occurs, since libwebp also finds frames inside of others. @throws UnreadableImageError */
function checkFrames(bytes: Buffer, name: string): void {
  let frames = 0;
  for (let at = bytes.indexOf('ANMF'); at >= 0; at = bytes.indexOf('ANMF', at + 1)) {
    if (++frames <= MAX_FRAMES) continue;
    throw new UnreadableImageError(
      'DataTooLarge',
      `${name} is an animation of more than ${MAX_FRAMES} frames. Save its first frame as an image.`,
    );
  }
}
