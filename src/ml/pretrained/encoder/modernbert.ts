import { z } from 'zod';
import { mathOf } from '../../../lib/base/index.ts';
import type { Value } from '../../graph/index.ts';
import { quotient } from '../checkpoint/config-checks.ts';
import type { Checkpoint } from '../checkpoint/index.ts';
import { slidingLayers } from '../checkpoint/layer-types.ts';
import type { Layers } from '../checkpoint/layers.ts';
import { ropeByLayerType, ropeOf, rotationFeeds } from '../checkpoint/rope.ts';
import { activationOf } from './block.ts';
import { byDistance, MASKED, type TextNetwork } from './family.ts';
import { epsilon, layerCount, requireSettings, size } from './settings.ts';

/** The scores of a layer are in memory at once. For ModernBERT-base that takes 0.6 GiB, and would take 9 GiB for its 8192 positions. */
const MAX_TOKENS = 2048;

const flag = z.boolean().default(false);
const schema = z.looseObject({
  vocab_size: size(50_368),
  hidden_size: size(768),
  num_hidden_layers: layerCount(22),
  num_attention_heads: size(12),
  intermediate_size: size(1152),
  hidden_activation: z.string().default('gelu'),
  max_position_embeddings: size(8192),
  norm_eps: epsilon(1e-5),
  norm_bias: flag,
  attention_bias: flag,
  mlp_bias: flag,
  local_attention: size(128),
  global_attn_every_n_layers: size(3),
  global_rope_theta: z.number().positive().default(160_000),
  local_rope_theta: z.number().positive().nullable().default(10_000),
  rope_parameters: ropeByLayerType.nullish(),
  classifier_pooling: z.enum(['cls', 'mean']).default('cls'),
  classifier_activation: z.string().default('gelu'),
  classifier_bias: flag,
});

/** The inputs of attention, which differ between the layers with and without a window. */
type Span = Readonly<Record<'mask' | 'cos' | 'sin', Value>>;

/** ModernBERT (Warner et al., 2024): rotary position embeddings, a gated MLP, and a sliding window in most layers. */
export function modernbert(checkpoint: Checkpoint): TextNetwork {
  const config = checkpoint.config(schema);
  requireSettings('config.json', config, { rope_scaling: null, is_causal: false });
  const { hidden_size: size, num_attention_heads: heads, intermediate_size: inner, num_hidden_layers: depth } = config;
  const headSize = quotient(size, heads, ['hidden_size', 'num_attention_heads']);
  const activation = activationOf('hidden_activation', config.hidden_activation);
  const headActivation = activationOf('classifier_activation', config.classifier_activation);
  const sliding = slidingLayers(checkpoint, depth, (layer) => layer % config.global_attn_every_n_layers !== 0);
  // An encoder is opened once for both kinds of arithmetic.
  const math = mathOf(true);
  const frequenciesOf = (type: 'full_attention' | 'sliding_attention', theta: number): readonly number[] => {
    const rope = { rope_theta: theta, ...config.rope_parameters?.[type] };
    requireSettings('config.json', rope, { rope_type: 'default', type: 'default', partial_rotary_factor: 1 });
    return ropeOf(rope, headSize, config.max_position_embeddings, math).frequencies;
  };
  const fullFrequencies = frequenciesOf('full_attention', config.global_rope_theta);
  const slidingFrequencies = frequenciesOf('sliding_attention', config.local_rope_theta ?? config.global_rope_theta);

  function norm(layers: Layers, module: string, x: Value): Value {
    if (config.norm_bias) return layers.layerNorm(module, x, size, config.norm_eps);
    const scale = layers.weight(`${module}.weight`, [size]);
    const zeros = layers.g.constant({ shape: [size], data: new Float32Array(size) });
    return layers.g.layerNorm(x, scale, zeros, config.norm_eps);
  }

  function attention(layers: Layers, module: string, x: Value, { mask, cos, sin }: Span): Value {
    const { g } = layers;
    const options = { hasBias: config.attention_bias };
    const shape = [g.dim(mask, 0), -1, heads, headSize];
    const [query, key, value] = g
      .split(layers.linear(`${module}.Wqkv`, x, size, 3 * size, options), 3, 1)
      .map((part) => g.transpose(g.reshape(part, shape), [0, 2, 1, 3])) as [Value, Value, Value];
    const queries = g.mul(g.rotaryEmbedding(query, cos, sin), 1 / Math.sqrt(headSize));
    const scores = g.matMul(queries, g.transpose(g.rotaryEmbedding(key, cos, sin), [0, 1, 3, 2]));
    const mixed = g.transpose(g.matMul(g.softmax(g.add(scores, mask)), value), [0, 2, 1, 3]);
    return layers.linear(`${module}.Wo`, g.reshape(mixed, [-1, size]), size, size, options);
  }

  function mlp(layers: Layers, module: string, x: Value): Value {
    const { g } = layers;
    const options = { hasBias: config.mlp_bias };
    const [input, gate] = g.split(layers.linear(`${module}.Wi`, x, size, 2 * inner, options), 2, 1) as [Value, Value];
    return layers.linear(`${module}.Wo`, g.mul(activation(g, input), gate), inner, size, options);
  }

  return {
    modality: 'text',
    prefix: 'model',
    defaultTargets: ['Wqkv'],
    sizes: { size, heads, layers: depth, inner: 2 * inner, epsilon: config.norm_eps, activation },
    vocabulary: config.vocab_size,
    maxTokens: Math.min(config.max_position_embeddings, MAX_TOKENS),
    positionsOf: (ids) => ids.map((_, at) => at),
    feeds(batch, tokens) {
      const positions = new Int32Array(batch * tokens).map((_, at) => at % tokens);
      const reach = config.local_attention / 2;
      return {
        window: byDistance(Float32Array, tokens, (distance) => (Math.abs(distance) <= reach ? 0 : MASKED)),
        ...rotationFeeds(fullFrequencies, positions, batch, math, '.full'),
        ...rotationFeeds(slidingFrequencies, positions, batch, math, '.sliding'),
      };
    },
    encode(layers, { ids, mask }) {
      const { g } = layers;
      const angles = (name: string): Value => g.input(name, 'float32', ['batch', 'tokens', headSize / 2]);
      const rotation = (type: string) => ({ cos: angles(`cos.${type}`), sin: angles(`sin.${type}`) });
      const full = { mask, ...rotation('full') };
      const local = { mask: g.add(mask, g.input('window', 'float32', ['tokens', 'tokens'])), ...rotation('sliding') };
      const words = g.gather(layers.weight('embeddings.tok_embeddings.weight', [config.vocab_size, size]), ids);
      let x = norm(layers, 'embeddings.norm', g.reshape(words, [-1, size]));
      for (let index = 0; index < depth; index++) {
        const block = `layers.${index}`;
        layers.blockInputs.push(x);
        const normed = index === 0 ? x : norm(layers, `${block}.attn_norm`, x);
        x = g.add(
          x,
          g.segment([normed], () => attention(layers, `${block}.attn`, normed, sliding.has(index) ? local : full)),
        );
        x = g.add(
          x,
          g.segment([x], () => mlp(layers, `${block}.mlp`, norm(layers, `${block}.mlp_norm`, x))),
        );
      }
      return norm(layers, 'final_norm', x);
    },
    classify(layers, pool, labels) {
      const options = { hasBias: config.classifier_bias };
      const dense = layers.linear('head.dense', pool(config.classifier_pooling), size, size, options);
      return layers.linear('classifier', norm(layers, 'head.norm', headActivation(layers.g, dense)), size, labels);
    },
  };
}
