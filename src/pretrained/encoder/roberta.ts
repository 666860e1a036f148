import { z } from 'zod';
import type { Checkpoint } from '../checkpoint/index.ts';
import { bert } from './bert.ts';
import type { TextNetwork } from './family.ts';

const schema = z.object({ pad_token_id: z.int().min(0).default(1) });

/** RoBERTa (Liu et al., 2019) and XLM-RoBERTa: BERT with other positions and another classifier. */
export function roberta(checkpoint: Checkpoint): TextNetwork {
  const { pad_token_id: padding } = checkpoint.config(schema);
  const network = bert(checkpoint);
  const { size } = network.sizes;
  return {
    ...network,
    prefix: 'roberta',
    maxTokens: network.maxTokens - padding - 1,
    // Positions start after the id of the padding token, and skip that token.
    positionsOf(ids) {
      let position = padding;
      return ids.map((id) => (id === padding ? padding : ++position));
    },
    classify(layers, pool, labels) {
      const pooled = layers.g.elementwise('Tanh', layers.linear('classifier.dense', pool('cls'), size, size));
      return layers.linear('classifier.out_proj', pooled, size, labels);
    },
  };
}
