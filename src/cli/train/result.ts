/** What `train` prints at the end. Pure. */
import { METRIC_NAMES, type ModelEvaluation } from '../../api/index.ts';
import { measure, plural } from '../../client/numbers.ts';
import { quoted } from '../../client/repeated-flags.ts';
import { METRIC_LABELS, metricValue } from '../render/metrics.ts';
import { table } from '../render/table.ts';
import type { FileInspection } from './inspect.ts';

const SHOWN_MISTAKES = 5;
const NEARLY_PERFECT = 0.99;

const indented = (lines: readonly string[]): readonly string[] => lines.map((line) => `  ${line}`);

/** As in the status, so that `murmur versions` shows the same figures. */
const rounded = (value: number | undefined): number | undefined => value && Number(value.toPrecision(3));

/** The metrics beside those of the baseline, and the errors. */
export function resultText(name: string, evaluation: ModelEvaluation): readonly string[] {
  const { rows, metrics, baseline } = evaluation;
  const { answer } = baseline;
  const trivial =
    answer === undefined ? 'before training' : `always ${typeof answer === 'number' ? measure(answer) : `"${answer}"`}`;
  const names = [...METRIC_NAMES.filter((one) => one !== 'loss'), 'loss' as const].filter(
    (one) => metrics[one] !== undefined,
  );
  const scores = table<(typeof names)[number]>(
    [
      { head: '', cell: (one) => METRIC_LABELS[one] },
      { head: name, cell: (one) => metricValue(one, rounded(metrics[one])) },
      { head: trivial, cell: (one) => metricValue(one, rounded(baseline.metrics[one])) },
    ],
    names,
  );
  return [`On ${plural(rows, 'held-out row')}:`, ...indented(scores), ...errorsText(evaluation)];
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

/** Warns of a result that is too poor or too good. */
export function doubtsOf({ metrics, baseline }: ModelEvaluation, kind: FileInspection['kind']): readonly string[] {
  if ((metrics.loss ?? 0) >= (baseline.metrics.loss ?? Number.POSITIVE_INFINITY))
    return ['The loss is no lower than that of the baseline. The model needs more rows, or inputs that say more.'];
  if (kind === 'table' && (metrics.balancedAccuracy ?? metrics.r2 ?? 0) >= NEARLY_PERFECT)
    return [
      'This is nearly perfect. If some columns are not known when you predict, train another Model with --ignore.',
    ];
  return [];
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
