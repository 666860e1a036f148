import { createHash } from 'node:crypto';
import type { CID } from 'multiformats/cid';

const LEAF = Uint8Array.of(0);
const NODE = Uint8Array.of(1);

/**
 * The Merkle tree hash of RFC 6962 over the SHA-256 digests of chunks. With it, one chunk can be proven to be part of a version without
 * the whole list.
 */
export function merkleRoot(chunks: readonly CID[]): Uint8Array {
  let level = chunks.map(({ multihash }) => sha256(LEAF, multihash.digest));
  while (level.length > 1) {
    const below = level;
    level = Array.from({ length: Math.ceil(below.length / 2) }, (_, i) => {
      const [left, right] = [below[2 * i] as Uint8Array, below[2 * i + 1]];
      return right === undefined ? left : sha256(NODE, left, right);
    });
  }
  return level[0] ?? sha256();
}

function sha256(...parts: readonly Uint8Array[]): Uint8Array {
  const hash = createHash('sha256');
  for (const part of parts) hash.update(part);
  return new Uint8Array(hash.digest());
}
