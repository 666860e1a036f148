/** The settings of an adapter that peft has saved. They are untrusted. */
import { z } from 'zod';
import { isRecord } from '../../../lib/base/index.ts';
import { checkedJson } from '../checkpoint/index.ts';
import { PretrainedError } from '../errors.ts';

export const ADAPTER_CONFIG = 'adapter_config.json';
export const ADAPTER_WEIGHTS = 'adapter_model.safetensors';

const schema = z.looseObject({
  peft_type: z.string().max(64),
  base_model_name_or_path: z.string().max(1024).nullish(),
  lora_alpha: z.number().positive().default(8),
  alpha_pattern: z.record(z.string().max(256), z.number().positive()).nullish(),
  use_rslora: z.boolean().nullish(),
  init_lora_weights: z.union([z.boolean(), z.string().max(64)]).nullish(),
});
export type AdapterConfig = z.output<typeof schema>;

/** With these, a layer computes something else than W + BA. Other variants show in their tensors. */
const VARIANTS = [
  ...['use_dora', 'use_qalora', 'use_bdlora', 'lora_bias', 'alora_invocation_tokens', 'arrow_config', 'kasa_config'],
  ...['layer_replication', 'target_parameters', 'trainable_token_indices'],
];
/** The others, such as PiSSA, also change the base. */
const PLAIN_INITS = ['gaussian', 'eva', 'orthogonal'];

export const unsupportedAdapter = (what: string): PretrainedError =>
  new PretrainedError(
    'PretrainedUnsupported',
    `The adapter has ${what}, which is not supported. Merge it with merge_and_unload() of peft, and use the result as the base.`,
  );

const isSet = (value: unknown): boolean =>
  isRecord(value) || Array.isArray(value) ? Object.keys(value).length > 0 : Boolean(value);

/** @throws PretrainedError */
export function parseAdapterConfig(bytes: Uint8Array): AdapterConfig {
  const config = checkedJson(ADAPTER_CONFIG, new TextDecoder().decode(bytes), schema);
  const { peft_type: type, init_lora_weights: init } = config;
  if (type !== 'LORA') throw unsupportedAdapter(`the peft_type ${JSON.stringify(type)}`);
  const variant = VARIANTS.find((name) => isSet(config[name]));
  if (variant !== undefined) throw unsupportedAdapter(variant);
  if (typeof init === 'string' && !PLAIN_INITS.includes(init))
    throw unsupportedAdapter(`init_lora_weights ${JSON.stringify(init)}`);
  // A stranger's expression could run for ever.
  if (Object.keys(config.alpha_pattern ?? {}).some((key) => !/^\^?[\w.]+$/.test(key)))
    throw unsupportedAdapter('a regular expression in alpha_pattern');
  return config;
}

/** The factor of BA in a module. */
export function scaleOf(config: AdapterConfig, module: string, rank: number): number {
  const isMeant = (key: string): boolean => key === `^${module}` || `.${module}`.endsWith(`.${key}`);
  const alpha = Object.entries(config.alpha_pattern ?? {}).find(([key]) => isMeant(key))?.[1] ?? config.lora_alpha;
  return alpha / (config.use_rslora ? Math.sqrt(rank) : rank);
}

/** The repository that the adapter was trained on; undefined if it names none, or a path. */
export const namedBase = ({ base_model_name_or_path: name }: AdapterConfig): string | undefined =>
  /^\w[\w.-]{0,99}(\/\w[\w.-]{0,99})?$/.exec(name ?? '')?.[0];

/** Copies of a model differ in their owner, and those for QLoRA in a suffix. */
const modelOf = (repository: string): string =>
  (repository.split('/').at(-1) ?? '').toLowerCase().replace(/(-unsloth)?-bnb-[48]bit$/, '');

/** A base and its variant for chat have equal shapes, so only the name tells them apart. @throws PretrainedError */
export function checkBaseName(config: AdapterConfig, hub: string | undefined): void {
  const named = namedBase(config);
  if (named === undefined || hub === undefined || modelOf(named) === modelOf(hub)) return;
  throw new PretrainedError(
    'PretrainedUnsupported',
    `The adapter was trained on ${named}, but the base is ${hub}. Create a Model with that base, or with ` +
      'architecture.pretrained.adapter.ignoreBaseName: true if both have the same weights.',
  );
}
