/** The answer of a validator to `GET /v1/models/<name>/evaluation`. Its size depends neither on rows nor on classes. */
import { z } from 'zod';
import { METRIC_NAMES, type MetricName, type Metrics } from './metrics.ts';

export const EVALUATION_LIMITS = { classes: 20, mistakes: 10, groups: 20, warnings: 8 } as const;

const count = z.int().nonnegative();
/** Names come from data files. Without control characters, they are safe to print on a terminal. */
const printable = (length: number) => z.string().transform((text) => text.slice(0, length).replace(/\p{Cc}/gu, ' '));
const className = printable(200);
const metrics: z.ZodType<Metrics> = z.object(
  Object.fromEntries(METRIC_NAMES.map((name) => [name, z.number().exactOptional()])),
);

const Confusion = z.object({
  /** All classes, or those with the most test rows. */
  classes: z.array(className).max(EVALUATION_LIMITS.classes),
  /** The number of further classes. If there are any, `counts` has one more row and column for all of them. */
  otherClasses: count,
  /** Rows by actual class, then by predicted class. */
  counts: z.array(z.array(count).max(EVALUATION_LIMITS.classes + 1)).max(EVALUATION_LIMITS.classes + 1),
  /** The most frequent errors among all classes. */
  mistakes: z.array(z.object({ actual: className, predicted: className, rows: count })).max(EVALUATION_LIMITS.mistakes),
});
export type Confusion = z.output<typeof Confusion>;

/** The 10th, 50th and 90th percentile of actual minus predicted values. */
const spread = z.object({ low: z.number(), median: z.number(), high: z.number() });

const Residuals = spread.extend({
  /** Groups of equal size, by rising prediction. `predicted` is the mean of a group. */
  groups: z.array(spread.extend({ rows: count, predicted: z.number() })).max(EVALUATION_LIMITS.groups),
});
export type Residuals = z.output<typeof Residuals>;

/** A 95 % confidence interval. */
const interval = z.object({ low: z.number(), high: z.number() });
const intervals: z.ZodType<{ readonly [Name in MetricName]?: z.output<typeof interval> }> = z.object(
  Object.fromEntries(METRIC_NAMES.map((name) => [name, interval.exactOptional()])),
);

/** What the intervals take to be independent: rows, the groups of `data.split.group`, or periods of `data.split.time`. */
const Resampled = z.object({ unit: z.enum(['row', 'group', 'period']), count });
export type Resampled = z.output<typeof Resampled>;

/** Absent if it is not defined, such as the precision of a class that is never predicted. */
const estimate = z
  .object({ value: z.number(), low: z.number().exactOptional(), high: z.number().exactOptional() })
  .optional();

const ClassFigures = z.object({
  name: className,
  /** Number of test rows that have this class. */
  rows: count,
  /** Number of test rows for which it is predicted. */
  predicted: count,
  precision: estimate,
  recall: estimate,
  f1: estimate,
});
export type ClassFigures = z.output<typeof ClassFigures>;

/** The reasons are `ClassNeverPredicted`, `TooFewClassRows`, `NotClearlyBetter` and `TooFewUnits`. Later releases can add others. */
const warning = z.object({ reason: z.string().max(64), message: printable(1000) });

/** How the served version of a model does on the test rows. */
export const ModelEvaluation = z.object({
  /** Without `cid`, the weights in training are served. */
  version: z.object({
    age: count,
    cid: z
      .string()
      .regex(/^\w{1,128}$/)
      .optional(),
  }),
  rows: count,
  /** Whether these are the validator's own rows, so that other validators have other figures. */
  isOwn: z.boolean(),
  metrics,
  /** A model that always gives `answer`: the most frequent class, or the mean. For generation, it is the base model. */
  baseline: z.object({ metrics, answer: z.union([className, z.number()]).optional() }),
  confusion: Confusion.optional(),
  residuals: Residuals.optional(),
  /** For each metric for which the test rows give one. This and the following fields are absent before release 0.5.0. */
  intervals: intervals.optional(),
  resampled: Resampled.optional(),
  /** First the classes that are never predicted, and then the others from the rarest on, as far as the limit allows. */
  classes: z.array(ClassFigures).max(EVALUATION_LIMITS.classes).optional(),
  /** Where the metrics flatter the model, or rest on too few rows. They are about all classes. */
  warnings: z.array(warning).max(EVALUATION_LIMITS.warnings).optional(),
});
export type ModelEvaluation = z.output<typeof ModelEvaluation>;
