/** Says where scores would flatter a model, or rest on too little. Pure. */
import type { ClassScores, Scores } from './scores.ts';

/** With fewer rows of a class, one row moves its recall by more than a tenth. */
const MIN_CLASS_ROWS = 10;
/** A bootstrap over fewer rows or groups gives intervals that are clearly too narrow. */
const MIN_UNITS = 20;
const MAX_LISTED = 8;

/** Whole sentences. They name no flag, so they fit wherever scores are shown. */
export function scoreWarnings(scores: Pick<Scores, 'rows' | 'groups' | 'metrics' | 'classes'>): readonly string[] {
  return [...classWarnings(scores.classes), ...baselineWarnings(scores.metrics), ...sizeWarnings(scores)];
}

function classWarnings(classes: readonly ClassScores[]): readonly string[] {
  const unpredicted = classes.filter(({ rows, predicted }) => rows > 0 && predicted === 0);
  const rare = classes.filter(({ rows }) => rows < MIN_CLASS_ROWS);
  return [
    ...(unpredicted.length === 0 ? [] : [`The model never predicts ${listed(unpredicted)}.`]),
    ...(rare.length === 0 ? [] : [`There are too few rows to judge ${listed(rare)}. A class needs ${MIN_CLASS_ROWS}.`]),
  ];
}

/** `the class "fraud" (3 rows)` */
function listed(classes: readonly ClassScores[]): string {
  const shown = classes
    .slice(0, MAX_LISTED)
    .map(({ name, rows }) => `${JSON.stringify(name.slice(0, 40))} (${rows} ${rows === 1 ? 'row' : 'rows'})`);
  const more = classes.length > MAX_LISTED ? ` and ${classes.length - MAX_LISTED} more` : '';
  return `${classes.length === 1 ? 'the class' : 'the classes'} ${shown.join(', ')}${more}`;
}

function baselineWarnings({ accuracy, balancedAccuracy, r2 }: Scores['metrics']): readonly string[] {
  if (r2 !== undefined)
    return (r2.low ?? r2.value) > 0 ? [] : ['The model is not clearly better than always predicting the mean.'];
  // A model that finds a rare class can be useful although its accuracy is below the baseline.
  const known = [accuracy, balancedAccuracy].flatMap((score) => score ?? []);
  if (known.length === 0 || known.some(({ value, low = value, baseline = 0 }) => low > baseline)) return [];
  return ['The model is not clearly better than always predicting the most frequent class.'];
}

function sizeWarnings({ rows, groups }: Pick<Scores, 'rows' | 'groups'>): readonly string[] {
  const units = groups ?? rows;
  if (units >= MIN_UNITS) return [];
  const unit = groups === undefined ? 'row' : 'group';
  if (units === 1) return [`One ${unit} gives no confidence intervals.`];
  return [`With only ${units} ${unit}s, the confidence intervals are too narrow.`];
}
