/** The names and formats of a checkpoint's files, for a folder and for a hub. */
import { z } from 'zod';
import { malformed, PretrainedError } from '../errors.ts';

export const CONFIG = 'config.json';
export const WEIGHTS = 'model.safetensors';
/** Names the files of the weights, if there is no {@link WEIGHTS}. */
export const INDEX = 'model.safetensors.index.json';

/** The largest tokenizers have about 35 MB. */
const MAX_TEXT_BYTES = 64 * 1024 * 1024;

export const configSchema = z.looseObject({ model_type: z.string().max(64) });
/** Gives the names of the files. */
export const indexSchema = z
  .object({ weight_map: z.record(z.string(), z.string().regex(/^[\w.-]{1,100}\.safetensors$/)) })
  .transform(({ weight_map }) => [...new Set(Object.values(weight_map))]);

/** @param model the start of a sentence */
export const missingWeights = (model: string, path: string): PretrainedError =>
  new PretrainedError(
    'PretrainedUnsupported',
    `${model} has no ${path}, and other formats are not read. Use a revision with safetensors, or save the model with save_pretrained.`,
  );

/** @throws PretrainedError */
export function checkTextSize(path: string, bytes: number, maxBytes = MAX_TEXT_BYTES): void {
  if (bytes > maxBytes) throw malformed(`${path} has more than ${maxBytes} bytes`);
}

/** Parses and checks the text of a file. @throws PretrainedError */
export function checkedJson<T>(path: string, text: string, schema: z.ZodType<T>): T {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (error) {
    throw malformed(`${path} is not valid JSON`, error);
  }
  return checked(path, value, schema);
}

/** Checks the parsed content of a file. @throws PretrainedError */
export function checked<T>(path: string, value: unknown, schema: z.ZodType<T>): T {
  const parsed = schema.safeParse(value);
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  throw malformed(`${path} has an invalid ${issue?.path.join('.').slice(0, 80) || 'content'} (${issue?.message})`);
}
