/** Samples the values of a column, each with some of its rows. A sample of rows would lose the repeats of a large table. Pure. */
import { mix } from '../validation-rows.ts';

/** Between half as many and this many values are kept. */
const MAX_VALUES = 1000;
const ROWS_PER_VALUE = 6;

/** A value, and its rows. */
export interface SampledValue<Row> {
  readonly cell: string;
  /** Its rows in the whole table. */
  readonly count: number;
  /** Whether they all follow each other. */
  readonly isInOneRun: boolean;
  /** Some of them, at random. */
  readonly rows: readonly Row[];
}

interface Entry<Row> {
  readonly cell: string;
  readonly first: number;
  last: number;
  count: number;
  readonly rows: Row[];
}

/** From 0 to 2^32. */
export function hashOf(text: string): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
  return mix(hash, text.length) >>> 0;
}

/** Keeps the values whose hash is below a limit, which falls as more are seen. So a value that is kept was counted from the start. */
export class ValueSample<Row> {
  readonly #entries = new Map<number, Entry<Row>>();
  #limit = 2 ** 32;

  /** The share of all values that the sample has. */
  get share(): number {
    return this.#limit / 2 ** 32;
  }

  /** In a random order, which is the same each time. */
  get values(): readonly SampledValue<Row>[] {
    return [...this.#entries]
      .sort(([a], [b]) => a - b)
      .map(([, { cell, first, last, count, rows }]) => ({ cell, count, rows, isInOneRun: last - first < count }));
  }

  /** @param place of the row in the table @param row is called if the row is kept */
  add(cell: string, place: number, row: () => Row): void {
    const hash = hashOf(cell);
    if (hash >= this.#limit) return;
    const entry = this.#entries.get(hash);
    if (entry === undefined) {
      // Copied, because a cell keeps the whole block of text in memory that it was cut from.
      this.#entries.set(hash, { cell: structuredClone(cell), first: place, last: place, count: 1, rows: [row()] });
      if (this.#entries.size > MAX_VALUES) this.#halve();
      return;
    }
    entry.last = place;
    // Reservoir sampling.
    const at = entry.count++ < ROWS_PER_VALUE ? entry.count - 1 : (mix(hash, place) >>> 0) % entry.count;
    if (at < ROWS_PER_VALUE) entry.rows[at] = row();
  }

  #halve(): void {
    this.#limit /= 2;
    for (const hash of this.#entries.keys()) if (hash >= this.#limit) this.#entries.delete(hash);
  }
}
