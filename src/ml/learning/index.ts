/**
 * Learning: tasks, models, the runtimes that compute them, the exchange of models between validators, and the training worker.
 * It does not use the network: messages are bytes, and files are fetched by a function that is passed in. Other modules import only
 * this file, and compute.ts in their worker threads. TensorFlow.js is loaded only in the worker.
 */

export type { ClaimedUpdate, Repeated } from './audit/types.ts';
export { checkSameTensors } from './code/same-tensors.ts';
export type { CodeEvaluated, RunEnd, TrainingCode } from './code-types.ts';
export { createLearner } from './create-learner.ts';
export {
  BackendUnavailableError,
  CheckpointsUnusableError,
  CodeFailedError,
  CodeGoneError,
  LearnerMovedError,
  LearnerStoppedError,
  TrainingDivergedError,
} from './errors.ts';
export { MAX_LEARN_BYTES } from './exchange/frame.ts';
export { OwnerTurns, type SeatView } from './exchange/owner-turns.ts';
export type { Routing, View } from './exchange/routing.ts';
export { type SendPolicy, STEADY, TokenAccount } from './exchange/send-policy.ts';
export { createRouting } from './exchange/strategies.ts';
export { checkTensors } from './export/complete-graph.ts';
export { kerasFile } from './export/keras.ts';
export { onnxFile } from './export/onnx.ts';
export { headFiles, peftFiles } from './export/peft.ts';
export type { EmbeddingKeeper, EmbeddingPart, EmbeddingPlan, EmbeddingWork } from './head/embedding-keeper.ts';
export { headOf } from './head/predict-with-head.ts';
export { convertWeights, needsConversion, takesOtherWidth } from './model/convert-weights.ts';
export { describeModel, descriptionOf, type ModelDescription } from './model/description.ts';
export { classNamesOf } from './model/earlier-places.ts';
export { graphOf } from './model/graph.ts';
export {
  type HeldWeights,
  holdWeights,
  isStored,
  type ReceivedWeights,
  receiveWeights,
  storedStream,
} from './model/held-weights.ts';
export { layersModelOf } from './model/layers-model.ts';
export { chunksOfFiles, MANIFEST_FILE, pulledField, weightFilesOf } from './model/pulled-files.ts';
export { sha256OfJson, specSha256Of, validationSha256Of } from './model/spec-digest.ts';
export { loadCodeStart, loadStart } from './model/start-files.ts';
export { vocabularyOf } from './model/topology.ts';
export { budgetOf, noiseOf } from './privacy/budget.ts';
export { isSameTraining, readTaskSetup } from './rounds/setup.ts';
export { isFiniteResult, maxStartBytesOf, rowsOfTask } from './rounds/task-format.ts';
export * from './rounds/types.ts';
export { startTaskThread, type TaskThread } from './runner/task-thread.ts';
export { reportedBackend, webGpuModeOf } from './runtime/gpu-state.ts';
export { describesPrivateRows, maxLossOf } from './spec.ts';
export { CONFIDENCE } from './task/bootstrap.ts';
export { lossesWithClassBias } from './task/class-bias.ts';
export { type Estimate, wilsonInterval } from './task/estimates.ts';
export { BY_ROW, type Resampling, resamplingAt, resamplingBy } from './task/resampling.ts';
export { CLASS_SCORE_NAMES, isError, SCORE_NAMES, type ScoreName } from './task/row-metrics.ts';
export { type Differences, differencesOf } from './task/score-differences.ts';
export { scoreWarnings } from './task/score-warnings.ts';
export { rowsAt, type ScoredRows } from './task/scored-rows.ts';
export { type ClassScores, type Scores, scoresOf } from './task/scores.ts';
export { checkData } from './thread/check-data.ts';
export { CheckpointStore } from './thread/checkpoint.ts';
export { repeatOffline } from './thread/features/audits/repeat-offline.ts';
export type { RoundHost } from './thread/features/workers/operations.ts';
export { freeSnapshot, freeStart } from './thread/free-memory.ts';
export { heldOutRows } from './thread/held-out-rows.ts';
export type { Learner } from './thread/learner.ts';
export { memoryOf } from './thread/protocol.ts';
export { TrainingThreads } from './thread/sharing.ts';
export { LEARNING_ERRORS } from './thread-errors.ts';
export type {
  AloneResult,
  BackendName,
  BaseModel,
  BlendTerms,
  Evaluation,
  LearnerInit,
  LearnerLog,
  LentRows,
  MergeOutcome,
  ModelInit,
  ModelInput,
  NamedTensor,
  Sender,
  Snapshot,
  StartModel,
  TargetScaling,
  TrainingBackend,
  TrainingSlot,
  Updated,
} from './types.ts';
