import { gunzipSync } from 'node:zlib';
import { seeded, shuffle } from '../../src/lib/base/index.ts';
import { TASKS } from '../learning/tasks.ts';

export const OWNERS = ['north', 'south', 'west'] as const;
export const COLUMNS = Array.from({ length: 64 }, (_, at) => `p${at + 1}`);
/** The highest value of a pixel. */
export const INK = 16;

/** Share of the rows that is divided by label, for each way to divide them. The others are dealt at random. */
export const BY_LABEL = { random: 0, skewed: 0.8 } as const;
export type Division = keyof typeof BY_LABEL;

export interface Digit {
  readonly pixels: readonly number[];
  readonly label: number;
}

export interface Rows {
  /** No owner has these. */
  readonly test: readonly Digit[];
  /** The rows of each owner. */
  readonly parts: readonly (readonly Digit[])[];
}

/** Divides the handwritten digits. Both divisions of a seed have the same test rows. */
export function divide(division: Division, seed: number): Rows {
  const lines = gunzipSync(TASKS.digits.read() as Uint8Array).toString();
  const digits = lines
    .trim()
    .split('\n')
    .map((line) => line.split(',').map(Number))
    .map((cells) => ({ pixels: cells.slice(0, -1), label: cells.at(-1) as number }));
  const order = shuffle(Int32Array.from(digits.keys()), seeded(seed));
  const rows = Array.from(order, (at) => digits[at] as Digit);
  const test = rows.splice(0, TASKS.digits.testRows);
  const sorted = rows.splice(0, Math.round(rows.length * BY_LABEL[division])).sort((a, b) => a.label - b.label);
  const parts = OWNERS.map((_, owner) => [
    ...sorted.filter((_, at) => Math.floor((at * OWNERS.length) / sorted.length) === owner),
    ...rows.filter((_, at) => at % OWNERS.length === owner),
  ]);
  return { test, parts };
}

export const csvOf = (rows: readonly Digit[]): string =>
  [[...COLUMNS, 'digit'], ...rows.map(({ pixels, label }) => [...pixels, label])].map((row) => `${row}\n`).join('');

/** @param predictions the probabilities of the classes, for each row */
export const accuracyOf = (predictions: readonly (readonly number[])[], rows: readonly Digit[]): number =>
  predictions.filter((one, at) => one.indexOf(Math.max(...one)) === rows[at]?.label).length / rows.length;
