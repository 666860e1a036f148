/** The conditions of `--require`, such as `accuracy>=0.9` or `recall:fraud>0.5`. Pure. */
import { indexOfName, listed } from '../../ml/data/index.ts';
import { CLASS_SCORE_NAMES, SCORE_NAMES, type ScoredRows, type Scores } from '../../ml/learning/index.ts';
import { usageError } from '../errors.ts';
import { plural } from '../numbers.ts';
import { printable } from '../pod/exchange.ts';
import type { LeftOutCounts } from './left-out-rows.ts';

const COMPARISONS = {
  '>=': (value: number, limit: number) => value >= limit,
  '<=': (value: number, limit: number) => value <= limit,
  '>': (value: number, limit: number) => value > limit,
  '<': (value: number, limit: number) => value < limit,
} as const;

export interface Requirement {
  /** As the user wrote it. */
  readonly text: string;
  readonly metric: string;
  /** For a figure of one class: its name. */
  readonly class: string | undefined;
  readonly comparison: keyof typeof COMPARISONS;
  readonly limit: number;
}

export interface CheckedRequirement {
  readonly requirement: string;
  /** Absent if the metric is not defined for these rows. Then the requirement is not met. */
  readonly value: number | undefined;
  readonly isMet: boolean;
  /** Why it is not met whatever its value. */
  readonly reason?: string;
}

/** @throws CommandError */
export function readRequirement(given: string): Requirement {
  const text = printable(given);
  // The name of a class can have these signs too, as in >50K.
  const at = Math.max(text.lastIndexOf('<'), text.lastIndexOf('>'));
  const comparison = text.slice(at, text[at + 1] === '=' ? at + 2 : at + 1) as Requirement['comparison'];
  const number = text.slice(at + comparison.length).trim();
  if (at < 1 || number === '' || !Number.isFinite(Number(number))) {
    throw usageError(
      `--require is "${text}", which does not compare a metric with a number.`,
      "Write it in quotes, since a shell takes > for itself: --require 'accuracy>=0.9'",
    );
  }
  const [metric = '', ...rest] = text.slice(0, at).split(':');
  const name = rest.length === 0 ? undefined : rest.join(':').trim();
  return { text, metric: metric.trim(), class: name, comparison, limit: Number(number) };
}

/** Refuses a metric that the task does not have, before the file is read. @throws CommandError */
export function checkMetric({ metric, class: name }: Requirement, task: ScoredRows['task']): void {
  const ofClasses = task === 'regression' ? [] : CLASS_SCORE_NAMES;
  if (indexOfName(name === undefined ? SCORE_NAMES[task] : ofClasses, metric) >= 0) return;
  const all = [...SCORE_NAMES[task], ...ofClasses.map((one) => `${one}:CLASS`)];
  throw usageError(
    `--require names "${name === undefined ? metric : `${metric}:${name}`}", which is not a metric of a ${task}.`,
    `Use one of ${all.join(', ')}.`,
  );
}

/** Compares the value itself, and not its interval. @throws CommandError if the model lacks the class, or the class is unclear */
export function checked(requirement: Requirement, scores: Scores, leftOut: LeftOutCounts): CheckedRequirement {
  checkClassOfF1(requirement, scores);
  const { text, comparison, limit } = requirement;
  const value = requiredValue(requirement, scores);
  const reason = incompleteness(leftOut);
  if (reason !== undefined) return { requirement: text, value, isMet: false, reason };
  return { requirement: text, value, isMet: value !== undefined && COMPARISONS[comparison](value, limit) };
}

/** The model may be wrong on exactly the rows that could not be scored. Rows without a label say nothing about it. */
function incompleteness({ unknownLabel, withoutPrediction }: LeftOutCounts): string | undefined {
  const kinds = [
    ...(unknownLabel === 0 ? [] : [`${plural(unknownLabel, 'row')} with an unknown label`]),
    ...(withoutPrediction === 0 ? [] : [`${plural(withoutPrediction, 'row')} without a prediction`]),
  ];
  return kinds.length === 0 ? undefined : `it leaves out ${kinds.join(' and ')}`;
}

/** The F1 of the more frequent class is high even for a model that never predicts the other one. @throws CommandError */
function checkClassOfF1({ metric, class: name, comparison, limit }: Requirement, { metrics, classes }: Scores): void {
  const meant = classes.find((one) => one.name === metrics.f1?.class);
  const rarer = meant && classes.find(({ rows }) => rows < meant.rows);
  if (name !== undefined || indexOfName(['f1'], metric) < 0 || meant === undefined || rarer === undefined) return;
  throw usageError(
    `--require names f1, which would be that of ${meant.name}, the more frequent class. A model can meet that and never predict ${rarer.name}.`,
    `Name the class: --require 'f1:${rarer.name}${comparison}${limit}'`,
  );
}

function requiredValue({ metric, class: name }: Requirement, { metrics, classes }: Scores): number | undefined {
  if (name === undefined) return Object.values(metrics)[indexOfName(Object.keys(metrics), metric)]?.value;
  const names = classes.map((one) => one.name);
  const figures = classes[indexOfName(names, name)];
  if (figures === undefined) {
    throw usageError(
      `--require names the class "${name}", but the classes of the model are ${listed(names)}.`,
      'Use one of these names.',
    );
  }
  const figure = CLASS_SCORE_NAMES[indexOfName(CLASS_SCORE_NAMES, metric)];
  return figure && figures[figure]?.value;
}
