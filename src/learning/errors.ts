/** Why a dataset cannot be used. Part of the API: shown as the reason of a condition. */
export type DataReason =
  | 'DataUnreachable'
  | 'DataDigestMismatch'
  | 'DataChanged'
  | 'DataMalformed'
  | 'DataTruncated'
  | 'DataShapeMismatch'
  | 'DataFormatUnknown'
  | 'LabelOutOfRange'
  | 'DataTooLarge';

/** The data of a model cannot be used with its spec; `message` says why and what to do. */
export class DataError extends Error {
  override readonly name = 'DataError';
  readonly reason: DataReason;

  constructor(reason: DataReason, message: string, options?: ErrorOptions) {
    super(message, options);
    this.reason = reason;
  }
}

/** The architecture or learning settings of a model cannot be used; `message` says why and what to do. */
export class ModelError extends Error {
  override readonly name = 'ModelError';
  readonly reason = 'ModelInvalid';
}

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

/** The caller gave rows of the wrong shape or kind (HTTP 400, not 500). */
export class BadInputError extends Error {
  override readonly name = 'BadInputError';
  readonly reason = 'BadInput';
}

/** The training worker has crashed, was stopped as hung, or was closed. Create a new learner to continue. */
export class LearnerStoppedError extends Error {
  override readonly name = 'LearnerStoppedError';
  readonly reason = 'LearnerStopped';
}

/** There are checkpoints, but none of them can be used. */
export class CheckpointsUnusableError extends Error {
  override readonly name = 'CheckpointsUnusableError';
  readonly reason = 'CheckpointUnusable';
}
