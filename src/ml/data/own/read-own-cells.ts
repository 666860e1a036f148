/** Reads a validator's own table by a schema that others have written, and finds cells that would be misread without an error. */
import type { Dataset, ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { categoryOf, isExtended } from '../features.ts';
import { MIN_ROWS } from '../few-rows/tally.ts';
import { MAX_RARE_SHARE, misreadTest } from '../few-rows/unlisted-values.ts';
import { acceptAdvice, mapAdvice } from '../mapping/advice.ts';
import { mappingFlags } from '../mapping/flags.ts';
import { indexOfName } from '../names.ts';
import { concat, notData, type SafeText, safe } from '../safe-text.ts';
import type { SourceColumn } from '../schema.ts';
import type { TableSpec } from '../table-spec.ts';
import type { CellTable } from '../text/cell-table.ts';
import { nameOfColumn } from '../text/column-names.ts';
import { quotedCell } from '../text/control-characters.ts';
import { type CsvOptions, openedTable, readCells } from '../text/csv.ts';
import { type DateOrder, dateOf, isListed, isMissing, isNullWord, needsOrder, orderOf } from '../text/values.ts';
import { detectedDialect, detectionWarnings } from './private-dialect.ts';
import { otherDialectAdvice } from './stated-dialect.ts';

/** With `data.missing`, unknown categories count as empty cells. More than this share of them is worth a warning. */
const MAX_UNKNOWN_SHARE = 0.1;
/** Unknown categories that are counted one by one, and those for which a warning has a flag. */
const MAX_COUNTED = 1000;
const MAX_ADVISED = 4;

const SET_DATES =
  'Set data.dialect.dates of the ValidatorNode, or --dialect dates= of murmur own-data, to dayFirst or monthFirst.';
const SET_ENCODING =
  'Set data.dialect.encoding of the ValidatorNode, or --dialect encoding= of murmur own-data, to that of the file, such as windows-1252 or utf-8.';
const CHECK_ENCODING =
  ' Also check data.dialect.encoding of the ValidatorNode, or --dialect encoding= of murmur own-data.';

type OwnOptions = CsvOptions & Pick<TableSpec, 'mapping' | 'isPrivate'>;

/** Sees all cells of a column, and then says how to read it. */
interface ColumnCheck {
  add(cell: string): void;
  finish(name: SafeText): { readonly dates?: DateOrder; readonly isDetected?: boolean; readonly misfit?: SafeText };
}

/** @throws DataError that names the row and the fix */
export async function readOwnCells(source: CellTable, wanted: OwnOptions, context: ReadContext): Promise<Dataset> {
  const { schema, mapping } = wanted;
  if (schema === undefined) return readCells(source, wanted, context);
  const { layout } = openedTable(source, wanted, context);
  const { features, names, above, sample } = layout;
  const checks = schema.columns.flatMap((column, i) => {
    const at = features[i] ?? -1;
    const startsEmpty = sample.every(({ cells }) => isEmpty(cells[at] ?? '', column, wanted));
    return checksOf(column, wanted, startsEmpty).map((check) => ({ column, at, check }));
  });
  for await (const records of checks.length === 0 ? [] : source.records()) {
    for (const { row, cells } of records) {
      if (row > above) for (const { at, check } of checks) check.add(cells[at] ?? '');
    }
  }
  const found = checks.map(({ column, at, check }) => ({ column, ...check.finish(nameOfColumn(layout, at)) }));
  const orders = new Map(found.flatMap(({ column, dates }) => (dates === undefined ? [] : [[column, dates]])));
  const columns = schema.columns.map((column) => {
    const dates = orders.get(column);
    return dates === undefined ? column : { ...column, dates };
  });
  const table = await readCells(source, { ...wanted, schema: { ...schema, columns } }, context);
  const misfits = found.flatMap(({ misfit }) => misfit ?? []);
  const { encoding } = source.contrary?.() ?? {};
  if (encoding !== undefined && !misfits.some((misfit) => misfit.endsWith(SET_ENCODING)))
    misfits.push(otherDialectAdvice(source.name, { encoding }, wanted.own));
  if (wanted.isPrivate !== true) return { ...table, mapping, misfits };
  const dates = found.find(({ isDetected }) => isDetected)?.dates;
  const detected = { ...detectedDialect(source, wanted, names !== undefined), ...(dates && { dates }) };
  return { ...table, mapping, misfits: [...misfits, ...detectionWarnings(detected)] };
}

/** @param startsEmpty whether the first rows have no value in the column */
function checksOf(column: SourceColumn, wanted: OwnOptions, startsEmpty: boolean): readonly ColumnCheck[] {
  const { missing = 'refuse', mapping: { columns = [] } = {} } = wanted;
  const mapped =
    columns[
      indexOfName(
        columns.map(({ name }) => name),
        column.name ?? '',
      )
    ];
  // An owner who has said that values are missing needs no warning of it.
  const mayBeEmpty = startsEmpty && missing === 'fill' && (mapped?.absent ?? mapped?.unknown) === undefined;
  return [
    ...(mayBeEmpty ? [emptyCheck(column, wanted)] : []),
    ...(column.kind === 'date' ? [dateCheck(column, wanted)] : []),
    ...(column.categories && (missing !== 'refuse' || column.open === true)
      ? [categoryCheck(column, column.categories, wanted)]
      : []),
  ];
}

const isEmpty = (cell: string, { kind, categories }: SourceColumn, { missingValues }: OwnOptions): boolean =>
  isListed(cell, missingValues) ||
  (kind === 'category' ? isMissing(cell) && categories?.includes(cell) !== true : isMissing(cell) || isNullWord(cell));

function emptyCheck(column: SourceColumn, wanted: OwnOptions): ColumnCheck {
  let hasValue = false;
  return {
    add(cell) {
      hasValue ||= !isEmpty(cell, column, wanted);
    },
    finish(name) {
      const fix =
        column.name === undefined
          ? ''
          : safe` If you do not record it, use ${notData(mappingFlags.absent(column.name))}.`;
      return hasValue ? {} : { misfit: safe`Column ${name} is empty in all rows. Check the export.${fix}` };
    },
  };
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
          safe`Column ${name} has dates that are ${dates}, but with learning.privacy their order is not taken from private rows. ${SET_DATES}`,
        );
      }
      // Monthly dates that are read the wrong way round become the first days of one month.
      const isDoubtful = assumed === undefined ? days.size > 0 : days.size > months.size;
      const isDetected =
        (stated ?? agreed) === undefined && !isExtended(column) && (shown !== undefined || days.size > 0);
      if ((stated ?? shown) !== undefined || !isDoubtful) return { dates, isDetected };
      const misfit = safe`Column ${name} is read as ${dates}, but has no day above 12, so day and month may be swapped. ${SET_DATES}`;
      return { dates, isDetected, misfit };
    },
  };
}

