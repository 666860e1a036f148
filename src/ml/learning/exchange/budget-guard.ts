import { mergeInto, normOf } from '../model/weight-layout.ts';
import type { Judge, Judgement } from './guard.ts';

/** Judging may take this share of the work of training. */
export const JUDGING_SHARE = 0.1;
/** A model is near if it is at most this many rounds of local training away. */
const NEAR_ROUNDS = 5;
/** The weight of the last round in the mean length of a round. */
const STRIDE_WEIGHT = 0.25;
/** After a refusal, this number of a sender's models must pass an evaluation before its near ones are trusted again. */
const PROBATION = 2;
/** The share that is spent on senders that have passed an evaluation, while nothing hints at harm. */
export const CALM_SHARE = 0.025;
/** The weights of the last round in a recent and a long mean of the training loss. */
const LOSS_WEIGHTS = { recent: 0.25, long: 0.05 } as const;

export interface BudgetGuardOptions {
  /** Where the parts of the weights end whose distances are compared separately, because they have different scales. */
  readonly ends: readonly number[];
  /** The losses of two models on the same few rows of the reference set, which are other rows each time. */
  readonly compare: (own: Float32Array, merged: Float32Array) => readonly [number, number];
  /** How much a merge may raise that loss. */
  readonly tolerance: number;
  /** The work that training and `compare` have taken so far, in any one unit. */
  readonly work: () => { readonly training: number; readonly judging: number };
}

/**
 * Judges received models where an evaluation costs about as much as a training step.
 * - Judging never takes more than {@link JUDGING_SHARE} of the work of training, plus one evaluation.
 * - While the budget lasts, a model is refused if merging it raises the loss by more than the tolerance.
 * - Beyond it, a model is merged only if it is as near as a few rounds of honest training, and its sender is not on probation. Other
 *   models are skipped, which does not count against their senders. The next evaluation is then kept for such a model.
 * - Within one owner, near models of senders that have passed get only {@link CALM_SHARE}. Harm shows in the training loss, which costs
 *   nothing: the whole budget applies as soon as that rises. After a refusal, all senders must pass again.
 */
export class BudgetGuard implements Judge {
  readonly #options: BudgetGuardOptions;
  /** For each part, how far a round of training moves it. */
  #strides: readonly number[] | undefined;
  /** The number of evaluations that each sender still has to pass. */
  readonly #probation = new Map<string | undefined, number>();
  /** Work of training whose budget was not used. It cannot be saved for a burst. */
  #forfeited = 0;
  #isReserved = false;
  /** The senders that have passed an evaluation since the last refusal of anybody. */
  readonly #passed = new Set<string | undefined>();
  #loss: { readonly recent: number; readonly long: number } | undefined;
  /** The work of training at which the next evaluation is due even in a calm fleet. */
  #calmUntil = 0;
  #isJoint = false;

  constructor(options: BudgetGuardOptions) {
    this.#options = options;
  }

  metOtherOwner(): void {
    this.#isJoint = true;
  }

  /**
   * To be called with the weights before and after each round of local training.
   * @param loss of that round, if the local rows are like those of the others. Without it, the whole budget is always used
   */
  trained(before: Float32Array, after: Float32Array, loss?: number): void {
    if (loss !== undefined) {
      // The long mean follows a fall at once. Otherwise the progress of a young model would hide harm.
      const { recent: last = loss, long = loss } = this.#loss ?? {};
      const recent = last + LOSS_WEIGHTS.recent * (loss - last);
      this.#loss = {
        recent,
        long: Math.min(recent + this.#options.tolerance, long + LOSS_WEIGHTS.long * (loss - long)),
      };
    }
    this.#strides = this.#distances(before, after).map((stride, part) => {
      const mean = this.#strides?.[part] ?? stride;
      return mean + STRIDE_WEIGHT * (stride - mean);
    });
  }

  /** See Guard.judge. The gain is NaN for a model that was not evaluated. */
  judge(
    own: Float32Array,
    received: Float32Array,
    share: number,
    isWhole: boolean,
    trust: number,
    isFromNeighbour = true,
    sender?: string,
  ): Judgement {
    const { work, compare, tolerance } = this.#options;
    const distances = this.#distances(own, received);
    const distance = Math.hypot(...distances) / normOf(own);
    const isNear = distances.every((one, part) => one <= NEAR_ROUNDS * (this.#strides?.[part] ?? 0));
    const isPlausible = isNear && isFromNeighbour && !this.#probation.has(sender);
    const strength = isWhole ? 1 : trust;
    const { training, judging } = work();
    // A sender with less trust needs evaluations to gain it.
    if (isPlausible && trust >= 1 && this.#passed.has(sender) && this.#isCalm(training))
      return { distance, gain: Number.NaN, strength };
    const credit = JUDGING_SHARE * training - judging - this.#forfeited;
    if (credit < 0 || (isPlausible && this.#isReserved)) {
      // A reservation costs a plausible model its turn only once, so that these are evaluated too.
      if (credit >= 0) this.#isReserved = false;
      if (isPlausible) return { distance, gain: Number.NaN, strength };
      this.#isReserved = true;
      return { distance, gain: Number.NaN, strength: 0, reason: 'it needs an evaluation, and the budget is used up' };
    }
    const merged = own.slice();
    mergeInto(merged, received, isWhole ? 1 : share);
    const [before, after] = compare(own, merged);
    const cost = work().judging - judging;
    this.#forfeited += Math.max(0, credit - cost);
    this.#calmUntil = training + cost / CALM_SHARE;
    this.#isReserved = false;
    const gain = Number.isFinite(after) ? (before - after) / Math.max(before, tolerance) : Number.NEGATIVE_INFINITY;
    const limit = before + tolerance;
    // NaN is above every limit.
    const left = after <= limit ? (this.#probation.get(sender) ?? 0) - 1 : PROBATION;
    if (left > 0) this.#probation.set(sender, left);
    else this.#probation.delete(sender);
    if (after <= limit) this.#passed.add(sender);
    else this.#passed.clear();
    // Few rows are noisy, so a loss within the tolerance does not lower the reputation.
    if (after <= limit) return { distance, gain: Math.max(0, gain), strength };
    const reason = `merging it gives a loss of ${after.toPrecision(3)} on the reference set, the limit is ${limit.toPrecision(3)}`;
    return { distance, gain, strength: 0, reason };
  }

  #isCalm(training: number): boolean {
    if (this.#isJoint || this.#loss === undefined || training >= this.#calmUntil) return false;
    return this.#loss.recent <= this.#loss.long + this.#options.tolerance;
  }

  #distances(a: Float32Array, b: Float32Array): readonly number[] {
    return this.#options.ends.map((end, part, ends) => {
      let sum = 0;
      for (let i = ends[part - 1] ?? 0; i < end; i++) {
        const difference = (a[i] as number) - (b[i] as number);
        sum += difference * difference;
      }
      return Math.sqrt(sum);
    });
  }
}
