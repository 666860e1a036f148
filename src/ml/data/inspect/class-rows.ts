/** Counts the rows of each class. Pure. */
import { classLookup } from '../class-names.ts';
import type { Decimal } from '../text/values.ts';

/** These limits bound the memory for a column of quantities or texts. */
const MAX_SPELLINGS = 10_000;
const MAX_LABEL_LENGTH = 1000;

/** How many of the labels are 0, 1, and so on. It is empty for quantities, which have no classes. */
export function countClassRows(labels: Iterable<number>, classes: number): readonly number[] {
  if (classes === 0) return [];
  const counts = new Array<number>(classes).fill(0);
  for (const label of labels) counts[label] = (counts[label] ?? 0) + 1;
  return counts;
}

/** Counts the labels of all records while a table is sampled. A sample has too few rows of a rare class to tell its share. */
export class LabelCounts {
  readonly #rows = new Map<string, number>();
  #isComplete = true;

  add(label: string): void {
    const rows = this.#rows.get(label);
    if (rows !== undefined) this.#rows.set(label, rows + 1);
    else if (this.#rows.size >= MAX_SPELLINGS || label.length > MAX_LABEL_LENGTH) this.#isComplete = false;
    // Copied, because a cell keeps the whole block of text in memory that it was cut from.
    else this.#rows.set(structuredClone(label), 1);
  }

  /** The rows of each of these classes. It is empty if some labels were not counted. */
  ofClasses(names: readonly string[], decimal: Decimal): readonly number[] {
    if (!this.#isComplete) return [];
    const classOf = classLookup(names, decimal);
    const counts = new Array<number>(names.length).fill(0);
    for (const [label, rows] of this.#rows) {
      const found = classOf(label);
      if (found !== undefined) counts[found] = (counts[found] ?? 0) + rows;
    }
    return counts;
  }
}
