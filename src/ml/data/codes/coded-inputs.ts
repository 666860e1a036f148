/** How much the codes of a table tell its rows apart. The table must have their indexes, and no effects yet. Pure. */
import type { Dataset } from '../dataset.ts';
import { startsOf } from '../features.ts';
import { allRows, featureKeys } from '../row-keys.ts';

/** The number of codes of the column that has the most; 0 if none has any. */
export const mostCodesIn = ({ schema }: Dataset): number =>
  (schema?.columns ?? []).reduce((most, { codes = [] }) => Math.max(most, codes.length), 0);

/** Keys that are the same for rows that differ only in their codes. */
export function keysWithoutCodes(table: Dataset): Float64Array {
  const columns = table.schema?.columns ?? [];
  const coded = startsOf(columns).filter((_, i) => columns[i]?.codes !== undefined);
  const read = (rows: Int32Array): Float32Array => {
    const features = table.read(rows).slice();
    for (let start = 0; start < features.length; start += table.columns)
      for (const feature of coded) features[start + feature] = 0;
    return features;
  };
  return featureKeys({ ...table, read }, allRows(table));
}
