/** Decides which column has the patients of a table, or whatever else has several rows. docs/adr/0114 has the reasons. Pure. */
import { isKey, isPerson } from './column-sense.ts';
import { evidenceOf, type GroupEvidence, liesWithin, likenessAcross } from './group-evidence.ts';
import type { RowSurvey, SurveyedColumn } from './survey-rows.ts';

/** The fewest values of a column that is named like one of people, and of any other. */
const [MIN_PEOPLE, MIN_VALUES] = [5, 10];
/** Fewer repeats change no figure. */
const MIN_REPEATED = 0.02;
/** Resemblances of labels. */
const [SOME, STRONG] = [0.2, 0.5];
/** Rows of one value. A category has more than few, and a hospital many. */
const [FEW_ROWS, MANY_ROWS] = [10, 100];
/** Whole numbers within a smaller range can be ages or heights. */
const WIDE_RANGE = 150;

export interface FoundGroups {
  readonly column: string;
  /** The columns that only name the groups. It lacks `column` if that has amounts, such as an income that tells patients apart. */
  readonly names: readonly string[];
  /** Whether the rows of a group resemble each other. */
  readonly isAlike: boolean;
}

/** @param isFeature whether the user has said that a column is one */
export function chooseGroup(
  survey: RowSurvey,
  isFeature: (column: SurveyedColumn) => boolean,
): FoundGroups | undefined {
  const sampled = survey.others.filter(({ values }) => values.length >= MIN_PEOPLE);
  const categories = sampled.filter((one) => isFeature(one) || one.sense === 'category');
  const found = sampled
    .filter((one) => !categories.includes(one) && !categories.some((category) => isPropertyOf(category, one)))
    .map((one) => evidenceOf(one, survey))
    .filter(hasGroups)
    .sort((a, b) => rankOf(b) - rankOf(a) || b.strength - a.strength);
  const [first] = found;
  if (first === undefined) return undefined;
  // An income can tell patients apart as well as their number does, but tables begin with the number.
  const equals = found.filter(
    (one) => one === first || (first.aliases.includes(one.column) && rankOf(one) === rankOf(first)),
  );
  const best = equals.reduce((a, b) => (b.column.at < a.column.at ? b : a));
  const chosen = found.find((outer) => contains(outer, best, survey)) ?? best;
  const people = found.map(({ column }) => column).filter(({ sense }) => isPerson(sense));
  const aliases = chosen.aliases.filter(
    (one) => !isFeature(one) && (one.kind === 'name' || isKey(one.sense) || isCounted(one)),
  );
  const names = [...new Set([chosen.column, best.column, ...people, ...aliases])].filter(hasNames);
  return { column: chosen.column.name, names: names.map(({ name }) => name), isAlike: chosen.strength > 0 };
}

/** The price of a product has the groups of its code. A postcode can determine the patient too, but it follows the patient's number. */
function isPropertyOf(category: SurveyedColumn, column: SurveyedColumn): boolean {
  const repeats = category.values.filter(({ count }) => count > 1).length;
  if (isKey(column.sense) || repeats < MIN_PEOPLE || (column.at < category.at && hasNames(column))) return false;
  return liesWithin(category, column);
}

function rankOf({ column, repeated }: GroupEvidence): number {
  if (repeated < MIN_REPEATED) return -1;
  if (isPerson(column.sense)) return 4;
  return (
    2 * Number(isKey(column.sense)) +
    Number(hasNames(column)) +
    (Number(isCounted(column)) - Number(!hasCodes(column))) / 4
  );
}

/** Whether the groups of `inner` are parts of larger ones, as the stays of a patient are. */
function contains(outer: GroupEvidence, inner: GroupEvidence, survey: RowSurvey): boolean {
  if (isPerson(inner.column.sense) || outer.values > 0.9 * inner.values || outer.size >= MANY_ROWS) return false;
  if (!hasNames(outer.column) || !hasCodes(outer.column) || !liesWithin(inner.column, outer.column)) return false;
  const { label, fixed } = likenessAcross(outer.column, inner.column, survey);
  return label >= SOME && fixed >= 1;
}

