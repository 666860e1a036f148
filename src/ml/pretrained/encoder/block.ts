import type { GraphBuilder, Value } from '../../graph/index.ts';
import type { Layers } from '../checkpoint/layers.ts';
import { malformed } from '../errors.ts';
import { unsupported } from './settings.ts';

export type Activation = (g: GraphBuilder, x: Value) => Value;

const tanhGelu: Activation = (g, x) => g.gelu(x, 'tanh');
const silu: Activation = (g, x) => g.mul(x, g.elementwise('Sigmoid', x));
const ACTIVATIONS = new Map<string, Activation>([
  ['gelu', (g, x) => g.gelu(x)],
  ['gelu_new', tanhGelu],
  ['gelu_pytorch_tanh', tanhGelu],
  ['relu', (g, x) => g.elementwise('Relu', x)],
  ['silu', silu],
  ['swish', silu],
]);

/** @param key its key in config.json @throws PretrainedError */
export function activationOf(key: string, name: string): Activation {
  const activation = ACTIVATIONS.get(name);
  if (activation !== undefined) return activation;
  throw unsupported('config.json', key, name, `one of ${[...ACTIVATIONS.keys()].join(', ')}`);
}

/** What the blocks of a transformer have in common. */
export interface Sizes {
  readonly size: number;
  readonly heads: number;
  readonly layers: number;
  /** Width of the feed-forward network. */
  readonly inner: number;
  readonly epsilon: number;
  readonly activation: Activation;
}

type SizeKey = 'hidden_size' | 'num_attention_heads' | 'num_hidden_layers' | 'intermediate_size' | 'layer_norm_eps';

/** The sizes in a config.json that names them as BERT does. @throws PretrainedError */
export const sizesOf = (config: Record<SizeKey, number> & { readonly hidden_act: string }): Sizes => ({
  size: config.hidden_size,
  heads: config.num_attention_heads,
  layers: config.num_hidden_layers,
  inner: config.intermediate_size,
  epsilon: config.layer_norm_eps,
  activation: activationOf('hidden_act', config.hidden_act),
});

/** How a family arranges its blocks, and what it calls their modules. */
export interface BlockLayout {
  /** The list of blocks. */
  readonly list: string;
  /** Query, key, value and output. */
  readonly attention: readonly [string, string, string, string];
  readonly feedForward: readonly [string, string];
  /** For attention, and for the feed-forward network. */
  readonly norms: readonly [string, string];
  /** Normalizes the input of each branch, and not the sum after it. */
  readonly isPreNorm?: boolean;
  /** Vectors that scale the result of each branch. */
  readonly scales?: readonly [string, string];
  /** Default: true. */
  readonly hasQkvBias?: boolean;
}

/**
 * Adds all blocks of a transformer encoder.
 * @param embedded [batch, tokens, size]
 * @param tokens the mask that is added to the attention scores, or the number of tokens if there is no padding
 * @returns [batch * tokens, size]
 */
export function blocks(
  layers: Layers,
  sizes: Sizes,
  layout: BlockLayout,
  embedded: Value,
  tokens: Value | number,
): Value {
  const { g } = layers;
  const { size, heads, inner, epsilon, activation } = sizes;
  if (size % heads !== 0) throw malformed(`config.json has ${heads} attention heads, which do not divide ${size}`);
  const mask = typeof tokens === 'number' ? undefined : tokens;
  // It must not depend on `embedded`, which the later stages of a pipeline do not have.
  const headShape = [...(mask === undefined ? [-1, tokens] : [g.dim(mask, 0), -1]), heads, size / heads];

  const attention = (block: string, x: Value): Value => {
    const [query, key, value, output] = layout.attention;
    const project = (module: string, perm: readonly number[]): Value => {
      const y = layers.linear(`${block}.${module}`, x, size, size, { hasBias: layout.hasQkvBias ?? true });
      return g.transpose(g.reshape(y, headShape), perm);
    };
    const queries = g.mul(project(query, [0, 2, 1, 3]), 1 / Math.sqrt(size / heads));
    const scores = g.matMul(queries, project(key, [0, 2, 3, 1]));
    const mixed = g.matMul(g.softmax(mask === undefined ? scores : g.add(scores, mask)), project(value, [0, 2, 1, 3]));
    return layers.linear(`${block}.${output}`, g.reshape(g.transpose(mixed, [0, 2, 1, 3]), [-1, size]), size, size);
  };
  const feedForward = (block: string, x: Value): Value => {
    const [up, down] = layout.feedForward;
    const wide = activation(g, layers.linear(`${block}.${up}`, x, size, inner));
    return layers.linear(`${block}.${down}`, wide, inner, size);
  };

  let x = g.reshape(embedded, [-1, size]);
  for (let index = 0; index < sizes.layers; index++) {
    const block = `${layout.list}.${index}`;
    layers.blockInputs.push(x);
    for (const [at, branch] of [attention, feedForward].entries()) {
      const norm = (y: Value): Value => layers.layerNorm(`${block}.${layout.norms[at]}`, y, size, epsilon);
      const result = g.segment([x], () => branch(block, layout.isPreNorm ? norm(x) : x));
      const scale = layout.scales?.[at];
      const sum = g.add(x, scale === undefined ? result : g.mul(result, layers.weight(`${block}.${scale}`, [size])));
      x = layout.isPreNorm ? sum : norm(sum);
    }
  }
  return x;
}
