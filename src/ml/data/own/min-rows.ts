/** `data.minRows`: the weights and figures of an owner with very few rows describe single people. Pure. */
import { DataError } from '../errors.ts';
import { type SafeText, safe } from '../safe-text.ts';
import type { TableSpec } from '../table-spec.ts';

/** The error for an own file with too few usable rows; undefined if it has enough, or is the shared one. */
export function tooFewRows(
  rows: number,
  file: SafeText,
  { own, minRows = 0 }: Pick<TableSpec, 'own' | 'minRows'>,
): DataError | undefined {
  if (own === undefined || rows >= minRows) return undefined;
  return new DataError(
    'DataMalformed',
    safe`data.minRows is ${minRows}, but only ${rows} ${rows === 1 ? 'row' : 'rows'} of ${file} can be used. Add rows, or agree on a lower minimum.`,
  );
}

/** @throws DataError, after closing the table */
export function withEnoughRows<T extends { readonly rows: number; close(): void }>(
  table: T,
  file: SafeText,
  spec: Pick<TableSpec, 'own' | 'minRows'>,
): T {
  const error = tooFewRows(table.rows, file, spec);
  if (error === undefined) return table;
  table.close();
  throw error;
}
