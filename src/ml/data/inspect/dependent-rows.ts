/** Notices rows that belong together, as those of one patient or of one week do. A random split of such rows flatters a model. Pure. */
import { seeded, shuffle } from '../../../lib/base/index.ts';
import type { Layout } from '../text/layout.ts';
import { secondsOfDate } from '../text/split-column.ts';
import { orderOf } from '../text/values.ts';
import type { SampledColumn } from './column-roles.ts';

const ENTITY_WORDS = new Set(
  (
    'id uuid patient subject participant person user customer client account member student employee household family speaker ' +
    'author writer player driver animal machine device sensor engine vehicle serial session site station hospital school batch'
  ).split(' '),
);
/** New rows have the same values in such columns as old ones. */
const CATEGORY_WORDS = new Set(
  'country nation state region city town zip postcode category type kind class status color colour brand language'.split(
    ' ',
  ),
);
const TIME_WORDS = new Set('time timestamp epoch date day week month year period step'.split(' '));
const BIRTH_WORDS = new Set('birth birthday birthdate born dob'.split(' '));
/** The fewest values of a column of entities or times, and of entities whose column has a telling name. */
const MIN_VALUES = 20;
const MIN_NAMED_ENTITIES = 10;
/** Columns that are examined, and those that each is compared with. This keeps the time linear in the size of a wide table. */
const MAX_COLUMNS = 30;
/** Levels of `resemblance`. */
const [SOME, STRONG] = [0.2, 0.5];

type Pair = readonly [number, number];

/** A column in the form in which rows are compared: the ranks of its numbers, or codes of its words. */
interface Measure {
  readonly values: readonly number[];
  readonly isOrdered: boolean;
  /** The mean distance of two random rows. */
  readonly usualDistance: number;
}

/** `patientID` and `patient_id` both have the words patient and id. */
const wordsOf = ({ name }: SampledColumn): readonly string[] =>
  (name.match(/[A-Z]?[a-z]+|[A-Z]+/g) ?? []).map((word) => word.toLowerCase());
const hasWord = (column: SampledColumn, words: ReadonlySet<string>): boolean =>
  wordsOf(column).some((word) => words.has(word));

const rowsOf = ({ cells }: SampledColumn): readonly number[] => [...cells.keys()].filter((row) => cells[row] !== '');
const groupsOf = (column: SampledColumn): readonly number[][] => [
  ...Map.groupBy(rowsOf(column), (row) => column.cells[row]).values(),
];
const neighboursIn = (rows: readonly number[]): Pair[] => rows.slice(1).map((row, at) => [rows[at] as number, row]);

function isMostlyKnown(column: SampledColumn, values: readonly number[]): boolean {
  return values.filter((value) => !Number.isNaN(value)).length > 0.9 * rowsOf(column).length;
}

function isSorted(values: readonly number[]): boolean {
  const known = values.filter((value) => !Number.isNaN(value));
  const steps = known.slice(1).map((value, at) => value - (known[at] as number));
  return steps.every((step) => step >= 0) || steps.every((step) => step <= 0);
}

function measureOf(column: SampledColumn, isOrdered = column.isQuantity): Measure {
  const [groups, { numbers }] = [groupsOf(column), column];
  const numberIn = (group: readonly number[]): number => numbers[group[0] as number] || 0;
  const values = column.cells.map(() => Number.NaN);
  const rows = rowsOf(column).length;
  let [before, sameShare, variance] = [0, 0, 0];
  for (const group of groups.toSorted((a, b) => numberIn(a) - numberIn(b))) {
    const share = group.length / rows;
    for (const row of group) values[row] = before + share / 2;
    variance += share * (before + share / 2 - 0.5) ** 2;
    sameShare += share ** 2;
    before += share;
  }
  return { values, isOrdered, usualDistance: isOrdered ? 2 * variance : 1 - sameShare };
}

/**
 * How alike the two rows of these pairs are: 1 if they are equal, and 0 if they differ as much as random rows do, or if chance could
 * explain it. For numbers it is a correlation of ranks, and for words Cohen's kappa.
 */
function resemblance({ values, isOrdered, usualDistance }: Measure, pairs: readonly Pair[]): number {
  const differences = pairs
    .map(([a, b]) => (values[a] as number) - (values[b] as number))
    .filter((one) => !Number.isNaN(one));
  if (usualDistance < 1e-9 || differences.length === 0) return 0;
  const distance = differences.reduce((sum, one) => sum + (isOrdered ? one ** 2 : Number(one !== 0)), 0);
  const found = 1 - distance / differences.length / usualDistance;
  // Four standard errors.
  return found > 4 / Math.sqrt(differences.length) ? found : 0;
}

/** The dates of a column, in seconds; undefined if it has none. */
function datesOf(column: SampledColumn): readonly number[] | undefined {
  const order = column.cells.map(orderOf).find((one) => one !== undefined);
  const seconds = column.cells.map((cell) => secondsOfDate(cell, order));
  return isMostlyKnown(column, seconds) ? seconds : undefined;
}

