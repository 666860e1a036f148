import { mergeInto } from '../model/weight-layout.ts';
import { type MergeRule, mergeShare } from './merge.ts';
import { type Candidate, type LocalModel, type Payload, rangeOf, type Strategy } from './strategy.ts';

/**
 * Momentum follows a merge only if the two models are less than this number of exchanges apart. A validator that is new or was
 * away catches up in one large move, and must not keep moving after it.
 */
const FOLLOWED_EXCHANGES = 4;
/** With `pooled`, the local model counts as at most this many. The guard is lenient with small shares, so they must not get smaller. */
const MAX_POOLED = 4;

/**
 * Gossip learning, Algorithm 1 (Ormandi, Hegedus, Jelasity 2013): models are merged by age, and the result has the higher age.
 * With more than one part, the parts are sent in turn, and each has its own age (Hegedus, Danner, Jelasity 2021), so that an older
 * part counts by the updates that it has seen.
 */
export class GossipStrategy implements Strategy {
  readonly models = 1;
  readonly #rule: MergeRule;
  readonly #ages: number[];
  /** For each part, the sum of the ages of the models in it since the last update; 0 before the first merge. */
  readonly #pooled: number[];
  #next = 0;
  /** The last local training: the age after it, and its number of updates. */
  #last = { age: 0, steps: 0 };

  /** @param parts into how many parts the weights are cut; one is sent at a time */
  constructor(rule: MergeRule, parts = 1) {
    this.#rule = rule;
    this.#ages = new Array<number>(parts).fill(0);
    this.#pooled = [...this.#ages];
  }

  reset(own: LocalModel): void {
    this.#ages.fill(own.age);
    this.#pooled.fill(0);
    this.#last = { age: own.age, steps: 0 };
  }

  outgoing(own: LocalModel): Payload {
    const of = this.#ages.length;
    if (of === 1) return { way: 'peer', age: own.age, weights: own.flat };
    const part = { index: this.#next, of };
    this.#next = (this.#next + 1) % of;
    const [from, to] = rangeOf(part, own.flat.length);
    return { way: 'peer', age: this.#ages[part.index] ?? 0, part, weights: own.flat.subarray(from, to) };
  }

  interpret(own: LocalModel, payload: Payload): Candidate | string {
    const { part = { index: 0, of: 1 }, weights, age } = payload;
    if (payload.way !== 'peer' || weights === undefined) return 'it belongs to another strategy';
    if (part.of !== this.#ages.length)
      return `it is cut into ${part.of} parts, the local model into ${this.#ages.length}`;
    let flat = weights;
    if (part.of > 1) {
      flat = own.flat.slice();
      flat.set(weights, rangeOf(part, flat.length)[0]);
    }
    const isFollowed = Math.abs(age - this.#last.age) < FOLLOWED_EXCHANGES * this.#last.steps;
    return { payload, flat, share: mergeShare(this.#rule, this.#weightOf(part.index), age), isFollowed };
  }

  merge(own: LocalModel, { payload, flat, share }: Candidate, strength: number): void {
    const { index, of } = payload.part ?? { index: 0, of: 1 };
    const [from, to] = rangeOf({ index, of }, flat.length);
    mergeInto(own.flat.subarray(from, to), flat.subarray(from, to), share * strength);
    if (this.#rule.kind === 'pooled') this.#pooled[index] = this.#weightOf(index) + strength * payload.age;
    this.#ages[index] = Math.max(this.#ages[index] ?? 0, payload.age);
    own.age = Math.max(own.age, payload.age);
  }

  prepare(): boolean {
    return true;
  }

  trained({ age }: LocalModel, steps: number): void {
    this.#last = { age, steps };
    this.#pooled.fill(0);
    for (let i = 0; i < this.#ages.length; i++) this.#ages[i] = (this.#ages[i] ?? 0) + steps;
  }

  /** The age with which a part of the local model counts in a merge. */
  #weightOf(part: number): number {
    const age = this.#ages[part] ?? 0;
    return Math.max(age, Math.min(this.#pooled[part] ?? 0, MAX_POOLED * age));
  }
}
