/**
 * Learning: data sets, models, the training worker, and merging, compression and strategies of gossip learning.
 * It does not use the network: messages are bytes, and files are fetched by a function that is passed in. It imports the rooms
 * api, codec and disk. Other rooms import only this file. TensorFlow.js is used only in the worker.
 */

export {
  BackendUnavailableError,
  CheckpointsUnusableError,
  LearnerStoppedError,
  TrainingDivergedError,
} from './errors.ts';
export { type Pace, STEADY, TokenAccount } from './exchange/pace.ts';
export type { Routing, RoutingOptions, View } from './exchange/routing.ts';
export { createRouting } from './exchange/strategies.ts';
export type { Way } from './exchange/strategy.ts';
export { type LayersModelParts, layersModelOf } from './model/layers-model.ts';
export { loadStart, type StartContext } from './model/start-files.ts';
export type { LearnableModelSpec } from './spec.ts';
export { taskOf } from './task/tasks.ts';
export type {
  BackendName,
  BlendTerms,
  Evaluation,
  Learner,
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
} from './types.ts';
export { type CheckpointOptions, CheckpointStore } from './worker/checkpoint.ts';
export { freeSnapshot } from './worker/free-memory.ts';
export { createLearner } from './worker/learner.ts';
