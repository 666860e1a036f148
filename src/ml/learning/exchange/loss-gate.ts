/** Number of past losses that are kept. */
const MEMORY = 32;
/** Until this number of models has been received, only the absolute limit applies. */
const MIN_SAMPLES = 8;
/** With a smaller share of the merge, a bad model does no harm. New validators start with untrained models. */
export const HARMLESS_SHARE = 0.1;
/**
 * `spreads`: how far a loss may be above the median, in units of the distance from the 10th percentile to the median. `always`: the share
 * of the baseline loss that is always good enough. WIDE where validators have different data, NARROW where they have the same kind.
 */
const WIDE = { spreads: 4, always: 0.1 } as const;
const NARROW = { spreads: 0.5, always: 0.02 } as const;

/** Highest loss, as a multiple of the local loss or the 10th percentile: an attacker that sends most models can move the median. */
const MAX_LOSS_FACTOR = 6;

/**
 * Decides by its loss on the reference set whether a received model may be merged.
 * - Never: a loss above twice the baseline loss and above twice the local loss.
 * - Otherwise accepted: a loss that is no higher than the local one, or not far above the median of the models received recently, or below
 *   a small share of the baseline loss. "Not far" is median + 4 (median - 10th percentile), at most six times the local loss.
 *
 * A harmful model has a higher loss. So the median and everything below it are honest as long as less than half of the received models
 * are harmful. Where all validators have the same kind of data, honest losses are so close that even a model that was trained on wrong
 * labels for two steps differs. There the gate is narrow: median + (median - 10th percentile) / 2.
 */
export class LossGate {
  readonly #baselineLoss: number;
  readonly #isIid: boolean;
  readonly #received: number[] = [];

  /**
   * @param baselineLoss the task's loss of an untrained model
   * @param isIid whether all validators have the same kind of data
   */
  constructor(baselineLoss: number, isIid = false) {
    this.#baselineLoss = baselineLoss;
    this.#isIid = isIid;
  }

  /** A loss that is good enough for every gate. */
  get negligible(): number {
    return NARROW.always * this.#baselineLoss;
  }

  /** Whether the narrow gate applies: not for models of users, whose data may be of another kind. */
  isNarrow(isFromNeighbour: boolean): boolean {
    return this.#isIid && isFromNeighbour;
  }

  /** Whether a model is good enough without a look at the local loss. */
  isUsual(loss: number, share: number, isFromNeighbour: boolean): boolean {
    return this.isNarrow(isFromNeighbour) && this.#isKnown(share) && loss <= this.limit(0, share);
  }

  /**
   * Highest loss that is accepted now.
   * @param isFromNeighbour whether a neighbour sent the model; users may have data of another kind
   */
  limit(ownLoss: number, share: number, isFromNeighbour = true): number {
    const absolute = Math.max(2 * this.#baselineLoss, 2 * ownLoss);
    if (!this.#isKnown(share)) return absolute;
    const sorted = this.#received.toSorted((a, b) => a - b);
    const median = sorted[Math.floor(sorted.length / 2)] ?? 0;
    const lowest = sorted[Math.floor(sorted.length / 10)] ?? 0;
    const { spreads, always } = this.isNarrow(isFromNeighbour) ? NARROW : WIDE;
    const usual = Math.min(median + spreads * (median - lowest), MAX_LOSS_FACTOR * Math.max(ownLoss, lowest));
    return Math.min(absolute, Math.max(always * this.#baselineLoss, ownLoss, usual));
  }

  /** Whether enough models were received to compare with, and the share is large enough to matter. */
  #isKnown(share: number): boolean {
    return share >= HARMLESS_SHARE && this.#received.length >= MIN_SAMPLES;
  }

  /**
   * Keeps the loss of a model, also of a refused one, to compare later ones with. Losses above twice the baseline loss are not kept, so
   * that an attacker cannot move the median with them.
   */
  remember(loss: number, share: number): void {
    if (share < HARMLESS_SHARE || !(loss <= 2 * this.#baselineLoss)) return;
    this.#received.push(loss);
    if (this.#received.length > MEMORY) this.#received.shift();
  }
}
