import { existsSync, statSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import type { FloatType, StoredTensor } from '../../graph/index.ts';
import { malformed, PretrainedError } from '../errors.ts';
import { readSafetensorsHeader } from './safetensors.ts';

/** The largest tokenizers have about 35 MB. */
const MAX_TEXT_BYTES = 64 * 1024 * 1024;
const WEIGHTS = 'model.safetensors';
const INDEX = 'model.safetensors.index.json';
const FLOAT_TYPES: Readonly<Record<string, FloatType>> = { F32: 'float32', F16: 'float16', BF16: 'bfloat16' };

const index = z.object({ weight_map: z.record(z.string(), z.string().regex(/^[\w.-]{1,100}\.safetensors$/)) });

/** A folder as `save_pretrained` writes it. All its content is untrusted. Methods throw PretrainedError. */
export interface Checkpoint {
  /** `model_type` in config.json. */
  readonly family: string;
  /** The tensors of floating-point numbers. */
  readonly tensors: ReadonlyMap<string, StoredTensor>;
  /** Checks config.json. */
  config<T>(schema: z.ZodType<T>): T;
  /** Reads and checks a JSON file; undefined if it does not exist. */
  json<T>(path: string, schema: z.ZodType<T>): Promise<T | undefined>;
  text(path: string): Promise<string | undefined>;
}

/** Reads config.json and the headers of the weights. @throws PretrainedError */
export async function openCheckpoint(folder: string): Promise<Checkpoint> {
  const text: Checkpoint['text'] = async (path) => {
    const file = join(folder, path);
    if (!isFile(file)) return undefined;
    if ((await stat(file)).size > MAX_TEXT_BYTES) throw malformed(`${path} has more than ${MAX_TEXT_BYTES} bytes`);
    return new TextDecoder().decode(await readFile(file));
  };
  const json: Checkpoint['json'] = async (path, schema) => {
    const content = await text(path);
    return content === undefined ? undefined : checked(path, parse(path, content), schema);
  };
  const config = await json('config.json', z.looseObject({ model_type: z.string().max(64) }));
  if (config === undefined) throw malformed('The model has no config.json');
  const shards = isFile(join(folder, WEIGHTS)) ? undefined : await json(INDEX, index);
  const tensors = new Map<string, StoredTensor>();
  for (const path of new Set(shards === undefined ? [WEIGHTS] : Object.values(shards.weight_map))) {
    const file = join(folder, path);
    if (!isFile(file)) {
      throw new PretrainedError(
        'PretrainedUnsupported',
        `The model has no ${path}, and other formats are not read. Use a revision with safetensors, or save the model with save_pretrained.`,
      );
    }
    for (const { name, dtype, shape, offset } of await readSafetensorsHeader(file)) {
      if (tensors.has(name)) throw malformed(`Two files have the tensor ${JSON.stringify(name.slice(0, 80))}`);
      const type = FLOAT_TYPES[dtype];
      if (type !== undefined) tensors.set(name, { name, dtype: type, shape, file, offset });
    }
  }
  return { family: config.model_type, tensors, config: (schema) => checked('config.json', config, schema), json, text };
}

const isFile = (path: string): boolean => existsSync(path) && statSync(path).isFile();

function parse(path: string, content: string): unknown {
  try {
    return JSON.parse(content);
  } catch (error) {
    throw malformed(`${path} is not valid JSON`, error);
  }
}

function checked<T>(path: string, value: unknown, schema: z.ZodType<T>): T {
  const parsed = schema.safeParse(value);
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  throw malformed(`${path} has an invalid ${issue?.path.join('.').slice(0, 80) || 'content'} (${issue?.message})`);
}
