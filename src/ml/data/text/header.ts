/** Finds the start of a table, and detects whether its first record is a header. Pure. */
import { listed } from '../names.ts';
import { fromData, type SafeText, safe } from '../safe-text.ts';
import type { TableRecord } from './cells.ts';
import type { Dialect } from './dialect.ts';
import { type CellKind, isMissing, isNullWord, kindOf, numberOf } from './values.ts';

/** Number of records that are compared with the first one. */
const MAX_COMPARED_RECORDS = 200;
/** A first row 0, 1, 2 ... with more cells than this is a header, since a record is unlikely to count up by chance. */
const MAX_CHANCE_RUN = 8;

export interface HeaderOptions {
  readonly dialect: Pick<Dialect, 'decimal'>;
  /** What the spec says. */
  readonly header?: 'present' | 'absent' | undefined;
  /** The column names to expect, if they are known. */
  readonly names?: readonly string[] | undefined;
  /** As the spec names it. */
  readonly label?: string | undefined;
  readonly classes?: number | undefined;
}

/** The names of columns, and the records below them. */
export interface HeaderSplit {
  /** Absent if there is no header. */
  readonly names?: readonly string[];
  readonly below: readonly TableRecord[];
  /** Number of the last line above the records; 0 if there is none. */
  readonly above: number;
  readonly notes: readonly SafeText[];
}

