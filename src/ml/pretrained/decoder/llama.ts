import { z } from 'zod';
import type { Elementary } from '../../../lib/base/index.ts';
import type { Value } from '../../graph/index.ts';
import { quotient, requireSetting, size } from '../checkpoint/config-checks.ts';
import type { Layers } from '../checkpoint/layers.ts';
import { type RopeParameters, ropeOf, ropeTypeOf } from '../checkpoint/rope.ts';
import type { Sliding } from './attention.ts';
import type { Architecture, Pass } from './family.ts';
import { rotaryHeads } from './rotary-heads.ts';

/** The settings in config.json that all variations have. */
export const llamaSchema = z.looseObject({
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
});

/** How a family differs from the plain decoder. */
export interface Variation {
  readonly rope: RopeParameters;
  readonly sliding?: Omit<Sliding, 'frequencies'> | undefined;
  /** For the layers with a sliding window. Default: `rope`. */
  readonly slidingRope?: RopeParameters;
  /** Whether it follows `partial_rotary_factor`. */
  readonly canRotatePartly?: boolean;
  /** Which linear layers have a bias. */
  readonly biases?: Readonly<Partial<Record<'attentionInputs' | 'attentionOutput' | 'mlp', boolean>>>;
  /** Queries, keys and values come from one matrix, and both inputs of the gate from another. */
  readonly isFused?: boolean;
  /** Each head of the queries and keys is normalized. */
  readonly hasHeadNorms?: boolean;
  /** The results of attention and MLP are normalized too, and not only their inputs. */
  readonly hasOutputNorms?: boolean;
  /** Is added to the weights of all norms. */
  readonly normOffset?: number;
  readonly embeddingScale?: number;
  /** Scores are divided by its square root. Default: the size of a head. */
  readonly queryScalar?: number;
  /** Default: silu. */
  readonly activation?: 'gelu_pytorch_tanh';
}

/** The decoder of Llama (Touvron et al., 2023), which most later families vary. @throws PretrainedError */
export function llamaWith(config: z.output<typeof llamaSchema>, variation: Variation, math: Elementary): Architecture {
  const { sliding, biases = {}, isFused, normOffset, queryScalar, activation } = variation;
  const { hidden_size: hiddenSize, intermediate_size: inner, num_attention_heads: queries } = config;
  if (activation === undefined) requireSetting('hidden_act', config.hidden_act, ['silu']);
  const keys = config.num_key_value_heads ?? queries;
  quotient(queries, keys, ['num_attention_heads', 'num_key_value_heads']);
  const headSize = config.head_dim ?? quotient(hiddenSize, queries, ['hidden_size', 'num_attention_heads']);
  const rotaryOf = (parameters: RopeParameters) => {
    if (!variation.canRotatePartly) requireSetting('partial_rotary_factor', parameters.partial_rotary_factor, [1]);
    const rope = ropeOf(parameters, headSize, config.max_position_embeddings, math);
    return { contextLength: rope.contextLength, ...rotaryHeads(rope, headSize) };
  };
  const [full, local] = [rotaryOf(variation.rope), rotaryOf(variation.slidingRope ?? variation.rope)];

  const table = (layers: Layers, module: string): Value =>
    layers.weight(`${module}.weight`, [config.vocab_size, hiddenSize]);
  const scaled = ({ g }: Layers, x: Value, factor = 1): Value => (factor === 1 ? x : g.mul(x, factor));
  const norm = (layers: Layers, module: string, x: Value, width = hiddenSize): Value => {
    const weight = layers.weight(`${module}.weight`, [width]);
    return layers.g.rmsNorm(x, normOffset ? layers.g.add(weight, normOffset) : weight, config.rms_norm_eps);
  };

  function selfAttention({ layers, attention }: Pass, index: number, x: Value): Value {
    const { g } = layers;
    const module = `model.layers.${index}.self_attn`;
    const [wide, narrow] = [queries * headSize, keys * headSize];
    const project = (name: string, outputs: number): Value =>
      layers.linear(`${module}.${name}`, x, hiddenSize, outputs, { hasBias: biases.attentionInputs ?? false });
    const [query, key, value] = isFused
      ? (g.split(project('qkv_proj', wide + 2 * narrow), [wide, narrow, narrow], 1) as [Value, Value, Value])
      : [project('q_proj', wide), project('k_proj', narrow), project('v_proj', narrow)];
    const prepare = (y: Value, heads: number, headNorm: string): Value => {
      const normed = variation.hasHeadNorms
        ? g.reshape(norm(layers, `${module}.${headNorm}`, g.reshape(y, [-1, headSize]), headSize), [
            -1,
            heads * headSize,
          ])
        : y;
      return (sliding?.layers.has(index) ? local : full).prepare(g, normed, heads);
    };
    const q = scaled(layers, prepare(query, queries, 'q_norm'), Math.sqrt(headSize / (queryScalar ?? headSize)));
    const mixed = attention.attend(index, q, prepare(key, keys, 'k_norm'), value);
    return layers.linear(`${module}.o_proj`, mixed, wide, hiddenSize, { hasBias: biases.attentionOutput ?? false });
  }

  function mlp(layers: Layers, index: number, x: Value): Value {
    const { g } = layers;
    const linear = (name: string, y: Value, inputs: number, outputs: number): Value =>
      layers.linear(`model.layers.${index}.mlp.${name}`, y, inputs, outputs, { hasBias: biases.mlp ?? false });
    const [gate, up] = isFused
      ? (g.split(linear('gate_up_proj', x, hiddenSize, 2 * inner), 2, 1) as [Value, Value])
      : [linear('gate_proj', x, hiddenSize, inner), linear('up_proj', x, hiddenSize, inner)];
    const active = activation === undefined ? g.mul(gate, g.elementwise('Sigmoid', gate)) : g.gelu(gate, 'tanh');
    return linear('down_proj', g.mul(active, up), inner, hiddenSize);
  }

  return {
    contextLength: full.contextLength,
    hasLongRope: ropeTypeOf(variation.rope) === 'longrope',
    vocabulary: config.vocab_size,
    hiddenSize,
    layers: config.num_hidden_layers,
    heads: { queries, keys, size: headSize },
    frequencies: full.frequencies,
    sliding: sliding && { ...sliding, frequencies: local.frequencies },
    spellings: (name) => [name, name.replace(/^model\./, '')],
    defaultTargets: isFused ? ['qkv_proj'] : ['q_proj', 'v_proj'],
    tensorOfBlock: (index) => `model.layers.${index}.input_layernorm.weight`,
    embed: (layers, tokens) =>
      scaled(layers, layers.g.gather(table(layers, 'model.embed_tokens'), tokens), variation.embeddingScale),
    block(pass, index, hidden) {
      const { layers } = pass;
      const { g } = layers;
      const normed = (place: string, x: Value): Value => norm(layers, `model.layers.${index}.${place}_layernorm`, x);
      const attended = selfAttention(pass, index, normed('input', hidden));
      if (variation.hasOutputNorms) {
        const x = g.add(hidden, normed('post_attention', attended));
        return g.add(x, normed('post_feedforward', mlp(layers, index, normed('pre_feedforward', x))));
      }
      const x = g.add(hidden, attended);
      return g.add(x, mlp(layers, index, normed('post_attention', x)));
    },
    normalize: (layers, hidden) => norm(layers, 'model.norm', hidden),
    head: (layers, hidden) =>
      layers.g.gemm(hidden, table(layers, config.tie_word_embeddings ? 'model.embed_tokens' : 'lm_head'), {
        transB: true,
      }),
  };
}
