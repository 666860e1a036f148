import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Change, scaleOf } from '../../../../../../src/validator/learn/loops/common-rounds/masked/change.ts';
import {
  bytesOf,
  decodeWide,
  encodeWide,
  NARROW,
  numberOf,
  WIDE,
  wordsOf,
} from '../../../../../../src/validator/learn/loops/common-rounds/masked/rings.ts';
import { WeightStore } from '../../../../../../src/validator/learn/loops/common-rounds/weights/store.ts';
import { VolatileDisk } from '../../../../network/chunks/volatile-disk.ts';

const sign = fc.constantFrom(1 as const, -1 as const);
const word = fc.oneof(fc.integer(), fc.constantFrom(0, -1, 1, -(2 ** 31), 2 ** 31 - 1));
const words = fc.array(word, { minLength: 24, maxLength: 24 }).map((all) => Int32Array.from(all));
const bigOf = (all: Int32Array, index: number): bigint =>
  BigInt(
    `0x${Buffer.from(bytesOf(all.slice(8 * index, 8 * index + 8)))
      .reverse()
      .toString('hex')}`,
  );

describe('the rings', () => {
  it('add like integers modulo 2³² and 2²⁵⁶', () => {
    fc.assert(
      fc.property(words, words, sign, (a, b, by) => {
        const [narrow, wide] = [a.slice(), a.slice()];
        NARROW(narrow, b, by);
        WIDE(wide, b, by);
        expect([...narrow]).toEqual([...a].map((one, at) => Number(BigInt.asIntN(32, BigInt(one + by * b[at]!)))));
        expect(decodeWide(wide)).toEqual(
          [0, 1, 2].map((at) => BigInt.asIntN(256, bigOf(a, at) + BigInt(by) * bigOf(b, at))),
        );
      }),
    );
  });

  it.each([1, 7, 32_768, 70_001])('add a narrow vector of %i words, and touch nothing beside it', (length) => {
    const [a, b] = [3, 5].map((seed) => Int32Array.from({ length: length + 2 }, (_, at) => (at + seed) * 0x9e3779b1));
    const expected = a!.map((one, at) => (at === 0 || at > length ? one : one - b![at]!));
    NARROW(a!.subarray(1, -1), b!.subarray(1, -1), -1);
    expect(Buffer.compare(bytesOf(a!), bytesOf(expected))).toBe(0);
  });

  it('round a wide number up, by less than 2⁻⁷²', () => {
    fc.assert(
      fc.property(fc.double({ min: -1e51, max: 1e51, noNaN: true }), (number) => {
        const back = numberOf(decodeWide(encodeWide([number]))[0]!);
        expect([back >= number, back - number <= 2 ** -72]).toEqual([true, true]);
      }),
    );
  });

  it('hold 64 products of the most rows and the largest change', () => {
    const [total, most] = [encodeWide([0]), 1e12 * 2 ** 129];
    for (let seat = 0; seat < 64; seat++) WIDE(total, encodeWide([most]), 1);
    expect(numberOf(decodeWide(total)[0]!)).toBe(64 * most);
  });

  it('read bytes that are not aligned', () => {
    expect([...wordsOf(Buffer.from([9, 1, 0, 0, 0, 255, 255, 255, 255]).subarray(1))]).toEqual([1, -1]);
  });
});

interface Seat {
  readonly rows: number;
  readonly weights: Float32Array;
}

/** Both sums without masks, in slices of so many weights. */
async function averageOf(sizes: readonly number[], base: Float32Array, seats: readonly Seat[], slice: number) {
  const store = new WeightStore('/w', new VolatileDisk(), base.byteLength);
  const shapes = sizes.map((size, at) => ({ name: `${at}`, shape: [size] }));
  const [from, small] = [await store.put([bytesOf(base)]), new Int32Array(8 * sizes.length)];
  const changes = [];
  for (const { rows, weights } of seats) {
    const change = new Change(store, shapes, from, await store.put([bytesOf(weights)]));
    WIDE(small, encodeWide((await change.largest()).map((one) => rows * one)), 1);
    changes.push({ rows, change });
  }
  const times = (factor: number): number[] => decodeWide(small).map((bound) => factor * scaleOf(bound));
  const [result, all] = [new Float32Array(base.length), seats.reduce((sum, { rows }) => sum + rows, 0)];
  for (let at = 0; at < base.length; at += slice) {
    const total = new Int32Array(Math.min(slice, base.length - at));
    for (const { rows, change } of changes) NARROW(total, change.integersAt(4 * at, total.byteLength, times(rows)), 1);
    bytesOf(result).set(changes[0]!.change.addedTo(4 * at, total, times(all)), 4 * at);
  }
  return result;
}