/** The less the name and the cells of a column look like those of people, and the more rows a value has, the more evidence it takes. */
function hasGroups(evidence: GroupEvidence): boolean {
  const { column, values, size, repeated, largest, filled, label, marks, fixed, hasVisits } = evidence;
  const { sense } = column;
  if (filled < 0.5 || largest > 0.4) return false;
  // A later export can have their next visits, when it is too late for another split.
  if (sense === 'patient' && hasCodes(column)) return true;
  if (repeated < MIN_REPEATED) return false;
  if (isPerson(sense)) return hasCodes(column) || label > 0 || marks > 0;
  if (values < MIN_VALUES) return false;
  if (sense === 'thing' && hasCodes(column)) return label >= SOME || marks > 0 || hasVisits;
  if (largest > 0.15 || repeated < 0.2 || (sense === 'place' && size >= FEW_ROWS)) return false;
  if (!hasNames(column))
    return (size < MANY_ROWS && fixed >= 2) || (size < 2 * FEW_ROWS && label >= SOME && (marks >= 2 || hasVisits));
  if (!hasCodes(column)) return size < 2 * FEW_ROWS && (fixed >= 2 || (marks >= 2 && label >= STRONG));
  // That the model does not take it is a sign too. Beside texts, no other column may show what the rows of a patient share.
  const signs = marks + Number(hasVisits) + Number(!column.isUsed);
  if (size < FEW_ROWS) return signs >= 2 || fixed >= 1 || label >= (signs > 0 ? SOME : STRONG);
  if (size < MANY_ROWS) return fixed >= 2 || (signs >= 3 && fixed >= 1) || (signs >= 1 && label >= SOME);
  return marks >= 2 && label >= STRONG;
}

/** Whether its cells are numbers, codes such as P017 or the names of people, and not plain words. */
function hasCodes({ kind, values }: SurveyedColumn): boolean {
  const isCode = (cell: string): boolean => /\d|^\p{Lu}\S*,? \p{Lu}|^[A-Z]{4,}$|^\p{Lo}{2,4}$/u.test(cell);
  return kind !== 'name' || values.filter(({ cell }) => isCode(cell)).length > 0.9 * values.length;
}

/** Whether its cells name something, and are no amounts. */
function hasNames(column: SurveyedColumn): boolean {
  const { kind, sense, values } = column;
  if (kind === 'name' || isKey(column.sense)) return true;
  const sorted = sortedValuesOf(column);
  const [least = 0, most = 0] = [sorted[0], sorted.at(-1)];
  if (sense === 'measure' || least < 0) return false;
  const repeats = values.filter(({ count }) => count > 1);
  if (repeats.filter(({ isInOneRun }) => isInOneRun).length > 0.95 * repeats.length) return true;
  if (sorted.filter((number) => number % 5 === 0).length > sorted.length / 2) return false;
  // Years have four digits too.
  if (least >= 1900 && least < 2000) return false;
  if (least >= 1000 && String(least).length === String(most).length) return true;
  // Numbers that are given out in turn cover their range evenly.
  const isEven = sorted.every((number, at) => Math.abs((number - least) / (most - least) - at / sorted.length) < 0.15);
  return isEven && (least % 100 <= 1 || most - least > WIDE_RANGE);
}

/** Whether its values are whole numbers with hardly a gap. */
function isCounted(column: SurveyedColumn): boolean {
  const sorted = sortedValuesOf(column);
  const range = (sorted.at(-1) ?? 0) - (sorted[0] ?? 0);
  return column.kind === 'whole' && range > 0 && sorted.length / column.share > 0.8 * range;
}

const sortedValuesOf = ({ values, numbers }: SurveyedColumn): Float64Array =>
  Float64Array.from(values, ({ rows: [row = 0] }) => numbers[row] as number)
    .filter((number) => !Number.isNaN(number))
    .sort();
