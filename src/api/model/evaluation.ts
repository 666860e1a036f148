/** The answer of a validator to `GET /v1/models/<name>/evaluation`. Its size depends neither on rows nor on classes. */
import { z } from 'zod';
import { METRIC_NAMES, type Metrics } from './metrics.ts';

export const EVALUATION_LIMITS = { classes: 20, mistakes: 10, groups: 20 } as const;

const count = z.int().nonnegative();
/** Names come from data files. Without control characters, they are safe to print on a terminal. */
const className = z.string().transform((name) => name.slice(0, 200).replace(/\p{Cc}/gu, ' '));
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
});
export type ModelEvaluation = z.output<typeof ModelEvaluation>;
