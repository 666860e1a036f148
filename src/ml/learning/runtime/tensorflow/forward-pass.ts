import type { Tensor, Variable } from '@tensorflow/tfjs-core';
import type { GraphLayer } from '../../model/graph-layer.ts';
import type { Backend } from './backend.ts';

/** What a layer computes with, besides its input. */
export interface Pass {
  readonly core: Backend['core'];
  readonly config: GraphLayer['config'];
  readonly weights: Readonly<Record<string, Variable>>;
  readonly isTraining: boolean;
  /** [batch, steps, 1]: 0 for the steps to skip, else 1. */
  readonly mask: Tensor | undefined;
  /** Applies the activation that this argument names. */
  activate(x: Tensor, argument?: string): Tensor;
  /** Random factors of 0 and 1 / (1 - rate). */
  dropoutMask(shape: number[], rate: number): Tensor;
}
export type Forward = (x: Tensor, pass: Pass) => Tensor;
