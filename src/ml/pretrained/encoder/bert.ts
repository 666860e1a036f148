import { z } from 'zod';
import type { Checkpoint } from '../checkpoint/index.ts';
import { type BlockLayout, blocks, sizesOf } from './block.ts';
import type { TextNetwork } from './family.ts';
import { epsilon, layerCount, requireSettings, size } from './settings.ts';

export const bertSchema = z.looseObject({
  vocab_size: size(30_522),
  hidden_size: size(768),
  num_hidden_layers: layerCount(12),
  num_attention_heads: size(12),
  intermediate_size: size(3072),
  hidden_act: z.string().default('gelu'),
  max_position_embeddings: size(512),
  type_vocab_size: size(2),
  layer_norm_eps: epsilon(1e-12),
});

const LAYOUT: BlockLayout = {
  list: 'encoder.layer',
  attention: ['attention.self.query', 'attention.self.key', 'attention.self.value', 'attention.output.dense'],
  feedForward: ['intermediate.dense', 'output.dense'],
  norms: ['attention.output.LayerNorm', 'output.LayerNorm'],
};

/** BERT (Devlin et al., 2018). */
export function bert(checkpoint: Checkpoint): TextNetwork {
  const config = checkpoint.config(bertSchema);
  requireSettings('config.json', config, {
    position_embedding_type: 'absolute',
    is_decoder: false,
    add_cross_attention: false,
  });
  const { hidden_size: size, vocab_size: vocabulary, max_position_embeddings: maxTokens } = config;
  const sizes = sizesOf(config);
  return {
    modality: 'text',
    prefix: 'bert',
    defaultTargets: ['query', 'value'],
    sizes,
    vocabulary,
    maxTokens,
    hasTokenTypes: config.type_vocab_size > 1,
    positionsOf: (ids) => ids.map((_, at) => at),
    encode(layers, { ids, types, positions, mask }) {
      const { g } = layers;
      const table = (name: string, rows: number) => layers.weight(`embeddings.${name}_embeddings.weight`, [rows, size]);
      const words = g.add(
        g.gather(table('word', vocabulary), ids),
        g.gather(table('token_type', config.type_vocab_size), types),
      );
      const sum = g.add(words, g.gather(table('position', maxTokens), positions));
      return blocks(layers, sizes, LAYOUT, layers.layerNorm('embeddings.LayerNorm', sum, size, sizes.epsilon), mask);
    },
    classify(layers, pool, labels) {
      const pooled = layers.g.elementwise('Tanh', layers.linear('pooler.dense', pool('cls'), size, size));
      return layers.linear('classifier', pooled, size, labels);
    },
  };
}
