import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { seeded, shuffle } from '../../src/lib/base/index.ts';

/** The features of a mail, and its class as the last number. */
export type Row = readonly number[];

export const [PUBLIC_ROWS, PRIVATE_ROWS] = [300, 3000];

/** Spambase in three parts that have no row in common. */
export interface Parts {
  /** For scaling and for judging models. */
  readonly shared: readonly Row[];
  readonly members: readonly Row[];
  /** No model sees these. */
  readonly others: readonly Row[];
}

export function partsOf(seed: number): Parts {
  const text = gunzipSync(readFileSync(new URL('../../data/spambase.csv.gz', import.meta.url))).toString();
  // Copies of a row would be members and non-members at once.
  const all = [...new Set(text.trim().split('\n'))].map((line) => line.split(',').map(Number));
  const valid = all.filter((row) => row.every(Number.isFinite));
  const rows = Array.from(shuffle(Int32Array.from(valid.keys()), seeded(seed)), (at) => valid[at] ?? []);
  const end = PUBLIC_ROWS + PRIVATE_ROWS;
  return { shared: rows.slice(0, PUBLIC_ROWS), members: rows.slice(PUBLIC_ROWS, end), others: rows.slice(end) };
}

export const labelOf = (row: Row): number => row.at(-1) ?? 0;

/** Gives every fifth row the wrong class. A model can fit those only by memorizing them. */
export const withWrongLabels = (rows: readonly Row[]): readonly Row[] =>
  rows.map((row, at) => (at % 5 === 0 ? [...row.slice(0, -1), 1 - labelOf(row)] : row));

export const csvOf = (rows: readonly Row[]): Uint8Array => Buffer.from(rows.map((row) => row.join()).join('\n'));
