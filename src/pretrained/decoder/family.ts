import { z } from 'zod';
import type { Tensor, Value } from '../../graph/index.ts';
import type { Layers, LayersOptions } from '../checkpoint/layers.ts';
import { malformed, PretrainedError } from '../errors.ts';
import type { Attention, Heads, Sliding } from './attention.ts';

/** A graph under construction for some tokens of one or more sequences. */
export interface Pass {
  readonly layers: Layers;
  readonly attention: Pick<Attention, 'attend' | 'outputs'>;
}

/** A family with the settings of one checkpoint. Hidden states are [batch * tokens, hiddenSize]. */
export interface Architecture extends Pick<LayersOptions, 'spellings' | 'defaultTargets'> {
  readonly contextLength: number;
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

/** A size in config.json. Sizes are compared with the tensors later. */
export const size = z
  .int()
  .min(1)
  .max(2 ** 24);

/** Refuses a setting of config.json, unless it is absent or has one of the values that are implemented. */
export function requireSetting(name: string, value: unknown, implemented: readonly unknown[]): void {
  if (value === undefined || value === null || implemented.includes(value)) return;
  const wanted = implemented.length === 0 ? 'without it' : `in which it is ${implemented.join(' or ')}`;
  throw new PretrainedError(
    'PretrainedUnsupported',
    `config.json sets ${name} to ${JSON.stringify(value).slice(0, 80)}, which is not implemented. Use a model ${wanted}.`,
  );
}

/** @param names of both settings in config.json */
export function quotient(dividend: number, divisor: number, names: readonly [string, string]): number {
  if (dividend % divisor === 0) return dividend / divisor;
  throw malformed(`In config.json, ${names[0]} (${dividend}) is no multiple of ${names[1]} (${divisor})`);
}
