import type { SourceColumn } from './schema.ts';
import { needsOrigin, originOf } from './text/origin.ts';

/** The range of each column, to find those with numbers that would become equal as float32, such as timestamps. */
export class ColumnRanges {
  readonly #columns: readonly SourceColumn[];
  readonly #min: Float64Array;
  readonly #max: Float64Array;

  constructor(columns: readonly SourceColumn[]) {
    this.#columns = columns;
    this.#min = new Float64Array(columns.length).fill(Number.POSITIVE_INFINITY);
    this.#max = new Float64Array(columns.length).fill(Number.NEGATIVE_INFINITY);
  }

  add(value: number, column: number): void {
    if (value < (this.#min[column] as number)) this.#min[column] = value;
    if (value > (this.#max[column] as number)) this.#max[column] = value;
  }

  /** All columns, with the offsets to subtract from their numbers; undefined if no column needs one. */
  shifted(): readonly SourceColumn[] | undefined {
    let isAny = false;
    const columns = this.#columns.map((column, i): SourceColumn => {
      const [min, max] = [this.#min[i] as number, this.#max[i] as number];
      if (column.kind !== 'number' || column.origin !== undefined || !needsOrigin(min, max)) return column;
      isAny = true;
      return { ...column, origin: originOf(min, max) };
    });
    return isAny ? columns : undefined;
  }
}
