/** Parses the cells of a table: numbers, true and false, dates, and missing values. Pure. */

import { normalized, plainText } from '../names.ts';

/** The decimal mark: 5.1 or 5,1. */
export type Decimal = 'point' | 'comma';
/** Order of day and month in dates such as 3/4/2024. */
export type DateOrder = 'dayFirst' | 'monthFirst';
type Clock = 'utc' | 'wall';

const MISSING = new Set(['', '?', 'na', 'n/a', 'nan', 'null', '#n/a', '<na>', '-', '--']);
/** Length of the longest of them. */
const MISSING_LENGTH = 4;
/** What spreadsheets show in place of a value that cannot be computed. */
const SPREADSHEET_ERROR = /^#(div\/0!|value!|ref!|name\?|num!|null!)$/i;
/** Longer than a float64 with all its digits and thousands separators. */
const MAX_SPELLED_LENGTH = 2048;
const HASH = 0x23;
const ZERO = 0x30;
const NINE = 0x39;
/** Number() also accepts 0x10, 0b1 and 0o7, which are not numbers in a table. */
const RADIX_PREFIX = /^0[xbo]/i;
/** Numbers with thousands separators, such as 1,234,567.8, for each decimal mark. */
const GROUPED: Readonly<Record<Decimal, RegExp>> = {
  point: /^[+-]?\d{1,3}([,'’ ])\d{3}(\1\d{3})*(\.\d+)?$/,
  comma: /^[+-]?\d{1,3}([.'’ ])\d{3}(\1\d{3})*(,\d+)?$/,
};
const YES = new Set(['true', 'yes']);
const NO = new Set(['false', 'no']);
const DAY_SECONDS = 86_400;
const ISO = /^(\d{4})([-/.])(\d{1,2})\2(\d{1,2})(?:[T ]+(\d.*))?$/;
const YEAR_LAST = /^(\d{1,2})([-/.])(\d{1,2})\2(\d{4})(?:[ ,]+(\d.*))?$/;
/** 31 Jan 2024 and 31-January-2024, or Jan 31, 2024. */
const MONTH_SECOND = /^(\d{1,2})[- ]([a-z]{3,9})\.?[- ,]+(\d{4})(?:[ ,]+(\d.*))?$/i;
const MONTH_FIRST = /^([a-z]{3,9})\.? (\d{1,2}),? (\d{4})(?:[ ,]+(\d.*))?$/i;
const MONTHS = 'january february march april may june july august september october november december'.split(' ');
/** The zone may be written as by PostgreSQL (+00), BigQuery (UTC), JavaScript (GMT+0100) or Go (+0100 CET). */
const TIME =
  /^(\d{1,2}):(\d{2})(?::(\d{2}(?:[.,]\d{1,9})?))?\s*(?:([ap])\.?m\.?\s*)?(?:Z|UTC|GMT|(?:UTC|GMT)?([+-]\d{2}(?::?\d{2})?)(?: [A-Z]{3,4})?)?$/i;

/** Whether a trimmed cell is a missing value. */
export const isMissing = (cell: string): boolean =>
  cell.length <= MISSING_LENGTH
    ? cell === '' || MISSING.has(cell.toLowerCase())
    : cell.charCodeAt(0) === HASH && SPREADSHEET_ERROR.test(cell);

/** What Python, databases and statistics programs write for a missing number. Among categories, these are ordinary texts. */
const NULL_WORDS = new Set(['none', 'nil', 'missing', 'undefined', 'nat', '-nan', 'n.a.', '#na', '\\n', '.', '–', '—']);
const NULL_WORD_LENGTH = 9;

/** Whether a trimmed cell is a missing value in a column of numbers or dates, beside those of `isMissing`. */
export const isNullWord = (cell: string): boolean =>
  cell.length <= NULL_WORD_LENGTH && NULL_WORDS.has(cell.toLowerCase());

/** Whether a missing value could also be a name, such as NA for North America, or the sign -. */
export const mayBeCategory = (cell: string): boolean => /^(na|nan|null|--?)$/i.test(cell);

/** Whether a cell is one of the texts of `data.missingValues`. Numbers are compared by value, so -999 also stands for -999.0. */
export function isListed(cell: string, texts: readonly string[] | undefined): boolean {
  if (texts === undefined) return false;
  if (texts.includes(cell)) return true;
  const value = plainNumber(cell.replace(',', '.'));
  return !Number.isNaN(value) && !/,\d{3}$/.test(cell) && texts.some((text) => plainNumber(text) === value);
}

/** A plain number that is finite as float32, the type in which models compute; NaN for anything else. */
export function plainNumber(cell: string): number {
  const value = Number(cell);
  if (value === 0) return cell === '' || isRadix(cell) ? Number.NaN : value;
  return Number.isFinite(Math.fround(value)) && !isRadix(cell) ? value : Number.NaN;
}

const isRadix = (cell: string): boolean =>
  cell.length > 2 && cell.charCodeAt(0) === ZERO && cell.charCodeAt(1) > NINE && RADIX_PREFIX.test(cell);

/** A number, also with a decimal comma, thousands separators or full-width digits; NaN for anything else. */
export function numberOf(cell: string, decimal: Decimal): number {
  if (decimal === 'point') {
    const value = plainNumber(cell);
    return Number.isNaN(value) ? spelledNumber(cell, decimal) : value;
  }
  return cell.includes(',') || cell.includes('.') ? spelledNumber(cell, decimal) : numberOf(cell, 'point');
}

function spelledNumber(cell: string, decimal: Decimal): number {
  // A quick check for words, which most of these cells are.
  const first = cell.charCodeAt(0);
  if ((first > NINE && first < 0x80) || cell.length > MAX_SPELLED_LENGTH) return Number.NaN;
  const text = first < 0x80 && !/[^ -~]/.test(cell) ? cell : inAscii(cell, decimal);
  const digits = GROUPED[decimal].test(text) ? text.replace(decimal === 'point' ? /[,'’ ]/g : /[.'’ ]/g, '') : text;
  if (decimal === 'point') return plainNumber(digits);
  return digits.includes('.') || digits.endsWith(',') ? Number.NaN : plainNumber(digits.replace(',', '.'));
}

/** A number with full-width or Arabic digits, non-breaking spaces or a typographic minus, in plain characters. */
const inAscii = (cell: string, decimal: Decimal): string =>
  normalized(plainText(cell), 'NFKC')
    .replace(/^\u2212/, '-')
    .replace(/\u066c/g, '')
    .replace('\u066b', decimal === 'point' ? '.' : ',')
    .replace(/[^\0-\x7f]/gu, (character) => (/\p{Nd}/u.test(character) ? String(digitOf(character)) : character));

/** The value of a digit of any script. Unicode lists the ten digits of a script one after another. */
function digitOf(character: string): number {
  const code = character.codePointAt(0) ?? 0;
  let value = 0;
  while (value < NINE - ZERO && /\p{Nd}/u.test(String.fromCodePoint(code - value - 1))) value++;
  return value;
}

/** 1 for true and yes, 0 for false and no, NaN for anything else. */
export function booleanOf(cell: string): number {
  const word = cell.toLowerCase();
  if (YES.has(word)) return 1;
  return NO.has(word) ? 0 : Number.NaN;
}

/**
 * A date, with or without a time, in seconds since 1970; NaN for anything else. Without a time zone, UTC is assumed.
 * @param order of dates such as 3/4/2024; in 3.4.2024 the day always comes first
 * @param clock wall: the time zone is ignored, so 9:00 +01:00 is 9:00
 */
export function dateOf(cell: string, order: DateOrder | undefined, clock: Clock = 'utc'): number {
  const iso = ISO.exec(cell);
  if (iso !== null) return secondsOf(Number(iso[1]), Number(iso[3]), Number(iso[4]), iso[5], clock);
  const last = YEAR_LAST.exec(cell);
  if (last === null) return namedDateOf(cell, clock);
  const [first, second] = [Number(last[1]), Number(last[3])];
  const isDayFirst = last[2] === '.' || (order ?? orderOf(cell)) === 'dayFirst';
  return secondsOf(Number(last[4]), isDayFirst ? second : first, isDayFirst ? first : second, last[5], clock);
}

/** A date with the name of its month, in English. */
function namedDateOf(cell: string, clock: Clock): number {
  const [day, month] = [MONTH_SECOND.exec(cell), MONTH_FIRST.exec(cell)];
  if (day !== null) return secondsOf(Number(day[3]), monthOf(day[2]), Number(day[1]), day[4], clock);
  return month === null
    ? Number.NaN
    : secondsOf(Number(month[3]), monthOf(month[1]), Number(month[2]), month[4], clock);
}

/** Number of a month, from 1 on; 0 if the word is not a month. */
function monthOf(word = ''): number {
  const name = word.toLowerCase();
  return (
    MONTHS.findIndex((month) => month === name || month.slice(0, 3) === name || (name === 'sept' && month[0] === 's')) +
    1
  );
}

/** The order that a date such as 31/1/2024 shows; undefined if it could be either, or is fixed by the notation. */
export function orderOf(cell: string): DateOrder | undefined {
  const last = YEAR_LAST.exec(cell);
  if (last === null || last[2] === '.') return undefined;
  if (Number(last[1]) > 12) return 'dayFirst';
  return Number(last[3]) > 12 ? 'monthFirst' : undefined;
}

/** Whether a date means different days depending on the order of day and month. */
export const needsOrder = (cell: string): boolean => {
  const last = YEAR_LAST.exec(cell);
  return last !== null && last[2] !== '.' && last[1] !== last[3];
};

function secondsOf(year: number, month: number, day: number, time: string | undefined, clock: Clock): number {
  const date = new Date(Date.UTC(year, month - 1, day));
  if (date.getUTCMonth() !== month - 1 || date.getUTCDate() !== day) return Number.NaN;
  const start = date.getTime() / 1000;
  if (time === undefined) return start;
  const found = TIME.exec(time);
  if (found === null) return Number.NaN;
  const [, hours, minutes, seconds = '0', half, zone = 'Z'] = found;
  const within = hoursOf(Number(hours), half) * 3600 + Number(minutes) * 60 + Number(seconds.replace(',', '.'));
  return within > DAY_SECONDS ? Number.NaN : start + within - (clock === 'wall' ? 0 : zoneSeconds(zone));
}

/** Hours since midnight; NaN for 13 PM. */
function hoursOf(shown: number, half: string | undefined): number {
  if (half === undefined) return shown;
  if (shown < 1 || shown > 12) return Number.NaN;
  return (shown % 12) + (half.toLowerCase() === 'p' ? 12 : 0);
}

function zoneSeconds(zone: string): number {
  if (zone === 'Z') return 0;
  const digits = zone.slice(1).replace(':', '');
  const seconds = Number(digits.slice(0, 2)) * 3600 + Number(digits.slice(2)) * 60;
  return zone.startsWith('-') ? -seconds : seconds;
}

/** The kind of a trimmed cell, without regard to its column. */
export type CellKind = 'missing' | 'number' | 'truth' | 'date' | 'text';

export function kindOf(cell: string, decimal: Decimal): CellKind {
  if (isMissing(cell)) return 'missing';
  if (!Number.isNaN(numberOf(cell, decimal))) return 'number';
  if (!Number.isNaN(booleanOf(cell))) return 'truth';
  return Number.isNaN(dateOf(cell, undefined)) && Number.isNaN(dateOf(cell, 'dayFirst')) ? 'text' : 'date';
}
