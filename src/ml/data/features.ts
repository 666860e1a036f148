/** Converts the cells of a table into the numbers that a model takes, according to the table's schema. Pure. */
import { CALENDAR, writeCalendar } from './calendar.ts';
import { codeOf } from './codes/code-index.ts';
import { classesOfEffect } from './codes/effects.ts';
import { indexOfName, listed, plainText } from './names.ts';
import { fromData, notData, type SafeText, safe } from './safe-text.ts';
import type { SourceColumn, TableSchema } from './schema.ts';
import { splitUnit } from './text/units.ts';
import { booleanOf, type Decimal, dateOf, isListed, isMissing, isNullWord, numberOf } from './text/values.ts';
import { knownWordsOf, sumOfEffects } from './words/split-words.ts';

/** Whether a column has the encoding of `data.columnEncoding: extended`. */
export const isExtended = ({ fill }: Pick<SourceColumn, 'fill'>): boolean => fill === null;

/** Whether a row can have a missing cell in this column. */
export const takesMissing = ({ fill, empty }: Pick<SourceColumn, 'fill' | 'empty'>): boolean =>
  (fill ?? empty) !== undefined;

export const hasCalendar = (column: SourceColumn): boolean => column.kind === 'date' && isExtended(column);

/** Whether a column has codes or words whose effects are not fitted yet. */
export const needsEffects = ({ codes, words, effects }: SourceColumn): boolean =>
  (codes ?? words) !== undefined && effects === undefined;

/** Number of features that say which value a cell has. */
export const valueWidthOf = (column: SourceColumn): number =>
  (column.categories ?? column.effects)?.length ?? (hasCalendar(column) ? 1 + CALENDAR.length : 1);

/** Number of features of a column. */
export const widthOf = (column: SourceColumn): number => valueWidthOf(column) + Number(column.empty === 'feature');

/** What a feature is, by which it is found in another export. */
export interface FeatureName {
  /** `value` for a number or a category. Features with different roles never stand for each other. */
  readonly role: string;
  /** The category, or the classes whose effect it is. */
  readonly name: string;
}

/** @param classes their names; none for regression */
export function featureNamesOf(column: SourceColumn, classes: readonly string[]): readonly FeatureName[] {
  const values = (column.categories ?? ['']).map((name) => ({ role: 'value', name }));
  const effects = column.effects?.map((_, i) => ({ role: 'effect', name: classesOfEffect(classes, i).join() }));
  const parts = hasCalendar(column) ? CALENDAR.map(({ name }) => name) : [];
  const further = column.empty === 'feature' ? [...parts, 'empty'] : parts;
  return [...(effects ?? values), ...further.map((role) => ({ role, name: '' }))];
}

/** Index of each column's first feature. */
export function startsOf(columns: readonly SourceColumn[]): readonly number[] {
  let next = 0;
  return columns.map((column) => {
    const start = next;
    next += widthOf(column);
    return start;
  });
}

/** Number of features of a record. */
export const featuresIn = (columns: readonly SourceColumn[]): number =>
  columns.reduce((sum, column) => sum + widthOf(column), 0);

/** What was subtracted from each feature; undefined if nothing was. */
export function originsOf(schema: TableSchema | undefined): Float64Array | undefined {
  if (schema === undefined || schema.columns.every(({ origin }) => origin === undefined)) return undefined;
  return Float64Array.from(
    schema.columns.flatMap((column) =>
      Array.from({ length: widthOf(column) }, (_, at) => (at === 0 ? (column.origin ?? 0) : 0)),
    ),
  );
}

/** Why a cell cannot be encoded. */
export type Problem = 'missing' | 'invalid';

/**
 * Writes the value of a cell into the features of its column.
 * @param at index of the column's first feature
 * @returns why nothing was written; undefined if a value was
 */
export function writeCell(
  cell: string,
  column: SourceColumn,
  decimal: Decimal,
  into: Float32Array | Uint8Array,
  at: number,
): Problem | undefined {
  if (isListed(cell, column.missingValues)) return 'missing';
  // NA and the like are words of a text, but categories only if data.missingValues said so.
  if (column.words === undefined ? isMissing(cell) && !isCategory(cell, column) : cell === '') return 'missing';
  if (column.empty === 'feature') into[at + valueWidthOf(column)] = 0;
  if (column.words !== undefined) return writeWords(knownWordsOf(cell, column.words), column, into, at);
  if (column.codes !== undefined) return writeCode(codeOf(cell, column.codes), column, into, at);
  if (column.categories !== undefined) return writeCategory(cell, column.categories, into, at);
  const value = cellValue(cell, column, decimal);
  if (!Number.isFinite(Math.fround(value))) return isNullWord(cell) ? 'missing' : 'invalid';
  into[at] = value - (column.origin ?? 0);
  if (hasCalendar(column)) writeCalendar(dateOf(cell, column.dates, 'wall'), into, at + 1);
  return undefined;
}

const isCategory = (cell: string, { categories, codes }: SourceColumn): boolean =>
  codes === undefined ? categories?.includes(cell) === true : codes[codeOf(cell, codes)] === cell;

