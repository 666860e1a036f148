import { createHash, randomFillSync } from 'node:crypto';

/**
 * A start state begins with random bytes. Otherwise others could guess it, as at the first update of a run, and make evidence of a claim
 * that its validator has found damaged and does not open.
 */
const SALT_BYTES = 16;
const DIGEST_DIGITS = 64;

/** What an update starts from. */
export interface Start {
  readonly weights: Float32Array;
  /** See Trainer.state. */
  readonly optimizer: Uint8Array;
}

export const bytesOf = ({ buffer, byteOffset, byteLength }: ArrayBufferView): Uint8Array =>
  new Uint8Array(buffer, byteOffset, byteLength);

/** The first 256 bits of BLAKE2b-512, in hex. It is twice as fast as SHA-256 on processors without SHA instructions. */
export function fastDigest(parts: Iterable<ArrayBufferView>): string {
  const hash = createHash('blake2b512');
  for (const part of parts) hash.update(bytesOf(part));
  return hash.digest('hex').slice(0, DIGEST_DIGITS);
}

export const stateBytesOf = (weights: number, optimizerBytes: number): number =>
  SALT_BYTES + weights * Float32Array.BYTES_PER_ELEMENT + optimizerBytes;

/** Writes salt and weights. @param into has `stateBytesOf` bytes @returns the rest of it, which is for the optimizer's state */
export function beginState(weights: Float32Array, into: Uint8Array): Uint8Array {
  randomFillSync(into, 0, SALT_BYTES);
  into.set(bytesOf(weights), SALT_BYTES);
  return into.subarray(SALT_BYTES + weights.byteLength);
}

/** Copies the parts of a state whose length was checked. @param size number of weights */
export function readState(state: Uint8Array, size: number): Start {
  const weights = new Float32Array(size);
  const end = SALT_BYTES + weights.byteLength;
  bytesOf(weights).set(state.subarray(SALT_BYTES, end));
  return { weights, optimizer: new Uint8Array(state.subarray(end)) };
}
