/** The messages of docs/reference/code-protocol.md. All that a pod sends is hostile until it is checked here. */
import { z } from 'zod';
import {
  isHigherBetter,
  type Learning,
  MAX_CODE_WEIGHTS,
  METRIC_NAMES,
  type MetricName,
  type Metrics,
} from '../../api/index.ts';
import { fromLittleEndian, jsonIfValid, type NamedTensor } from '../../lib/codec/index.ts';
import { CodeFailedError, type TrainingCode } from '../../ml/learning/index.ts';
import { PretrainedError, parseSafetensorsHeader } from '../../ml/pretrained/index.ts';
import { MAX_TENSORS } from '../../network/chunks/index.ts';

/** With the names and shapes of their tensors, this many bytes of weights fit into a message to another validator. */
const MESSAGE_BYTES = 64_000_000;
const MAX_NAME_BYTES = 256;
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

/** The most weights that validators can exchange with this compression. */
export const maxWeightsOf = ({ bits, partitions = 1 }: Learning['compression']): number =>
  Math.min(MAX_CODE_WEIGHTS, (MESSAGE_BYTES / (bits / 8)) * partitions);

/** The tensors of a body, sorted by name. They share one array. @throws CodeFailedError */
export async function tensorsOf(body: Buffer, maxWeights: number): Promise<readonly NamedTensor[]> {
  const read = async (from: number, length: number): Promise<Buffer> =>
    Buffer.concat([body.subarray(from, from + length)], length);
  const entries = await parseSafetensorsHeader('What the code has sent', body.length, read).catch((error: unknown) => {
    throw error instanceof PretrainedError ? new CodeFailedError(error.message) : error;
  });
  const weights = entries.reduce((sum, { bytes }) => sum + bytes / 4, 0);
  for (const { name, dtype } of entries) {
    const shown = JSON.stringify(name.slice(0, 64));
    if (dtype !== 'F32') throw new CodeFailedError(`The code has sent tensor ${shown} as ${dtype}. Send it as F32.`);
    if (name === '' || Buffer.byteLength(name) > MAX_NAME_BYTES)
      throw new CodeFailedError(`The name of tensor ${shown} must have 1 to ${MAX_NAME_BYTES} bytes.`);
  }
  if (weights === 0) throw new CodeFailedError('The code has sent no weights.');
  if (entries.length > MAX_TENSORS)
    throw new CodeFailedError(`The code has sent ${entries.length} tensors, but the limit is ${MAX_TENSORS}.`);
  if (weights > maxWeights) {
    const orCompress = weights <= MAX_CODE_WEIGHTS ? ', or set learning.compression.bits to 8' : '';
    throw new CodeFailedError(
      `The code has sent ${weights} weights, but the limit is ${maxWeights}. Freeze a part of the model${orCompress}.`,
    );
  }
  const sorted = entries.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const joined = new Uint8Array(4 * weights);
  let end = 0;
  const ranges = sorted.map(({ name, shape, offset, bytes }) => {
    joined.set(body.subarray(offset, offset + bytes), end);
    end += bytes;
    return { name, shape, from: (end - bytes) / 4, to: end / 4 };
  });
  const flat = fromLittleEndian(joined.buffer);
  return ranges.map(({ name, shape, from, to }) => ({ name, shape, data: flat.subarray(from, to) }));
}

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
