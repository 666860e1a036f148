/** Opens a table of any format. The libraries for Parquet and Excel are loaded when the first such file is read. */
import type { ReadContext } from '../dataset.ts';
import type { ByteSource } from '../files/byte-source.ts';
import type { TableFormat } from '../files/file-format.ts';
import { openJson } from '../json/json-table.ts';
import type { CellTable } from '../text/cell-table.ts';
import { openCsv } from '../text/csv.ts';
import type { DialectSpec } from '../text/dialect.ts';
import type { NamesClasses } from './class-labels.ts';
import { cellTableOf, type IsIgnored, type TypedTable } from './typed-table.ts';

export interface OpenOptions {
  readonly dialect?: (DialectSpec & { readonly sheet?: string | undefined }) | undefined;
  /** Default: no column is ignored. */
  readonly isIgnored?: IsIgnored | undefined;
  /** Default: all numbers stay numbers. */
  readonly namesClasses?: NamesClasses | undefined;
  /** Whether long whole numbers in JSON keep all their digits. By default they are rounded, as the rows of stored Models were. */
  readonly keepsDigits?: boolean;
}

/** @throws DataError */
export async function openTable(
  source: ByteSource,
  format: TableFormat,
  { dialect, isIgnored = () => false, keepsDigits, namesClasses }: OpenOptions,
  context: ReadContext,
): Promise<CellTable> {
  const cells = (table: TypedTable) => cellTableOf(table, source, dialect?.decimal ?? 'point', context);
  switch (format) {
    case 'csv':
      return openCsv(source, dialect, context);
    case 'jsonl':
      return cells(await openJson(source, isIgnored, context, keepsDigits));
    case 'parquet':
      return cells((await import('../parquet/parquet-table.ts')).openParquet(source, isIgnored, context, namesClasses));
    case 'xlsx':
      return cells(await (await import('../xlsx/xlsx-table.ts')).openXlsx(source, dialect?.sheet, context));
  }
}
