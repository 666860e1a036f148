import type { PartitionSlot } from '../../../data/index.ts';
import type { Way } from '../../exchange/strategy.ts';
import type {
  Evaluation,
  MergeOutcome,
  Sender,
  Snapshot,
  TrainingSlot,
  Updated,
  ValidatedSnapshot,
} from '../../types.ts';
import { operation, timed } from './operation.ts';

/** What every model in training can do: train, merge, evaluate, and save and restore its weights. */
export const coreOperations = {
  /**
   * Trains `localSteps` mini-batches on this validator's part of the data, unless the strategy has nothing to train now. The age
   * grows by `localSteps`; the loss is their mean. If it rejects with TrainingDivergedError, weights and age are as before.
   * @param leased with `learning.privacy`, the most steps to take instead. With `code`, 1 trains a round and 0 settles it. Default: none
   */
  update: operation<(leased?: number) => Updated>({ isRefusedWhenTooBusy: true }),
  /** Trains on another part of the rows, for example after the fleet has grown. Weights and age do not change. */
  repartition: operation<(partition: TrainingSlot) => void>(),

  /** The strategy's compressed message in this direction (default: to an equal peer); undefined if it has nothing to send. */
  message: operation<(way?: Way) => Uint8Array | undefined>(),
  /**
   * Checks and merges a message of the given sender (default: an equal peer). Never rejects because of its content. The bytes are moved to
   * the thread: they cannot be used afterwards. The same holds for the weights that `load`, `score`, `validate` and `evaluate` are given.
   */
  merge: operation<(bytes: Uint8Array, sender?: Sender) => MergeOutcome>({ movesFirstArgument: true }),

  /** Metrics of other weights, or of the local ones, on the test rows, and how long they took the thread. */
  evaluate: timed(
    operation<(snapshot?: Snapshot) => Evaluation>({
      movesFirstArgument: true,
      isRefusedWhenTooBusy: true,
      keepsWeights: true,
    }),
  ),
  /** Loss of other weights, or of the local ones, on the validation rows or on a part of them; undefined if no rows are held out for validation. */
  validate: operation<(snapshot?: Snapshot, part?: PartitionSlot) => number | undefined>({
    movesFirstArgument: true,
    keepsWeights: true,
  }),
  /**
   * The factor for the last two tensors of other weights that calibrates them on the validation rows; undefined for a model that is not
   * calibrated. @param sites how many will average their factors
   */
  fitScale: operation<(snapshot: Snapshot, sites: number) => number | undefined>({
    movesFirstArgument: true,
    keepsWeights: true,
  }),
  /** The loss of other weights on some validation rows, with a fitted bias for each class; undefined without class scores. */
  judge: operation<(snapshot: Snapshot) => readonly number[] | undefined>({
    movesFirstArgument: true,
    keepsWeights: true,
  }),
  /** Loss and accuracy of other weights, or of the local ones, on the reference set. The local model does not change. */
  score: operation<(snapshot?: Snapshot) => Evaluation>({ movesFirstArgument: true, keepsWeights: true }),

  /** The loss of an untrained model, to compare that of `score` with. NaN if the code tells none. */
  untrainedLoss: operation<() => number>({ keepsWeights: true }),
  /** With `learning.secureSum`, gives the optimizer its first state again. That of code is out of reach. */
  renewOptimizer: operation<() => void>({ keepsWeights: true }),

  /** A copy of the local weights, and their age. */
  snapshot: operation<() => Snapshot>({ keepsWeights: true }),
  /** A copy of the weights as the last update has left them, as little-endian numbers. Code gives them only once. */
  trainedWeights: operation<() => Uint8Array>({ keepsWeights: true }),
  /** The local weights with the lowest validation loss since the start, if it is below `limit`. */
  best: operation<(limit: number) => ValidatedSnapshot | undefined>({ keepsWeights: true }),
  /** Loads the weights and age of `snapshot`; rejects with ModelError if it belongs to another model. */
  load: operation<(snapshot: Snapshot) => void>({ movesFirstArgument: true }),
};
