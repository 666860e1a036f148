/** What `murmur data` suggests for a table. Pure. */

import { MAX_ENCODED_FEATURES } from '../../../api/index.ts';
import type { Dataset } from '../dataset.ts';
import { momentsOf, quantileEdges, winsorized } from './column-statistics.ts';

const MAX_BINS = { feature: 24, table: 256 } as const;
/** Neither a bin nor an end of the range should describe a few people. */
const ROWS_PER_BIN = 50;
const HIDDEN_EXTREMES = 10;

/** Preset tabular, unless the records are images or arrays, or have too many features. */
export const suggestArchitecture = ({
  schema,
  columns,
}: Dataset): { readonly architecture?: { readonly preset: 'tabular' } } =>
  schema !== undefined && schema.columns.length > 0 && columns <= MAX_ENCODED_FEATURES
    ? { architecture: { preset: 'tabular' } }
    : {};

/**
 * Quantiles for others to read, rounded to the second digit of the standard deviation. Labels are not used.
 * @param origin what was subtracted from the values
 * @param numbers how many columns of the table get bins
 * @returns undefined if the values are too few or too alike
 */
export function suggestBins(given: Float32Array, origin: number, numbers: number): number[] | undefined {
  const bins = Math.min(MAX_BINS.feature, Math.ceil(MAX_BINS.table / numbers), Math.floor(given.length / ROWS_PER_BIN));
  const values = winsorized(given, HIDDEN_EXTREMES);
  if (bins < 2 || values === undefined) return undefined;
  const step = 10 ** (Math.floor(Math.log10(momentsOf(values).deviation)) - 1);
  const rounded = (edge: number): number => Number((Math.round((edge + origin) / step) * step).toPrecision(15));
  return [...new Set(quantileEdges(values, bins).map(rounded))];
}
