import { KEY_VALUE_HEADS, type Shape } from '../../src/cli/gpu-check/llama-tensors.ts';

export { type Shape, type TensorShape, tensorsOf } from '../../src/cli/gpu-check/llama-tensors.ts';

/** The sizes of Llama 3, and a tiny one for tests. */
export const SHAPES = {
  tiny: { hidden: 128, inner: 256, layers: 4, heads: 8, vocabulary: 49_152, isTied: false },
  '1b': { hidden: 2048, inner: 8192, layers: 16, heads: 32, vocabulary: 128_256, isTied: true },
  '3b': { hidden: 3072, inner: 8192, layers: 28, heads: 24, vocabulary: 128_256, isTied: true },
  '8b': { hidden: 4096, inner: 14_336, layers: 32, heads: 32, vocabulary: 128_256, isTied: false },
  '70b': { hidden: 8192, inner: 28_672, layers: 80, heads: 64, vocabulary: 128_256, isTied: false },
} as const satisfies Record<string, Shape>;
export type ShapeName = keyof typeof SHAPES;

/** The content of config.json. */
export const configOf = (shape: Shape): Readonly<Record<string, unknown>> => ({
  model_type: 'llama',
  architectures: ['LlamaForCausalLM'],
  hidden_size: shape.hidden,
  intermediate_size: shape.inner,
  num_hidden_layers: shape.layers,
  num_attention_heads: shape.heads,
  num_key_value_heads: KEY_VALUE_HEADS,
  vocab_size: shape.vocabulary,
  tie_word_embeddings: shape.isTied,
  max_position_embeddings: 32_768,
  rms_norm_eps: 1e-5,
  rope_theta: 500_000,
  hidden_act: 'silu',
  bos_token_id: 1,
  eos_token_id: 2,
  torch_dtype: 'bfloat16',
});
