/** Converts the rows of a table to instances. Columns are found by their names, or else by their places. */

import { isoWithOffset } from '../calendar.ts';
import { DataError } from '../errors.ts';
import { cellValue, expectedValue, isExtended, takesMissing } from '../features.ts';
import type { Cell } from '../instances.ts';
import { folded, listed } from '../names.ts';

import { isEmptyCell } from '../read-rows.ts';
import { fromData, type SafeText, safe } from '../safe-text.ts';

import type { SourceColumn } from '../schema.ts';
import type { CellTable } from '../text/cell-table.ts';
import type { TableRecord } from '../text/cells.ts';
import { columnFor, distinctNames, UnusedColumns } from '../text/column-names.ts';
import { usualWidth, withoutComments } from '../text/dialect.ts';
import { type HeaderOptions, type HeaderSplit, splitHeader } from '../text/header.ts';
import { withoutRepeatedHeader } from '../text/repeated-header.ts';
import { totalNotes } from '../text/row-problems.ts';
import { type DateOrder, type Decimal, mayBeCategory, needsOrder, orderOf } from '../text/values.ts';
import { declaredTimeUnits, inTimeUnits, timeUnitNotes } from '../typed/time-units.ts';
import { type IsIgnored, ignoring, shownName } from '../typed/typed-table.ts';
import { GuessedCells } from './guessed-cells.ts';
import { alsoReading, keptInTable } from './kept-cells.ts';
import { alsoReadingLabels, type LabelledTable, labelPlace } from './label-place.ts';
import { type UnlabelledOptions, type UnlabelledRecord, valuesIn } from './model-inputs.ts';

const NUMBER: SourceColumn = { kind: 'number' };

/** Validators take no longer category. */
const MAX_CATEGORY_LENGTH = 10_000;

const namesOf = ({ schema }: UnlabelledOptions): readonly string[] =>
  schema?.columns.flatMap(({ name }) => name ?? []) ?? [];

/** Columns that the model does not take need not be readable. */
export function unusedColumns(options: UnlabelledOptions): IsIgnored | undefined {
  const names = namesOf(options);
  const isUsed = ignoring(names.flatMap((name) => [name, name.replace(/\[\d+\]$|\.\d+$/, '')]));
  const isUnused = names.length === 0 ? ignoring(options.ignore) : (name: string) => !isUsed(name);
  return alsoReading(options.keep?.columns ?? [], alsoReadingLabels(options, isUnused));
}

/** As in training, a day above 12 shows the order of a column of dates. One that shows both orders has none. @returns by place */
async function ordersShown(
  table: CellTable,
  { below, above }: HeaderSplit,
  places: readonly number[],
): Promise<ReadonlyMap<number, DateOrder>> {
  const open = places.filter((at) => below.some(({ cells }) => needsOrder(cells[at] ?? '')));
  if (open.length === 0) return new Map();
  const seen = open.map(() => new Set<DateOrder | undefined>());
  for await (const records of table.records())
    for (const { row, cells } of records)
      if (row > above) for (const [i, at] of open.entries()) seen[i]?.add(orderOf(cells[at] ?? ''));
  return new Map(
    open.flatMap((at, i) => {
      const [order, other] = [...(seen[i] ?? [])].filter((one) => one !== undefined);
      return order === undefined || other !== undefined ? [] : [[at, order] as const];
    }),
  );
}

