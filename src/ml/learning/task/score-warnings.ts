/** Says where scores would flatter a model, or rest on too little. Pure. */
import type { Resampled } from '../../../api/index.ts';
import { listedUpTo, OTHER_CLASS } from '../../data/index.ts';
import type { ClassScores, Scores } from './scores.ts';

/** With fewer rows of a class, one row moves its recall by more than a tenth. */
const MIN_CLASS_ROWS = 10;
/** Fewer may not show how much rows, groups or periods differ. Periods are long, and there are never many. */
const MIN_UNITS = { row: 20, group: 20, period: 5 } as const;
const MAX_LISTED = 8;

export interface ScoreWarning {
  readonly reason: 'ClassNeverPredicted' | 'TooFewClassRows' | 'NotClearlyBetter' | 'TooFewUnits';
  /** Whole sentences. They name no flag, so they fit wherever scores are shown. */
  readonly message: string;
}

export function warningsOf(
  { metrics, classes }: Pick<Scores, 'metrics' | 'classes'>,
  resampled: Resampled,
): readonly ScoreWarning[] {
  const because = (reason: ScoreWarning['reason']) => (message: string) => ({ reason, message });
  // What is left of the rare classes is rare too, and nobody asks for it.
  const judged = classes.filter(({ name, rows }) => name !== OTHER_CLASS || rows >= MIN_CLASS_ROWS);
  return [
    ...unpredictedWarnings(judged).map(because('ClassNeverPredicted')),
    ...rareWarnings(judged).map(because('TooFewClassRows')),
    ...baselineWarnings(metrics).map(because('NotClearlyBetter')),
    ...sizeWarnings(resampled).map(because('TooFewUnits')),
  ];
}

/** The messages alone. */
export function scoreWarnings(scores: Omit<Scores, 'baseline'>): readonly string[] {
  const { rows, groups, periods } = scores;
  const unit = groups !== undefined ? 'group' : periods !== undefined ? 'period' : 'row';
  return warningsOf(scores, { unit, count: groups ?? periods ?? rows }).map(({ message }) => message);
}

function unpredictedWarnings(classes: readonly ClassScores[]): readonly string[] {
  const unpredicted = classes.filter(({ rows, predicted }) => rows > 0 && predicted === 0);
  return unpredicted.length === 0 ? [] : [`The model never predicts ${listed(unpredicted)}.`];
}

function rareWarnings(classes: readonly ClassScores[]): readonly string[] {
  const rare = classes.filter(({ rows }) => rows < MIN_CLASS_ROWS);
  return rare.length === 0 ? [] : [`There are too few rows to judge ${listed(rare)}. A class needs ${MIN_CLASS_ROWS}.`];
}

/** `the class "fraud" (3 rows)` */
function listed(classes: readonly ClassScores[]): string {
  const show = ({ name, rows }: ClassScores): string =>
    `${JSON.stringify(name.slice(0, 40))} (${rows} ${rows === 1 ? 'row' : 'rows'})`;
  return `${classes.length === 1 ? 'the class' : 'the classes'} ${listedUpTo(classes, MAX_LISTED, show)}`;
}

function baselineWarnings({ accuracy, balancedAccuracy, r2 }: Scores['metrics']): readonly string[] {
  if (r2 !== undefined)
    return (r2.low ?? r2.value) > 0 ? [] : ['The model is not clearly better than always predicting the mean.'];
  // A model that finds a rare class can be useful although its accuracy is below the baseline.
  const known = [accuracy, balancedAccuracy].flatMap((score) => score ?? []);
  if (known.length === 0 || known.some(({ value, low = value, baseline = 0 }) => low > baseline)) return [];
  return ['The model is not clearly better than always predicting the most frequent class.'];
}

function sizeWarnings({ unit, count }: Resampled): readonly string[] {
  if (count >= MIN_UNITS[unit]) return [];
  if (count === 1) return [`One ${unit} gives no confidence intervals.`];
  return [`With only ${count} ${unit}s, the confidence intervals are rough.`];
}
