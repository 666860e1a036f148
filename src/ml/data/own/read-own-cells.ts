/** Reads a validator's own table by a schema that others have written, and finds cells that would be misread without an error. */
import type { Dataset, ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { categoryOf, isExtended } from '../features.ts';
import type { SourceColumn } from '../schema.ts';
import type { TableSpec } from '../table-spec.ts';
import type { CellTable } from '../text/cell-table.ts';
import { nameOfColumn } from '../text/column-names.ts';
import { type CsvOptions, openedTable, readCells } from '../text/csv.ts';
import { type DateOrder, dateOf, isListed, isMissing, needsOrder, orderOf } from '../text/values.ts';

/** With `data.missing`, unknown categories count as empty cells. More than this share of them is worth a warning. */
const MAX_UNKNOWN_SHARE = 0.1;

const SET_DATES =
  'Set data.dialect.dates of the ValidatorNode, or --dialect dates= of murmur own-data, to dayFirst or monthFirst.';

type OwnOptions = CsvOptions & Pick<TableSpec, 'own' | 'isPrivate'>;

/** Sees all cells of a column, and then says how to read it. */
interface ColumnCheck {
  add(cell: string): void;
  finish(name: string): { readonly dates?: DateOrder; readonly misfit?: string };
}

/** @throws DataError that names the row and the fix */
export async function readOwnCells(source: CellTable, wanted: OwnOptions, context: ReadContext): Promise<Dataset> {
  const { schema, missing = 'refuse' } = wanted;
  const checks = (schema?.columns ?? []).map((column): ColumnCheck | undefined => {
    if (column.kind === 'date') return dateCheck(column, wanted);
    return column.categories && missing !== 'refuse'
      ? categoryCheck(column.categories, wanted, isExtended(column))
      : undefined;
  });
  if (schema === undefined || checks.every((check) => check === undefined)) return readCells(source, wanted, context);
  const { features, names, above } = openedTable(source, wanted, context).layout;
  for await (const records of source.records()) {
    for (const { row, cells } of records) {
      if (row > above) for (const [i, at] of features.entries()) checks[i]?.add(cells[at] ?? '');
    }
  }
  const found = features.map((at, i) => checks[i]?.finish(nameOfColumn(names, at)));
  const columns = schema.columns.map((column, i) => {
    const dates = found[i]?.dates;
    return dates === undefined ? column : { ...column, dates };
  });
  const table = await readCells(source, { ...wanted, schema: { ...schema, columns } }, context);
  return { ...table, misfits: found.flatMap((one) => one?.misfit ?? []) };
}

/**
 * The order is the owner's, else the Model's, else the one that a day above 12 shows, else that of the reference file.
 * Differential privacy allows no row to change the features of the others. So a private file cannot choose its order, and is refused if
 * it shows another one. Stored Models depend on that choice, so it stays for the basic encoding.
 */
function dateCheck(column: SourceColumn, { own, dialect, isPrivate }: OwnOptions): ColumnCheck {
  const [stated, agreed] = [own?.dialect?.dates, dialect?.dates];
  const assumed = agreed ?? column.dates;
  const [days, months] = [new Set<number>(), new Set<number>()];
  let shown: DateOrder | undefined;
  return {
    add(cell) {
      shown ??= orderOf(cell);
      if (shown !== undefined || !needsOrder(cell)) return;
      const date = new Date(dateOf(cell, assumed) * 1000);
      days.add(date.getUTCDate());
      months.add(date.getUTCMonth());
    },
    finish(name) {
      const expected = stated ?? assumed ?? 'monthFirst';
      const dates = stated ?? agreed ?? shown ?? expected;
      if (isPrivate === true && isExtended(column) && dates !== expected) {
        throw new DataError(
          'DataMalformed',
          `Column ${name} has dates that are ${dates}, but with learning.privacy their order is not taken from private rows. ${SET_DATES}`,
        );
      }
      // Monthly dates that are read the wrong way round become the first days of one month.
      const isDoubtful = assumed === undefined ? days.size > 0 : days.size > months.size;
      if ((stated ?? shown) !== undefined || !isDoubtful) return { dates };
      const misfit = `Column ${name} is read as ${dates}, but has no day above 12, so day and month may be swapped. ${SET_DATES}`;
      return { dates, misfit };
    },
  };
}

function categoryCheck(
  categories: readonly string[],
  { missing, missingValues }: CsvOptions,
  hasNeutral: boolean,
): ColumnCheck {
  const result = hasNeutral && missing === 'fill' ? 'none of the categories' : 'empty cells';
  let [cells, unknown] = [0, 0];
  return {
    add(cell) {
      cells++;
      if (!isMissing(cell) && !isListed(cell, missingValues) && categoryOf(cell, categories) < 0) unknown++;
    },
    finish(name) {
      if (unknown <= cells * MAX_UNKNOWN_SHARE) return {};
      const misfit =
        `Column ${name} has unknown categories in ${Math.round((100 * unknown) / cells)} % of the rows, which count as ${result}. ` +
        'Check their spelling, and data.dialect.encoding of the ValidatorNode or --dialect encoding= of murmur own-data.';
      return { misfit };
    },
  };
}
