/** Measures what speaks for a column being that of patients, machines or the like. Pure. */
import { seeded, shuffle } from '../../../lib/base/index.ts';
import { isKey } from './column-sense.ts';
import { distancesOf, joinPairs, neighboursIn, type Pairs, randomPairs, resemblance } from './resemblance.ts';
import type { RowSurvey, SurveyedColumn } from './survey-rows.ts';

/** A column counts as a mark from this resemblance on. */
const MARK = 0.3;
/** Rows of a group that differ this little have the same value, but for typing errors. */
const FIXED = 0.03;
const MIN_COINCIDENCES = 15;

/** How the rows of some pairs resemble each other. */
export interface Likeness {
  /** In the label, from 0 to 1. */
  readonly label: number;
  /** The number of other columns in which they do. A model recognizes a patient by these. */
  readonly marks: number;
  /** The number of marks that stay the same, as sex and height do. */
  readonly fixed: number;
  /** The sum of the resemblances in the label and the marks. */
  readonly strength: number;
}

export interface GroupEvidence extends Likeness {
  readonly column: SurveyedColumn;
  /** The number of different values in the whole table. */
  readonly values: number;
  /** The number of rows that the value of a typical row has. */
  readonly size: number;
  /** The share of the rows whose value is in another row too. Copies of a row do not count, since no split separates them. */
  readonly repeated: number;
  /** The share of the table's rows that have the most frequent value. */
  readonly largest: number;
  /** The share of the table's rows that have any value. */
  readonly filled: number;
  /** Whether another column counts its rows, as the number of the visit does. */
  readonly hasVisits: boolean;
  /** The columns that have one value for each of its values, and the other way round, as the name of a patient has. */
  readonly aliases: readonly SurveyedColumn[];
}

/**
 * Rows of the same age resemble each other too, but hardly more than rows whose ages differ by a year. So a resemblance counts only
 * as far as it exceeds that of neighbouring values, unless the name rules out an amount: patients can be numbered by their outcome.
 */
export function evidenceOf(column: SurveyedColumn, survey: RowSurvey): GroupEvidence {
  const { values, share } = column;
  const rows = values.reduce((sum, { count }) => sum + count, 0);
  const different = values.map((value) => withoutCopies(value.rows, survey));
  const within = joinPairs(different.map(allPairsIn));
  const aliases = survey.others.filter((other) => other !== column && isAlias(other, column));
  const compared = survey.others.filter((one) => one !== column && !(aliases.includes(one) && one.kind === 'name'));
  const counts = values.map(({ count }) => count).sort((a, b) => a - b);
  const visit = compared.find((one) => countsRows(one, within, column));
  const label = survey.label && visit ? withoutTrend(survey.label, visit) : survey.label;
  return {
    ...likenessOf(within, column, { ...survey, label, others: compared }),
    hasVisits: visit !== undefined,
    column,
    aliases,
    values: values.length / share,
    size: sizeOfMiddleRow(counts, rows),
    repeated: values.reduce((sum, { count }, at) => sum + ((different[at]?.length ?? 0) > 1 ? count : 0), 0) / rows,
    largest: (counts.at(-1) ?? 0) / survey.rows,
    filled: column.numbers.filter((value) => !Number.isNaN(value)).length / column.numbers.length,
  };
}

/** @param counts the rows of each value, in ascending order */
function sizeOfMiddleRow(counts: readonly number[], rows: number): number {
  let before = 0;
  for (const count of counts) {
    before += count;
    if (before >= rows / 2) return count;
  }
  return 0;
}

/** How alike the rows of `outer` are that have different values of `inner`, as two visits of a patient with several rows each. */
export function likenessAcross(outer: SurveyedColumn, inner: SurveyedColumn, survey: RowSurvey): Likeness {
  const within = joinPairs(
    outer.values.map(({ rows }) => allPairsIn([...new Map(rows.map((row) => [inner.numbers[row], row])).values()])),
  );
  const others = survey.others.filter((one) => one !== outer && one !== inner);
  return likenessOf(within, outer, { ...survey, others });
}

/** Whether rows with the same value of `inner` have the same value of `outer`. */
export function liesWithin(inner: SurveyedColumn, outer: SurveyedColumn): boolean {
  const pairs = joinPairs(inner.values.map(({ rows }) => neighboursIn(rows)));
  const { count, mean } = distancesOf({ values: outer.numbers, isOrdered: false }, pairs);
  return count > pairs[0].length / 2 && mean < FIXED;
}

