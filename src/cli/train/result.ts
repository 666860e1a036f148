/** What `train` prints at the end. Pure. */
import {
  type ClassSummary,
  classSummaryOf,
  METRIC_NAMES,
  type MetricName,
  type ModelEvaluation,
  metricLabel,
} from '../../api/index.ts';
import { measure, plural } from '../../client/numbers.ts';
import { quoted } from '../../client/repeated-flags.ts';
import { classLines, intervalText } from '../render/evaluation.ts';
import { metricValue } from '../render/metrics.ts';
import { table } from '../render/table.ts';
import type { FileInspection } from './inspect.ts';

const SHOWN_MISTAKES = 5;
const SHOWN_CLASSES = 10;

const indented = (lines: readonly string[]): readonly string[] => lines.map((line) => `  ${line}`);

/** As in the status, so that `murmur versions` shows the same figures. */
const rounded = (value: number | undefined): number | undefined => value && Number(value.toPrecision(3));

/** Validators of all releases send a confusion matrix, which has the classes in their order. */
export const classesOf = ({ confusion }: ModelEvaluation): ClassSummary | undefined =>
  confusion && classSummaryOf(confusion.classes.length + confusion.otherClasses, confusion.classes);

/** The metrics with their intervals beside those of the baseline, the figures of the classes, and the errors. */
export function resultText(name: string, evaluation: ModelEvaluation): readonly string[] {
  const { metrics, baseline, intervals } = evaluation;
  const { answer } = baseline;
  const trivial =
    answer === undefined ? 'before training' : `always ${typeof answer === 'number' ? measure(answer) : `"${answer}"`}`;
  const names = [...METRIC_NAMES.filter((one) => one !== 'loss'), 'loss' as const].filter(
    (one) => metrics[one] !== undefined,
  );
  const intervalColumn = {
    head: '95 % interval',
    cell: (one: MetricName) => intervalText(intervals?.[one], (value) => metricValue(one, value)),
  };
  const scores = table<MetricName>(
    [
      { head: '', cell: (one) => metricLabel(one, classesOf(evaluation)) },
      { head: name, cell: (one) => metricValue(one, rounded(metrics[one])) },
      ...(intervals === undefined ? [] : [intervalColumn]),
      { head: trivial, cell: (one) => metricValue(one, rounded(baseline.metrics[one])) },
    ],
    names,
  );
  return [headingOf(evaluation), ...indented(scores), ...classesText(evaluation), ...errorsText(evaluation)];
}

function headingOf({ rows, resampled }: ModelEvaluation): string {
  const units =
    resampled === undefined || resampled.unit === 'row' ? '' : ` in ${plural(resampled.count, resampled.unit)}`;
  return `On ${plural(rows, 'held-out row')}${units}:`;
}

function classesText(evaluation: ModelEvaluation): readonly string[] {
  const shown = evaluation.classes?.slice(0, SHOWN_CLASSES) ?? [];
  if (shown.length === 0) return [];
  const all = classesOf(evaluation)?.count ?? shown.length;
  const heading =
    all === shown.length
      ? 'For each class:'
      : `For ${shown.length} of ${plural(all, 'class', 'classes')}, which are never predicted or the rarest:`;
  // F1 of a class is also among the metrics, and must have the same digits there.
  const figures = shown.map(({ f1, ...others }) => ({ ...others, f1: f1 && { ...f1, value: rounded(f1.value) ?? 0 } }));
  return [heading, ...indented(classLines(figures))];
}

function errorsText({ confusion, residuals }: ModelEvaluation): readonly string[] {
  if (confusion !== undefined && confusion.mistakes.length > 0) {
    const lines = confusion.mistakes
      .slice(0, SHOWN_MISTAKES)
      .map(({ actual, predicted, rows }) => `"${actual}" taken for "${predicted}": ${plural(rows, 'row')}`);
    return ['Most frequent errors:', ...indented(lines)];
  }
  if (residuals === undefined) return [];
  const range = ({ low, high }: Pick<typeof residuals, 'low' | 'high'>): string =>
    `${measure(low)} to ${measure(high)}`;
  const widest = residuals.groups.toSorted((a, b) => b.high - b.low - (a.high - a.low)).slice(0, 1);
  return [
    'Errors (actual minus predicted) in 8 of 10 rows:',
    ...indented([
      `${range(residuals)} overall`,
      ...widest.map(
        (group) => `${range(group)} where they are largest, for predictions near ${measure(group.predicted)}`,
      ),
    ]),
  ];
}

/** The words of the commands to run next, each with its meaning. */
export function nextCommands(
  name: string,
  file: string,
  kind: FileInspection['kind'],
  { isPretrained, isNewExport }: { readonly isPretrained: boolean; readonly isNewExport: boolean },
): readonly (readonly [string, string])[] {
  const isChat = kind === 'conversations';
  const input = kind === 'texts' ? "--text 'Hello, world'" : `--file ${quoted(file)}`;
  return [
    [isChat ? `chat ${name}` : `predict ${name} ${input}`, 'use the model'],
    [`pull ${name}${isChat ? ' --format peft' : isPretrained ? '' : ' --format onnx'}`, 'download it'],
    [`train NEW_FILE --name ${name}`, 'go on with a new export'],
    ...(isNewExport
      ? ([
          [`versions ${name}`, 'compare it with earlier versions'],
          [`rollback ${name}`, 'serve the version that answered before'],
        ] as const)
      : []),
  ];
}
