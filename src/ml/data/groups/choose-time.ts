/** Finds the column of times along which the labels of a table drift. A random split of such rows flatters a model. Pure. */
import { seeded, shuffle } from '../../../lib/base/index.ts';
import { wordsOf } from './column-sense.ts';
import { distancesOf, isSorted, neighboursIn, randomPairs, resemblance } from './resemblance.ts';
import type { RowSurvey, SurveyedColumn } from './survey-rows.ts';

/** Numbers with these names are points in time. */
const POINT_WORDS = new Set('timestamp epoch date datum fecha year jahr annee ano anno week month quarter'.split(' '));
/** With these they can be durations, such as the time that a patient has survived. */
const SPAN_WORDS = new Set('time zeit day period step'.split(' '));
const BIRTH = /birth|born|dob|geburt|naissance|nacimiento|nascita/;
const MIN_TIMES = 20;
/** Resemblances of the labels of neighbours. */
const [SOME, STRONG] = [0.2, 0.5];
/** About this share of the rows would be held out. */
const NEWEST = 0.3;

export interface FoundTime {
  readonly column: string;
  /** Whether the newest rows are to be held out without asking. */
  readonly isClear: boolean;
}

export function chooseTime({ label, others, blocks }: RowSurvey): FoundTime | undefined {
  if (label === undefined) return undefined;
  // The order of the file must not decide among equal times, since it may be sorted by the label.
  const rows = [...shuffle(Int32Array.from(blocks.flat()), seeded(1))];
  const random = distancesOf(label.measure, randomPairs(rows));
  const found = others.filter(hasTimes).flatMap((column) => {
    const { numbers, name, kind, isAmbiguous } = column;
    const timeOf = (row: number): number => numbers[row] as number;
    const inOrder = rows.filter((row) => !Number.isNaN(timeOf(row))).sort((a, b) => timeOf(a) - timeOf(b));
    const drift = resemblance(distancesOf(label.measure, neighboursIn(inOrder)), random);
    const isPoint = kind === 'date' ? !isAmbiguous : wordsOf(name).some((word) => POINT_WORDS.has(word));
    const isClear = drift >= STRONG && isPoint && inOrder.length > 0.9 * rows.length && canSplit(label, inOrder);
    return drift >= SOME ? { column: name, isClear } : [];
  });
  return found.find(({ isClear }) => isClear) ?? found[0];
}

/** Numbers count as times only if they have such a name and the file is sorted by them. */
function hasTimes({ name, kind, numbers }: SurveyedColumn): boolean {
  const words = wordsOf(name);
  if (BIRTH.test(words.join(' ')) || kind === 'name' || kind === 'sentence') return false;
  if (kind !== 'date' && !words.some((word) => POINT_WORDS.has(word) || SPAN_WORDS.has(word))) return false;
  return new Set(numbers).size >= MIN_TIMES && (kind === 'date' || isSorted(numbers));
}

/** If the cases were collected first and the controls later, the newest rows could measure nothing. */
function canSplit({ measure, numbers }: SurveyedColumn, inOrder: readonly number[]): boolean {
  if (measure.isOrdered) return true;
  const classesFrom = (start: number, end: number): Set<number> =>
    new Set(inOrder.slice(start * inOrder.length, end * inOrder.length).map((row) => numbers[row] as number));
  const [older, newest] = [classesFrom(0, 1 - NEWEST), classesFrom(1 - NEWEST / 2, 1)];
  return newest.size > 1 && [...newest].every((one) => older.has(one));
}
