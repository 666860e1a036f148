/** A dialect outlives the export for which it was stated. Finds out that a later file is written differently, and says so. Pure. */
import type { OwnReading } from '../../../api/index.ts';
import { DataError } from '../errors.ts';
import { Refusal } from '../problems.ts';
import { concat, notData, type SafeText, safe } from '../safe-text.ts';
import type { TableSpec } from '../table-spec.ts';
import type { CellTable } from '../text/cell-table.ts';
import { expectedNames } from '../text/layout.ts';
import { headerIn } from '../text/repeated-header.ts';

export type Dialect = NonNullable<OwnReading['dialect']>;

const fieldsText = (dialect: Dialect): string =>
  Object.entries(dialect)
    .map(([field, value = '']) => `${field}=${/^[-\w]+$/.test(value) ? value : JSON.stringify(value)}`)
    .join(' ');

/** Such as `--dialect separator=comma header=absent`. */
export const dialectFlag = (dialect: Dialect): SafeText => safe`--dialect ${notData(fieldsText(dialect))}`;

/** @param seen the fields in which the file differs from its stated dialect */
export const otherDialectAdvice = (file: SafeText, seen: Dialect, own: OwnReading | undefined): SafeText =>
  concat(
    safe`${file} seems to be written with ${notData(fieldsText(seen))}, which is not the dialect that is set for it. `,
    safe`If so, send it with ${dialectFlag({ ...own?.dialect, ...seen })}, or set these fields in data.dialect of the ValidatorNode.`,
  );

/** Puts the likely cause before an error in an owner's table. With a wrong dialect, that error only names missing columns or cells. */
export function withDialectCause(error: unknown, table: CellTable, spec: TableSpec): unknown {
  if (!(error instanceof DataError) || error.reason === 'DataTooLarge') return error;
  const contrary = table.contrary?.() ?? {};
  const seen: Dialect =
    contrary.separator === undefined && lacksStatedHeader(table, spec) ? { ...contrary, header: 'absent' } : contrary;
  if (Object.keys(seen).length === 0) return error;
  const advice = otherDialectAdvice(table.name, seen, spec.own);
  // With another separator, no column was found, and the advice of the error is wrong.
  if (seen.separator !== undefined) return new DataError(error.reason, advice, { cause: error });
  if (error instanceof Refusal) return new Refusal(error.reason, safe`${advice} ${error.summary}`, error.problems);
  return new DataError(error.reason, safe`${advice} ${error.message}`, { cause: error });
}

const lacksStatedHeader = (table: CellTable, spec: TableSpec): boolean =>
  spec.dialect?.header === 'present' &&
  table.head.length > 1 &&
  headerIn(table, { names: expectedNames(spec) }).names === undefined;
