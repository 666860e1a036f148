import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type KeptVersion, unneededBlocks } from '../../../../src/network/chunks/index.ts';
import { version } from './fixtures.ts';

const built = Array.from({ length: 5 }, (_, index) => version(4, index + 1));
const chunks = built.flatMap(({ manifest }) => manifest.chunks);
const blocks = [...built.map(({ cid }) => cid), ...chunks].map(String);
const kept = (at: number, needed: readonly number[], own = built[at]!.manifest.chunks): KeptVersion => ({
  cid: built[at]!.cid.toString(),
  manifest: { ...built[at]!.manifest, chunks: own },
  needed: new Set(needed),
});
const staying = (...versions: KeptVersion[]): readonly string[] =>
  blocks.filter((cid) => !unneededBlocks(blocks, versions, new Set()).includes(cid));

describe('retention', () => {
  it('keeps the manifests and the needed chunks of kept versions', () => {
    expect(staying(kept(0, [1]), kept(2, []))).toEqual([built[0]!.cid, built[2]!.cid, chunks[1]].map(String));
  });

  it('keeps a chunk of a dropped version that a kept one needs too', () => {
    expect(staying(kept(1, [0], [chunks[0]!]))).toEqual([built[1]!.cid, chunks[0]].map(String));
  });

  it('keeps a chunk that occurs twice when one of its indexes is needed', () => {
    expect(staying(kept(0, [1], [chunks[0]!, chunks[0]!]))).toContain(String(chunks[0]));
  });

  it('drops exactly the blocks that no version needs and that are not in use, each once', () => {
    const anyVersion = fc
      .tuple(fc.nat(built.length - 1), fc.uniqueArray(fc.nat(5)), fc.array(fc.constantFrom(...chunks)))
      .map((parts) => kept(...parts));
    fc.assert(
      fc.property(fc.shuffledSubarray(blocks), fc.array(anyVersion), fc.subarray(blocks), (held, versions, inUse) => {
        const wanted = versions.flatMap(({ cid, manifest, needed }) => [
          cid,
          ...[...needed].map((index) => manifest.chunks[index]?.toString()),
        ]);
        const rest = held.filter((cid) => !wanted.includes(cid) && !inUse.includes(cid));
        expect(unneededBlocks(held, versions, new Set(inUse))).toEqual(rest);
      }),
    );
  });
});
