/**
 * A key says which rows are the same, in any export: it is a hash of 52 bits of a row's input. It does not depend on the label, the
 * order of rows and named columns, or on what is inferred from other rows, such as categories and fill values. Stored splits refer
 * to keys, so they must never change.
 */
import { hash } from 'node:crypto';
import type { Dataset } from './dataset.ts';
import { originsOf } from './features.ts';
import { GrowingArray } from './row-arrays.ts';
import type { SourceColumn } from './schema.ts';
import { mix } from './validation-rows.ts';

/** Numbers that are read at once. */
const READ_VALUES = 64 * 1024;
const LOW = 2 ** 32;

const joined = (high: number, low: number): number => (high >>> 12) * LOW + (low >>> 0);

export const keyOfText = (text: string): number => Number.parseInt(hash('sha256', text).slice(0, 13), 16);

/** The place of a key in the random order that a seed gives. */
export function rankOf(key: number, seed: number): number {
  const [high, low] = [Math.floor(key / LOW), key | 0];
  return joined(mix(mix(seed, low), high), mix(mix(~seed, high), low));
}

/** Computes the keys of a table cell by cell. Missing cells are not added. */
export class RowKeys {
  readonly #salts: Int32Array;
  readonly #categories: readonly (readonly number[] | undefined)[];
  readonly #float = new Float32Array(1);
  readonly #bits = new Int32Array(this.#float.buffer);
  readonly #keys = new GrowingArray();
  #high = 0;
  #low = 0;

  /** @param columns empty if they have neither names nor categories */
  constructor(columns: readonly SourceColumn[]) {
    this.#salts = Int32Array.from(columns, ({ name }, at) => (name ? keyOfText(name.toLowerCase()) : at));
    this.#categories = columns.map(({ categories }) => categories?.map((name) => keyOfText(name.toLowerCase())));
  }

  begin(): void {
    this.#high = 0;
    this.#low = 0;
  }

  /** Exports differ in their precision, so numbers count as float32. Only integers, such as timestamps, count in full. */
  addNumber(column: number, value: number): void {
    // Adding 0 turns -0 into 0.
    this.#float[0] = value + 0;
    const rest = Number.isSafeInteger(value) ? value - Math.fround(value) : 0;
    this.#add(column, (this.#bits[0] as number) ^ Math.imul(rest, 0x9e3779b1));
  }

  addCategory(column: number, category: number): void {
    this.#add(column, this.#categories[column]?.[category] ?? 0);
  }

  /** Gives the same key as `addCategory`, also for a code that the model does not know. */
  addCode(column: number, code: string): void {
    this.#add(column, keyOfText(code.toLowerCase()));
  }

  /** Keeps the key of the cells since `begin`. */
  end(): void {
    this.#keys.push(joined(this.#high, this.#low));
  }

  /** Can be called once. */
  finish(): Float64Array {
    return this.#keys.finish();
  }

  #add(column: number, bits: number): void {
    const salt = column < this.#salts.length ? (this.#salts[column] as number) : column;
    const cell = mix(Math.imul(salt, 0x85ebca6b), bits);
    this.#low = (this.#low + cell) | 0;
    this.#high = (this.#high + mix(cell, salt)) | 0;
  }
}

/** The key of each row. */
export const keysOf = (table: Dataset): Float64Array =>
  table.keys ?? featureKeys(table, allRows(table), originsOf(table.schema));

export const allRows = ({ rows }: Pick<Dataset, 'rows'>): Int32Array => new Int32Array(rows).map((_, row) => row);

/** Keys of the features of some rows. They can be compared between tables with the same encoding. */
export function featureKeys(table: Dataset, rows: Int32Array, origins?: Float64Array): Float64Array {
  const { columns } = table;
  const keys = new RowKeys([]);
  const step = Math.ceil(READ_VALUES / columns);
  for (let start = 0; start < rows.length; start += step) {
    const features = table.read(rows.subarray(start, start + step));
    for (let at = 0; at < features.length; at += columns) {
      keys.begin();
      for (let c = 0; c < columns; c++) keys.addNumber(c, (features[at + c] as number) + (origins?.[c] ?? 0));
      keys.end();
    }
  }
  return keys.finish();
}

/** What the keys of a table depend on besides its rows. */
export function keyColumnsOf({ schema, shape }: Dataset): readonly string[] {
  const { columns = [] } = schema ?? {};
  if (columns.length === 0) return shape.map(String);
  return columns.map(({ name, kind, dates }, at) => [name?.toLowerCase() || at, kind, dates].join()).sort();
}
