/** Asks a validator which version of a model answers, and what it takes. */
import { z } from 'zod';
import { type ModelInputs, tableSchema } from '../../ml/data/index.ts';
import { fetchJson, type Pod, type Result } from '../pod/exchange.ts';
import { type AnsweringVersion, answeringVersion } from './instances.ts';

export interface Description {
  /** Absent for validators of release 0.2.0, whose weights in training answer. */
  readonly version?: AnsweringVersion | undefined;
  readonly task?: string | undefined;
  readonly inputs?: ModelInputs | undefined;
  /** What a pretrained model takes, instead of `inputs`. */
  readonly raw?: z.output<typeof pretrainedMetadata> | undefined;
}

/** A validator loads a pretrained model before it describes it, and waits 45 s for that. */
export const LOAD_TIMEOUT_MS = 60_000;

const size = z
  .int()
  .min(1)
  .max(1024 * 1024);
const inputs = z.object({ columns: size, shape: z.array(size).max(4).optional(), schema: tableSchema.optional() });
const answering = z.object({ version: answeringVersion, task: z.string().optional() });
export const pretrainedMetadata = answering.extend({
  modality: z.enum(['text', 'image']),
  text: z.array(z.string().max(253)).max(16).optional(),
  classes: z.array(z.string()).optional(),
  dimensions: size.optional(),
  contextLength: z.int().min(1).optional(),
});
const metadata = z.union([pretrainedMetadata, inputs.extend(answering.shape)]);
const certificate = z.object({
  certificate: z.object({ age: z.int().min(0) }),
  input: inputs.optional().catch(undefined),
});

/** The path of a model, or of one of its versions. */
export const modelPath = (model: string, age?: number): string =>
  `/v1/models/${encodeURIComponent(model)}${age === undefined ? '' : `/versions/${age}`}`;

/**
 * Throws only when `signal` is aborted.
 * @param wanted the CID or the number of a certified version. Default: what the Model serves.
 */
export async function describeVersion(
  pod: Pod,
  model: string,
  wanted: string | undefined,
  signal: AbortSignal,
  isPretrained = false,
): Promise<Result<Description>> {
  const certified = (query: string) => fetchJson(pod, `${modelPath(model)}/certificate${query}`, certificate, signal);
  let age = wanted === undefined ? undefined : Number(wanted);
  if (Number.isNaN(age)) {
    const found = await certified(`?version=${encodeURIComponent(wanted ?? '')}`);
    if ('refusal' in found) return found;
    age = found.value.certificate.age;
  }
  const found = await fetchJson(
    pod,
    `${modelPath(model, age)}/metadata`,
    metadata,
    signal,
    isPretrained ? LOAD_TIMEOUT_MS : undefined,
  );
  if ('value' in found) {
    const { version, task, ...described } = found.value;
    const isWanted =
      wanted === undefined || ('cid' in version && (version.cid === wanted || version.age === Number(wanted)));
    if (!isWanted) return { refusal: `version ${wanted} is not stored` };
    return {
      value: {
        version,
        task,
        ...('modality' in described ? { raw: { version, ...described } } : { inputs: described }),
      },
    };
  }
  if (isPretrained || wanted !== undefined || !found.refusal.startsWith('404')) return found;
  // Validators of release 0.2.0 lack the route.
  const earlier = await certified('');
  if ('value' in earlier) return { value: { inputs: earlier.value.input } };
  const status = await fetchJson(pod, modelPath(model), z.unknown(), signal);
  return 'refusal' in status ? status : { value: {} };
}