/** @throws DataError that names the row and the fix */
export async function* tableRecords(stored: CellTable, options: UnlabelledOptions): AsyncGenerator<UnlabelledRecord> {
  const { name: file, dialect } = stored;
  const header = headerOf(stored, namesOf(options), options.dialect?.header);
  const table = withoutRepeatedHeader(inTimeUnits(stored, declaredTimeUnits(options.schema)), header);
  const width = header.names?.length ?? usualWidth(header.below);
  const kept = keptInTable(options.keep, table, { file, names: header.names, width });
  const named = byName(header.names, file, options);
  const found = named === undefined ? byPlace(header.names, width, file, options) : { inputs: named };
  const places = found.inputs;
  const labelAt = labelPlace({ file, names: header.names, width, below: header.below, ...found }, options);
  if (named !== undefined) noteUnused(header.names ?? [], [...places, ...kept.places, labelAt ?? -1], options);
  const columns = places.map((_, i) => options.schema?.columns[i] ?? NUMBER);
  const needed = places.reduce((most, at) => Math.max(most, at + 1), 0);
  for (const note of [...header.notes, ...timeUnitNotes(table)]) options.onNote(note);
  const shownColumns = places.map((at) => shownName(header.names?.[at] || String(at + 1)));
  const unordered = places.filter(
    (_, i) => columns[i]?.kind === 'date' && !(options.dialect?.dates ?? columns[i].dates),
  );
  const shownOrders = await ordersShown(table, header, unordered);
  const dated = columns.map((column, i) => {
    const dates = options.dialect?.dates ?? column.dates ?? shownOrders.get(places[i] ?? 0);
    return dates === undefined ? column : { ...column, dates };
  });
  const guessed = new GuessedCells();
  const blank = { count: 0, first: 0 };
  let rows = 0;
  let last: TableRecord | undefined;
  for await (const records of table.records()) {
    for (const record of records) {
      const { cells, row } = record;
      if (row <= Math.max(header.above, table.above) || (!table.hasNames && cells.every((cell) => cell === '')))
        continue;
      const wrong = (what: string) => new DataError('DataMalformed', safe`Row ${row} of ${file} ${fromData(what)}`);
      // Only cells that the model does not take, such as the label, may be left out at the end.
      if (cells.length < needed || cells.length < width - 1 || cells.slice(width).some(Boolean)) {
        throw wrong(`has ${cells.length} columns, but the table has ${width}. Fix or remove the row.`);
      }
      const missing: number[] = [];
      const found = (i: number): string => {
        const cell = cells[places[i] ?? 0] ?? '';
        return `has ${cell === '' ? 'an empty cell' : `"${shownName(cell)}"`} in column ${shownColumns[i]}`;
      };
      const invalid = (i: number) =>
        wrong(`${found(i)}, which must be ${expectedValue(columns[i] ?? NUMBER)}. Fix or remove the row.`);
      const instance = dated.map((column, i): Cell => {
        const cell = cells[places[i] ?? 0] ?? '';
        if (isMissingIn(cell, column, options)) {
          if (!takesMissing(column) && options.missing !== 'drop') throw invalid(i);
          missing.push(i);
          return '';
        }
        if (column.kind === 'date' && column.dates === undefined && needsOrder(cell) && orderOf(cell) === undefined)
          throw wrong(`${found(i)}, in which the day or the month can come first. Write dates such as 2024-01-31.`);
        const value = plainValue(cell, column, dialect.decimal);
        if (value === undefined) throw invalid(i);
        return value;
      });
      const isBlank = missing.length === columns.length;
      if (isBlank && blank.count++ === 0) blank.first = row;
      let isDropped = isBlank;
      for (const i of isBlank ? [] : missing) {
        const [source = NUMBER, column = '', cell = ''] = [columns[i], shownColumns[i], cells[places[i] ?? 0]];
        guessed.add({ kind: 'missing', column, cell, row, source, isDropped: !takesMissing(source) });
        isDropped ||= !takesMissing(source);
      }
      rows++;
      last = record;
      const label = labelAt !== undefined && { label: { text: cells[labelAt] ?? '', decimal: dialect.decimal } };
      yield { row, instance: isDropped ? undefined : instance, ...kept.of(record.stored ?? cells), ...label };
    }
  }
  for (const note of table.notes) options.onNote(note.replace('set data.dialect.sheet', 'add --sheet'));
  if (blank.count > 0)
    options.onNote(`Rows without any value get no prediction: ${blank.count}, such as row ${blank.first}.`);
  for (const note of [...guessed.notes(rows), ...totalNotes(last)]) options.onNote(note);
}

/** @param names the columns that the model takes */
export function headerOf(
  { head, hasNames, dialect }: CellTable,
  names: readonly string[],
  header: HeaderOptions['header'],
): HeaderSplit {
  if (hasNames) return { names: head[0]?.cells ?? [], below: head.slice(1), above: 0, notes: [] };
  const filled = head.filter(({ cells }) => cells.some((cell) => cell !== ''));
  const width = usualWidth(withoutComments(filled, ({ cells }) => cells[0] ?? ''));
  const split = splitHeader(filled, width, {
    dialect,
    header,
    names: names.length === 0 ? undefined : names,
  });
  const given = split.names;
  if (given === undefined) return split;
  // R writes no name for the column of row names.
  const hasRowNames =
    split.below.every(({ cells }) => cells.length === given.length + 1) &&
    split.below.some(({ cells }) => cells.at(-1) !== '');
  if (hasRowNames) return { ...split, names: ['', ...given] };
  // One record of texts has nothing below it to be compared with.
  const known = new Set(names.map(folded));
  const isRecord = split.below.length === 0 && header === undefined && !given.some((name) => known.has(folded(name)));
  return isRecord && filled.length === 1 ? { below: filled, above: 0, notes: [] } : split;
}