/** @param code -1 for none, whose effects are 0 */
function writeCode(
  code: number,
  { effects }: SourceColumn,
  into: Float32Array | Uint8Array,
  at: number,
): Problem | undefined {
  if (effects === undefined) into[at] = code;
  else for (const [i, ofFeature] of effects.entries()) into[at + i] = ofFeature[code] ?? 0;
  return code < 0 ? 'invalid' : undefined;
}

/** A text without any known word is like an unknown code. @param words their indexes */
export function writeWords(
  words: readonly number[],
  column: SourceColumn,
  into: Float32Array | Uint8Array,
  at: number,
): Problem | undefined {
  if (column.effects === undefined) into[at] = words.length;
  else for (const [i, ofFeature] of column.effects.entries()) into[at + i] = sumOfEffects(words, ofFeature);
  if (column.empty === 'feature') into[at + valueWidthOf(column)] = 0;
  return words.length === 0 ? 'invalid' : undefined;
}

/** Whether values that the column does not list are usual. */
export const isOpen = ({ codes, words, open }: SourceColumn): boolean =>
  (codes ?? words) !== undefined || open === true;

/** Whether a model answers for a cell with this problem. Codes and words that it does not know are usual, so they need no `data.missing`. */
export function isReplaced(problem: Problem, column: SourceColumn): boolean {
  if (problem === 'missing') return takesMissing(column);
  return isOpen(column) || (column.kind === 'category' && takesMissing(column));
}

/** Writes what stands for a missing cell or an unknown category. @returns false if the column has nothing for it */
export function writeFill(
  problem: Problem,
  column: SourceColumn,
  into: Float32Array | Uint8Array,
  at: number,
): boolean {
  if (!isReplaced(problem, column)) return false;
  const { fill, categories, origin = 0 } = column;
  if (isExtended(column) || fill === undefined || (problem === 'invalid' && isOpen(column))) {
    writeNeutral(column, into, at);
    if (column.empty === 'feature') into[at + valueWidthOf(column)] = Number(problem === 'missing');
    return true;
  }
  if (categories !== undefined) return writeCategory(String(fill), categories, into, at) === undefined;
  into[at] = Number(fill) - origin;
  return true;
}

/** Writes a category that the column does not list, also if such values are not usual. Rare categories are trained like this. */
export function writeUnknown(column: SourceColumn, into: Float32Array | Uint8Array, at: number): void {
  if (!writeFill('invalid', column, into, at)) writeNeutral(column, into, at);
}

function writeNeutral(column: SourceColumn, into: Float32Array | Uint8Array, at: number): void {
  const { categories, codes, words, mean = 0, origin = 0 } = column;
  if (codes !== undefined) writeCode(-1, column, into, at);
  else if (words !== undefined) writeWords([], column, into, at);
  else if (categories !== undefined) into.fill(0, at, at + categories.length);
  else into[at] = mean - origin;
  if (hasCalendar(column)) writeCalendar(mean, into, at + 1);
}

function writeCategory(
  cell: string,
  categories: readonly string[],
  into: Float32Array | Uint8Array,
  at: number,
): Problem | undefined {
  const found = categoryOf(cell, categories);
  if (found < 0) return 'invalid';
  into.fill(0, at, at + categories.length);
  into[at + found] = 1;
  return undefined;
}

/** Index of a category by its name, in any letter case if that is unambiguous; -1 if there is none. */
export function categoryOf(cell: string, categories: readonly string[]): number {
  const exact = categories.indexOf(cell);
  return exact >= 0 ? exact : indexOfName(categories, plainText(cell));
}

/** A cell as a number; NaN if it is not of the column's kind. */
export function cellValue(cell: string, { kind, dates, unit }: SourceColumn, decimal: Decimal): number {
  if (kind === 'date') return dateOf(cell, dates);
  if (unit !== undefined) return withUnit(cell, unit, decimal);
  if (kind !== 'boolean') return numberOf(cell, decimal);
  const truth = booleanOf(cell);
  if (!Number.isNaN(truth)) return truth;
  return cell === '0' || cell === '1' ? Number(cell) : Number.NaN;
}

/** A number of a column with a unit. The sign of a currency can be left out, but without a percent sign 0.05 could mean 5 %. */
function withUnit(cell: string, unit: string, decimal: Decimal): number {
  const found = splitUnit(cell);
  if (found === undefined) return unit === '%' ? Number.NaN : numberOf(cell, decimal);
  return found.unit === unit ? numberOf(found.number, decimal) : Number.NaN;
}

/**
 * What a cell of the column must be, for messages: "a number".
 * @param shown marks the categories. An answer to a request lists them, a status does not
 */
export function expectedValue(
  { kind, categories, unit }: SourceColumn,
  shown: (list: string) => SafeText = fromData,
): SafeText {
  if (unit !== undefined) return safe`a number with ${notData(unit)}`;
  if (categories !== undefined) return safe`one of ${shown(listed(categories))}`;
  return {
    number: safe`a number`,
    boolean: safe`true or false`,
    date: safe`a date such as 2024-01-31`,
    category: safe`a category`,
    text: safe`a text`,
  }[kind];
}
