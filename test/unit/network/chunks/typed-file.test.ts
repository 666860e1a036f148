import fc from 'fast-check';
import { expect, it } from 'vitest';
import { littleEndian, roundToBfloat16, withTypes } from '../../../../src/lib/codec/index.ts';
import { openInMemory } from '../../../../src/lib/disk/index.ts';
import { assemble, buildVersionOfFile, canHold } from '../../../../src/network/chunks/index.ts';

const run = {
  description: { code: {} },
  updates: 1,
  sha256: { spec: '0'.repeat(64), data: '0'.repeat(64), validation: '0'.repeat(64) },
};
const fileOf = (tensors: readonly number[][]) => openInMemory(littleEndian(Float32Array.from(tensors.flat())));

async function versionOf(tensors: readonly number[][], types: string) {
  const shapes = tensors.map(({ length }, at) => ({ name: `t${at}`, shape: [length] }));
  const outline = { model: 'm', network: 'n', age: 1, chunkBytes: 1024, provenance: run };
  const { manifest, chunks } = await buildVersionOfFile(
    { ...outline, tensors: withTypes(shapes, types) },
    fileOf(tensors),
  );
  const blocks = [...chunks];
  return { manifest, read: await assemble(manifest, async (_, at) => blocks[at]?.bytes) };
}

it('gives back each number, wherever chunks cut tensors of mixed types', async () => {
  const tensor = fc.record({ length: fc.integer({ min: 0, max: 900 }), type: fc.constantFrom('b', 'f') });
  const property = fc.asyncProperty(fc.array(tensor, { minLength: 1, maxLength: 6 }), async (all) => {
    const tensors = all.map(({ length, type }) =>
      Array.from({ length }, (_, at) => (type === 'b' ? (at % 255) - 127 : Math.fround(at / 7))),
    );
    const { manifest, read } = await versionOf(tensors, all.map(({ type }) => type).join(''));
    expect(read.map(({ data }) => [...data])).toEqual(tensors);
    expect(manifest.tensors.map(({ bytes }) => bytes)).toEqual(
      all.map(({ length, type }) => length * (type === 'b' ? 2 : 4)),
    );
  });
  await fc.assert(property, { seed: 1, numRuns: 30 });
});

it('keeps float32 for a tensor that would lose a bit, and for one that is not asked for', async () => {
  const { manifest } = await versionOf([[1, 2], [1, 257], [0]], 'bbf');
  expect(manifest.tensors.map(({ dtype }) => dtype)).toEqual(['bfloat16', 'float32', 'float32']);
  expect(await canHold(manifest, fileOf([[1, 2], [1, 257], [0]]))).toBe(true);
  expect(await canHold(manifest, fileOf([[1, 2.001], [1, 257], [0]]))).toBe(false);
  expect(
    await canHold(
      manifest,
      fileOf([
        [1, 2],
        [1, 257],
      ]),
    ),
  ).toBe(false);
});

// The results are those of torch.tensor(given).bfloat16(), which gives infinity for the last.
it('rounds to the nearest bfloat16, and ties to the even one', () => {
  const numbers = Float32Array.of(257, 259, 257.01, -259, 0.1, 511.9, 1e-40, 3.4e38);
  roundToBfloat16(littleEndian(numbers));
  expect([...numbers]).toEqual([256, 260, 258, -260, 0.10009765625, 512, 2 ** -133, 255 * 2 ** 120]);
});
