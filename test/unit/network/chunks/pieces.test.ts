import { randomBytes } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { cidOf, merkleRoot, pieceProof, pieceRootOf, provesPiece } from '../../../../src/network/chunks/index.ts';

const cut = (bytes: Uint8Array, size: number): Uint8Array[] =>
  Array.from({ length: Math.ceil(bytes.length / size) }, (_, at) => bytes.subarray(at * size, (at + 1) * size));

describe('the pieces of a version', () => {
  it.each([0, 1, 1024, 1025, 3072, 7000, 11_000])(
    'have the root that the contract expects for %i bytes',
    async (size) => {
      const bytes = randomBytes(size);
      const cids = cut(bytes, 1024).map((piece) => cidOf(piece));
      const expected = { pieceRoot: `0x${Buffer.from(merkleRoot(cids)).toString('hex')}`, pieces: cids.length };
      for (const part of [100, 1028, 4096]) expect(await pieceRootOf(cut(bytes, part))).toEqual(expected);
    },
  );

  it('can each be proven, and only at their own place', async () => {
    const parts = cut(randomBytes(11_000), 1500);
    const root = await pieceRootOf(parts);
    for (let index = 0; index < root.pieces; index++) {
      const proof = await pieceProof(parts, index);
      expect([provesPiece(proof, index, root), provesPiece(proof, index ^ 1, root)]).toEqual([true, false]);
    }
    await expect(pieceProof(parts, 11)).rejects.toThrow('piece 11 does not exist: the version has 11 pieces');
  });

  it('are hashed in turns with other work', async () => {
    let hasRun = false;
    setImmediate(() => {
      hasRun = true;
    });
    await pieceRootOf([new Uint8Array(300 * 1024)]);
    expect(hasRun).toBe(true);
  });
});
