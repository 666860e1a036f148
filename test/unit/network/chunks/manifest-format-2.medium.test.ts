import { createHash } from 'node:crypto';
import * as dagCbor from '@ipld/dag-cbor';
import type { CID } from 'multiformats/cid';
import { describe, expect, it } from 'vitest';
import { MalformedError } from '../../../../src/lib/codec/index.ts';
import {
  assemble,
  bestVersionOf,
  buildVersion,
  cidOf,
  decodeManifest,
  MAX_CHUNK_BYTES,
  MAX_CHUNKS,
  type Provenance,
} from '../../../../src/network/chunks/index.ts';
import { merkleRoot } from '../../../../src/network/chunks/merkle.ts';
import { version } from './fixtures.ts';

const digest = 'a'.repeat(64);
const earlier = { cid: version(1).cid, age: 100, updates: 70, validationLoss: 0.3 };

const built = (claims: Partial<Provenance> = {}) =>
  buildVersion({
    model: 'uid',
    network: 'test/default',
    age: 200,
    chunkBytes: 1024,
    tensors: [{ name: 'kernel', shape: [700], data: Float32Array.from({ length: 700 }, (_, i) => i) }],
    provenance: {
      updates: 150,
      description: {},
      sha256: { spec: digest, data: digest, validation: digest },
      ...claims,
    },
  });
const decoded = (changes: object) => decodeManifest(dagCbor.encode({ ...built().manifest, ...changes }));

describe('a manifest of format 2', () => {
  it('has another CID for the same weights with another meaning', () => {
    const named = (...classes: string[]) => built({ description: { classes } }).cid.toString();
    expect(named('crow', 'finch')).not.toBe(named('finch', 'raven'));
  });

  it('names itself or an earlier version as the best', () => {
    const bestOf = ({ cid, manifest }: ReturnType<typeof built>) => bestVersionOf(cid, manifest);
    const best = built({ validationLoss: 0.2 });
    expect(bestOf(best)).toEqual({ cid: best.cid, age: 200, updates: 150, validationLoss: 0.2 });
    expect(bestOf(built({ best: earlier }))).toEqual(earlier);
    expect([bestOf(built()), bestOf(version(1))]).toEqual([undefined, undefined]);
  });

  it.each([
    ['more updates than its age', { updates: 201 }],
    ['a best version that is not earlier', { best: { ...earlier, age: 200 } }],
    ['two best versions', { best: earlier, validationLoss: 0.1 }],
    ['a wrong Merkle root', { merkleRoot: new Uint8Array(32) }],
    [
      'a tensor whose length does not fit its type',
      { tensors: [{ name: 'k', shape: [700], dtype: 'int8', bytes: 2800 }] },
    ],
  ])('is refused with %s', (_what, changes) => {
    expect(() => decoded(changes)).toThrow(MalformedError);
  });

  it('can describe 64 GiB of other types on a base model, with fields of later releases', async () => {
    const chunks = new Array<CID>(MAX_CHUNKS).fill(cidOf(new Uint8Array(1)));
    const bytes = MAX_CHUNKS * MAX_CHUNK_BYTES;
    const tensors = [{ name: 'k', shape: [bytes / 2], dtype: 'bfloat16', bytes }];
    const large = { chunks, bytes, tensors, chunkBytes: MAX_CHUNK_BYTES, merkleRoot: merkleRoot(chunks) };
    const manifest = decoded({ ...large, base: earlier.cid, later: 1 });
    expect(manifest).toMatchObject({ bytes: 2 ** 36, base: earlier.cid });
    await expect(assemble(manifest, async () => undefined)).rejects.toThrow(/is bfloat16, not float32/);
  });
});

it('computes the Merkle root as RFC 6962 defines it', () => {
  const hash = (...parts: Uint8Array[]): Uint8Array => createHash('sha256').update(Buffer.concat(parts)).digest();
  const recursive = (leaves: readonly CID[]): Uint8Array => {
    if (leaves.length < 2) return leaves[0] ? hash(Uint8Array.of(0), leaves[0].multihash.digest) : hash();
    const split = 2 ** Math.ceil(Math.log2(leaves.length) - 1);
    return hash(Uint8Array.of(1), recursive(leaves.slice(0, split)), recursive(leaves.slice(split)));
  };
  for (let length = 0; length <= 17; length++) {
    const leaves = Array.from({ length }, (_, i) => cidOf(Uint8Array.of(i)));
    expect([...merkleRoot(leaves)]).toEqual([...recursive(leaves)]);
  }
});
