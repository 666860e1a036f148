/** Formats the result of `murmur evaluate`. Pure. */
import { classSummaryOf, metricLabel } from '../../api/index.ts';
import type { Comparison, FileEvaluation } from '../../client/evaluate/evaluate.ts';
import type { Importance } from '../../client/evaluate/importance.ts';
import type { CheckedRequirement } from '../../client/evaluate/requirements.ts';
import { count, measure, plural, share, unknown } from '../../client/numbers.ts';
import { printable } from '../../client/pod/exchange.ts';
import type { AnsweringVersion } from '../../client/predict/instances.ts';
import { type ClassScores, type Estimate, isError, type ScoreName } from '../../ml/learning/index.ts';
import { table } from './table.ts';

type Format = (value: number | undefined) => string;

/** The table of classes shows those with the lowest F1 if there are more. */
const MAX_CLASSES = 30;

const formatOf = (name: ScoreName): Format => (isError(name) ? measure : share);

/** With its sign. Scores are rounded to the nearest, since a small loss must not look larger than a small gain. */
const changeOf =
  (name: ScoreName): Format =>
  (value) => {
    if (value === undefined) return unknown;
    const size = isError(name) ? measure(Math.abs(value)) : Math.abs(value).toFixed(3);
    return Number(size) === 0 ? size : `${value < 0 ? '-' : '+'}${size}`;
  };

export const intervalText = ({ low, high }: Partial<Estimate> = {}, format: Format): string =>
  low === undefined ? unknown : `${format(low)} to ${format(high)}`;

const versionText = (version: AnsweringVersion | undefined): string => `version ${version?.age ?? unknown}`;

const entriesOf = <T>(metrics: Readonly<Partial<Record<ScoreName, T>>>) => Object.entries(metrics) as [ScoreName, T][];

function labelOf(name: ScoreName, { classes }: FileEvaluation): string {
  if (name === 'logLoss') return 'log loss';
  const names = classes.map((one) => one.name);
  return metricLabel(name, classSummaryOf(names.length, names));
}

/** Sections with an empty line between them. */
export function evaluationText(evaluation: FileEvaluation): string {
  const { classes, comparison, importance, warnings, requirements } = evaluation;
  const sections = [
    headLines(evaluation),
    metricLines(evaluation),
    classes.length === 0 ? [] : classLines(classes),
    comparison === undefined ? [] : comparisonLines(comparison, evaluation),
    importance === undefined ? [] : importanceLines(importance, evaluation),
    warnings.map((warning) => `Warning: ${warning}`),
    requirements.filter(({ isMet }) => isMet).map((met) => `Met: ${requirementText(met)}.`),
  ];
  return `${sections.flatMap((lines) => (lines.length === 0 ? [] : lines.join('\n'))).join('\n\n')}\n`;
}

/** `accuracy>=0.9 (it is 0.8996)`. More digits than elsewhere show why a close value fails. */
export function requirementText({ requirement, value, reason }: CheckedRequirement): string {
  const shown = value === undefined ? 'not defined for these rows' : Number(value.toPrecision(6));
  return `${requirement} (it is ${shown}${reason === undefined ? '' : `, but ${reason}`})`;
}

function headLines({ model, version, file, rows, groups, periods, threshold }: FileEvaluation): readonly string[] {
  const source = file === '-' ? 'the input' : printable(file);
  const units = groups ?? periods;
  const grouped = units === undefined ? '' : `, in ${plural(units, groups === undefined ? 'period' : 'group')}`;
  return [
    `Model ${model}, ${versionText(version)}, on ${plural(rows, 'row')} of ${source}${grouped}.`,
    ...(threshold ? [`The class ${threshold.class} is chosen from a probability of ${threshold.probability} on.`] : []),
  ];
}

function metricLines(evaluation: FileEvaluation): readonly string[] {
  const { metrics, baseline } = evaluation;
  const lines = table(
    [
      { head: 'METRIC', cell: ([name]) => labelOf(name, evaluation) },
      { head: 'VALUE', cell: ([name, score]) => formatOf(name)(score.value) },
      { head: '95 % INTERVAL', cell: ([name, score]) => intervalText(score, formatOf(name)) },
      { head: 'BASELINE', cell: ([name, score]) => formatOf(name)(score.baseline) },
    ],
    entriesOf(metrics),
  );
  const constant =
    'class' in baseline
      ? `the most frequent class, ${baseline.class}`
      : `the mean, ${measure(baseline.mean)}; for the MAE the median, ${measure(baseline.median)}`;
  return [...lines, `The baseline always predicts ${constant}.`];
}

export function classLines(classes: readonly ClassScores[]): readonly string[] {
  const f1Of = ({ f1 }: ClassScores): number => f1?.value ?? 1;
  const isCut = classes.length > MAX_CLASSES;
  const figure = (estimate: Estimate | undefined): string =>
    estimate?.low === undefined
      ? share(estimate?.value)
      : `${share(estimate.value)} (${intervalText(estimate, share)})`;
  const lines = table(
    [
      { head: 'CLASS', cell: ({ name }) => name },
      { head: 'ROWS', cell: ({ rows }) => count(rows) },
      { head: 'PREDICTED', cell: ({ predicted }) => count(predicted) },
      { head: 'PRECISION', cell: ({ precision }) => figure(precision) },
      { head: 'RECALL', cell: ({ recall }) => figure(recall) },
      { head: 'F1', cell: ({ f1 }) => figure(f1) },
    ],
    isCut ? classes.toSorted((a, b) => f1Of(a) - f1Of(b)).slice(0, MAX_CLASSES) : classes,
  );
  if (!isCut) return lines;
  return [
    ...lines,
    `These are the ${MAX_CLASSES} of ${count(classes.length)} classes with the lowest F1. -o json has all.`,
  ];
}

function comparisonLines({ version, rows, differences }: Comparison, evaluation: FileEvaluation): readonly string[] {
  const verdicts = { better: 'clearly better', worse: 'clearly worse', unclear: 'no clear difference' } as const;
  const lines = table(
    [
      { head: 'METRIC', cell: ([name]) => labelOf(name, evaluation) },
      { head: versionText(version).toUpperCase(), cell: ([name, { other }]) => formatOf(name)(other) },
      { head: 'DIFFERENCE', cell: ([name, { value }]) => changeOf(name)(value) },
      { head: '95 % INTERVAL', cell: ([name, difference]) => intervalText(difference, changeOf(name)) },
      { head: versionText(evaluation.version).toUpperCase(), cell: ([, { verdict }]) => verdicts[verdict] },
    ],
    entriesOf(differences),
  );
  return [`Compared with ${versionText(version)} on the same ${plural(rows, 'row')}:`, ...lines];
}

function importanceLines({ rows, metric, columns }: Importance, evaluation: FileEvaluation): readonly string[] {
  const score = metric === 'rmse' ? 'r2' : 'accuracy';
  const headOf = (name: ScoreName): string => labelOf(name, evaluation).toUpperCase();
  const lines = table(
    [
      { head: 'COLUMN', cell: ({ name }) => name },
      { head: headOf(metric), cell: ({ changes }) => changeOf(metric)(changes[metric]?.value) },
      { head: '95 % INTERVAL', cell: ({ changes }) => intervalText(changes[metric], changeOf(metric)) },
      { head: headOf(score), cell: ({ changes }) => changeOf(score)(changes[score]?.value) },
      { head: 'MATTERS', cell: ({ changes }) => (changes[metric]?.verdict === 'worse' ? 'yes' : 'not clearly') },
    ],
    columns,
  );
  return [`What changes if a column is shuffled among ${plural(rows, 'row')}:`, ...lines];
}
