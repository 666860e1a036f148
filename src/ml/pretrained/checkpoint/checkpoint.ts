import { existsSync, statSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { z } from 'zod';
import { isInChunks } from '../../../lib/disk/index.ts';
import type { FloatType, StoredTensor } from '../../graph/index.ts';
import { malformed } from '../errors.ts';
import {
  CONFIG,
  checked,
  checkedJson,
  checkTextSize,
  configSchema,
  INDEX,
  indexSchema,
  missingWeights,
  WEIGHTS,
} from './files.ts';
import { readSafetensorsHeader } from './safetensors.ts';

export const FLOAT_TYPES: Readonly<Record<string, FloatType>> = { F32: 'float32', F16: 'float16', BF16: 'bfloat16' };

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
  has(path: string): Promise<boolean>;
}

/** Reads config.json and the headers of the weights. @throws PretrainedError */
export async function openCheckpoint(folder: string, { hasWeights = true } = {}): Promise<Checkpoint> {
  const text: Checkpoint['text'] = async (path) => {
    const file = join(folder, path);
    if (!isFile(file)) return undefined;
    checkTextSize(path, (await stat(file)).size);
    return new TextDecoder().decode(await readFile(file));
  };
  const json: Checkpoint['json'] = async (path, schema) => {
    const content = await text(path);
    return content === undefined ? undefined : checkedJson(path, content, schema);
  };
  const config = await json(CONFIG, configSchema);
  if (config === undefined) throw malformed(`The model has no ${CONFIG}`);
  const shards = isFile(join(folder, WEIGHTS)) ? undefined : await json(INDEX, indexSchema);
  const tensors = new Map<string, StoredTensor>();
  for (const path of hasWeights ? (shards ?? [WEIGHTS]) : []) {
    const file = join(folder, path);
    if (!isStored(file)) throw missingWeights('The model', path);
    for (const { name, dtype, shape, offset } of await readSafetensorsHeader(file)) {
      if (tensors.has(name)) throw malformed(`Two files have the tensor ${JSON.stringify(name.slice(0, 80))}`);
      const type = FLOAT_TYPES[dtype];
      if (type !== undefined) tensors.set(name, { name, dtype: type, shape, file, offset });
    }
  }
  const has: Checkpoint['has'] = async (path) => isStored(join(folder, path));
  return { family: config.model_type, tensors, config: (schema) => checked(CONFIG, config, schema), json, text, has };
}

const isFile = (path: string): boolean => existsSync(path) && statSync(path).isFile();
const isStored = (path: string): boolean => isInChunks(path) || isFile(path);
