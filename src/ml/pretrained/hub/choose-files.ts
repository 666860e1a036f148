import { z } from 'zod';
import { MAX_PRETRAINED_FILES, type PinnedFile, type PretrainedPin } from '../../../api/index.ts';
import {
  type Checkpoint,
  CONFIG,
  checked,
  checkedJson,
  checkTextSize,
  configSchema,
  INDEX,
  indexSchema,
  missingWeights,
  WEIGHTS,
} from '../checkpoint/index.ts';
import { malformed, PretrainedError } from '../errors.ts';

const MIB = 2 ** 20;
/** With the padding of its layers, such a model has as many chunks of 8 MiB as the bitmap in a report can describe. */
const MAX_MODEL_BYTES = 248 * 1024 * MIB;
/** Of the files that are parsed to check the model and to choose the others. */
const MAX_JSON_BYTES = 8 * MIB;

const MODULES = 'modules.json';
const OPTIONAL = [
  'generation_config.json',
  'tokenizer.json',
  'tokenizer_config.json',
  'special_tokens_map.json',
  'chat_template.jinja',
  'preprocessor_config.json',
  'sentence_bert_config.json',
  'config_sentence_transformers.json',
  MODULES,
];

/** A file in the root or one folder below it. No part starts with a dot. */
const SAFE_PATH = /^(\w[\w.-]{0,63}\/)?\w[\w.-]{0,62}$/;

const modules = z.array(z.object({ path: z.string(), type: z.string() }));

export interface PinOptions {
  /** Throws PretrainedError for a model that cannot be run. The checkpoint has no tensors, and reads only small files. */
  readonly check?: (checkpoint: Checkpoint) => Promise<unknown>;
  readonly signal: AbortSignal;
}

/** Where the files of a pretrained model come from. Methods throw PretrainedError, or the signal's reason. */
export interface PretrainedSource {
  /** For messages. It has no password and no token. */
  readonly name: string;
  /** Finds the files that are used, and their hashes. Downloads no weights. */
  pin(options: PinOptions): Promise<PretrainedPin>;
  /** The unchecked content of a file from a position on. @param to what follows this position may be left out */
  read(
    pin: Pick<PretrainedPin, 'commit'>,
    path: string,
    from: number,
    signal: AbortSignal,
    to?: number,
  ): AsyncIterable<Uint8Array>;
}

export interface Listing {
  readonly name: string;
  /** Size of a file; undefined if it does not exist. */
  readonly size: (path: string) => Promise<number | undefined>;
  readonly content: (path: string) => Promise<Uint8Array>;
}

/** The paths of the files that are read, sorted. @throws PretrainedError */
export async function chooseFiles(listing: Listing, check?: PinOptions['check']): Promise<readonly string[]> {
  const { name, size } = listing;
  const config = await readJson(listing, CONFIG, configSchema);
  if (config === undefined) {
    throw new PretrainedError(
      'PretrainedNotFound',
      `${name} has no ${CONFIG}. Name a model of the library transformers, as save_pretrained writes it.`,
    );
  }
  await check?.({
    family: config.model_type,
    tensors: new Map(),
    config: (schema) => checked(CONFIG, config, schema),
    json: (path, schema) => readJson(listing, path, schema),
    text: (path) => readText(listing, path),
    has: async (path) => (await size(path)) !== undefined,
  });
  const shards = (await size(WEIGHTS)) === undefined ? await readJson(listing, INDEX, indexSchema) : undefined;
  const weights = shards === undefined ? [WEIGHTS] : [INDEX, ...shards];
  const pooling = (await readJson(listing, MODULES, modules))?.find(({ type }) => type.endsWith('.Pooling'));
  const vocabulary = (await size('tokenizer.json')) === undefined ? ['vocab.txt'] : [];
  const optional = [...OPTIONAL, ...vocabulary, ...(pooling === undefined ? [] : [`${pooling.path}/${CONFIG}`])];
  const files: { path: string; bytes: number }[] = [];
  for (const path of new Set([CONFIG, ...weights, ...optional])) {
    checkPath(path);
    const bytes = await size(path);
    if (bytes !== undefined) files.push({ path, bytes });
    else if (weights.includes(path)) throw missingWeights(name, path);
    checkPin({ files });
  }
  return files.map(({ path }) => path).sort();
}

/** The part of a pin that needs no hashing. */
export interface SizedFiles {
  readonly files: readonly Pick<PinnedFile, 'path' | 'bytes'>[];
}

export const filesBytes = ({ files }: SizedFiles): number => files.reduce((sum, { bytes }) => sum + bytes, 0);

/** Checks that the files can be written into a folder, and are within the limits. @throws PretrainedError */
export function checkPin({ files }: SizedFiles): void {
  const tooLarge = (what: string): Error => new PretrainedError('PretrainedUnsupported', what);
  if (files.length > MAX_PRETRAINED_FILES)
    throw tooLarge(`The model has more than ${MAX_PRETRAINED_FILES} files. Save it with a larger max_shard_size.`);
  if (filesBytes({ files }) > MAX_MODEL_BYTES)
    throw tooLarge(`The model has more than ${MAX_MODEL_BYTES / 1024 / MIB} GiB. Use a smaller one.`);
  for (const { path, bytes } of files) {
    checkPath(path);
    if (!path.endsWith('.safetensors')) checkTextSize(path, bytes);
  }
}

function checkPath(path: string): void {
  if (!SAFE_PATH.test(path))
    throw malformed(`The model names the file ${JSON.stringify(path.slice(0, 80))}, which is not a plain path in it`);
}

async function readJson<T>(listing: Listing, path: string, schema: z.ZodType<T>): Promise<T | undefined> {
  const text = await readText(listing, path);
  return text === undefined ? undefined : checkedJson(path, text, schema);
}

async function readText({ size, content }: Listing, path: string): Promise<string | undefined> {
  const bytes = await size(path);
  if (bytes === undefined) return undefined;
  checkTextSize(path, bytes, MAX_JSON_BYTES);
  return new TextDecoder().decode(await content(path));
}
