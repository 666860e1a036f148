import { createHash } from 'node:crypto';
import { expect, it } from 'vitest';
import { encode, MalformedError, merkleTree, verifyMerkleProof } from '../../../../src/lib/codec/index.ts';
import {
  commitTo,
  decodeCommitment,
  encodeCommitment,
  type Opening,
  verifyOpening,
} from '../../../../src/network/audit/index.ts';
import {
  generateIdentity,
  parseIdentity,
  signAsIdentity,
  verifyAsIdentity,
} from '../../../../src/network/membership/index.ts';

const identity = parseIdentity((await generateIdentity()).key);
const digest = 'a'.repeat(64);
const claim = { age: 0, steps: 10, partition: { index: 0, of: 2 }, start: digest, end: digest };
const head = {
  network: 'test/default',
  model: 'uid',
  generation: 1,
  stakeKey: `02${digest}`,
  run: 7,
  terms: { arithmetic: 1, spec: digest, data: digest, rows: digest },
};
const committed = commitTo(
  [5, 6, 7].map((counter) => ({ ...claim, counter })),
  head,
  identity,
);

/** The recursive definition of RFC 9162. */
function rootOf(leaves: readonly Uint8Array[]): Buffer {
  const hash = createHash('sha256');
  if (leaves.length === 1) return hash.update(Uint8Array.of(0)).update(leaves[0]!).digest();
  const half = 2 ** Math.ceil(Math.log2(leaves.length) - 1);
  const [left, right] = [rootOf(leaves.slice(0, half)), rootOf(leaves.slice(half))];
  return hash.update(Uint8Array.of(1)).update(left).update(right).digest();
}

it.each([1, 2, 3, 5, 8, 13])(
  'a Merkle tree of %i leaves is that of RFC 9162, and proves each only at its place',
  (count) => {
    const leaves = Array.from({ length: count }, (_, at) => Uint8Array.of(at));
    const { root, proof } = merkleTree(leaves);
    expect(root).toBe(rootOf(leaves).toString('hex'));
    const places = [-1, ...leaves.keys(), count];
    const proven = leaves.map((leaf, at) =>
      places.filter((index) => verifyMerkleProof(leaf, proof(at), { index, count, root })),
    );
    expect(proven).toEqual(leaves.map((_, at) => [at]));
  },
);

it('a signature is that of libp2p, and is valid only in its domain', async () => {
  const bytes = Uint8Array.of(1);
  const signature = signAsIdentity('a', bytes, identity);
  expect(await identity.privateKey.publicKey.verify(Uint8Array.of(0x61, 0, 1), signature)).toBe(true);
  expect(['a', 'b'].map((domain) => verifyAsIdentity(domain, bytes, signature, identity.peerId))).toEqual([
    true,
    false,
  ]);
  expect(verifyAsIdentity('a', bytes, signature, 'no peer id')).toBe(false);
});

it('an opening is valid after it was sent, and not if any part is changed', () => {
  const opening = { ...committed.open(6)!, signed: decodeCommitment(encodeCommitment(committed.signed)) };
  const { signed } = opening;
  const changes: Partial<Opening>[] = [
    {},
    { claim: { ...opening.claim, end: 'b'.repeat(64) } },
    { claim: { ...opening.claim, counter: 5 } },
    { proof: [...opening.proof, new Uint8Array(32)] },
    { signed: { ...signed, commitment: { ...signed.commitment, run: 8 } } },
  ];
  expect(changes.map((change) => verifyOpening({ ...opening, ...change }))).toEqual([true, false, false, false, false]);
});

it.each([{ count: 0 }, { count: 2 ** 16 + 1 }, { first: -1 }, { unknown: 1 }])(
  'a commitment with %j is malformed',
  (change) => {
    const { commitment, signature } = committed.signed;
    expect(() => decodeCommitment(encode({ commitment: { ...commitment, ...change }, signature }))).toThrow(
      MalformedError,
    );
  },
);
