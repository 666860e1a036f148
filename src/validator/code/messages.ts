/** The messages of docs/reference/code-protocol.md. All that a pod sends is hostile until it is checked here. */
import { z } from 'zod';
import { isHigherBetter, MAX_CODE_WEIGHTS, METRIC_NAMES, type MetricName, type Metrics } from '../../api/index.ts';
import { jsonIfValid } from '../../lib/codec/index.ts';
import type { TrainingCode } from '../../ml/learning/index.ts';
import { MAX_TENSORS } from '../../network/chunks/index.ts';

/** The most weights, and their header. */
export const MAX_BODY_BYTES = 4 * MAX_CODE_WEIGHTS + MAX_TENSORS * 1024;
const MAX_RESULT_BYTES = 8 * 1024;
const MAX_ERROR_LENGTH = 400;
/** Each is a line of Prometheus. */
const MAX_OTHER_METRICS = 32;
const METRIC_NAME = /^[\x20-\x7e]{1,64}$/;
/** A report cannot carry larger numbers. */
const MAX_VALUE = 1e12;

const resultSchema = z.object({
  id: z.string().max(64).optional(),
  error: z
    .string()
    .transform((text) => text.replace(/\p{C}/gu, ' ').slice(0, MAX_ERROR_LENGTH))
    .optional(),
  rounds: z.int().min(1).max(1_000_000).nullish(),
  frozen: z
    .string()
    .regex(/^[0-9a-f]{64}$/)
    .nullish(),
  /** Instead of the first weights, if they are more than `maxWeights`: their number. */
  weights: z.int().min(0).nullish(),
  rows: z.int().min(0).max(MAX_VALUE).nullish(),
  loss: z.number().nullish(),
  finished: z.boolean().nullish(),
  metrics: z.record(z.string(), z.number().nullable()).nullish(),
});
export type Result = z.output<typeof resultSchema>;

/** Reads the header `Murmuration-Result`; undefined if it is not valid. */
export const resultOf = (header: string): Result | undefined =>
  header.length > MAX_RESULT_BYTES ? undefined : jsonIfValid(header, resultSchema);

/** JSON for a header, which has only ASCII. */
export const asciiJson = (value: object): string =>
  JSON.stringify(value).replace(
    /[\u007f-\uffff]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );

/** Metrics go into reports if they have a known name and its usual range. An accuracy in percent is one of the others, for example. */
export function evaluationOf({ error, loss, metrics }: Result): Awaited<ReturnType<TrainingCode['evaluate']>> {
  if (error !== undefined) return { error };
  const given = Object.entries(metrics ?? {}).flatMap(([name, value]) =>
    value === null || name === 'loss' || !METRIC_NAME.test(name) ? [] : [[name, value] as const],
  );
  const known: Metrics = Object.fromEntries(given.filter(([name, value]) => isKnown(name, value)));
  const others = given.filter(([name, value]) => !isKnown(name, value)).slice(0, MAX_OTHER_METRICS);
  return { loss: Math.min(loss ?? Number.NaN, MAX_VALUE), metrics: known, otherMetrics: Object.fromEntries(others) };
}

function isKnown(name: string, value: number): boolean {
  const metric = METRIC_NAMES.find((one: MetricName) => one === name);
  if (metric === undefined) return false;
  return value >= (metric === 'r2' ? -MAX_VALUE : 0) && value <= (isHigherBetter(metric) ? 1 : MAX_VALUE);
}
