import { allFinite } from '../../../../../lib/codec/index.ts';
import {
  applyScaling,
  BadInputError,
  type Dataset,
  featuresOf,
  type Instance,
  overflowMessage,
} from '../../../../data/index.ts';
import { TrainingDivergedError } from '../../../errors.ts';
import type { ModelInit } from '../../../types.ts';
import { divergedMessage } from '../../diverged-message.ts';
import type { EngineRows } from '../../engine-rows.ts';
import type { Evaluator } from '../../evaluator.ts';

/** The model in training that answers. */
export interface PredictionContext {
  readonly model: ModelInit;
  readonly table: Dataset;
  readonly rows: Pick<EngineRows, 'scaling' | 'vocabulary'>;
  readonly evaluator: Evaluator;
  readonly weights: Float32Array;
  readonly age: number;
  readonly referenceLoss: () => number;
}

/** @throws BadInputError if an instance is wrong or overflows; TrainingDivergedError if the model's own data overflow too */
export function predictionsOf(instances: readonly Instance[], context: PredictionContext): number[][] {
  const { model, table, rows, evaluator, weights, age, referenceLoss } = context;
  const { columns, schema } = table;
  const shape = { model: model.name, columns, vocabulary: rows.vocabulary, schema };
  const features = featuresOf(instances, shape);
  applyScaling(features, rows.scaling);
  return evaluator.predict(weights, features, instances.length).map((prediction, i) => {
    // The features are checked too, since an activation can turn infinity into a finite number.
    if (!allFinite(features.subarray(i * columns, (i + 1) * columns)))
      throw new BadInputError(overflowMessage(i, shape));
    if (prediction !== undefined) return prediction;
    if (Number.isFinite(referenceLoss())) throw new BadInputError(overflowMessage(i, shape));
    throw new TrainingDivergedError(divergedMessage(model, age));
  });
}
