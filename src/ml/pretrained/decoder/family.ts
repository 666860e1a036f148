import type { Tensor, Value } from '../../graph/index.ts';
import type { Layers, LayersOptions } from '../checkpoint/layers.ts';
import type { Attention, Heads, Sliding } from './attention.ts';

/** A graph under construction for some tokens of one or more sequences. */
export interface Pass {
  readonly layers: Layers;
  readonly attention: Pick<Attention, 'attend' | 'outputs'>;
}

/** A family with the settings of one checkpoint. Hidden states are [batch * tokens, hiddenSize]. */
export interface Architecture extends Pick<LayersOptions, 'spellings' | 'defaultTargets'> {
  readonly contextLength: number;
  /** Whether a longer context would change the rotations of all positions. */
  readonly hasLongRope?: boolean;
  readonly vocabulary: number;
  readonly hiddenSize: number;
  readonly layers: number;
  readonly heads: Heads;
  /** The inverse frequencies of rotary position embeddings, if it has those. */
  readonly frequencies?: readonly number[];
  readonly sliding?: Sliding | undefined;
  /** @param tokens [batch * tokens], as are `positions` */
  embed(layers: Layers, tokens: Value, positions: Value): Value;
  block(pass: Pass, index: number, hidden: Value): Value;
  /** The normalization after the last block. */
  normalize(layers: Layers, hidden: Value): Value;
  head(layers: Layers, hidden: Value): Value;
  /** The name of a tensor that this block has. */
  tensorOfBlock(index: number): string;
}

export type Feeds = Readonly<Record<string, Tensor<Float32Array | Int32Array>>>;
