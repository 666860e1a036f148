/** Number of past losses that are kept. */
const MEMORY = 32;
/** Before so many models were received, only the absolute limit applies. */
const ENOUGH = 8;
/** With a smaller share of the merge, a bad model does no harm. New validators start with untrained models. */
export const HARMLESS_SHARE = 0.1;
/**
 * `spreads`: how far a loss may be above the median, in units of the distance from the lowest tenth to the median. `always`: the share
 * of the loss of guessing that is always good enough. WIDE where validators have different data, NARROW where they have the same kind.
 */
const WIDE = { spreads: 4, always: 0.1 } as const;
const NARROW = { spreads: 0.5, always: 0.02 } as const;

/** Highest loss, as a multiple of the own loss or the lowest tenth: an attacker that sends most models can move the median. */
const TIMES = 6;

/**
 * Decides by its loss on the shared probe whether a received model may be merged.
 * - Never: a loss above twice the loss of guessing and above twice the own loss.
 * - Otherwise accepted: a loss that is no higher than the own one, or not far above the median of the models received lately, or below
 *   a small share of the loss of guessing. "Not far" is median + 4 (median - lowest tenth), at most six times the own loss.
 *
 * A harmful model has a higher loss. So the median and everything below it are honest as long as less than half of the received models
 * are harmful. Where all validators have the same kind of data, honest losses are so close that even a model that was trained on wrong
 * labels for two steps differs. There the gate is narrow: median + (median - lowest tenth) / 2.
 */
export class ProbeGate {
  readonly #guessing: number;
  readonly #alike: boolean;
  readonly #received: number[] = [];

  /**
   * @param guessing loss of guessing: ln(classes) for cross-entropy
   * @param alike whether all validators have the same kind of data
   */
  constructor(guessing: number, alike = false) {
    this.#guessing = guessing;
    this.#alike = alike;
  }

  /** A loss that is good enough for every gate. */
  get negligible(): number {
    return NARROW.always * this.#guessing;
  }

  /** Whether the narrow gate applies: not for models of users, whose data may be of another kind. */
  isNarrow(isNeighbours: boolean): boolean {
    return this.#alike && isNeighbours;
  }

  /** Whether a model is good enough without a look at the own loss. */
  isUsual(loss: number, share: number, isNeighbours: boolean): boolean {
    return this.isNarrow(isNeighbours) && this.#isKnown(share) && loss <= this.limit(0, share);
  }

  /**
   * Highest loss that is accepted now.
   * @param isNeighbours whether a neighbour sent the model; users may have data of another kind
   */
  limit(ownLoss: number, share: number, isNeighbours = true): number {
    const absolute = Math.max(2 * this.#guessing, 2 * ownLoss);
    if (!this.#isKnown(share)) return absolute;
    const sorted = this.#received.toSorted((a, b) => a - b);
    const median = sorted[Math.floor(sorted.length / 2)] ?? 0;
    const lowest = sorted[Math.floor(sorted.length / 10)] ?? 0;
    const { spreads, always } = this.isNarrow(isNeighbours) ? NARROW : WIDE;
    const usual = Math.min(median + spreads * (median - lowest), TIMES * Math.max(ownLoss, lowest));
    return Math.min(absolute, Math.max(always * this.#guessing, ownLoss, usual));
  }

  /** Whether enough models were received to compare with, and the share is large enough to matter. */
  #isKnown(share: number): boolean {
    return share >= HARMLESS_SHARE && this.#received.length >= ENOUGH;
  }

  /**
   * Keeps the loss of a model, also of a refused one, to compare later ones with. Losses above twice that of guessing are not kept, so
   * that an attacker cannot move the median with them.
   */
  remember(loss: number, share: number): void {
    if (share < HARMLESS_SHARE || !(loss <= 2 * this.#guessing)) return;
    this.#received.push(loss);
    if (this.#received.length > MEMORY) this.#received.shift();
  }
}
