import type { Address } from '../chain/index.ts';
import { type Figure, reachedByThird } from './support.ts';

/**
 * Validators offer this much more than is paid for. It makes up for work that is not credited, and lets the price fall. It is also what a
 * key saves by stopping at its share, so it is small.
 */
export const SURPLUS = 1.05;

/** By key: its work, and the weight of its deposit. Both are positive. */
export type Efforts = ReadonlyMap<Address, Figure>;
/** By key: a number to which its pay is proportional. */
export type Parts = ReadonlyMap<Address, number>;

/** Parts are rounded to this fraction of a unit of work. */
const PRECISION = 2 ** 20;

export const sumOf = (values: Iterable<number>): number => [...values].reduce((sum, value) => sum + value, 0);

const upTo = (efforts: Efforts, level: number): Parts =>
  new Map([...efforts].map(([key, { value, weight }]) => [key, Math.min(value, level * weight)]));

/** Weighted max-min fairness: each key gets its share of `paid` if it has worked for it, and more only from what others leave. */
export function fairParts(efforts: Efforts, paid: number): Parts {
  const ascending = [...efforts.values()].sort((a, b) => a.value / a.weight - b.value / b.weight);
  let [rest, sharing] = [paid, sumOf(ascending.map(({ weight }) => weight))];
  for (const { value, weight } of ascending) {
    if (value / weight >= rest / sharing) return upTo(efforts, rest / sharing);
    rest -= value;
    sharing -= weight;
  }
  return upTo(efforts, Number.POSITIVE_INFINITY);
}

/** Where no amount of work is agreed: for its weight, no key counts for more than over a third of `total` has done. */
export function levelledParts(efforts: Efforts, total: number): Parts {
  const rates = [...efforts.values()].map(({ value, weight }) => ({ value: value / weight, weight }));
  return upTo(efforts, reachedByThird(rates, total) ?? Number.POSITIVE_INFINITY);
}

/** Divides an amount in proportion, rounding down. */
export function divide(amount: bigint, parts: Parts): ReadonlyMap<Address, bigint> {
  const whole = [...parts].map(([key, part]) => [key, BigInt(Math.ceil(part * PRECISION))] as const);
  const total = whole.reduce((sum, [, part]) => sum + part, 0n);
  return new Map(total === 0n ? [] : whole.map(([key, part]) => [key, (amount * part) / total]));
}
