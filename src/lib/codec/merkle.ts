import { createHash } from 'node:crypto';
import { plain } from './checked.ts';

// The Merkle tree of RFC 9162, section 2.1. Leaves and nodes have different prefixes, so that a node cannot pass for a leaf.

const hash = (prefix: number, ...parts: readonly Uint8Array[]): Uint8Array =>
  plain(
    createHash('sha256')
      .update(Buffer.concat([Uint8Array.of(prefix), ...parts]))
      .digest(),
  );
export const hashLeaf = (leaf: Uint8Array): Uint8Array => hash(0, leaf);
export const hashPair = (left: Uint8Array, right: Uint8Array): Uint8Array => hash(1, left, right);
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

/** The hashes beside the path from a leaf to the root, lowest first. */
export type MerkleProof = readonly Uint8Array[];

export interface MerkleTree {
  /** In hex. */
  readonly root: string;
  proof(index: number): MerkleProof;
}

/** @throws RangeError without leaves */
export function merkleTree(leaves: readonly Uint8Array[]): MerkleTree {
  const levels: (readonly Uint8Array[])[] = [];
  let level = leaves.map(hashLeaf);
  while (level.length > 1) {
    const below = level;
    levels.push(below);
    level = below.flatMap((left, at) => {
      if (at % 2 === 1) return [];
      const right = below[at + 1];
      return [right === undefined ? left : hashPair(left, right)];
    });
  }
  const [root] = level;
  if (root === undefined) throw new RangeError('A Merkle tree needs at least one leaf.');
  return { root: hex(root), proof: (index) => levels.flatMap((hashes, height) => hashes[(index >> height) ^ 1] ?? []) };
}

/** Whether `leaf` is number `index` of the `count` leaves of the tree with this root. */
export function verifyMerkleProof(
  leaf: Uint8Array,
  proof: MerkleProof,
  { index, count, root }: { readonly index: number; readonly count: number; readonly root: string },
): boolean {
  if (!Number.isSafeInteger(index) || index < 0 || index >= count) return false;
  let node = hashLeaf(leaf);
  let used = 0;
  for (let at = index, width = count; width > 1; at = Math.floor(at / 2), width = Math.ceil(width / 2)) {
    if (at % 2 === 0 && at === width - 1) continue;
    const sibling = proof[used++];
    if (sibling?.byteLength !== 32) return false;
    node = at % 2 === 0 ? hashPair(node, sibling) : hashPair(sibling, node);
  }
  return used === proof.length && hex(node) === root;
}
