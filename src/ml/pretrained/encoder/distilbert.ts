import { z } from 'zod';
import type { Checkpoint } from '../checkpoint/index.ts';
import { activationOf, type BlockLayout, blocks } from './block.ts';
import type { TextNetwork } from './family.ts';
import { layerCount, size } from './settings.ts';

const schema = z.object({
  vocab_size: size(30_522),
  dim: size(768),
  n_layers: layerCount(6),
  n_heads: size(12),
  hidden_dim: size(3072),
  activation: z.string().default('gelu'),
  max_position_embeddings: size(512),
});

const LAYOUT: BlockLayout = {
  list: 'transformer.layer',
  attention: ['attention.q_lin', 'attention.k_lin', 'attention.v_lin', 'attention.out_lin'],
  feedForward: ['ffn.lin1', 'ffn.lin2'],
  norms: ['sa_layer_norm', 'output_layer_norm'],
};

/** DistilBERT (Sanh et al., 2019). Sinusoidal position embeddings are stored like learned ones. */
export function distilbert(checkpoint: Checkpoint): TextNetwork {
  const config = checkpoint.config(schema);
  const { dim: size, vocab_size: vocabulary, max_position_embeddings: maxTokens } = config;
  const sizes = {
    size,
    heads: config.n_heads,
    layers: config.n_layers,
    inner: config.hidden_dim,
    epsilon: 1e-12,
    activation: activationOf('activation', config.activation),
  };
  return {
    modality: 'text',
    prefix: 'distilbert',
    defaultTargets: ['q_lin', 'v_lin'],
    sizes,
    vocabulary,
    maxTokens,
    positionsOf: (ids) => ids.map((_, at) => at),
    encode(layers, { ids, positions, mask }) {
      const { g } = layers;
      const table = (name: string, rows: number) => layers.weight(`embeddings.${name}_embeddings.weight`, [rows, size]);
      const sum = g.add(g.gather(table('word', vocabulary), ids), g.gather(table('position', maxTokens), positions));
      return blocks(layers, sizes, LAYOUT, layers.layerNorm('embeddings.LayerNorm', sum, size, sizes.epsilon), mask);
    },
    classify(layers, pool, labels) {
      const pooled = layers.g.elementwise('Relu', layers.linear('pre_classifier', pool('cls'), size, size));
      return layers.linear('classifier', pooled, size, labels);
    },
  };
}