/**
 * The label depends on an ordinary category too. An entity differs from it in that its rows also resemble each other in other
 * columns, by which a model recognizes it. Numbers such as an age do that as well, so they count only with a name such as `subject`.
 */
function entityNotes(label: Measure, columns: readonly SampledColumn[]): readonly string[] {
  const candidates = columns.filter((one) => {
    const isNamed = hasEntityName(one);
    if (hasWord(one, CATEGORY_WORDS)) return false;
    const [values, { numbers }] = [groupsOf(one).length, one];
    if (values < (isNamed ? MIN_NAMED_ENTITIES : MIN_VALUES) || 1.5 * values > rowsOf(one).length) return false;
    if (!isMostlyKnown(one, numbers)) return datesOf(one) === undefined;
    return isNamed && numbers.every((value) => Number.isNaN(value) || Number.isInteger(value));
  });
  if (candidates.length === 0) return [];
  const compared = columns.slice(0, MAX_COLUMNS).map((column) => ({ column, measure: measureOf(column) }));
  const found = candidates.slice(0, MAX_COLUMNS).filter((one) => {
    const pairs = groupsOf(one).flatMap(neighboursIn);
    const alike = compared.filter(({ column, measure }) => column !== one && resemblance(measure, pairs) >= STRONG);
    const hasAlikeLabels = resemblance(label, pairs) >= SOME;
    return hasEntityName(one) ? hasAlikeLabels || alike.length >= 2 : hasAlikeLabels && alike.length >= 2;
  });
  const entity = found.find(hasEntityName) ?? found[0];
  if (entity === undefined) return [];
  return [
    `Rows with the same ${entity.name} resemble each other, and will be among both training and held-out rows. So the metrics hold ` +
      `only for these ${groupsOf(entity).length} values of it. To measure the model on new ones, set data.split.group to ${entity.name}.`,
  ];
}

/** Whether the name is that of an entity, as `patient` and `patient_no` are, and not of its property, as `patient_age` is. */
function hasEntityName(column: SampledColumn): boolean {
  return ENTITY_WORDS.has(
    wordsOf(column).findLast((word) => !/^(no|nr|nbr|num|number|name|code|key)$/.test(word)) ?? '',
  );
}

/** Numbers may be durations, so they count as times only if they have such a name and the file is sorted by them. */
function timesOf(column: SampledColumn): readonly number[] | undefined {
  if (hasWord(column, BIRTH_WORDS) || groupsOf(column).length < MIN_VALUES) return undefined;
  const { numbers } = column;
  if (!isMostlyKnown(column, numbers)) return datesOf(column);
  return hasWord(column, TIME_WORDS) && isSorted(numbers) ? numbers : undefined;
}

function timeNotes(label: Measure, columns: readonly SampledColumn[]): readonly string[] {
  const time = columns.find((one) => {
    const times = timesOf(one);
    if (times === undefined) return false;
    // The order of the file must not decide among equal times, since it may be sorted by the label.
    const rows = [...shuffle(Int32Array.from(times.keys()), seeded(1))].filter((row) => !Number.isNaN(times[row]));
    return resemblance(label, neighboursIn(rows.sort((a, b) => (times[a] as number) - (times[b] as number)))) >= SOME;
  });
  if (time === undefined) return [];
  return [
    `Rows that are close in ${time.name} have similar labels, and held-out rows will lie between training rows. So the metrics do not ` +
      `hold for the future. To measure the model on the newest rows, set data.split.time to ${time.name}.`,
  ];
}

/** Files are often sorted by their classes, their label or a feature, which says nothing about time. */
function orderNotes(label: Measure, columns: readonly SampledColumn[]): readonly string[] {
  if (!label.isOrdered || isSorted(label.values)) return [];
  if (resemblance(label, neighboursIn([...label.values.keys()])) < STRONG) return [];
  const isInRuns = (one: SampledColumn): boolean => {
    const changes = one.cells.filter((cell, row) => row > 0 && cell !== one.cells[row - 1]).length;
    return (
      changes > 0 && changes < groupsOf(one).length && (one.isQuantity ? isSorted(one.numbers) : !one.isUnique(0.9))
    );
  };
  if (columns.some((one) => !one.isIdentifier && isInRuns(one))) return [];
  return [
    'Neighbouring rows have similar labels. If the file is in the order of time, the metrics do not hold for the future. ' +
      'Then set data.split.time to a column with dates or row numbers.',
  ];
}

/** Notes on a table whose rows are held out at random. Columns that are left out count too. */
export function dependenceNotes(
  { width, labelAt }: Layout,
  columnAt: (at: number) => SampledColumn,
  task: string,
): readonly string[] {
  const columns = [...Array(width).keys()].filter((at) => at !== labelAt).map(columnAt);
  const measure = measureOf(columnAt(labelAt), task === 'regression');
  const notes = [...entityNotes(measure, columns), ...timeNotes(measure, columns)];
  return notes.length > 0 ? notes : orderNotes(measure, columns);
}
