// The tree with which the contract Storage checks that a validator keeps a version (docs/reference/contracts.md#storage): the tree of merkle.ts,
// over pieces of 1 KiB in place of chunks. It is computed from a stream, and keeps one hash for each level.

import { hash } from 'node:crypto';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { hashLeaf, hashPair, verifyMerkleProof } from '../../lib/codec/index.ts';

export const PIECE_BYTES = 1024;
/** Hashing so many pieces takes a few milliseconds. Then other work gets its turn. */
const PIECES_PER_TURN = 256;

type Hex = `0x${string}`;
/** The byte stream of a version, in parts of any length, such as its chunks. */
export type Parts = Iterable<Uint8Array> | AsyncIterable<Uint8Array>;

export interface PieceRoot {
  readonly pieceRoot: Hex;
  readonly pieces: number;
}

/** The answer to a challenge. */
export interface PieceProof {
  readonly piece: Uint8Array;
  /** The siblings from the piece upwards. */
  readonly path: readonly Hex[];
}

/** The root of a version's pieces. For no bytes it is the SHA-256 of nothing, as in RFC 6962. */
export async function pieceRootOf(parts: Parts): Promise<PieceRoot> {
  const { pieceRoot, pieces } = await walk(parts, -1);
  return { pieceRoot, pieces };
}

/** A piece and its proof. It needs all bytes of the version. @throws RangeError if there is no such piece */
export async function pieceProof(parts: Parts, index: number): Promise<PieceProof> {
  const { piece, path, pieces } = await walk(parts, index);
  if (piece === undefined) throw new RangeError(`piece ${index} does not exist: the version has ${pieces} pieces`);
  return { piece, path };
}

/** Whether the contract accepts a proof. */
export function provesPiece({ piece, path }: PieceProof, index: number, { pieceRoot, pieces }: PieceRoot): boolean {
  const siblings = path.map((sibling) => Buffer.from(sibling.slice(2), 'hex'));
  const tree = { index, count: pieces, root: pieceRoot.slice(2) };
  return piece.length <= PIECE_BYTES && verifyMerkleProof(sha256(piece), siblings, tree);
}

interface Subtree {
  readonly hash: Uint8Array;
  readonly pieces: number;
  readonly hasWanted: boolean;
}

async function walk(parts: Parts, wanted: number): Promise<PieceRoot & { piece?: Uint8Array; path: Hex[] }> {
  const path: Hex[] = [];
  const join = (left: Subtree, right: Subtree): Subtree => {
    const hasWanted = left.hasWanted || right.hasWanted;
    if (hasWanted) path.push(hex(left.hasWanted ? right.hash : left.hash));
    return { hash: hashPair(left.hash, right.hash), pieces: left.pieces + right.pieces, hasWanted };
  };
  /** Complete subtrees, the largest first. */
  const stack: Subtree[] = [];
  let found: { piece?: Uint8Array } = {};
  let pieces = 0;
  for await (const piece of piecesOf(parts)) {
    let tree: Subtree = { hash: hashLeaf(sha256(piece)), pieces: 1, hasWanted: pieces === wanted };
    if (tree.hasWanted) found = { piece: new Uint8Array(piece) };
    for (let left = stack.at(-1); left?.pieces === tree.pieces; left = stack.at(-1)) {
      stack.pop();
      tree = join(left, tree);
    }
    stack.push(tree);
    if (++pieces % PIECES_PER_TURN === 0) await nextTurn();
  }
  const root = pieces === 0 ? sha256(new Uint8Array()) : stack.reduceRight((right, left) => join(left, right)).hash;
  return { pieceRoot: hex(root), pieces, path, ...found };
}

async function* piecesOf(parts: Parts): AsyncIterable<Uint8Array> {
  let rest = new Uint8Array();
  for await (const part of parts) {
    const bytes = rest.length === 0 ? part : Buffer.concat([rest, part]);
    let at = 0;
    for (; at + PIECE_BYTES <= bytes.length; at += PIECE_BYTES) yield bytes.subarray(at, at + PIECE_BYTES);
    // A copy, since the caller may use the part's memory again.
    rest = new Uint8Array(bytes.subarray(at));
  }
  if (rest.length > 0) yield rest;
}

const sha256 = (bytes: Uint8Array): Uint8Array => hash('sha256', bytes, 'buffer');
const hex = (bytes: Uint8Array): Hex => `0x${Buffer.from(bytes).toString('hex')}`;
