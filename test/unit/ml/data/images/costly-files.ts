/** Small files that would cost a decoder much memory or time. */
import { webp } from './webp-files.ts';

function chunk(kind: string, content: Buffer): Buffer {
  const size = Buffer.alloc(4);
  size.writeUInt32LE(content.length);
  return Buffer.concat([Buffer.from(kind), size, content, Buffer.alloc(content.length % 2)]);
}

const webpOf = (...chunks: readonly Buffer[]): Buffer => chunk('RIFF', Buffer.concat([Buffer.from('WEBP'), ...chunks]));

/** A file in the extended format whose header claims a square canvas. */
export function claiming(side: number, kind: 'lossy' | 'lossless'): Buffer {
  const header = Buffer.alloc(10);
  for (const at of [4, 7]) header.writeUIntLE(side - 1, at, 3);
  return webpOf(chunk('VP8X', header), webp(kind).subarray(12));
}

/** An animation that repeats one frame. */
export function animation(frames: number): Buffer {
  const file = webp('animated');
  const [first, second] = [file.indexOf('ANMF'), file.lastIndexOf('ANMF')];
  return webpOf(file.subarray(12, first), ...new Array<Buffer>(frames).fill(file.subarray(first, second)));
}

/**
 * A black lossless WebP (RFC 9649) in which each block of 4 x 4 pixels has its own group of prefix codes. With the largest colour cache, libwebp
 * reserves 20 kB for each group.
 * @param blocks on a side, up to 256
 */
export function withCodeGroups(blocks: number): Buffer {
  const bytes = Buffer.alloc(100 + 5 * blocks ** 2);
  let at = 0;
  const put = (value: number, bits: number): void => {
    for (let bit = 0; bit < bits; bit++, at++) bytes[at >> 3]! |= ((value >> bit) & 1) << (at & 7);
  };
  /** Prefix codes start with their highest bit. */
  const putCode = (byte: number): void => {
    for (let bit = 7; bit >= 0; bit--) put(byte >> bit, 1);
  };
  const codeOfOnlyZero = (): void => put(0b0001, 4);
  const codeOfAllBytes = (): void => {
    // The only code length is 8, which is the twelfth in the order of the format. It is given to 256 symbols.
    put(0, 1);
    put(12 - 4, 4);
    for (let place = 1; place <= 12; place++) put(place === 12 ? 1 : 0, 3);
    put(1, 1);
    put(3, 3);
    put(256 - 2, 8);
  };
  put(0x2f, 8);
  put(4 * blocks - 1, 14);
  put(4 * blocks - 1, 14);
  // No alpha, version 0, no transform, and a colour cache of 11 bits.
  put(0, 5);
  put(1, 1);
  put(11, 4);
  // An image without a cache has the number of each block's group in green and red.
  put(1, 1);
  put(0, 4);
  for (const code of [codeOfAllBytes, codeOfAllBytes, codeOfOnlyZero, codeOfOnlyZero, codeOfOnlyZero]) code();
  for (let group = 0; group < blocks ** 2; group++) for (const byte of [group & 255, group >> 8]) putCode(byte);
  for (let code = 0; code < 5 * blocks ** 2; code++) codeOfOnlyZero();
  return webpOf(chunk('VP8L', bytes));
}
