import { createHash } from 'node:crypto';
import type { CharterSnapshot } from '../../network/membership/index.ts';
import { type Address, type Hex, toHex } from '../chain/index.ts';

/** The weights that decide the statement of one period: the deposits at its start. */
export class Electorate {
  readonly period: number;
  /** The keys with weight, ascending. */
  readonly keys: readonly Address[];
  /** The voting set that votes name. The contract takes no weights from it. */
  readonly digest: Hex;
  /** All weight, and the part of it that was agreed but not deposited. */
  readonly total: number;
  readonly vacant: number;
  readonly #weights: ReadonlyMap<Address, number>;

  constructor({ period, weights, vacant = 0 }: CharterSnapshot) {
    this.period = period;
    this.#weights = new Map(weights.filter(({ weight }) => weight > 0).map(({ key, weight }) => [key, weight]));
    this.keys = [...this.#weights.keys()].sort();
    this.vacant = vacant;
    this.total = this.weightOf(this.keys) + vacant;
    const text = this.keys.map((key) => `${key} ${this.#weights.get(key)}\n`).join('');
    this.digest = toHex(createHash('sha256').update(text).digest());
  }

  /** Each key counts once. */
  weightOf(keys: Iterable<Address>): number {
    return [...new Set(keys)].reduce((sum, key) => sum + (this.#weights.get(key) ?? 0), 0);
  }

  /** More than two thirds. */
  isQuorum(keys: Iterable<Address>): boolean {
    return 3 * this.weightOf(keys) > 2 * this.total;
  }

  isMajority(keys: Iterable<Address>): boolean {
    return 2 * this.weightOf(keys) > this.total;
  }

  /** More than a third, so that one of them is honest. */
  hasHonest(keys: Iterable<Address>): boolean {
    return 3 * this.weightOf(keys) > this.total;
  }

  proposerOf(turn: number): Address | undefined {
    return this.keys[(this.period + turn) % this.keys.length];
  }
}