/** Separates titles, comments, the header and a row of units from the records below them. */
export function splitHeader(records: readonly TableRecord[], width: number, options: HeaderOptions): HeaderSplit {
  const notes: SafeText[] = [];
  let at = 0;
  while (at < records.length - 1 && isAboveHeader(records.slice(at, at + MAX_COMPARED_RECORDS), width, options)) at++;
  const merged = namesBelowMerged(records.slice(at), options);
  if (merged !== undefined && isNamedOnlyBy(merged, records[at]?.cells ?? [], options)) {
    const [top, names, ...below] = records.slice(at) as [TableRecord, TableRecord, ...TableRecord[]];
    const found = splitHeader([{ ...names, cells: merged }, ...below], width, { ...options, header: 'present' });
    return {
      ...found,
      notes: [safe`${rowsUpTo(records[0], top)} above the table ${at === 0 ? 'is' : 'are'} left out.`, ...found.notes],
    };
  }
  const last = records[at - 1];
  if (last !== undefined)
    notes.push(safe`${rowsUpTo(records[0], last)} above the table ${at === 1 ? 'is' : 'are'} left out.`);
  const [first, ...rest] = records.slice(at);
  if (first === undefined) return { below: [], above: 0, notes };
  // numpy.savetxt writes # in front of a header.
  const cells =
    first.cells[0] === '#'
      ? first.cells.slice(1)
      : first.cells.map((cell, i) => (i === 0 && !isMissing(cell) ? cell.replace(/^#\s*/, '') : cell));
  const found = isHeader(cells, rest.slice(0, MAX_COMPARED_RECORDS), options);
  const shown = safe`Row ${first.row} (${fromData(listed(cells))})`;
  if (found === 'maybe')
    notes.push(safe`${shown} is read as a record. If it is a header, set data.dialect.header to present.`);
  if (found === 'yes' && options.header === undefined && cells.every((cell) => /^\d+$/.test(cell)))
    notes.push(safe`${shown} is read as a header. If it is a record, set data.dialect.header to absent.`);
  if (found !== 'yes') return { below: [first, ...rest], above: last?.row ?? 0, notes };
  const [units, ...others] = rest;
  if (units === undefined || others.length === 0 || !isUnits(units, others, options)) {
    return { names: cells, below: rest, above: first.row, notes };
  }
  notes.push(safe`Row ${units.row} below the header has no numbers and is left out.`);
  return { names: cells, below: others, above: units.row, notes };
}

/** Exports can spell a header in different letter cases. */
export const isSameName = (name: string, cell = ''): boolean =>
  name.length === cell.length && name.toLowerCase() === cell.toLowerCase();

const rowsUpTo = (first: TableRecord | undefined, last: TableRecord): SafeText =>
  first === undefined || first === last ? safe`Row ${last.row}` : safe`Rows ${first.row} to ${last.row}`;

const isAboveHeader = (records: readonly TableRecord[], width: number, options: HeaderOptions): boolean =>
  isTitle(records[0], records[1], width, options) || isGroups(records, options);

/** Whether the first record names groups of columns, and the second the columns: "Size,,Price,," above "length,width,net,tax,label". */
function isGroups([groups, names, ...below]: readonly TableRecord[], { dialect }: HeaderOptions): boolean {
  if (groups === undefined || names === undefined || below.length === 0) return false;
  const isText = (cell: string) => kindOf(cell, dialect.decimal) === 'text';
  if (!groups.cells.includes('') || !groups.cells.every((cell) => cell === '' || isText(cell))) return false;
  if (!names.cells.every(isText) || new Set(names.cells).size < names.cells.length) return false;
  // Otherwise the second record could be one of a table of texts, or units.
  return (
    names.cells.every((name) => name.length > 2) &&
    names.cells.some((_, i) => isNameAbove('text', kindBelow(below, i, dialect.decimal)))
  );
}

/**
 * The names in the second record, if the first can have merged cells. Unlike for `isGroups`, they may repeat, be short, or stand in the
 * first record. Units look the same, so something else must decide.
 */
export function namesBelowMerged(
  [groups, names, ...below]: readonly TableRecord[],
  { dialect, header }: HeaderOptions,
): readonly string[] | undefined {
  if (header === 'absent' || groups === undefined || names === undefined || below.length === 0) return undefined;
  const isName = (cell: string) => cell === '' || kindOf(cell, dialect.decimal) === 'text';
  const isMerged = names.cells.some((cell, at) => at > 0 && cell !== '' && (groups.cells[at] ?? '') === '');
  if (!isMerged || ![...groups.cells, ...names.cells].every(isName)) return undefined;
  const compared = below.slice(0, MAX_COMPARED_RECORDS);
  if (names.cells.some((cell, at) => cell !== '' && compared.some(({ cells }) => cells[at] === cell))) return undefined;
  return names.cells.map((cell, at) => cell || (groups.cells[at] ?? ''));
}

/** Whether the spec or the schema fits these names and not the others. Stored Models with the other ones keep their reading. */
function isNamedOnlyBy(
  names: readonly string[],
  others: readonly string[],
  { label = '', names: known }: HeaderOptions,
): boolean {
  if (known !== undefined) return isNamed(names, known) && !isNamed(others, known);
  const hasLabel = (cells: readonly string[]): boolean => cells.some((cell) => isSameName(label, cell));
  return !/^(first|last|)$/i.test(label) && hasLabel(names) && !hasLabel(others);
}

/** Whether a record is a title or a comment: text above the header, usually in one cell. */
function isTitle(
  record: TableRecord | undefined,
  next: TableRecord | undefined,
  width: number,
  { dialect }: HeaderOptions,
): boolean {
  if (record === undefined || next === undefined || width < 2) return false;
  const { cells } = record;
  const [first = ''] = cells;
  const isNumber = (cell: string) => kindOf(cell, dialect.decimal) === 'number';
  const filled = cells.filter((cell) => cell !== '').length;
  const isAboveText = !next.cells.some(isNumber);
  if (cells.length >= width) return filled === 1 && !isNumber(first) && (isAboveText || width > 2);
  // A header from R has one cell less than the records, because the column of row names has no name.
  return kindOf(first, dialect.decimal) === 'text' && (filled === 1 || cells.length < width - 1 || isAboveText);
}

function isHeader(
  first: readonly string[],
  below: readonly TableRecord[],
  options: HeaderOptions,
): 'yes' | 'no' | 'maybe' {
  if (options.header !== undefined) return options.header === 'present' ? 'yes' : 'no';
  const { decimal } = options.dialect;
  if (options.names !== undefined && isNamed(first, options.names)) return 'yes';
  const hasNumber = first.some((cell) => kindOf(cell, decimal) === 'number');
  const kinds = first.map((cell) => (hasNumber && isNullWord(cell) ? 'missing' : kindOf(cell, decimal)));
  const shift = below[0] !== undefined && below[0].cells.length === first.length + 1 ? 1 : 0;
  // Files that were appended to each other repeat the header.
  const others = kinds.includes('number')
    ? below
    : below.filter(({ cells }) => !first.every((cell, i) => isSameName(cell, cells[i + shift])));
  const columns = kinds.map((_, i) => kindBelow(others, i + shift, decimal));
  const recurs = first.some((cell, i) => kinds[i] === 'text' && below.some(({ cells }) => cells[i + shift] === cell));
  // A record with numbers and a known category, in which another number is damaged. It must not be left out.
  if (recurs && kinds.some((kind, i) => kind === 'number' && columns[i] === 'number')) return 'no';
  if (isDamaged(first, kinds, columns)) return 'no';
  if (kinds.some((kind, i) => isNameAbove(kind, columns[i]))) return 'yes';
  const hasText = kinds.includes('text');
  const numbers = kinds.flatMap((kind, i) => (kind === 'number' ? [i] : []));
  if (!hasText && numbers.length === 0) return 'no';
  if (recurs)
    return kinds.every((kind, i) => kind === 'text' || first[i] === '')
      ? isRepeatedHeader(first, below.length - others.length, others, options)
      : 'no';
  if (numbers.length === 0) return kinds.some((kind) => kind === 'date' || kind === 'truth') ? 'no' : 'yes';
  return isCounting(first, kinds, below, options);
}

/** Files that were appended to each other have at least this many records each, on average. */
const MIN_RECORDS_PER_HEADER = 3;

/**
 * In a table of texts: whether a row that occurs again is a header. Its cells occur nowhere else, while those of records combine freely.
 * @param others the records below it, without its copies
 */
function isRepeatedHeader(
  first: readonly string[],
  copies: number,
  others: readonly TableRecord[],
  { classes }: HeaderOptions,
): 'yes' | 'no' | 'maybe' {
  const isRare = others.length >= MIN_RECORDS_PER_HEADER * (copies + 1);
  if (!isRare || others.some(({ cells }) => first.some((cell, i) => cell !== '' && cells[i] === cell))) return 'no';
  const count = (key: (cells: readonly string[]) => unknown): number =>
    new Set(others.map(({ cells }) => key(cells))).size;
  const different = count((cells) => cells.join('\n'));
  const combines = first.every((_, i) => count((cells) => cells[i]) < different) || different === others.length;
  const isClass = classes === count((cells) => cells[first.findLastIndex(Boolean)]) + 1;
  return combines && !isClass ? 'yes' : 'maybe';
}

/** What is left of a number that was not computed or has a remark, such as inf or "about 5.1". */
const DAMAGED = /^[+-]?inf(inity)?$|\d/i;

/** Whether a record with fractions has text in place of some numbers. It must not be taken for a header and left out. */
function isDamaged(cells: readonly string[], kinds: readonly CellKind[], below: readonly CellKind[]): boolean {
  const texts = cells.filter((_, i) => kinds[i] === 'text' && below[i] === 'number');
  const hasFraction = cells.some((cell, i) => kinds[i] === 'number' && below[i] === 'number' && /\d[.,]\d/.test(cell));
  return hasFraction && texts.length > 0 && texts.every((cell) => DAMAGED.test(cell));
}

/** Whether a cell is a column name: text above numbers or dates, or anything but a number above numbers. */
const isNameAbove = (kind: CellKind, below: CellKind = 'missing'): boolean =>
  kind === 'text'
    ? below !== 'text' && below !== 'missing'
    : kind !== 'number' && kind !== 'missing' && below === 'number';

/** Whether a row has at least half of the expected names. */
function isNamed(cells: readonly string[], names: readonly string[]): boolean {
  const known = new Set(names.map((name) => name.toLowerCase()));
  const found = cells.filter((cell) => cell !== '' && known.has(cell.toLowerCase())).length;
  return found > 0 && found * 2 >= Math.min(cells.length, names.length);
}

/** Whether the row is a header 0, 1, 2 ..., which pandas writes for columns without names. */
function isCounting(
  cells: readonly string[],
  kinds: readonly CellKind[],
  below: readonly TableRecord[],
  { dialect, classes }: HeaderOptions,
): 'yes' | 'no' | 'maybe' {
  // The header of an index column is empty.
  const start = cells[0] === '' ? 1 : 0;
  const first = Number(cells[start]);
  if (first !== 0 && first !== 1) return 'no';
  const isCount = cells.every((cell, i) => i < start || kinds[i] === 'text' || cell === String(i - start + first));
  if (!isCount || cells.length < 2) return 'no';
  if (start === 1) return 'yes';
  const hasFractions = cells.some(
    (_, i) =>
      below.length > 1 &&
      below.every(
        ({ cells: { [i]: cell = '' } }) => /[.,]\d/.test(cell) && !Number.isNaN(numberOf(cell, dialect.decimal)),
      ),
  );
  if (hasFractions) return 'yes';
  if (first !== 0) return 'no';
  if (cells.length > MAX_CHANCE_RUN || (classes !== undefined && kinds.at(-1) === 'number' && cells.length > classes))
    return 'yes';
  return below.length === 0 ? 'no' : 'maybe';
}

/** The kind of the cells in a column; text if any cell is text. */
function kindBelow(below: readonly TableRecord[], column: number, decimal: Dialect['decimal']): CellKind {
  let found: CellKind = 'missing';
  for (const { cells } of below) {
    const kind = kindOf(cells[column] ?? '', decimal);
    if (kind === 'text') return kind;
    if (kind !== 'missing') found = kind;
  }
  return found;
}

/** Whether a row has the units of the columns, such as cm, cm, -. */
function isUnits(row: TableRecord, below: readonly TableRecord[], { dialect }: HeaderOptions): boolean {
  const kinds = row.cells.map((cell) => kindOf(cell, dialect.decimal));
  if (kinds.some((kind) => kind !== 'text' && kind !== 'missing')) return false;
  const compared = below.slice(0, MAX_COMPARED_RECORDS);
  const columns = kinds.map((_, i) => kindBelow(compared, i, dialect.decimal));
  const isAbove = row.cells.some((cell, i) => columns[i] === 'number' && (cell === '-' || !isMissing(cell)));
  // If a text of this row occurs again below, it is a class, so the row is a record with missing numbers.
  return (
    isAbove && !row.cells.some((cell, i) => kinds[i] === 'text' && compared.some(({ cells }) => cells[i] === cell))
  );
}
