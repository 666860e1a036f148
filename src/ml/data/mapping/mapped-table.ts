/** Applies an owner's mapping to the cells of a table, so that readers see the names, spellings and units of the Model. See ADR 143. */
import type { MappedColumn, Mapping } from '../../../api/index.ts';
import { DataError } from '../errors.ts';
import { folded } from '../names.ts';
import { notData, type SafeText, safe } from '../safe-text.ts';
import type { TableSpec } from '../table-spec.ts';
import { type CellTable, mapRecords } from '../text/cell-table.ts';
import type { TableRecord } from '../text/cells.ts';
import { indexOfColumn } from '../text/column-names.ts';
import type { CsvOptions } from '../text/csv.ts';
import type { HeaderSplit } from '../text/header.ts';
import { expectedNames } from '../text/layout.ts';
import { withoutRepeatedHeader } from '../text/repeated-header.ts';
import { isBlank } from '../text/row-writer.ts';
import type { OpenOptions } from '../typed/open-table.ts';
import { ignoring } from '../typed/typed-table.ts';
import { headerOf } from '../unlabelled/table-records.ts';
import { type CellOptions, ColumnCells, withoutZeros } from './column-cells.ts';
import { mappingFlags } from './flags.ts';
import { givenNames, modelNameOf, placesOf } from './mapped-names.ts';

export interface MappingOptions
  extends Pick<TableSpec, 'mapping' | 'own'>,
    Pick<
      CsvOptions,
      'schema' | 'text' | 'task' | 'categories' | 'missing' | 'missingValues' | 'dialect' | 'beside' | 'columnNames'
    > {
  /** Whether the file need not have a column that the mapping names, such as the label in a file to predict. */
  readonly mayLack?: ((name: string) => boolean) | undefined;
  /** Then records also keep their cells as they were, and no note says that a flag has matched none. */
  readonly isForPrediction?: boolean;
}

/** How the note on a part of a mapping that has no effect starts. */
export const UNUSED_MAPPING = 'No cell matches';

export const onlyForTables = (file: SafeText): DataError =>
  new DataError(
    'DataFormatUnknown',
    safe`The mapping is for tables of numbers, categories or labelled texts, which ${file} is not. Remove it with --no-mapping.`,
  );

/** Options for opening a file that know its columns by the names of the Model. */
export function inModelNames<O extends OpenOptions>(options: O, mapping: Mapping | undefined): O {
  if (mapping === undefined) return options;
  const { isIgnored, namesClasses } = options;
  const isMapped = ignoring(mapping.columns?.map(({ name, from = name }) => from));
  return {
    ...options,
    isIgnored: isIgnored && ((name) => !isMapped(name) && isIgnored(name)),
    namesClasses: namesClasses && ((name, names) => namesClasses(modelNameOf(mapping, name), names)),
  };
}

/**
 * The table as the Model expects it, with its names in row 0 and absent columns at the end. Rows keep their numbers. Without a mapping,
 * an owner's table only gets the Model's spelling of categories that are whole numbers.
 * @returns also the number of columns that the file has, if the table has more
 * @throws DataError if the mapping does not fit the file
 */
export function mappedTable(
  stored: CellTable,
  options: MappingOptions,
): { readonly table: CellTable; readonly storedWidth?: number } {
  const { mapping, mayLack = () => false, isForPrediction = false } = options;
  const coded = codedColumns(options);
  if (mapping === undefined) return { table: options.own === undefined ? stored : respelled(stored, coded, options) };
  const { name: file, dialect } = stored;
  const { header, columns = [] } = mapping;
  const fileNames = (expectedNames(options) ?? []).map(
    (name) => columns.find((one) => one.name === name)?.from ?? name,
  );
  const found =
    header === undefined
      ? headerOf(stored, fileNames, options.dialect?.header)
      : headerDespite(stored, header, options);
  const given = header === undefined ? (found.names ?? options.columnNames) : givenNames(file, header, found);
  if (given === undefined && columns.length === 0) return { table: stored };
  if (given === undefined) {
    throw new DataError(
      'DataShapeMismatch',
      safe`The mapping names columns, but ${file} has no header. Give their names with --header.`,
    );
  }
  const places = placesOf(file, given, columns, mayLack);
  const names = given.map((name, at) => columns[places.indexOf(at)]?.name ?? name);
  const absent = absentColumns(columns, options).filter((name) => indexOfColumn(names, name) < 0);
  const plain = coded.map((name) => indexOfColumn(names, name)).filter((at) => !places.includes(at));
  const changes = [...places, ...plain].flatMap((at, i) => {
    const column = columns[i] ?? { name: names[at] ?? '' };
    const settings = { ...options, decimal: dialect.decimal, expected: expectedOf(column.name, options) };
    return at < 0 ? [] : { at, cells: new ColumnCells(column, settings) };
  });
  const width = names.findLastIndex((name) => name !== '') + 1;
  const empty = absent.map(() => '');
  const source = withoutRepeatedHeader(stored, found);
  const above = Math.max(found.above, stored.above);
  const keepsBlank = stored.hasNames || options.beside !== undefined;
  function* mapped(records: Iterable<TableRecord>): Generator<TableRecord> {
    for (const record of records) {
      if (record.row <= above || (!keepsBlank && isBlank(record))) continue;
      const cells = [...record.cells];
      if (!isBlank(record))
        for (const { at, cells: of } of changes) if (at < cells.length) cells[at] = of.of(cells[at] ?? '');
      // A short record stays too short, and the reader reports it.
      if (cells.length >= width) cells.splice(width, 0, ...empty);
      yield isForPrediction ? { ...record, cells, stored: record.cells } : { ...record, cells };
    }
  }
  const first = { row: 0, cells: names.toSpliced(width, 0, ...absent) };
  let isRead = false;
  const table: CellTable = {
    ...stored,
    head: [first, ...mapped(source.head)],
    ...(isForPrediction && { storedNames: given }),
    hasNames: true,
    above: 0,
    timeUnits:
      stored.timeUnits && new Map([...stored.timeUnits].map(([name, unit]) => [modelNameOf(mapping, name), unit])),
    get notes() {
      const unused = isRead && !isForPrediction ? changes.flatMap(({ cells }) => cells.unused) : [];
      return [...unused.map((flag) => safe`${UNUSED_MAPPING} ${notData(flag)}.`), ...found.notes, ...source.notes];
    },
    async *records() {
      yield [first];
      for await (const records of source.records()) yield mapped(records);
      isRead = true;
    },
  };
  return absent.length === 0 ? { table } : { table, storedWidth: width };
}

