/** Asks a validator which version of a model answers, and what it takes. */
import { z } from 'zod';
import { type ModelInputs, shownSchemaShape } from '../../ml/data/index.ts';
import { usageError } from '../errors.ts';
import { fetchJson, type Pod, type Result } from '../pod/exchange.ts';
import { type AnsweringVersion, answeringVersion } from './instances.ts';

/** For a Model with its own code, it has only the version: validators do not know what the code takes. */
export interface Description {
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
const codeMetadata = answering.extend({ code: z.literal(true) });
const metadata = z.union([codeMetadata, pretrainedMetadata, inputs.extend(answering.shape)]);

/** The path of a model, or of one of its versions. */
export const modelPath = (model: string, version?: number | string): string =>
  `/v1/models/${encodeURIComponent(model)}${version === undefined ? '' : `/versions/${encodeURIComponent(version)}`}`;

/** The query of commands. They apply a mapping themselves, since it also says how files and their labels are written. */
export const IN_MODEL_TERMS = '?mapping=none';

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
  isSlowToLoad = false,
): Promise<Result<Description>> {
  const path = `${modelPath(model, wanted)}/metadata${IN_MODEL_TERMS}`;
  const found = await fetchJson(pod, path, metadata, signal, isSlowToLoad ? LOAD_TIMEOUT_MS : undefined);
  if ('refusal' in found) return found;
  const { version, task, ...described } = found.value;
  const age = wanted === 'base' ? 0 : Number(wanted);
  const isWanted = wanted === undefined || ('cid' in version && (version.cid === wanted || version.age === age));
  if (!isWanted) return { refusal: `version ${wanted} is not stored` };
  if ('code' in described) return { value: { version } };
  const takes = 'modality' in described ? { raw: { version, ...described } } : { inputs: described };
  return { value: { version, task, ...takes } };
}
