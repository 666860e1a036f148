/** Warns of columns that are probably not meant as features: identifiers, unparsed dates, and copies of the label. Pure. */
import type { Dataset } from '../dataset.ts';
import { startsOf, widthOf } from '../features.ts';
import { listedInFull } from '../names.ts';
import { concat, fromData, type SafeText, safe } from '../safe-text.ts';
import type { SourceColumn } from '../schema.ts';
import type { TableRecord } from './cells.ts';
import { type Header, nameOfColumn } from './column-names.ts';
import { quotedCell } from './control-characters.ts';

/** In fewer rows, values may be unique by chance. */
const MIN_UNIQUE_ROWS = 10;
/** id, customer_id, customerID or CustomerId, but not paid. */
export const ID_NAME = /(?:^|[^a-zA-Z])(?:id|Id|ID)$|[a-z](?:Id|ID)$/;
/** 1/31/24, 31-Jan-24, 2024-01 or Wed, 31 Jan 2024. */
const DATE_LIKE =
  /^(?:\d{1,2}([-/])(?:\d{1,2}|[a-z]{3})\1\d{2}|\d{4}[-/](?:0[1-9]|1[0-2])(?:$|[-/])|[a-z]{3},? (?:\d{1,2} [a-z]{3}|[a-z]{3} \d{1,2}) )/i;

const identifierNote = (name: SafeText): SafeText =>
  safe`Column ${name} looks like an identifier: nearly every row has another value. To leave it out, add it to data.ignore.`;

export const looksLikeDate = (text: string): boolean => DATE_LIKE.test(text);

/** @param cells number of cells in the column that are not missing */
export function categoryNotes(name: SafeText, categories: readonly string[], cells: number): readonly SafeText[] {
  const [first] = categories;
  const replaced = categories.find((text) => text.includes('\ufffd'));
  if (replaced !== undefined)
    return [safe`Column ${name} has the category ${quotedCell(replaced)}, in which a character was lost.`];
  if (first !== undefined && categories.every(looksLikeDate)) {
    return [
      safe`Column ${name} has dates such as ${quotedCell(first)}, which are used as categories. To use them as dates, write them like 2024-01-31.`,
    ];
  }
  return categories.length >= MIN_UNIQUE_ROWS && categories.length >= 0.9 * cells
    ? [identifierNote(name), ...freeTextAdvice(name, categories)]
    : [];
}

/** Names and addresses have fewer words than this. */
const SENTENCE_WORDS = 6;

/** Suggests `data.text` and `data.words` if most of these cells of a column are sentences. */
export function freeTextAdvice(name: SafeText, cells: readonly string[]): readonly SafeText[] {
  const sentences = cells.filter((cell) => cell.split(' ', SENTENCE_WORDS).length === SENTENCE_WORDS);
  if (2 * sentences.length <= cells.length) return [];
  return [
    concat(
      safe`To learn from free text, set data.text to [${name}], and architecture.pretrained.hub to sentence-transformers/all-MiniLM-L6-v2. `,
      'To use its words beside the other columns, add it to data.words.',
    ),
  ];
}

/** For a column of whole numbers. These are often unique without being identifiers, so its name must say so too. */
export function numericIdNotes(header: Header, at: number, first: readonly TableRecord[]): readonly SafeText[] {
  if (first.length < MIN_UNIQUE_ROWS || !ID_NAME.test(header.names?.[at] ?? '')) return [];
  const cells = first.map((record) => record.cells[at] ?? '');
  return cells.every((cell) => /^\d+$/.test(cell)) && new Set(cells).size >= 0.9 * cells.length
    ? [identifierNote(nameOfColumn(header, at))]
    : [];
}

/** Further columns share one note. */
const MAX_CODE_NOTES = 3;

/** For the columns of numbers. Two digits are usually a month or an hour. */
export function leadingZeroNotes(
  header: Header,
  columns: readonly number[],
  first: readonly TableRecord[],
): readonly SafeText[] {
  const found = columns.flatMap((at) => {
    const code = first.find(({ cells }) => /^0\d{2,}$/.test(cells[at] ?? ''))?.cells[at];
    return code === undefined ? [] : [{ name: nameOfColumn(header, at), code }];
  });
  const notes = found
    .slice(0, MAX_CODE_NOTES)
    .map(
      ({ name, code }) =>
        safe`Column ${name} is read as numbers, so ${quotedCell(code)} is ${fromData(Number(code))}. If it has codes, add it to data.categories.`,
    );
  const others = found.slice(MAX_CODE_NOTES).map(({ name }) => name);
  return others.length === 0 ? notes : [...notes, safe`These columns lose leading zeros too: ${listedInFull(others)}.`];
}

/** date, visit_date, BirthDay or created_at, but not update or candidates. */
const DATE_NAME =
  /(?:^|[^a-z])(?:(?:birth|start|end)?(?:date|day)|dates|datetime|timestamp|dob|datum|fecha)(?:$|[^a-z])|[_ ](?:at|on)$/;
/** Excel's numbers of days in 1908 and 2100. Lower ones are more likely years, or days of a month. */
const [FIRST_DAY, LAST_DAY] = [3000, 73_051];
/** Excel's number of 1 January 1970. */
const EPOCH_DAY = 25_569;
const DAY_MS = 86_400_000;
const COMPACT_DATE = /^((?:19|20)\d\d)(0[1-9]|1[0-2])(0[1-9]|[12]\d|3[01])$/;

