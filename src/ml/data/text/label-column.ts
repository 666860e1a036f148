/** Finds the label column of a table if the spec does not set it. Pure. */
import { DataError } from '../errors.ts';
import { concat, notData, type SafeText, safe } from '../safe-text.ts';
import type { TableRecord } from './cells.ts';
import { nameOfColumn } from './column-names.ts';
import { kindOf, plainNumber } from './values.ts';

const LABEL_NAMES = ['label', 'class', 'target', 'y'];

/**
 * The last column, unless another one is called `label`, `class`, `target` or `y` and its cells fit better. So a column `y` of
 * coordinates is not taken for the labels.
 * @throws DataError if both columns could be the labels
 */
export function defaultLabel(
  file: SafeText,
  names: readonly string[] | undefined,
  candidates: readonly number[],
  below: readonly TableRecord[],
  classes: number | undefined,
  notes: SafeText[],
): number {
  const last = candidates.at(-1) ?? 0;
  const rank = (at: number): number => LABEL_NAMES.indexOf((names?.[at] ?? '').toLowerCase());
  const called = candidates.filter((at) => rank(at) >= 0).sort((a, b) => rank(a) - rank(b));
  const [best] = called;
  if (names === undefined || best === undefined || called.includes(last)) return last;
  const cellsOf = (at: number) => below.map(({ cells }) => cells[at] ?? '');
  const [one, other] = [labelsIn(cellsOf(best), classes), labelsIn(cellsOf(last), classes)];
  const choice = chosen(one, other, classes);
  if (choice === undefined) {
    throw new DataError(
      'DataMalformed',
      concat(
        safe`${file} has two possible label columns: "${usualName(names, best)}" because of its name, and "${nameOfColumn({ names }, last)}" because it is the last one. `,
        safe`Set data.label to ${usualName(names, best)} or last.`,
      ),
    );
  }
  if (choice === 'last') return last;
  notes.push(
    safe`Column ${usualName(names, best)} is used as the labels because of its name. If that is wrong, set data.label.`,
  );
  return best;
}

/** For regression: the last column, unless another one is called `target`, `label` or `y`. Beside a column `x`, `y` is a coordinate. */
export function defaultQuantity(
  names: readonly string[] | undefined,
  candidates: readonly number[],
  notes: SafeText[],
): number {
  const last = candidates.at(-1) ?? 0;
  const called = (name: string) => candidates.findLast((at) => names?.[at]?.toLowerCase() === name);
  const usual = [called('target'), called('label'), called('x') === undefined ? called('y') : undefined];
  const best = usual.find((at) => at !== undefined);
  if (best === undefined || usual.includes(last)) return last;
  notes.push(
    safe`Column ${usualName(names, best)} is used as the labels because of its name. If that is wrong, set data.label.`,
  );
  return best;
}

/** For a column that was found by one of the names in this file. */
const usualName = (names: readonly string[] | undefined, at: number): SafeText => notData(names?.[at] ?? '');

/** Further names that columns of labels often have. */
export const LIKELY_NAME =
  /^(labels?|class(es)?|target|species|category|outcome|diagnosis|survived|churn(ed)?|result|response)$/i;

/** Says that the last column is the labels only by default, unless its name or its cells leave no doubt. */
export function lastColumnNotes(
  names: readonly string[] | undefined,
  candidates: readonly number[],
  below: readonly TableRecord[],
  areQuantities: boolean,
): readonly SafeText[] {
  const [first = 0] = candidates;
  const last = candidates.at(-1) ?? 0;
  if (names === undefined) {
    const isText = (at: number) => kindOf(below[0]?.cells[at] ?? '', 'point') === 'text';
    const isOnlyText = !areQuantities && isText(first) && !candidates.slice(1).some(isText);
    return isOnlyText && candidates.length > 2
      ? [
          safe`The last column is used as the labels. If they are the texts in the first column, set data.label to first.`,
        ]
      : [];
  }
  if (LABEL_NAMES.includes(names[last]?.toLowerCase() ?? '')) return [];
  const other = candidates.find((at) => at !== last && LIKELY_NAME.test(names[at] ?? ''));
  if (other === undefined && LIKELY_NAME.test(names[last] ?? '')) return [];
  const fix =
    other === undefined
      ? 'If that is wrong, set data.label.'
      : safe`If they are in column ${usualName(names, other)}, set data.label to it.`;
  return [safe`The last column, ${nameOfColumn({ names }, last)}, is used as the labels. ${fix}`];
}

/** How well a column fits as labels. */
interface Labels {
  /**
   * 0: it cannot be the labels. 1: it has slightly more different values than there are classes. 2: numbers that are not class numbers.
   * 3: names, or numbers from 0 to classes - 1.
   */
  readonly fit: 0 | 1 | 2 | 3;
  readonly distinct: number;
}

function labelsIn(cells: readonly string[], classes = Number.POSITIVE_INFINITY): Labels {
  const all = new Set(cells.filter((cell) => cell !== ''));
  const numbers = [...all].map(plainNumber);
  const hasNames = numbers.some(Number.isNaN);
  const distinct = all.size;
  const isMeasured = !hasNames && !numbers.every((value) => Number.isInteger(value) && Math.abs(value) <= 10 * classes);
  if (distinct === 0 || distinct > 2 * classes || isMeasured) return { fit: 0, distinct };
  if (distinct > classes) return { fit: 1, distinct };
  return { fit: hasNames || numbers.every((value) => value >= 0 && value < classes) ? 3 : 2, distinct };
}

/** Which of both columns is the labels; undefined if their cells fit equally well. */
function chosen(called: Labels, last: Labels, classes: number | undefined): 'called' | 'last' | undefined {
  if (called.fit === 0) return 'last';
  if (last.fit < 2 || classes === undefined) return 'called';
  // A column with too many labels is chosen, so that this is reported, unless the last column has the right number of classes.
  if (called.fit === 1) return last.distinct === classes ? 'last' : 'called';
  if (called.fit >= last.fit && called.distinct > last.distinct) return 'called';
  if (last.fit >= called.fit && last.distinct > called.distinct) return 'last';
  if (called.fit === last.fit) return undefined;
  return called.fit > last.fit ? 'called' : 'last';
}
