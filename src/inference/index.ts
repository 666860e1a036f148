/**
 * Inference: computes predictions, embeddings and completions in worker threads. It knows nothing of HTTP or versions.
 * `layers/` runs models that are built from layers, `pretrained/` transformers, and `stages/` this validator's part of a pipeline.
 */

export { BaseUnusableError, InferenceUnavailableError, OverloadedError } from './errors.ts';
export { ModelCache, type ModelCacheOptions, type Predictor } from './layers/model-cache.ts';
export { PretrainedCache, type PretrainedCacheOptions, type PretrainedPredictor } from './pretrained/cache.ts';
export type {
  BaseInfo,
  BaseUse,
  CompletionPiece,
  CompletionRequest,
  RawInput,
  TrainedWeights,
} from './pretrained/protocol.ts';
export type { StageAnswer, StageUse } from './stages/protocol.ts';
export { StageThread, type StageThreadOptions } from './stages/stage-thread.ts';
