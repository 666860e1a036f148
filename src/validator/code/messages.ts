/** The messages of docs/reference/code-protocol.md. All that a pod sends is hostile until it is checked here. */
import { z } from 'zod';
import {
  CodeMethod,
  isHigherBetter,
  isNameOfScore,
  MAX_CODE_METRICS,
  MAX_CODE_WEIGHTS,
  MAX_TRAINING_METRICS,
  METRIC_NAMES,
  type MetricName,
  type Metrics,
  type ModelCode,
  rankOf,
} from '../../api/index.ts';
import { jsonIfValid } from '../../lib/codec/index.ts';
import type { CodeEvaluated } from '../../ml/learning/index.ts';
import { MAX_TENSORS } from '../../network/chunks/index.ts';

/** The most weights, and their header. */
export const MAX_BODY_BYTES = 4 * MAX_CODE_WEIGHTS + MAX_TENSORS * 1024;
export const SESSION = /^[A-Za-z0-9]{1,64}$/;
export const NO_SESSION = 'The header Murmuration-Session must have 1 to 64 letters and digits.';
const MAX_RESULT_BYTES = 8 * 1024;
const MAX_ERROR_LENGTH = 400;
const METRIC_NAME = /^[\x20-\x7e]{1,64}$/;
/** A report cannot carry larger numbers. */
const MAX_VALUE = 1e12;

export const line = z.string().transform((text) => text.replace(/\p{C}/gu, ' ').slice(0, MAX_ERROR_LENGTH));

const resultSchema = CodeMethod.extend({
  id: z.string().max(64).optional(),
  error: line.optional(),
  warnings: z.array(line).nullish(),
  finishes: z.boolean().nullish(),
  scores: z.boolean().nullish(),
  predicts: z.boolean().nullish(),
  mismatch: line.optional(),
  idle: z.boolean().nullish(),
  usesGpu: z.boolean().nullish(),
  blind: z.boolean().nullish(),
  privacy: z
    .object({
      noiseMultiplier: z.number(),
      countNoise: z.number().optional(),
      clip: z.number(),
      samplingRate: z.number(),
      publicEvaluation: z.boolean().nullish(),
    })
    .nullish(),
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

const limited = (value: number): number => Math.max(-MAX_VALUE, Math.min(value, MAX_VALUE));

const numbersOf = ({ metrics }: Result): readonly (readonly [string, number])[] =>
  Object.entries(metrics ?? {}).flatMap(([name, value]) =>
    value === null || !METRIC_NAME.test(name) ? [] : [[name, limited(value)] as const],
  );

/**
 * Metrics go into reports if they have a known name and its usual range. An accuracy in percent is one of the others, for example.
 * An evaluation that does not depend on the weights counts as none.
 */
export function evaluationOf(
  result: Result,
  { best }: Pick<ModelCode, 'best'> = {},
): CodeEvaluated | { readonly error: string } {
  const { error, loss, metrics, blind } = result;
  if (error !== undefined) return { error };
  if (blind) return { loss: undefined, metrics: {}, otherMetrics: {} };
  const given = numbersOf(result).filter(([name]) => name !== 'loss');
  const known: Metrics = Object.fromEntries(given.filter(([name, value]) => isKnown(name, value)));
  const others = given.filter(([name, value]) => !isKnown(name, value));
  const told = new Map(Object.entries({ ...metrics, ...(loss !== undefined && { loss }) }));
  if (best?.metric !== undefined && told.size > 0 && !told.has(best.metric)) {
    const names = [...told.keys()].filter((name) => METRIC_NAME.test(name)).join(', ');
    return { error: `code.best names ${best.metric}, but the evaluation reports ${names.slice(0, 250)}: choose one.` };
  }
  const ranked = told.get(best?.metric ?? '') ?? undefined;
  return {
    loss: loss === undefined ? undefined : limited(loss ?? Number.NaN),
    ...(best?.metric !== undefined && ranked !== undefined && { rank: rankOf(best, limited(ranked)) }),
    metrics: known,
    otherMetrics: Object.fromEntries(others.slice(0, MAX_CODE_METRICS)),
  };
}

/** The loss and the metrics of a round's training, with `train_` before their names. */
export function trainingMetricsOf(result: Result): Readonly<Record<string, number>> {
  const told = numbersOf(result).slice(0, MAX_TRAINING_METRICS);
  const hasLoss = told.some(([, value]) => value === result.loss);
  const all = typeof result.loss === 'number' && !hasLoss ? [['loss', limited(result.loss)] as const, ...told] : told;
  return Object.fromEntries(all.map(([name, value]) => [name.startsWith('train') ? name : `train_${name}`, value]));
}

/** Why the code cannot be trained as it says that it is; undefined if it can. */
export function refusalOfMethod(
  { hasLocal, server, predicts }: Result,
  code: ModelCode,
  isAsynchronous: boolean,
): string | undefined {
  if (server && isAsynchronous)
    return 'A server optimizer would diverge with late changes. Use plain FedAvg, or train under a new name without --asynchronous (learning.commonRounds.asynchronous) and without learning.strategy: gossip.';
  if (hasLocal && predicts)
    return 'With local tensors each site has a model of its own, and a request could reach any of them. Remove predict, and load the model of a site from murmur pull.';
  if (hasLocal && code.best?.metric !== undefined)
    return 'Local tensors fit only the weights of the last round, so no metric can choose another version. Use --best last (code.best).';
  return undefined;
}

/** Why `code.loss` cannot be a loss; undefined if it can. */
export const refusalOfLoss = ({ loss }: ModelCode): string | undefined =>
  loss !== undefined && isNameOfScore(loss)
    ? `code.loss is ${loss}, of which more is better, so the worst version would be chosen. Remove it, and set code.best to {metric: ${loss}, mode: max}.`
    : undefined;

function isKnown(name: string, value: number): boolean {
  const metric = METRIC_NAMES.find((one: MetricName) => one === name);
  if (metric === undefined) return false;
  return value >= (metric === 'r2' ? -MAX_VALUE : 0) && value <= (isHigherBetter(metric) ? 1 : MAX_VALUE);
}