function isAlias(other: SurveyedColumn, column: SurveyedColumn): boolean {
  const firsts = column.values.map(({ rows: [first = 0] }) => other.numbers[first]);
  return new Set(firsts).size > 0.9 * firsts.length && liesWithin(column, other);
}

/** In a random order. */
const rowsOf = ({ values }: SurveyedColumn): number[] => [
  ...shuffle(Int32Array.from(values.flatMap(({ rows }) => rows)), seeded(1)),
];

/** Whether the rows of a group hardly ever have the same value of `visit`, although chance would give many such pairs. */
function countsRows(visit: SurveyedColumn, within: Pairs, column: SurveyedColumn): boolean {
  const equality = { values: visit.numbers, isOrdered: false };
  const inside = distancesOf(equality, within);
  if (inside.mean < 1 - FIXED) return false;
  const byChance = 1 - distancesOf(equality, neighboursIn(rowsOf(column))).mean;
  return byChance * inside.count >= MIN_COINCIDENCES && 1 - inside.mean < byChance / 10;
}

/** A label that rises from visit to visit would hide how alike the rows of a patient are. */
function withoutTrend(label: SurveyedColumn, { numbers: visits }: SurveyedColumn): SurveyedColumn {
  const { values, isOrdered } = label.measure;
  if (!isOrdered) return label;
  const labelled = [...values.keys()].filter((row) => !Number.isNaN(values[row]));
  const means = new Map(
    [...Map.groupBy(labelled, (row) => visits[row])].map(([visit, rows]) => [
      visit,
      rows.reduce((sum, row) => sum + (values[row] as number), 0) / rows.length,
    ]),
  );
  return {
    ...label,
    measure: { isOrdered, values: values.map((value, row) => value - (means.get(visits[row]) ?? 0)) },
  };
}

function likenessOf(within: Pairs, column: SurveyedColumn, { label, others }: RowSurvey): Likeness {
  const rows = rowsOf(column);
  const [random, near] = [randomPairs(rows), neighbouringValues(column)];
  const likeness = ({ measure }: SurveyedColumn) => {
    const [inside, usual] = [distancesOf(measure, within), distancesOf(measure, random)];
    // All pairs of a group say no more than one for each row does.
    const count = Math.min(inside.count, rows.length - column.values.length);
    const alike = resemblance({ ...inside, count }, usual, distancesOf(measure, near));
    return { alike, isFixed: inside.mean < (measure.isOrdered ? FIXED / 10 : FIXED) * usual.mean };
  };
  const marks = others.map(likeness).filter(({ alike }) => alike >= MARK);
  const ofLabel = label === undefined ? 0 : likeness(label).alike;
  return {
    label: ofLabel,
    marks: marks.length,
    fixed: marks.filter(({ isFixed }) => isFixed).length,
    strength: marks.reduce((sum, { alike }) => sum + alike, ofLabel),
  };
}

function neighbouringValues({ values, numbers, kind, sense }: SurveyedColumn): Pairs {
  if (kind === 'name' || isKey(sense)) return [[], []];
  const sorted = values
    .map(({ rows }) => ({ rows, number: numbers[rows[0] as number] as number }))
    .filter(({ number }) => !Number.isNaN(number))
    .sort((a, b) => a.number - b.number);
  return joinPairs(
    sorted.flatMap(({ rows }, at) =>
      // Rare values are far from their neighbours, but they have no pairs of their own to be compared with.
      rows.length < 2
        ? []
        : [sorted[at - 1], sorted[at + 1]].flatMap((next): Pairs[] =>
            next === undefined ? [] : [[rows, rows.map((_, i) => next.rows[(i + 1) % next.rows.length] as number)]],
          ),
    ),
  );
}

const allPairsIn = (rows: readonly number[]): Pairs =>
  joinPairs(rows.slice(1).map((_, at) => [rows.slice(0, -at - 1), rows.slice(at + 1)]));

function withoutCopies(rows: readonly number[], { others, label }: RowSurvey): readonly number[] {
  const columns = [...others, label ?? []].flat();
  const areSame = (a: number, b: number): boolean => columns.every(({ numbers }) => Object.is(numbers[a], numbers[b]));
  return rows.filter((row, at) => !rows.slice(0, at).some((earlier) => areSame(row, earlier)));
}
