import type { SourceColumn } from './schema.ts';
import { needsOrigin, originOf } from './text/origin.ts';

/** The range of each column, to find those with numbers that would become equal as float32, such as timestamps. */
export class ColumnRanges {
  readonly #columns: readonly SourceColumn[];
  readonly #least: Float64Array;
  readonly #most: Float64Array;

  constructor(columns: readonly SourceColumn[]) {
    this.#columns = columns;
    this.#least = new Float64Array(columns.length).fill(Number.POSITIVE_INFINITY);
    this.#most = new Float64Array(columns.length).fill(Number.NEGATIVE_INFINITY);
  }

  add(value: number, column: number): void {
    if (value < (this.#least[column] as number)) this.#least[column] = value;
    if (value > (this.#most[column] as number)) this.#most[column] = value;
  }

  /** All columns, with the offsets to subtract from their numbers; undefined if no column needs one. */
  shifted(): readonly SourceColumn[] | undefined {
    let isAny = false;
    const columns = this.#columns.map((column, i): SourceColumn => {
      const [least, most] = [this.#least[i] as number, this.#most[i] as number];
      if (column.kind !== 'number' || column.origin !== undefined || !needsOrigin(least, most)) return column;
      isAny = true;
      return { ...column, origin: originOf(least, most) };
    });
    return isAny ? columns : undefined;
  }
}
