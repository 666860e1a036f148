/** Asks a validator which version of a model answers, and what it takes. */
import { z } from 'zod';
import { type ModelInputs, shownSchemaShape } from '../../ml/data/index.ts';
import { usageError } from '../errors.ts';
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
const inputs = z.object({ columns: size, shape: z.array(size).max(4).optional(), schema: shownSchemaShape.optional() });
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
export const modelPath = (model: string, version?: number | string): string =>
  `/v1/models/${encodeURIComponent(model)}${version === undefined ? '' : `/versions/${encodeURIComponent(version)}`}`;

/** The flags that name a model and, with `--version`, one of its versions. */
export interface VersionOptions {
  readonly model: string;
  /** The number or CID of a stored version, or `base`. Default: what the Model serves. */
  readonly version?: string | undefined;
}

/** As OpenAI's `model` takes it: `support`, or `support@400`. */
export const modelId = ({ model, version }: VersionOptions): string =>
  version === undefined ? model : `${model}@${version}`;

/** @throws CommandError */
export function checkVersionFlag({ model, version }: VersionOptions): void {
  if (version === undefined || /^(\d{1,15}|b[a-z2-7]{20,200}|base)$/.test(version)) return;
  throw usageError(
    `"${version}" is neither the CID nor the number of a version, nor base.`,
    `List the versions: murmur versions ${model}`,
  );
}

/**
 * Throws as `fetchJson` does.
 * @param wanted the CID or the number of a certified version, or `base`. Default: what the Model serves.
 */
export async function describeVersion(
  pod: Pod,
  model: string,
  wanted: string | undefined,
  signal: AbortSignal,
  isPretrained = false,
): Promise<Result<Description>> {
  const certified = (query: string) => fetchJson(pod, `${modelPath(model)}/certificate${query}`, certificate, signal);
  let inPath: string | number | undefined = wanted;
  if (wanted !== undefined && wanted !== 'base' && Number.isNaN(Number(wanted))) {
    // Validators before release 0.5.0 take only numbers. A version of the history may have no certificate any more.
    const found = await certified(`?version=${encodeURIComponent(wanted)}`);
    if ('value' in found) inPath = found.value.certificate.age;
  }
  const found = await fetchJson(
    pod,
    `${modelPath(model, inPath)}/metadata`,
    metadata,
    signal,
    isPretrained ? LOAD_TIMEOUT_MS : undefined,
  );
  if ('value' in found) {
    const { version, task, ...described } = found.value;
    const age = wanted === 'base' ? 0 : Number(wanted);
    const isWanted = wanted === undefined || ('cid' in version && (version.cid === wanted || version.age === age));
    if (!isWanted) return { refusal: `version ${wanted} is not stored` };
    return {
      value: {
        version,
        task,
        ...('modality' in described ? { raw: { version, ...described } } : { inputs: described }),
      },
    };
  }
  if (isPretrained || wanted !== undefined || found.status !== 404) return found;
  // Validators of release 0.2.0 lack the route.
  const earlier = await certified('');
  if ('value' in earlier) return { value: { inputs: earlier.value.input } };
  const status = await fetchJson(pod, modelPath(model), z.unknown(), signal);
  return 'refusal' in status ? status : { value: {} };
}
