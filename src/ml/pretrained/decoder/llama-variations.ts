// The families that are variations of Llama. Each reads config.json with the defaults of transformers, and throws PretrainedError.
import { z } from 'zod';
import type { Elementary } from '../../../lib/base/index.ts';
import { requireSetting, size } from '../checkpoint/config-checks.ts';
import type { Checkpoint } from '../checkpoint/index.ts';
import { slidingLayers } from '../checkpoint/layer-types.ts';
import { type RopeParameters, ropeByLayerType, ropeParameters, ropeTypeOf } from '../checkpoint/rope.ts';
import { malformed } from '../errors.ts';
import type { Architecture } from './family.ts';
import { llamaSchema, llamaWith, type Variation } from './llama.ts';

const positive = z.number().positive();
const slidingWindow = size.nullable().default(4096);

/** Llama, which SmolLM2 is too. */
export function llama(checkpoint: Checkpoint, math: Elementary): Architecture {
  const config = checkpoint.config(llamaSchema.extend({ mlp_bias: z.boolean().default(false) }));
  const biases = { ...attentionBiases(config), mlp: config.mlp_bias };
  return llamaWith(config, { rope: ropeIn(checkpoint), biases }, math);
}

/** Mistral (Jiang et al., 2023) may have a sliding window. */
export function mistral(checkpoint: Checkpoint, math: Elementary): Architecture {
  const config = checkpoint.config(
    llamaSchema.extend({ num_key_value_heads: size.nullable().default(8), sliding_window: slidingWindow }),
  );
  return llamaWith(config, { rope: ropeIn(checkpoint), sliding: slidingIn(checkpoint, config) }, math);
}

/** Qwen2 has a bias for queries, keys and values. */
export function qwen2(checkpoint: Checkpoint, math: Elementary): Architecture {
  return llamaWith(checkpoint.config(llamaSchema), { ...qwen(checkpoint), biases: { attentionInputs: true } }, math);
}

/** Qwen3 normalizes queries and keys instead. */
export function qwen3(checkpoint: Checkpoint, math: Elementary): Architecture {
  const config = checkpoint.config(llamaSchema.extend({ head_dim: size.default(128) }));
  return llamaWith(config, { ...qwen(checkpoint), biases: attentionBiases(config), hasHeadNorms: true }, math);
}

const qwenWindow = z.object({ sliding_window: slidingWindow, max_window_layers: z.int().default(28) });

/** The later layers of both may have a sliding window. */
function qwen(checkpoint: Checkpoint): Variation {
  const config = checkpoint.config(llamaSchema);
  const { sliding_window = null, max_window_layers = 0 } = config.use_sliding_window
    ? checkpoint.config(qwenWindow)
    : {};
  const slides = (layer: number): boolean => layer >= max_window_layers;
  return { rope: ropeIn(checkpoint), sliding: slidingIn(checkpoint, { ...config, sliding_window }, slides) };
}

const phiSchema = llamaSchema.extend({
  rms_norm_eps: positive.default(1e-5),
  original_max_position_embeddings: size.default(4096),
  sliding_window: size.nullable().default(null),
});

/** Phi-3 (Abdin et al., 2024), which Phi-4 is too, has fused matrices. */
export function phi3(checkpoint: Checkpoint, math: Elementary): Architecture {
  const config = checkpoint.config(phiSchema);
  const given = ropeIn(checkpoint);
  const rope = {
    ...given,
    // Its first checkpoints have these names for LongRoPE.
    ...(['su', 'yarn'].includes(ropeTypeOf(given)) && { rope_type: 'longrope' }),
    original_max_position_embeddings: config.original_max_position_embeddings,
  };
  const sliding = slidingIn(checkpoint, config);
  return llamaWith(config, { rope, sliding, isFused: true, canRotatePartly: true }, math);
}

const gemmaSchema = llamaSchema.extend({
  num_key_value_heads: size.default(4),
  head_dim: size.default(256),
  tie_word_embeddings: z.boolean().default(true),
  query_pre_attn_scalar: positive.default(256),
  sliding_window: slidingWindow,
  sliding_window_pattern: size.default(6),
  rope_theta: positive.default(1_000_000),
  rope_local_base_freq: positive.default(10_000),
  rope_scaling: ropeParameters.nullish(),
  rope_parameters: ropeByLayerType.nullish(),
});

/** Gemma 3 (Gemma Team, 2025) without its encoder of images. Most of its layers have a sliding window. */
export function gemma3Text(checkpoint: Checkpoint, math: Elementary): Architecture {
  const config = checkpoint.config(gemmaSchema);
  const activation = 'gelu_pytorch_tanh';
  requireSetting('hidden_activation', config.hidden_activation, [activation]);
  requireSetting('use_bidirectional_attention', config.use_bidirectional_attention, [false]);
  for (const name of ['attn_logit_softcapping', 'final_logit_softcapping']) requireSetting(name, config[name], []);
  const variation: Variation = {
    rope: { rope_theta: config.rope_theta, ...config.rope_parameters?.full_attention, ...config.rope_scaling },
    slidingRope: { rope_theta: config.rope_local_base_freq, ...config.rope_parameters?.sliding_attention },
    sliding: slidingIn(checkpoint, config, (layer) => (layer + 1) % config.sliding_window_pattern !== 0),
    biases: attentionBiases(config),
    hasHeadNorms: true,
    hasOutputNorms: true,
    normOffset: 1,
    embeddingScale: Math.sqrt(config.hidden_size),
    queryScalar: config.query_pre_attn_scalar,
    activation,
  };
  return llamaWith(config, variation, math);
}

const attentionBiases = ({ attention_bias: bias }: { readonly attention_bias: boolean }) => ({
  attentionInputs: bias,
  attentionOutput: bias,
});

/** transformers 4 writes rope_theta and rope_scaling, and transformers 5 writes rope_parameters. */
const ropeSchema = ropeParameters.pick({ rope_theta: true, partial_rotary_factor: true }).extend({
  rope_scaling: ropeParameters.nullish(),
  rope_parameters: ropeParameters.nullish(),
  rope_interleaved: z.boolean().nullish(),
});

function ropeIn(checkpoint: Checkpoint): RopeParameters {
  const { rope_scaling, rope_parameters, rope_interleaved, ...outer } = checkpoint.config(ropeSchema);
  requireSetting('rope_interleaved', rope_interleaved, [false]);
  return { ...outer, ...(rope_scaling ?? rope_parameters) };
}

/** @param slides which layers have the window, unless `layer_types` says it. Default: all */
function slidingIn(
  checkpoint: Checkpoint,
  config: { readonly num_hidden_layers: number; readonly sliding_window: number | null },
  slides: (layer: number) => boolean = () => true,
): Variation['sliding'] {
  const { sliding_window: window } = config;
  const layers = slidingLayers(checkpoint, config.num_hidden_layers, (layer) => window !== null && slides(layer));
  if (layers.size === 0) return undefined;
  if (window === null) throw malformed('config.json has sliding_attention in layer_types, but uses no sliding_window');
  return { layers, window };
}
