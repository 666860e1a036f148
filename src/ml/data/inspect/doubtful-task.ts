/** Whole numbers can be classes or a quantity. Says so if the guess may well be wrong. Pure. */
import { MAX_CLASSES } from '../schema-shape.ts';
import type { SampledColumn } from './column-roles.ts';

const QUANTITY_WORDS =
  /\b(n|num|number of|count|qty|quantity|amount|total|price|cost|rent|salary|income|revenue|sales|balance|fee|value|age|year|days|hours|minutes|weight|size|area|anzahl|menge|betrag|preis|prix|precio)s?\b/;
const CODE_WORDS = /\b(account|acct|code|id|no|nr|number|zip|zipcode|postcode|sku|class|category|type|konto|plz)s?\b/;
/** Also a column without a name, which is called by its number. */
const CLASS_WORDS = /\b(label|class|category|target|type|code|id|y)s?\b|^\d+$/;
/** Codes have at least this many digits, and each occurs in several rows. */
const CODE_DIGITS = 3;
const ROWS_PER_CODE = 3;
const MAX_UNNAMED_CODES = 200;
/** Classes are balanced if the largest has at most this many times the rows of the smallest. */
const BALANCED_RATIO = 4;

/** `unitPrice` and `unit_price` give `unit price`. */
const wordsOf = (name: string): string =>
  name
    .replace(/([a-z])([A-Z])/g, '$1 $2')
    .replaceAll('_', ' ')
    .toLowerCase();

/** For a task that was guessed from the labels. */
export function taskNotes(label: SampledColumn, isRegression: boolean): readonly string[] {
  const cells = label.cells.filter((cell) => cell !== '');
  const numbers = label.numbers.filter((value) => !Number.isNaN(value));
  if (numbers.length < cells.length || !numbers.every(Number.isInteger)) return [];
  const rowsOf = new Map([...Map.groupBy(numbers, (value) => value)].map(([value, { length }]) => [value, length]));
  if (rowsOf.size < 3 || rowsOf.size > MAX_CLASSES) return [];
  const words = wordsOf(label.name);
  const range = `${rowsOf.size} different whole numbers from ${Math.min(...rowsOf.keys())} to ${Math.max(...rowsOf.keys())}`;
  const start = `Column ${label.name} has ${range}, which are taken as`;
  if (isRegression) {
    if (!mayBeCodes(words, cells, [...rowsOf.keys()])) return [];
    return [
      `${start} a quantity. If they are codes, such as account numbers, set task to classification and data.classes to ${rowsOf.size}.`,
    ];
  }
  if (!mayBeQuantity(words, rowsOf)) return [];
  return [`${start} classes. If they count or measure something, set task to regression.`];
}

function mayBeQuantity(name: string, rowsOf: ReadonlyMap<number, number>): boolean {
  if (QUANTITY_WORDS.test(name)) return true;
  if ([...rowsOf.keys()].every((value) => value >= -1 && value <= 9)) return false;
  const isBalanced = Math.max(...rowsOf.values()) <= BALANCED_RATIO * Math.min(...rowsOf.values());
  return !(isBalanced && CLASS_WORDS.test(name));
}

function mayBeCodes(name: string, cells: readonly string[], values: readonly number[]): boolean {
  if (QUANTITY_WORDS.test(name) || !cells.every((cell) => /^\d+(\.0+)?$/.test(cell))) return false;
  if (CODE_WORDS.test(name) || cells.some((cell) => /^0\d\d/.test(cell))) return cells.length > values.length;
  const [least, most] = [Math.min(...values), Math.max(...values)];
  const hasOneLength = String(least).length >= CODE_DIGITS && String(least).length === String(most).length;
  // Measurements, such as heights in cm, leave few numbers out.
  const hasGaps = most - least > 2 * values.length;
  return hasOneLength && hasGaps && values.length <= Math.min(MAX_UNNAMED_CODES, cells.length / ROWS_PER_CODE);
}
