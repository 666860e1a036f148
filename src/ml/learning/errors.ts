/** The loss, the weights or the outputs of a model are no longer finite; `message` says what to change. */
export class TrainingDivergedError extends Error {
  override readonly name = 'TrainingDivergedError';
  readonly reason = 'TrainingDiverged';
}

/** The chosen TensorFlow.js backend cannot be loaded or cannot train, or none at all. */
export class BackendUnavailableError extends Error {
  override readonly name = 'BackendUnavailableError';
  readonly reason = 'BackendUnavailable';
}

/** The training worker has crashed, was stopped as hung, or was closed. Create a new learner to continue. */
export class LearnerStoppedError extends Error {
  override readonly name = 'LearnerStoppedError';
  readonly reason = 'LearnerStopped';
}

/** The model must start again in another thread. Nothing is known to be wrong with it. */
export class LearnerMovedError extends LearnerStoppedError {}

/** The code of a Model has raised an error, has taken too long, or has returned what cannot be used. */
export class CodeFailedError extends Error {
  override readonly name = 'CodeFailedError';
  readonly reason = 'CodeFailed';
}

/** The process of the code that a learner has started with is no longer there. Create a new learner, which waits for the next. */
export class CodeGoneError extends Error {
  override readonly name = 'CodeGoneError';
}

/** There are checkpoints, but none of them can be used. */
export class CheckpointsUnusableError extends Error {
  override readonly name = 'CheckpointsUnusableError';
  readonly reason = 'CheckpointUnusable';
}