/** The header of a file that should have none. A record with a text that stands for a number or a missing cell must not pass for one. */
export function headerDespite(stored: CellTable, header: readonly string[], options: MappingOptions): HeaderSplit {
  const { mapping: { columns = [] } = {}, missingValues = [], dialect } = options;
  const values = columns.flatMap(({ unknown = [], values = [] }) => [
    ...unknown,
    ...values.flatMap(({ from }) => from),
  ]);
  const isValue = ignoring([...missingValues, ...values]);
  const head = stored.head.map((record) => ({
    ...record,
    cells: record.cells.map((cell) => (isValue(cell) ? '?' : cell)),
  }));
  const found = headerOf({ ...stored, head }, header, dialect?.header);
  return headerOf(stored, header, found.names === undefined ? 'absent' : dialect?.header);
}

/** The same table in all else, so that it is read as in earlier releases. */
function respelled(stored: CellTable, coded: readonly string[], options: MappingOptions): CellTable {
  if (coded.length === 0) return stored;
  const { names = [], above } = headerOf(stored, expectedNames(options) ?? [], options.dialect?.header);
  const { decimal } = stored.dialect;
  const columns = new Map(
    coded.map((name) => [
      indexOfColumn(names, name),
      new ColumnCells({ name }, { ...options, decimal, expected: expectedOf(name, options) }),
    ]),
  );
  const change = (record: TableRecord): TableRecord =>
    record.row <= above
      ? record
      : { ...record, cells: record.cells.map((cell, at) => columns.get(at)?.of(cell) ?? cell) };
  return mapRecords(stored, change, {});
}

/** The columns whose categories can be whole numbers. */
function codedColumns({ schema, categories = [] }: MappingOptions): readonly string[] {
  if (schema === undefined) return categories;
  const isWhole = (category: string): boolean => /^-?\d+$/.test(withoutZeros(category));
  return schema.columns.flatMap((column) => (column.categories?.some(isWhole) ? (column.name ?? []) : []));
}

function expectedOf(name: string, { schema, categories, task }: MappingOptions): CellOptions['expected'] {
  if (schema === undefined) return ignoring(categories)(name) ? { kind: 'category' } : undefined;
  const names = schema.columns.map((one) => one.name ?? '');
  const column = schema.columns[indexOfColumn(names, name)];
  // Codes, and categories whose names only the validator has.
  if (column?.kind === 'category' && column.categories === undefined) return { kind: 'text' };
  if (column !== undefined || folded(name) !== folded(schema.label ?? '')) return column;
  if (schema.classes !== undefined) return { kind: 'category', categories: schema.classes };
  return task === 'regression' ? { kind: 'number', ...(schema.labelUnit && { unit: schema.labelUnit }) } : undefined;
}

/** Those that this Model reads: the mapping of a ValidatorNode is for all Models. @throws DataError if their cells cannot be missing */
function absentColumns(columns: readonly MappedColumn[], options: MappingOptions): readonly string[] {
  const absent = columns.flatMap(({ name, absent }) => (absent === true ? name : []));
  const refuse = (name: string, why: SafeText): never => {
    throw new DataError('DataShapeMismatch', safe`The mapping has ${notData(mappingFlags.absent(name))}, but ${why}`);
  };
  return absent.filter((name) => {
    const { schema, text, missing } = options;
    if (schema === undefined)
      return refuse(name, safe`this file defines the columns of the Model. Leave that flag out.`);
    if (!ignoring(text ?? schema.columns.map((column) => column.name ?? ''))(name)) return false;
    return missing === 'fill' || refuse(name, safe`the Model allows no missing cells. Its data.missing must be fill.`);
  });
}
