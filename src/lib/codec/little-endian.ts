import { endianness } from 'node:os';

/** The bytes of an array as model files store them. Copied on a big-endian machine only. */
export function littleEndian(data: Float32Array | Int32Array | BigInt64Array): Uint8Array {
  const bytes = new Uint8Array(data.buffer, data.byteOffset, data.byteLength);
  if (endianness() === 'LE') return bytes;
  const copy = Buffer.from(bytes);
  return new Uint8Array(data.BYTES_PER_ELEMENT === 4 ? copy.swap32() : copy.swap64());
}

/** The reverse of {@link littleEndian} for float32. The result uses the memory of `buffer`, which a big-endian machine changes. */
export function fromLittleEndian(buffer: ArrayBuffer): Float32Array {
  if (endianness() === 'BE') Buffer.from(buffer).swap32();
  return new Float32Array(buffer);
}
