import { endianness } from 'node:os';

/** The bytes of an array as model files store them. Copied on a big-endian machine only. */
export function littleEndian(data: Float32Array | BigInt64Array): Uint8Array {
  const bytes = Buffer.from(data.buffer, data.byteOffset, data.byteLength);
  if (endianness() === 'LE') return bytes;
  return data instanceof Float32Array ? Buffer.from(bytes).swap32() : Buffer.from(bytes).swap64();
}