/** The places of the model's columns; undefined if the table or the model has no names. */
function byName(
  given: readonly string[] | undefined,
  file: SafeText,
  options: UnlabelledOptions,
): readonly number[] | undefined {
  if (given === undefined || namesOf(options).length === 0) return undefined;
  const names = distinctNames(given);
  const unused = new UnusedColumns(names, [...names.keys()]);
  const wanted = options.schema?.columns.map(({ name = '' }) => name) ?? [];
  const places = wanted.map((name) => unused.take(name) ?? -1);
  const lacking = wanted.filter((_, i) => places[i] === -1);
  if (lacking.length > 0) {
    throw new DataError(
      'DataShapeMismatch',
      safe`${file} lacks columns that the model needs: ${fromData(listed(lacking.map(shownName)))}. Its columns are ${fromData(listed(names.map(shownName)))}. Add or rename them.`,
    );
  }
  return places;
}

/** @param used the places of the model's columns, and of those that the user has asked for */
function noteUnused(names: readonly string[], used: readonly number[], options: UnlabelledOptions): void {
  const taken = new Set(used);
  const isExpected = ignoring(['', options.schema?.label ?? '', ...(options.ignore ?? [])]);
  const others = distinctNames(names).filter((name, at) => !taken.has(at) && !isExpected(name));
  if (others.length > 0)
    options.onNote(`Columns that the model does not take are left out: ${listed(others.map(shownName))}.`);
}

/** The table has the features only; or the columns of the training data, with or without the label and the ignored ones. */
function byPlace(
  names: readonly string[] | undefined,
  width: number,
  file: SafeText,
  options: UnlabelledOptions,
): Pick<LabelledTable, 'inputs' | 'byPlace'> {
  const count = valuesIn(options);
  // An index from pandas has no name.
  const start = names?.[0] === '' && width > count ? 1 : 0;
  const column = options.labelled?.column;
  if (column !== undefined && width - start === count + 1) {
    const label = columnFor(column, '--label', { file, names, width });
    const inputs = Array.from({ length: count + 1 }, (_, at) => start + at).filter((at) => at !== label);
    if (inputs.length === count) return { inputs };
  }
  const ignored = ignoredIn(options, { file, names: undefined, width: count + 1 + (options.ignore?.length ?? 0) });
  const layoutsWith = (others: readonly number[]) => {
    const all = Array.from({ length: count + 1 + others.length }, (_, at) => at);
    const used = all.filter((at) => !others.includes(at));
    const label = used[options.schema?.labelAt ?? (options.label === 'first' ? 0 : count)];
    return [all.filter((at) => at !== label), all].map((present) => ({
      width: present.length,
      label: present === all ? start + (label ?? 0) : ('absent' as const),
      places: present.flatMap((at, place) => (at === label || others.includes(at) ? [] : [start + place])),
    }));
  };
  // If ignored columns are known by name only, any further column could be one of them.
  const layouts = ignored === undefined ? layoutsWith([]).slice(0, 1) : [...layoutsWith([]), ...layoutsWith(ignored)];
  const [layout, other] = layouts.filter((one) => one.width === width - start);
  if (layout !== undefined && (other === undefined || other.places.join() === layout.places.join()))
    return { inputs: layout.places, byPlace: (other ?? layout).label === layout.label ? layout.label : 'absent' };
  throw new DataError(
    'DataShapeMismatch',
    layout === undefined
      ? safe`${file} has ${width} columns, but the model takes ${count}. Use the columns of the training data, with their header if they have one.`
      : safe`${file} has one column more than the model takes, which can be the label or the ignored column. Remove it, or give both.`,
  );
}

/** The places of the ignored columns in the training data; undefined if they are known by name only. */
function ignoredIn(
  { ignore = [] }: UnlabelledOptions,
  columns: Parameters<typeof columnFor>[2],
): readonly number[] | undefined {
  const arePlaces = ignore.every(
    (name) => /^(first|last)$/i.test(name) || (/^[1-9]\d*$/.test(name) && Number(name) <= columns.width),
  );
  return arePlaces ? ignore.map((name) => columnFor(name, 'data.ignore', columns)) : undefined;
}

/** With `data.missingValues`, NA can be a category. If the names are not shown, only the validator knows. */
function isMissingIn(cell: string, column: SourceColumn, { missingValues }: UnlabelledOptions): boolean {
  if (!isEmptyCell(cell, column)) return false;
  const areHidden = column.kind === 'category' && column.categories === undefined;
  return !(areHidden && missingValues !== undefined && !missingValues.includes(cell) && mayBeCategory(cell));
}

/** A cell in a form that does not depend on the dialect of its file; undefined if it is not of the column's kind. */
function plainValue(cell: string, column: SourceColumn, decimal: Decimal): Cell | undefined {
  if (column.kind === 'text') return cell;
  if (column.kind === 'category') return cell.slice(0, MAX_CATEGORY_LENGTH);
  const value = cellValue(cell, column, decimal);
  if (!Number.isFinite(Math.fround(value))) return undefined;
  if (column.kind !== 'date') return column.kind === 'boolean' ? value === 1 : value;
  return isExtended(column) ? isoWithOffset(cell, column.dates) : new Date(Math.round(value * 1000)).toISOString();
}
