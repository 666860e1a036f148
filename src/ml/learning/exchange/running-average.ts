import { mergeInto } from '../model/weight-layout.ts';

/** The average covers about 1 / (1 - 0.95) = 20 updates. */
const DECAY = 0.95;
/**
 * At least one of this number of consecutive merged weights is included. The reference set is small, and does not show all that
 * a fleet learns.
 */
const PATIENCE = 20;

/** The loss on the reference set that `average` would have after taking in `weights` with this share. */
export type LossAfterMerge = (average: Float32Array, weights: Float32Array, share: number) => number;

/**
 * An exponential moving average of the weights (Polyak and Juditsky 1992). It is what a validator evaluates, serves and
 * certifies, and is steadier and more accurate than the weights. The decay grows to 0.95 over the first updates, so that the
 * untrained start is soon forgotten.
 */
export class RunningAverage {
  readonly flat: Float32Array;
  #observed: number;
  /** Its loss on the reference set; infinite if that is not known. */
  #loss = Number.POSITIVE_INFINITY;
  /** How often merged weights were offered since any were taken. */
  #offered = 0;

  /** @param isTrained whether `start` is a trained model, such as a checkpoint */
  constructor(start: Float32Array, isTrained: boolean) {
    this.flat = start.slice();
    this.#observed = isTrained ? Number.POSITIVE_INFINITY : 0;
  }

  observe(weights: Float32Array): void {
    mergeInto(this.flat, weights, this.#share());
    this.#observed++;
    this.#loss = Number.POSITIVE_INFINITY;
    this.#offered = 0;
  }

  /**
   * Leaves out weights that would make the average worse on the reference set. Where a validator has only some of the labels, each update
   * pulls its weights towards these, and without merges it soon forgets the others; see docs/adr/0020.
   * @param isMerged whether another model was merged into the weights since they were trained
   */
  observeUnlessHarmful(weights: Float32Array, isMerged: boolean, lossAfter: LossAfterMerge): void {
    const loss = lossAfter(this.flat, weights, this.#share());
    if (isMerged) this.#offered++;
    const isWanted = loss <= this.#loss || this.#offered >= PATIENCE;
    if (!isWanted) return;
    this.observe(weights);
    this.#loss = loss;
  }

  /** Forgets all that it has seen, as if it were constructed again, but keeps its memory. */
  reset(start: Float32Array, isTrained: boolean): void {
    this.restart(start);
    this.#observed = isTrained ? Number.POSITIVE_INFINITY : 0;
    this.#offered = 0;
  }

  /** Starts again from these weights: the model was replaced. */
  restart(weights: Float32Array): void {
    this.flat.set(weights);
    this.#observed = 0;
    this.#loss = Number.POSITIVE_INFINITY;
  }

  /** The share of the next weights. */
  #share(): number {
    const n = this.#observed;
    return 1 - (Number.isFinite(n) ? Math.min(DECAY, n / (10 + n)) : DECAY);
  }
}
