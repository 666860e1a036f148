import { createHash } from 'node:crypto';
import { readdirSync } from 'node:fs';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { littleEndian, type NamedTensor, streamOf, tensorsIn } from '../../../../../src/lib/codec/index.ts';
import { holdWeights, receiveWeights } from '../../../../../src/ml/learning/index.ts';
import { folder } from '../../../validator/fixtures.ts';

const tensor = (name: string, size: number): NamedTensor => ({
  ...{ name, shape: [size] },
  data: new Float32Array(size).map((_, at) => at + name.charCodeAt(0)),
});
const bytesOf = (tensors: readonly NamedTensor[]): Buffer =>
  Buffer.concat(tensors.map(({ data }) => littleEndian(data)));

it('tensors are stored in the wanted order, with its digest, in whatever order and pieces they come', async () => {
  const place = await folder();
  const sizes = fc.array(fc.constantFrom(0, 1, 1000, 300_000), { minLength: 4, maxLength: 4 });
  const order = fc.shuffledSubarray([0, 1, 2, 3], { minLength: 4 });
  const property = fc.asyncProperty(sizes, order, fc.integer({ min: 999, max: 2e6 }), async (sizes, order, step) => {
    const sorted = sizes.map((size, at) => tensor('abcd'[at]!, size));
    const arriving = order.map((at) => sorted[at]!);
    const [sent, expected] = [bytesOf(arriving), bytesOf(sorted)];
    async function* pieces() {
      for (let at = 0; at < sent.length; at += step) yield sent.subarray(at, at + step);
    }
    using received = await receiveWeights(place, { shapes: arriving, pieces }, sorted);
    expect(bytesOf(await tensorsIn(received)).equals(expected)).toBe(true);
    expect(received.digest).toBe(createHash('sha256').update(expected).digest('hex'));
  });
  await fc.assert(property, { seed: 1, numRuns: 40 });
});

it('the tensor with a number that is not finite is named', async () => {
  const tensors = [tensor('a', 300_000), tensor('b', 0), tensor('c', 300_000), tensor('d', 1)];
  tensors[2]!.data[0] = Number.POSITIVE_INFINITY;
  using received = await receiveWeights(await folder(), streamOf({ tensors }));
  expect(received.broken?.name).toBe('c');
});

it('weights last as long as anyone holds them', async () => {
  const received = await receiveWeights(await folder(), streamOf({ tensors: [tensor('a', 600_000)] }));
  const held = holdWeights(received);
  received[Symbol.dispose]();
  received[Symbol.dispose]();
  expect((await tensorsIn(held))[0]!.data.at(-1)).toBe(599_999 + 97);
  held[Symbol.dispose]();
  expect(() => held.open()).toThrow('replaced');
});

it('a stream that breaks off leaves no file', async () => {
  const place = await folder();
  const { pieces } = streamOf({ tensors: [tensor('a', 600_000)] });
  await expect(receiveWeights(place, { shapes: [tensor('a', 600_001)], pieces })).rejects.toThrow('ended early');
  await expect.poll(() => readdirSync(place)).toEqual([]);
});
