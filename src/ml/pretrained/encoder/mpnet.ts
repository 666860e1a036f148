import type { Checkpoint } from '../checkpoint/index.ts';
import { bertSchema } from './bert.ts';
import { type BlockLayout, blocks, sizesOf } from './block.ts';
import { byDistance, type TextNetwork } from './family.ts';
import { likeRoberta } from './roberta.ts';
import { requireSettings, size } from './settings.ts';

const LAYOUT: BlockLayout = {
  list: 'encoder.layer',
  attention: ['attention.attn.q', 'attention.attn.k', 'attention.attn.v', 'attention.attn.o'],
  feedForward: ['intermediate.dense', 'output.dense'],
  norms: ['attention.LayerNorm', 'output.LayerNorm'],
};

/** transformers uses this id, whatever config.json says. */
const PADDING = 1;
/** The shortest distance in each bucket of one direction. From 8 on, they grow by a factor of √2. */
const BUCKET_STARTS = [0, 1, 2, 3, 4, 5, 6, 7, 8, 12, 16, 23, 32, 46, 64, 91];
const BUCKETS = 2 * BUCKET_STARTS.length;

const bucketOf = (distance: number): number =>
  BUCKET_STARTS.findLastIndex((start) => start <= Math.abs(distance)) + (distance > 0 ? BUCKET_STARTS.length : 0);

/** MPNet (Song et al., 2020): RoBERTa without token types, and with a learned bias of attention for each distance. */
export function mpnet(checkpoint: Checkpoint): TextNetwork {
  const config = checkpoint.config(bertSchema.extend({ vocab_size: size(30_527) }));
  requireSettings('config.json', config, { relative_attention_num_buckets: BUCKETS });
  const { hidden_size: width, vocab_size: vocabulary, max_position_embeddings: positionCount } = config;
  const sizes = sizesOf(config);
  return {
    ...likeRoberta(width, positionCount, PADDING),
    modality: 'text',
    prefix: 'mpnet',
    defaultTargets: ['q', 'v'],
    sizes,
    vocabulary,
    feeds: (_batch, tokens) => ({ buckets: byDistance(Int32Array, tokens, bucketOf) }),
    encode(layers, { ids, positions, mask }) {
      const { g } = layers;
      const table = (name: string, rows: number) =>
        layers.weight(`embeddings.${name}_embeddings.weight`, [rows, width]);
      const sum = g.add(
        g.gather(table('word', vocabulary), ids),
        g.gather(table('position', positionCount), positions),
      );
      const embedded = layers.layerNorm('embeddings.LayerNorm', sum, width, sizes.epsilon);
      const shape = [BUCKETS, sizes.heads];
      // Reshaping keeps the table in memory. Rows of a weight would be read from its file, once for each pair of tokens.
      const biases = g.reshape(layers.weight('encoder.relative_attention_bias.weight', shape), shape);
      const bias = g.transpose(g.gather(biases, g.input('buckets', 'int32', ['tokens', 'tokens'])), [2, 0, 1]);
      return blocks(layers, sizes, LAYOUT, embedded, g.add(mask, bias));
    },
  };
}
