import { z } from 'zod';
import type { Checkpoint } from '../checkpoint/index.ts';
import { bert } from './bert.ts';
import type { TextNetwork } from './family.ts';

const schema = z.object({ pad_token_id: z.int().min(0).default(1) });

/** RoBERTa (Liu et al., 2019) and XLM-RoBERTa: BERT with other positions and another classifier. */
export function roberta(checkpoint: Checkpoint): TextNetwork {
  const { pad_token_id: padding } = checkpoint.config(schema);
  const network = bert(checkpoint);
  return {
    ...network,
    ...likeRoberta(network.sizes.size, network.maxTokens, padding),
    prefix: 'roberta',
    hasTokenTypes: false,
  };
}

/** The positions and the classifier of RoBERTa. @param padding the id of that token */
export function likeRoberta(
  size: number,
  positionCount: number,
  padding: number,
): Pick<TextNetwork, 'maxTokens' | 'positionsOf' | 'classify'> {
  return {
    maxTokens: positionCount - padding - 1,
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
