import type { Instance } from '../../../../data/index.ts';
import { operation } from '../../core/operation.ts';

/** Answers with the weights in training, and rows to ask a model with. */
export const predictionOperations = {
  /**
   * Class probabilities, or one quantity, for each row as in the data file. Rejects with BadInputError, or with TrainingDivergedError if the
   * model is at fault.
   */
  predict: operation<(instances: readonly Instance[]) => number[][]>({ keepsWeights: true }),
  /**
   * The unscaled features of a validation row; undefined if there is none, if the validator has private rows, and for a pretrained model.
   * @param at 0..1
   */
  validationRow: operation<(at: number) => Float32Array | undefined>({ keepsWeights: true }),
};
