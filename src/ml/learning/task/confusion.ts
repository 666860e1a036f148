import { type Confusion, EVALUATION_LIMITS } from '../../../api/index.ts';
import type { Outcome } from './task.ts';

/** The confusion matrix and the most frequent errors. @param names of all classes */
export function confusionOf(outcomes: readonly Outcome[], names: readonly string[]): Confusion {
  const byActual = Map.groupBy(outcomes, ({ actual }) => actual);
  const rowsOf = (label: number): readonly Outcome[] => byActual.get(label) ?? [];
  const nameOf = (label: number): string => names[label] as string;
  const shown = [...names.keys()]
    .sort((a, b) => rowsOf(b).length - rowsOf(a).length)
    .slice(0, EVALUATION_LIMITS.classes)
    .sort((a, b) => a - b);
  const placeOf = (label: number): number => (shown.includes(label) ? shown.indexOf(label) : shown.length);
  const side = Math.min(names.length, shown.length + 1);
  const counts = Array.from({ length: side }, () => new Array<number>(side).fill(0));
  const mistakes: Confusion['mistakes'] = [];
  for (const actual of names.keys()) {
    const line = counts[placeOf(actual)] as number[];
    for (const [predicted, { length: rows }] of Map.groupBy(rowsOf(actual), (row) => row.predicted)) {
      line[placeOf(predicted)] = (line[placeOf(predicted)] as number) + rows;
      if (predicted !== actual) mistakes.push({ actual: nameOf(actual), predicted: nameOf(predicted), rows });
    }
  }
  return {
    classes: shown.map(nameOf),
    otherClasses: names.length - shown.length,
    counts,
    mistakes: mistakes.sort((a, b) => b.rows - a.rows).slice(0, EVALUATION_LIMITS.mistakes),
  };
}
