import type { Dataset } from './dataset.ts';
import { rowsWhere } from './row-arrays.ts';
import { allRows, featureKeys } from './row-keys.ts';
import type { Rows } from './split.ts';

/** A view of `table` without the rows that repeat one of these rows of `shared`, or are in its group. Both tables must have the same encoding. */
export function withoutRepeats(table: Dataset, shared: Dataset, heldOut: Rows): Dataset {
  const all = allRows(table);
  const [keys, banned] =
    table.keys !== undefined && shared.keys !== undefined
      ? [table.keys, new Set(Array.from(heldOut, (row) => shared.keys?.[row]))]
      : [featureKeys(table, all), new Set<number | undefined>(featureKeys(shared, heldOut))];
  const groups = new Set(
    shared.splitBy?.kind === 'group' ? Array.from(heldOut, (row) => shared.splitBy?.values[row]) : [],
  );
  const kept = rowsWhere(all, (row) => !banned.has(keys[row]) && !groups.has(table.splitBy?.values[row]));
  if (kept.length === table.rows) return table;
  return {
    ...table,
    rows: kept.length,
    labels: table.labels.slice(0, kept.length).map((_, at) => table.labels[kept[at] as number] as number),
    keys: undefined,
    identities: undefined,
    splitBy: undefined,
    groups: undefined,
    isFilled: undefined,
    pieceOf: table.pieceOf && kept.map((row) => table.pieceOf?.[row] as number),
    read: (rows) => table.read(rows.map((row) => kept[row] as number)),
  };
}
