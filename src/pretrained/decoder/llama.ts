import { z } from 'zod';
import type { Elementary } from '../../base/index.ts';
import type { Value } from '../../graph/index.ts';
import type { Checkpoint } from '../checkpoint/index.ts';
import type { Layers } from '../checkpoint/layers.ts';
import { malformed } from '../errors.ts';
import { type Architecture, quotient, requireSetting, size } from './family.ts';
import { frequenciesOf } from './rope.ts';

/** Models have heads of 64 to 256. Frequencies are computed before the tensors can contradict this size. */
const MAX_HEAD_SIZE = 4096;

const schema = z.looseObject({
  vocab_size: size,
  hidden_size: size,
  intermediate_size: size,
  num_hidden_layers: size,
  num_attention_heads: size,
  num_key_value_heads: size.nullish(),
  head_dim: size.nullish(),
  max_position_embeddings: size,
  rms_norm_eps: z.number().positive().default(1e-6),
  tie_word_embeddings: z.boolean().default(false),
  attention_bias: z.boolean().default(false),
  mlp_bias: z.boolean().default(false),
  layer_types: z.array(z.string()).nullish(),
});

/** Which linear layers have a bias. */
interface Biases {
  readonly attentionInputs: boolean;
  readonly attentionOutput: boolean;
  readonly mlp: boolean;
}

/** Llama (Touvron et al., 2023), which SmolLM2 is too. @throws PretrainedError */
export function llama(checkpoint: Checkpoint, math: Elementary): Architecture {
  const { attention_bias: bias, mlp_bias: mlp } = checkpoint.config(schema);
  return withBiases(checkpoint, { attentionInputs: bias, attentionOutput: bias, mlp }, math);
}

/** Qwen2 is Llama with a bias for queries, keys and values. @throws PretrainedError */
export function qwen2(checkpoint: Checkpoint, math: Elementary): Architecture {
  const config = checkpoint.config(schema);
  requireSetting('use_sliding_window', config.use_sliding_window, [false]);
  for (const type of config.layer_types ?? []) requireSetting('layer_types', type, ['full_attention']);
  return withBiases(checkpoint, { attentionInputs: true, attentionOutput: false, mlp: false }, math);
}

function withBiases(checkpoint: Checkpoint, biases: Biases, math: Elementary): Architecture {
  const config = checkpoint.config(schema);
  requireSetting('hidden_act', config.hidden_act, ['silu']);
  const { hidden_size: hiddenSize, intermediate_size: inner, num_attention_heads: queries } = config;
  const keys = config.num_key_value_heads ?? queries;
  quotient(queries, keys, ['num_attention_heads', 'num_key_value_heads']);
  const headSize = config.head_dim ?? quotient(hiddenSize, queries, ['hidden_size', 'num_attention_heads']);
  if (headSize % 2 !== 0 || headSize > MAX_HEAD_SIZE)
    throw malformed(`config.json implies a head_dim of ${headSize}, which must be even and at most ${MAX_HEAD_SIZE}`);
  const table = (layers: Layers, module: string): Value =>
    layers.weight(`${module}.weight`, [config.vocab_size, hiddenSize]);
  const norm = (layers: Layers, module: string, x: Value): Value =>
    layers.g.rmsNorm(x, layers.weight(`${module}.weight`, [hiddenSize]), config.rms_norm_eps);
  return {
    contextLength: config.max_position_embeddings,
    vocabulary: config.vocab_size,
    hiddenSize,
    layers: config.num_hidden_layers,
    heads: { queries, keys, size: headSize },
    frequencies: frequenciesOf(checkpoint, headSize, math),
    spellings: (name) => [name, name.replace(/^model\./, '')],
    defaultTargets: ['q_proj', 'v_proj'],
    tensorOfBlock: (index) => `model.layers.${index}.input_layernorm.weight`,
    embed: (layers, tokens) => layers.g.gather(table(layers, 'model.embed_tokens'), tokens),
    block({ layers, attention }, index, hidden) {
      const { g } = layers;
      const block = `model.layers.${index}`;
      const linear = (module: string, x: Value, inputs: number, outputs: number, hasBias: boolean): Value =>
        layers.linear(`${block}.${module}`, x, inputs, outputs, { hasBias });
      const before = norm(layers, `${block}.input_layernorm`, hidden);
      const project = (module: string, heads: number): Value =>
        linear(`self_attn.${module}`, before, hiddenSize, heads * headSize, biases.attentionInputs);
      const mixed = attention.attend(
        index,
        project('q_proj', queries),
        project('k_proj', keys),
        project('v_proj', keys),
      );
      const x = g.add(
        hidden,
        linear('self_attn.o_proj', mixed, queries * headSize, hiddenSize, biases.attentionOutput),
      );
      const after = norm(layers, `${block}.post_attention_layernorm`, x);
      const gate = linear('mlp.gate_proj', after, hiddenSize, inner, biases.mlp);
      const up = linear('mlp.up_proj', after, hiddenSize, inner, biases.mlp);
      const active = g.mul(g.mul(gate, g.elementwise('Sigmoid', gate)), up);
      return g.add(x, linear('mlp.down_proj', active, inner, hiddenSize, biases.mlp));
    },
    normalize: (layers, hidden) => norm(layers, 'model.norm', hidden),
    head: (layers, hidden) =>
      layers.g.gemm(hidden, table(layers, config.tie_word_embeddings ? 'model.embed_tokens' : 'lm_head'), {
        transB: true,
      }),
  };
}
