import { createHash } from 'node:crypto';
import type { CID } from 'multiformats/cid';
import { merkleTree } from '../../lib/codec/index.ts';

/**
 * The Merkle tree hash of RFC 6962 over the SHA-256 digests of chunks. With it, one chunk can be proven to be part of a version without
 * the whole list.
 */
export function merkleRoot(chunks: readonly CID[]): Uint8Array {
  if (chunks.length === 0) return new Uint8Array(createHash('sha256').digest());
  return new Uint8Array(Buffer.from(merkleTree(chunks.map(({ multihash }) => multihash.digest)).root, 'hex'));
}
