import type { Tokenization } from '../../../lib/base/index.ts';
import type { Tensor, Value } from '../../graph/index.ts';
import type { Checkpoint } from '../checkpoint/index.ts';
import type { Layers } from '../checkpoint/layers.ts';
import type { Sizes } from './block.ts';
import type { Pool, PoolingMode } from './pooling.ts';
import type { EncoderInput, EncoderModel, Preparation } from './types.ts';

/** Reads the config.json of one `model_type`. @throws PretrainedError */
export type Family = (checkpoint: Checkpoint) => TextNetwork | ImageNetwork;

interface Network {
  readonly sizes: Sizes;
  /** Tensors have this prefix in a checkpoint that was saved with a head. */
  readonly prefix: string;
  /** The modules that LoRA adapts by default. */
  readonly defaultTargets: readonly string[];
  /** The name of a tensor in files, if transformers renames it when it loads them. */
  readonly storedName?: (name: string) => string;
  /** The logits of the family's classifier, [batch, labels]. */
  classify(layers: Layers, pool: Pool, labels: number): Value;
}

/** Added to a score. Softmax turns it into exactly 0. */
export const MASKED = -1e9;

/** A padded batch of texts in a graph. */
export interface Tokens {
  /** [batch, tokens] */
  readonly ids: Value;
  /** 1 in the second text of a pair, and otherwise 0. */
  readonly types: Value;
  readonly positions: Value;
  /** [batch, 1, 1, tokens]: 0 for a token, and far below 0 for padding. */
  readonly mask: Value;
}

export interface TextNetwork extends Network {
  readonly modality: 'text';
  readonly vocabulary: number;
  readonly maxTokens: number;
  /** Whether it tells the texts of a pair apart by the types of their tokens. */
  readonly hasTokenTypes?: boolean;
  positionsOf(ids: Int32Array): Int32Array;
  /** The inputs that `encode` declares itself, for a padded batch of this shape. */
  feeds?(batch: number, tokens: number): ReturnType<EncoderModel['feeds']>;
  /** The last hidden state, [batch * tokens, size]. */
  encode(layers: Layers, tokens: Tokens): Value;
}

/** A matrix of queries by keys, whose values depend only on how far the key comes after the query. */
export function byDistance<Data extends Float32Array | Int32Array>(
  Type: new (length: number) => Data,
  tokens: number,
  valueAt: (distance: number) => number,
): Tensor<Data> {
  const values = new Type(2 * tokens).map((_, at) => valueAt(at - tokens));
  const data = new Type(tokens * tokens);
  for (let query = 0; query < tokens; query++)
    data.set(values.subarray(tokens - query, 2 * tokens - query), query * tokens);
  return { shape: [tokens, tokens], data };
}

/** The number of patches on each side of an image. */
export interface Grid {
  readonly rows: number;
  readonly columns: number;
}

export interface ImageNetwork extends Network {
  readonly modality: 'image';
  /** Pixels on a side of a patch. */
  readonly patchSize: number;
  /**
   * The last hidden state, [batch * tokens, size]. The class token comes first.
   * @param patches [batch, patches, 3 * patchSize²]
   */
  encode(layers: Layers, patches: Value, grid: Grid): Value;
}

/** The part of an encoder that depends on its modality. */
export interface Input extends Pick<EncoderModel, 'maxTokens' | 'tokens' | 'feeds'> {
  readonly pooling: PoolingMode;
  readonly isNormalized: boolean;
  prepare(input: EncoderInput, tokenization: Tokenization): Promise<Preparation>;
  /** Adds the inputs and the network to a graph. */
  encode(layers: Layers): Pool;
}
