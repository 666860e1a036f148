// Bitmaps in messages of peers. Bit i is bit i % 8 (lowest first) of byte floor(i / 8).

/** Bytes of a bitmap with this many bits. */
export const bitmapBytes = (length: number): number => Math.ceil(length / 8);

/** A bitmap in which the bits with these indexes are set. */
export function bitmapOf(length: number, indexes: Iterable<number>): Uint8Array<ArrayBuffer> {
  const bits = new Uint8Array(bitmapBytes(length));
  for (const index of indexes) setBit(bits, index);
  return bits;
}

export const hasBit = (bits: Uint8Array, index: number): boolean =>
  ((bits[index >> 3] ?? 0) & (1 << (index & 7))) !== 0;

export function setBit(bits: Uint8Array, index: number): void {
  bits[index >> 3] = (bits[index >> 3] ?? 0) | (1 << (index & 7));
}

export function clearBit(bits: Uint8Array, index: number): void {
  bits[index >> 3] = (bits[index >> 3] ?? 0) & ~(1 << (index & 7));
}
