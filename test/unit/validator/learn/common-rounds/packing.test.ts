import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { seeded } from '../../../../../src/lib/base/index.ts';
import { ExchangeTime } from '../../../../../src/validator/learn/loops/common-rounds/agreement/exchange-time.ts';
import { Packing, RUN_BYTES } from '../../../../../src/validator/learn/loops/common-rounds/weights/packing.ts';

const bytesOf = (numbers: ArrayLike<number>): Uint8Array => new Uint8Array(Float32Array.from(numbers).buffer);
const packingOf = (bits: 4 | 8, ...shapes: number[][]): Packing =>
  new Packing(
    shapes.map((shape, at) => ({ name: `${at}`, shape })),
    bits,
  );

function rounded(packing: Packing, base: ArrayLike<number>, weights: ArrayLike<number>, seed?: number): Float32Array {
  const packed = packing.pack(0, bytesOf(base), bytesOf(weights), seed);
  return new Float32Array(packing.unpack(0, bytesOf(base), packed).buffer);
}

describe('a packed change', () => {
  it('has the stated format', () => {
    const packed = packingOf(4, [2, 2], [1]).pack(0, bytesOf([1, 1, 1, 1, 1]), bytesOf([4.5, 0.5, 1.1, -2, 2]));
    expect(Buffer.from(packed).toString('hex')).toBe('003f' + 'f7a0' + '00000040');
  });

  it.each([
    [8, 8.25],
    [4, 4.25],
  ] as const)('with %i bits takes %f for each weight', (bits, size) => {
    expect(packingOf(bits, [1024, 1024]).bytesOf(0, 4 * 2 ** 20)).toBe((size * 2 ** 20) / 8);
  });

  it('is within half a step of its own tensor, exact for short vectors, and the same in any slices', () => {
    const tensor = fc.record({
      shape: fc.array(fc.integer({ min: 0, max: 20 }), { maxLength: 3 }),
      scale: fc.integer({ min: -30, max: 30 }).map((power) => 10 ** power),
    });
    const bitCount = fc.constantFrom<4 | 8>(4, 8);
    fc.assert(
      fc.property(fc.array(tensor, { maxLength: 6 }), bitCount, fc.nat(), (tensors, bits, seed) => {
        const random = seeded(seed);
        const packing = packingOf(bits, ...tensors.map(({ shape }) => shape));
        const of = tensors.flatMap((one) => Array<typeof one>(one.shape.reduce((a, b) => a * b, 1)).fill(one));
        const base = Float32Array.from(of, ({ scale }) => scale * random());
        const weights = base.map((weight, at) => weight + of[at]!.scale * (2 * random() - 1));
        const limitOf = ({ shape, scale }: (typeof of)[0]): number =>
          shape.filter((size) => size > 1).length <= 1 ? 0 : (0.51 * scale) / (2 ** (bits - 1) - 1);
        const got = rounded(packing, base, weights);
        expect(got.every((weight, at) => Math.abs(weight - weights[at]!) <= limitOf(of[at]!))).toBe(true);

        const [from, to] = [bytesOf(base), bytesOf(weights)];
        const cut = RUN_BYTES * Math.floor((random() * from.length) / RUN_BYTES);
        const head = packing.pack(0, from.subarray(0, cut), to.subarray(0, cut), seed);
        const tail = packing.pack(cut, from.subarray(cut), to.subarray(cut), seed);
        expect(Buffer.concat([head, tail]).equals(packing.pack(0, from, to, seed))).toBe(true);
      }),
    );
  });

  it('is right in the mean with a seed, also far below a step', () => {
    const mean = (seedOf: (at: number) => number | undefined): number =>
      Array.from({ length: 4000 }, (_, at) => rounded(packingOf(4, [2, 2]), [0, 0, 0, 0], [7, 0.1, 0, 0], seedOf(at)))
        .map((weights) => weights[1]! / 4000)
        .reduce((a, b) => a + b);
    expect([mean(() => undefined), mean((at) => at << 8)]).toEqual([0, expect.closeTo(0.1, 1.6)]);
  });

  it.each([Number.NaN, Number.POSITIVE_INFINITY])('does not hide %f', (number) => {
    expect(rounded(packingOf(8, [2, 2]), [0, 0, 0, 0], [1, number, 0, 0]).every(Number.isFinite)).toBe(false);
  });
});

it.each([
  ['a slow link', 1e6, 100, 1000, true],
  ['long training', 1e6, 2000, 1000, false],
  ['many weights on a quick link', 44e6, 100, 3000, false],
  ['weights that travel with their offer', 1e5, 100, 1000, false],
])('the exchange is slow after three rounds with %s', (_, bytes, trainMs, exchangeMs, isSlow) => {
  const time = new ExchangeTime(bytes, 0);
  const seen = [0, 1, 2].map((round) => {
    time.offered(round * (trainMs + exchangeMs) + trainMs);
    time.settled((round + 1) * (trainMs + exchangeMs), true);
    return time.isSlow;
  });
  expect(seen).toEqual([false, false, isSlow]);
});