/** The date that a number stands for in Excel or as in 20240131, written like 2024-01-31. */
function dateInNumber(cell: string): string | undefined {
  if (COMPACT_DATE.test(cell)) return cell.replace(COMPACT_DATE, '$1-$2-$3');
  const day = Number(/^(\d+)(?:[.,]\d+)?$/.exec(cell)?.[1]);
  if (!(day >= FIRST_DAY && day <= LAST_DAY)) return undefined;
  return new Date((day - EPOCH_DAY) * DAY_MS).toISOString().slice(0, 10);
}

/** For the columns of numbers. Prices can be in the range of Excel's days, so the name must be that of a date too. */
export function numberedDateNotes(
  header: Header,
  columns: readonly number[],
  first: readonly TableRecord[],
): readonly SafeText[] {
  const found = columns.flatMap((at) => {
    if (!DATE_NAME.test((header.names?.[at] ?? '').replace(/(?<=[a-z])(?=[A-Z])/g, ' ').toLowerCase())) return [];
    const numbers = first.map(({ cells }) => cells[at] ?? '').filter((cell) => /\d/.test(cell));
    // Exports write 0 or 99999999 for a date that is not known.
    const dates = numbers.filter((cell) => dateInNumber(cell) !== undefined);
    return dates[0] !== undefined && dates.length >= 0.9 * numbers.length
      ? [{ name: nameOfColumn(header, at), cell: dates[0] }]
      : [];
  });
  const [example, ...others] = found;
  if (example === undefined) return [];
  const { name, cell } = example;
  const notation = COMPACT_DATE.test(cell) ? '' : " in Excel's day numbers";
  return [
    safe`Column ${name} is read as a quantity, but seems to have dates: ${quotedCell(cell)} is ${fromData(dateInNumber(cell))}${notation}. To use them as dates, write them like 2024-01-31.`,
    ...(others.length > 0
      ? [safe`These columns seem to have dates too: ${listedInFull(others.map((one) => one.name))}.`]
      : []),
  ];
}

/** Limits of the sample in which leaks are looked for. */
const MAX_ROWS = 1000;
const MAX_FEATURES = 1_000_000;
const MIN_ROWS = 20;
/** A column whose values are rarer than this determines any label. */
const ROWS_PER_VALUE = 5;
const MIN_CORRELATION = 0.999;
const MAX_LEAKS = 2;

/**
 * Notes on columns that restate the label (target leakage).
 * @param nameOf the name of a column by its index in `columns`
 */
export const leakNotes = (table: Dataset, nameOf: (column: number) => SafeText): readonly SafeText[] =>
  suspectedLeaks(table)
    .slice(0, MAX_LEAKS)
    .map(
      (i) =>
        safe`Column ${nameOf(i)} gives away the label in all ${checkedRows(table)} rows that were checked. If it is not known at prediction time, add it to data.ignore.`,
    );

const checkedRows = ({ rows, columns }: Dataset): number =>
  Math.min(rows, MAX_ROWS, Math.floor(MAX_FEATURES / columns));

/** The indexes of the columns that restate the label, judged by rows that are spread evenly over the table. */
export function suspectedLeaks(table: Dataset): readonly number[] {
  const count = checkedRows(table);
  if (count < MIN_ROWS) return [];
  const rows = Int32Array.from({ length: count }, (_, i) => Math.floor((i * table.rows) / count));
  const labels = Array.from(rows, (row) => table.labels[row] ?? 0);
  const usual = Math.max(...[...Map.groupBy(labels, (label) => label).values()].map(({ length }) => length));
  if (count - usual < MIN_ROWS / 2) return [];
  const features = table.read(rows);
  const restates = table.classes === 0 ? isCorrelated : determines;
  const columns = table.schema?.columns ?? [];
  const starts = startsOf(columns);
  return [...columns.entries()].flatMap(([i, column]) => {
    // The feature of a code is its index, which is no quantity.
    if (column.codes !== undefined && table.classes === 0) return [];
    if (column.kind === 'text' && column.empty !== 'feature') return [];
    return restates((row) => valueIn(features, row * table.columns + (starts[i] as number), column), labels) ? i : [];
  });
}

/** A number for the cell whose features start at `at`. */
export function valueIn(features: Float32Array, at: number, column: SourceColumn): number {
  const width = widthOf(column);
  // The first feature of a text counts its words, and the last one says whether it is empty.
  if (column.kind === 'text') return features[at + width - 1] ?? 0;
  return column.categories === undefined ? (features[at] ?? 0) : features.subarray(at, at + width).indexOf(1);
}

/** Whether rows with the same value always have the same class. */
export function determines(valueAt: (row: number) => unknown, labels: readonly unknown[]): boolean {
  const classOf = new Map<unknown, unknown>();
  return labels.every((label, row) => {
    const value = valueAt(row);
    const known = classOf.get(value) ?? label;
    classOf.set(value, label);
    return known === label && classOf.size * ROWS_PER_VALUE <= labels.length;
  });
}

/** Whether the labels are a linear function of the values, by Pearson's correlation. */
export function isCorrelated(valueAt: (row: number) => number, labels: readonly number[]): boolean {
  const [x0, y0, n] = [valueAt(0), labels[0] ?? 0, labels.length];
  let [sx, sy, sxx, syy, sxy] = [0, 0, 0, 0, 0];
  labels.forEach((label, row) => {
    const [x, y] = [valueAt(row) - x0, label - y0];
    sx += x;
    sy += y;
    sxx += x * x;
    syy += y * y;
    sxy += x * y;
  });
  return Math.abs(n * sxy - sx * sy) > MIN_CORRELATION * Math.sqrt((n * sxx - sx * sx) * (n * syy - sy * sy));
}
