import type { WireError } from '../../../lib/threads/index.ts';
import type { BackendName, ModelDescription, NamedTensor } from '../../learning/index.ts';

/** `workerData` of the inference worker. */
export interface InferenceWorkerOptions {
  readonly backend: BackendName | undefined;
}

/** Weights, and what they mean. */
export interface Weights {
  /** Name of the Model, for messages. */
  readonly name: string;
  readonly description: ModelDescription;
  /** They are moved to the worker, and cannot be used afterwards. */
  readonly tensors: readonly NamedTensor[];
  /** Whether all predictions are exact. Otherwise the first exact one makes a second copy of the weights. */
  readonly isExact?: boolean;
}

/** The worker gets a list of requests, and answers with one result for each, in the same order. `id` names loaded weights. */
export type InferenceRequest =
  | ({ readonly kind: 'load'; readonly id: number } & Weights)
  | { readonly kind: 'unload'; readonly id: number }
  | { readonly kind: 'predict'; readonly id: number; readonly features: Float32Array; readonly isExact?: boolean };

export interface InferenceResult {
  /** For `predict`. Undefined for a row that overflows. */
  readonly predictions?: readonly (number[] | undefined)[];
  readonly error?: WireError;
}
