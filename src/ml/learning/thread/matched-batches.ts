import type { Batches, Examples } from '../../data/index.ts';

/** This many rows are ordered at a time. With single rows, the lengths in a round then differ by about three percentiles. */
const WINDOW_ROWS = 256;
/** Its multiples spread more evenly between 0 and 1 than those of any other number, so long and short batches take turns. */
const GOLDEN_RATIO = (Math.sqrt(5) - 1) / 2;

/**
 * Gives all validators a batch of about the same length in the same step, so that none waits for another in a round. The age says which of
 * the next batches is due. For example, at age 1 each takes one that is longer than 62 % of its others, and at age 2 longer than 24 %.
 * Only the order changes: an epoch has the same batches as without it.
 */
export class MatchedBatches {
  readonly #batches: Batches;
  readonly #lengthOf: (batch: Examples) => number;
  /** The shortest first. */
  #window: Examples[] = [];

  constructor(batches: Batches, lengthOf: (batch: Examples) => number) {
    this.#batches = batches;
    this.#lengthOf = lengthOf;
  }

  /** @param age the age that the step leads to */
  next(age: number): Examples {
    if (this.#window.length === 0) this.#window = this.#nextWindow();
    const quantile = (age * GOLDEN_RATIO) % 1;
    return this.#window.splice(Math.floor(quantile * this.#window.length), 1)[0] as Examples;
  }

  #nextWindow(): Examples[] {
    const read: { readonly batch: Examples; readonly length: number }[] = [];
    let rows = 0;
    do {
      const { features, labels } = this.#batches.next();
      const batch = { features: features.slice(), labels };
      read.push({ batch, length: this.#lengthOf(batch) });
      rows += labels.length;
    } while (rows < WINDOW_ROWS && !this.#batches.hasEndedEpoch);
    return read.sort((a, b) => a.length - b.length).map(({ batch }) => batch);
  }
}
