/**
 * Inference: computes predictions, embeddings and completions in worker threads. It knows nothing of HTTP or versions.
 * `layers/` runs models that are built from layers. For pretrained ones, `engines/` implements the Engine of types.ts, `pretrained/` is
 * the worker, `runners/` computes in it, and `scheduler/` decides in which order. `stages/` has this validator's part of a pipeline.
 * `grammar/` enforces schemas and tool calls. `vllm/` drives a vLLM sidecar.
 */

export { localEngine } from './engines/local.ts';
export { pipelineEngine } from './engines/pipeline.ts';
export { VllmEngine } from './engines/vllm.ts';
export { BaseUnusableError, InferenceUnavailableError, NoMemoryError, OverloadedError } from './errors.ts';
export { ModelCache, type ModelCacheOptions, type Predictor } from './layers/model-cache.ts';
export { PretrainedCache } from './pretrained/cache.ts';
export type { StageAnswer, StageUse } from './stages/protocol.ts';
export { StageThread, type StageThreadOptions } from './stages/stage-thread.ts';
export type {
  BaseInfo,
  BaseUse,
  CompletionPiece,
  CompletionRequest,
  Engine,
  PretrainedPredictor,
  PromptRequest,
  QueueState,
  RawInput,
  Repeatable,
  TrainedWeights,
} from './types.ts';
export { weightsOf } from './vllm/launch.ts';
export { Sidecar, type SidecarOptions } from './vllm/sidecar.ts';
