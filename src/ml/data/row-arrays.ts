/**
 * For arrays with an element for each of millions of rows. `filter`, `sort` with a function, and `from` with an iterable copy a typed
 * array to the JavaScript heap, which is too small for that.
 */
import { free } from '../../lib/base/index.ts';

/** Calls `use`, and then frees the array. */
export function withTemporary<Values extends ArrayBufferView, T>(array: Values, use: (array: Values) => T): T {
  const result = use(array);
  free(array);
  return result;
}

/** Collects a number for each row, while it is not known how many rows there are. */
export class GrowingArray {
  #values = new Float64Array(1024);
  #length = 0;

  get length(): number {
    return this.#length;
  }

  push(value: number): void {
    if (this.#length === this.#values.length) {
      const larger = new Float64Array(2 * this.#length);
      larger.set(this.#values);
      free(this.#values);
      this.#values = larger;
    }
    this.#values[this.#length++] = value;
  }

  /** The numbers, without spare room. Can be called once. */
  finish(): Float64Array {
    return withTemporary(this.#values, (values) => values.slice(0, this.#length));
  }
}

/** Like `rows.filter`. */
export function rowsWhere(rows: Int32Array, isKept: (row: number, at: number) => boolean): Int32Array {
  return withTemporary(new Int32Array(rows.length), (kept) => {
    let count = 0;
    for (let at = 0; at < rows.length; at++) if (isKept(rows[at] as number, at)) kept[count++] = rows[at] as number;
    return kept.slice(0, count);
  });
}

/** Different rows in the order of `values[row]`. Those with equal values keep their order. */
export function sortedRows(rows: Int32Array, values: Int32Array | Float32Array): Int32Array {
  const sorted = values.subarray(0, rows.length).map((_, at) => values[rows[at] as number] as number);
  sorted.sort();
  // At the first place of each value: how many rows with it are placed.
  const placed = new Int32Array(rows.length);
  const result = new Int32Array(rows.length);
  for (const row of rows) {
    let first = 0;
    for (let end = rows.length; first < end; ) {
      const middle = (first + end) >>> 1;
      if ((sorted[middle] as number) < (values[row] as number)) first = middle + 1;
      else end = middle;
    }
    result[first + (placed[first] as number)] = row;
    placed[first] = (placed[first] as number) + 1;
  }
  free(sorted);
  free(placed);
  return result;
}