/** Against float64, with the bound of the specification. */
async function expectAverage(sizes: readonly number[], base: Float32Array, seats: readonly Seat[], slice: number) {
  const result = await averageOf(sizes, base, seats, slice);
  const all = seats.reduce((sum, { rows }) => sum + rows, 0);
  const meanOf = (of: (weights: Float32Array) => number): number =>
    seats.reduce((sum, { rows, weights }) => sum + rows * of(weights), 0) / all;
  let first = 0;
  for (const size of sizes) {
    const places = Array.from({ length: size }, (_, at) => first + at);
    const largest = meanOf((weights) =>
      places.reduce((most, at) => Math.max(most, Math.abs(weights[at]! - base[at]!)), 0),
    );
    const error = seats.length * 2 ** -30 * (largest + (seats.length * 2 ** -72) / all);
    const isWrong = (at: number): boolean => {
      const exact = base[at]! + meanOf((weights) => weights[at]! - base[at]!);
      return !(Math.fround(exact - error) <= result[at]! && result[at]! <= Math.fround(exact + error));
    };
    expect(places.filter(isWrong)).toEqual([]);
    first += size;
  }
}

describe('changes as integers', () => {
  it('give the average within the stated error, from 1e-30 to 1e30, in any tensors and slices', async () => {
    const unit = fc.oneof(
      fc.integer({ min: -1e6, max: 1e6 }).map((one) => one / 1e6),
      fc.constantFrom(0, 1, -1, 1e-9),
    );
    const tensor = fc.record({
      size: fc.nat(9),
      power: fc.integer({ min: -30, max: 30 }),
      base: fc.constantFrom(0, 1, 1e4),
    });
    const rows = fc.array(fc.oneof(fc.integer({ min: 1, max: 1000 }), fc.constant(1e12)), {
      minLength: 3,
      maxLength: 8,
    });
    const tensors = fc.array(tensor, { maxLength: 5 }).filter((all) => all.some(({ size }) => size > 0));
    await fc.assert(
      fc.asyncProperty(
        tensors,
        rows,
        fc.infiniteStream(unit),
        fc.integer({ min: 1, max: 16 }),
        (all, counts, units, slice) => {
          const each = all.flatMap((one) => Array<typeof one>(one.size).fill(one));
          const draw = (at: number): number => units.next().value * 10 ** each[at]!.power;
          const base = Float32Array.from(each, (one, at) => one.base * draw(at));
          const seats = counts.map((count) => ({ rows: count, weights: base.map((old, at) => old + draw(at)) }));
          return expectAverage(
            all.map(({ size }) => size),
            base,
            seats,
            slice,
          );
        },
      ),
      { numRuns: 200 },
    );
  });

  it('are read across the borders of blocks', async () => {
    const sizes = [0, 33_000, 0, 5, 34_000, 0];
    const base = Float32Array.from({ length: 67_005 }, (_, at) => Math.sin(at));
    const seats = [1, 2, 3].map((rows) => ({
      rows,
      weights: base.map((old, at) => old + Math.cos(rows * at) * (at < 33_000 ? 1e-3 : 50)),
    }));
    await expectAverage(sizes, base, seats, 50_000);
  });

  it('do not overflow if all 64 seats have their largest change in one weight', async () => {
    const seats = Array(64).fill({ rows: 1, weights: Float32Array.of(1 - 2 ** -24, 2 ** -24 - 1) });
    expect(await averageOf([2], new Float32Array(2), seats, 2)).toEqual(seats[0].weights);
  });

  it('keep a small change beside a large one in another tensor, and lose it in the same', async () => {
    const seats = Array(3).fill({ rows: 10, weights: Float32Array.of(2 ** 40, 2 ** -40) });
    expect([...(await averageOf([1, 1], new Float32Array(2), seats, 2))]).toEqual([2 ** 40, 2 ** -40]);
    expect([...(await averageOf([2], new Float32Array(2), seats, 2))]).toEqual([2 ** 40, 0]);
  });
});
