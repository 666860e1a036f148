import type { ExpectedErrors } from '../../lib/threads/index.ts';
import { BadInputError, DataError, ModelError } from '../data/errors.ts';
import { PretrainedError } from '../pretrained/errors.ts';
import {
  BackendUnavailableError,
  CodeFailedError,
  CodeGoneError,
  LearnerStoppedError,
  TrainingDivergedError,
} from './errors.ts';

/** What a thread throws that reads data, trains a model or predicts with it. */
export const LEARNING_ERRORS: ExpectedErrors = {
  classes: {
    BackendUnavailableError,
    BadInputError,
    CodeFailedError,
    CodeGoneError,
    DataError,
    // The code of a disk's error tells of a full volume.
    Error,
    LearnerStoppedError,
    ModelError,
    PretrainedError,
    RangeError,
    TrainingDivergedError,
  },
  translate: ({ name, message }) =>
    name === 'DamagedChunkError' ? new PretrainedError('PretrainedLoadFailed', message) : undefined,
};