function categoryCheck(
  column: SourceColumn,
  categories: readonly string[],
  { missing, missingValues }: CsvOptions,
): ColumnCheck {
  const counts = new Map<string, number>();
  const result =
    column.open === true || (isExtended(column) && missing === 'fill') ? 'none of the categories' : 'empty cells';
  const isMisread = misreadTest(categories);
  let [cells, unknown] = [0, 0];
  let misread: string | undefined;
  return {
    add(cell) {
      cells++;
      if (isMissing(cell) || isListed(cell, missingValues) || categoryOf(cell, categories) >= 0) return;
      unknown++;
      if (isMisread(cell)) misread ??= cell;
      if (counts.has(cell) || counts.size < MAX_COUNTED) counts.set(cell, (counts.get(cell) ?? 0) + 1);
    },
    finish(name) {
      if (misread !== undefined) {
        const misfit = safe`Column ${name} has ${quotedCell(misread)}, so the file seems to be read in the wrong encoding. Such cells count as ${result}. ${SET_ENCODING}`;
        return { misfit };
      }
      // No schema can list rare values, so only frequent ones are a sign of another spelling, unless little else is there.
      const common = [...counts.values()].reduce((sum, count) => sum + (count < MIN_ROWS ? 0 : count), 0);
      if (common <= cells * MAX_UNKNOWN_SHARE && (column.open === true || unknown < cells * MAX_RARE_SHARE)) return {};
      const frequent = [...counts]
        .sort((a, b) => b[1] - a[1])
        .slice(0, MAX_ADVISED)
        .map(([cell]) => cell);
      const misfit = concat(
        safe`Column ${name} has unknown categories in ${Math.round((100 * unknown) / cells)} % of the rows, which count as ${result}. `,
        mapAdvice(column.name ?? name, frequent, categories),
        acceptAdvice(column.name ?? name, frequent, categories),
        frequent.some((cell) => /[^ -~]/.test(cell)) ? CHECK_ENCODING : '',
      );
      return { misfit };
    },
  };
}
