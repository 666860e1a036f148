import { z } from 'zod';
import type { Checkpoint } from '../checkpoint/index.ts';
import { malformed, PretrainedError } from '../errors.ts';
import { classifierOf } from './classifier.ts';
import type { PoolingMode } from './pooling.ts';
import { requireSettings, unsupported } from './settings.ts';

/** How a text becomes one vector. */
export interface SentenceSettings {
  readonly pooling: PoolingMode;
  readonly isNormalized: boolean;
  readonly isLowerCase: boolean;
  readonly maxTokens?: number | undefined;
}

const MODES: readonly PoolingMode[] = ['cls', 'mean', 'max', 'mean_sqrt_len_tokens'];
/** Older versions have one flag for each mode. */
const FLAGS = {
  pooling_mode_cls_token: 'cls',
  pooling_mode_max_tokens: 'max',
  pooling_mode_mean_tokens: 'mean',
  pooling_mode_mean_sqrt_len_tokens: 'mean_sqrt_len_tokens',
  pooling_mode_weightedmean_tokens: 'weightedmean',
  pooling_mode_lasttoken: 'lasttoken',
} as const;

const moduleList = z
  .array(z.object({ type: z.string().max(200), path: z.string().regex(/^(\w[\w-]{0,63})?$/) }))
  .max(16);
const poolingFile = z.looseObject({ pooling_mode: z.union([z.string(), z.array(z.string())]).nullish() });
const transformerFile = z.looseObject({
  max_seq_length: z.int().min(1).nullish(),
  do_lower_case: z.boolean().nullish(),
});
const modelFile = z.looseObject({
  prompts: z.record(z.string(), z.string().nullable()).nullish(),
  default_prompt_name: z.string().nullish(),
});

/** Reads the files of sentence-transformers. Without them, that library takes the mean. @throws PretrainedError */
export async function readSentenceSettings(checkpoint: Checkpoint): Promise<SentenceSettings> {
  const tokenizer = await checkpoint.json('tokenizer_config.json', z.looseObject({}));
  requireSettings('tokenizer_config.json', tokenizer ?? {}, { truncation_side: 'right' });
  const modules = await checkpoint.json('modules.json', moduleList);
  if (modules === undefined) return { pooling: 'mean', isNormalized: false, isLowerCase: false };
  const kinds = modules.map(({ type }) => type.replace(/^sentence_transformers\.(\w+\.)*/, '')).join(', ');
  const isCrossEncoder = kinds === 'Transformer' && classifierOf(checkpoint) !== undefined;
  if (!(isCrossEncoder || /^Transformer, Pooling(, Normalize)?$/.test(kinds)) || modules[0]?.path !== '') {
    throw new PretrainedError(
      'PretrainedUnsupported',
      `modules.json has the modules [${kinds.slice(0, 200)}]. Use a model with a Transformer in its root folder, Pooling, and at most Normalize.`,
    );
  }
  const transformer = (await checkpoint.json('sentence_bert_config.json', transformerFile)) ?? {};
  requireSettings('sentence_bert_config.json', transformer, {
    transformer_task: isCrossEncoder ? 'sequence-classification' : 'feature-extraction',
    processing_kwargs: {},
  });
  const model = (await checkpoint.json('config_sentence_transformers.json', modelFile)) ?? {};
  requireSettings('config_sentence_transformers.json', model, {
    truncate_dim: null,
    ...(model.prompts?.[model.default_prompt_name ?? ''] ? { default_prompt_name: null } : {}),
  });
  return {
    pooling: isCrossEncoder ? 'mean' : await readPooling(checkpoint, `${modules[1]?.path}/config.json`),
    isNormalized: modules.length === 3,
    isLowerCase: transformer.do_lower_case ?? false,
    maxTokens: transformer.max_seq_length ?? undefined,
  };
}

async function readPooling(checkpoint: Checkpoint, path: string): Promise<PoolingMode> {
  const config = await checkpoint.json(path, poolingFile);
  if (config === undefined) throw malformed(`The model has no ${path}, which modules.json names`);
  const flagged = Object.entries(FLAGS).flatMap(([flag, mode]) => (config[flag] === true ? [mode] : []));
  const wanted = [config.pooling_mode ?? flagged].flat().join(' and ') || 'mean';
  const mode = MODES.find((one) => one === wanted);
  if (mode === undefined) throw unsupported(path, 'the pooling mode', wanted, `one of ${MODES.join(', ')}`);
  return mode;
}
