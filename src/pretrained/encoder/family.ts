import type { Tokenization } from '../../base/index.ts';
import type { Value } from '../../graph/index.ts';
import type { Checkpoint } from '../checkpoint/index.ts';
import type { Layers } from '../checkpoint/layers.ts';
import type { Sizes } from './block.ts';
import type { Pool, PoolingMode } from './pooling.ts';
import type { EncoderInput, EncoderModel, PreparedInput } from './types.ts';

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

/** A padded batch of texts in a graph. */
export interface Tokens {
  /** [batch, tokens] */
  readonly ids: Value;
  readonly positions: Value;
  /** [batch, 1, 1, tokens]: 0 for a token, and far below 0 for padding. */
  readonly mask: Value;
}

export interface TextNetwork extends Network {
  readonly modality: 'text';
  readonly vocabulary: number;
  readonly maxTokens: number;
  positionsOf(ids: Int32Array): Int32Array;
  /** The last hidden state, [batch * tokens, size]. */
  encode(layers: Layers, tokens: Tokens): Value;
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
export interface Input extends Pick<EncoderModel, 'maxTokens' | 'feeds'> {
  readonly pooling: PoolingMode;
  readonly isNormalized: boolean;
  prepare(input: EncoderInput, tokenization: Tokenization): Promise<PreparedInput>;
  /** Adds the inputs and the network to a graph. */
  encode(layers: Layers): Pool;
}
