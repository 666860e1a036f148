import { EVALUATION_LIMITS, type Residuals } from '../../../api/index.ts';
import type { Outcome } from './task.ts';

/** The percentiles of fewer rows would show chance, and single rows. */
const MIN_GROUP_ROWS = 20;

/** The spread of the residuals, in all and by predicted value. Undefined if no prediction is finite. */
export function residualsOf(outcomes: readonly Outcome[]): Residuals | undefined {
  const sorted = outcomes
    .filter(({ predicted }) => Number.isFinite(predicted))
    .sort((a, b) => a.predicted - b.predicted);
  if (sorted.length === 0) return undefined;
  const length = Math.min(EVALUATION_LIMITS.groups, Math.floor(sorted.length / MIN_GROUP_ROWS));
  const startOf = (group: number): number => Math.round((group * sorted.length) / length);
  const groups = Array.from({ length }, (_, group) => {
    const rows = sorted.slice(startOf(group), startOf(group + 1));
    const predicted = rows.reduce((sum, row) => sum + row.predicted, 0) / rows.length;
    return { rows: rows.length, predicted, ...spreadOf(rows) };
  });
  return { ...spreadOf(sorted), groups };
}

function spreadOf(outcomes: readonly Outcome[]): Omit<Residuals, 'groups'> {
  const residuals = Float64Array.from(outcomes, ({ actual, predicted }) => actual - predicted).sort();
  const at = (share: number): number => residuals[Math.round(share * (residuals.length - 1))] as number;
  return { low: at(0.1), median: at(0.5), high: at(0.9) };
}
