/** Turns the own work into the vectors of a turn, and their totals into figures and weights. */
import { MAX_ROUND_VOTERS } from '../../../../../api/index.ts';
import type { ScaleLast } from '../rules/calibration.ts';
import type { Declared, Summing, SumsOfTurn } from '../rules/masked-state.ts';
import { type Contribution, MAX_ROWS } from '../rules/parts.ts';
import { type RunRules, type State, type Stepped, withinLimits } from '../rules/state.ts';
import { type TestTotals, type TotalName, totalsFrom } from '../rules/test-totals.ts';
import { serverStep } from '../weights/server-step.ts';
import type { WeightStore } from '../weights/store.ts';
import { type Shapes, scaleLastLayer } from '../weights/tensors.ts';
import { type Change, scaleOf } from './change.ts';
import type { HarmVote } from './harm-vote.ts';
import { TurnError } from './masks.ts';
import { decodeWide, encodeWide, NARROW, numberOf, WIDE } from './rings.ts';
import type { Sums } from './sums.ts';

/** First weights count as equal if their largest numbers differ by less than this share. */
const TOLERANCE = 1e-6;

export interface Seat extends Declared {
  readonly author: string;
}

export interface Work extends Contribution {
  readonly change: Change;
  /** See Change.largest. */
  readonly largest: readonly number[];
}

export interface TurnSumsOptions {
  readonly self: string;
  readonly sums: Sums;
  readonly vote: HarmVote;
  readonly work: Work;
  readonly store: WeightStore;
  readonly shapes: Shapes;
  readonly rules: RunRules;
  /** Undefined in round 0. */
  readonly last: State | undefined;
  readonly warn: (sentence: string) => void;
}

/** Its methods throw TurnError, the disk's error, or the reason with which the turn has ended. */
export class TurnSums implements SumsOfTurn<Seat> {
  readonly #options: TurnSumsOptions;
  #small: { readonly own: number; readonly all: number; readonly bounds: readonly bigint[] } | undefined;

  constructor(options: TurnSumsOptions) {
    this.#options = options;
  }

  harmed(): Promise<number> {
    return this.#options.vote.count();
  }

  async figures(summing: Summing<Seat>): ReturnType<SumsOfTurn<Seat>['figures']> {
    const { counted, byRows, withLosses, withScale, withBounds } = summing;
    const { self, work } = this.#options;
    const seat = counted.find(({ author }) => author === self);
    const share = 1 / counted.filter(({ name }) => name === seat?.name).length;
    const own = work.losses ?? { result: 0, rival: 0 };
    const losses = withLosses ? [own.result, own.rival, ...(withScale ? [own.scale ?? 0] : [])] : [];
    const weight = seat === undefined ? 0 : byRows ? (work.rows ?? 0) : share;
    const all = await this.#addSmall(weight, losses, withBounds);
    this.#warnOfGaps(counted);
    const [result, rival, scale] = all.means.map(withinLimits);
    if (result === undefined || rival === undefined) return { weight: all.weight };
    return { weight: all.weight, losses: { result, rival, ...(scale !== undefined && { scale }) } };
  }

  readonly scaleLast: ScaleLast = (digest, factor) => scaleLastLayer(this.#options, digest, factor);

  async average(): Promise<Stepped> {
    const { store, rules, last } = this.#options;
    const average = await store.put(this.#addLarge());
    if (rules.server === undefined || last === undefined) return { digest: average };
    return serverStep(store, rules.server, { base: last.result.digest, average, moments: last.moments });
  }

  async totals(names: readonly TotalName[]): Promise<TestTotals> {
    const { totals } = this.#options.work;
    const summed = await this.#addWide(names.map((name) => totals?.[name] ?? 0));
    return totalsFrom(names, (name) => numberOf(summed[names.indexOf(name)] ?? 0n));
  }

  warn(sentence: string): void {
    this.#options.warn(sentence);
  }

  /** Each seat counts once, so that equal weights stay as they are. @returns the digest */
  async averageFirst(): Promise<string> {
    const { work, warn } = this.#options;
    const { weight, bounds } = await this.#addSmall(1, [], true);
    const isOther = (own: number, at: number): boolean =>
      Math.abs(numberOf(bounds[at] ?? 0n) / weight - own) > TOLERANCE * Math.max(own, TOLERANCE);
    if (work.largest.some(isOther))
      warn(
        'The owners begin with different weights, so their mean is used. The mean of random weights is smaller than they are.',
      );
    return (await this.average()).digest;
  }

  async #addSmall(
    own: number,
    figures: readonly number[],
    withBounds: boolean,
  ): Promise<{ readonly weight: number; readonly means: readonly number[]; readonly bounds: readonly bigint[] }> {
    const numbers = [1, ...figures, ...(withBounds ? this.#options.work.largest : [])];
    const [total = 0n, ...rest] = await this.#addWide(numbers.map((one) => own * one));
    const [weight, bounds] = [numberOf(total), rest.slice(figures.length)];
    if (weight < 1 || weight > MAX_ROUND_VOTERS * MAX_ROWS) throw new TurnError('The sum of the rows is impossible.');
    this.#small = { own, all: weight, bounds };
    return { weight, bounds, means: rest.slice(0, figures.length).map((one) => numberOf(one) / weight) };
  }

  async #addWide(numbers: readonly number[]): Promise<bigint[]> {
    const words = encodeWide(numbers);
    const sliceAt = (offset: number, bytes: number): Int32Array => words.slice(offset / 4, (offset + bytes) / 4);
    const totals = await Array.fromAsync(this.#options.sums.add({ bytes: words.byteLength, ring: WIDE, sliceAt }));
    return totals.flatMap(decodeWide);
  }

  async *#addLarge(): AsyncIterable<Uint8Array> {
    const { sums, store, work } = this.#options;
    if (this.#small === undefined) throw new RangeError('The small sum must come first.');
    const { own, all, bounds } = this.#small;
    const scales = bounds.map(scaleOf);
    const [factors, divisors] = [scales.map((scale) => own * scale), scales.map((scale) => all * scale)];
    const sliceAt = (offset: number, bytes: number): Int32Array => work.change.integersAt(offset, bytes, factors);
    let offset = 0;
    for await (const total of sums.add({ bytes: store.bytes, ring: NARROW, sliceAt })) {
      yield work.change.addedTo(offset, total, divisors);
      offset += total.byteLength;
    }
  }

  #warnOfGaps(counted: readonly Seat[]): void {
    const names = new Set(counted.flatMap(({ name, measures }) => (measures ? [] : name)));
    if (names.size > 0 && counted.some(({ measures }) => measures))
      this.warn(
        `No losses are summed, so later weights count as better, since these have none: ${[...names].join(', ')}.`,
      );
  }
}
