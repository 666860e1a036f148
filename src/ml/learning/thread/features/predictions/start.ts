import { BadInputError } from '../../../../data/index.ts';
import type { FeatureContext } from '../../built-in-model.ts';
import type { ExtensionFor } from '../../core/feature.ts';
import type { predictionOperations } from './operations.ts';
import { predictionsOf } from './predictions.ts';

export function startPredictions({ model }: FeatureContext): ExtensionFor<typeof predictionOperations> {
  const { init, tables, rows, evaluator } = model;
  return {
    handlers: (core) => ({
      predict(instances) {
        if (!rows.areInput)
          throw new BadInputError(`Model ${init.name} answers with certified versions only. Ask for one of them.`);
        return predictionsOf(instances, {
          model: init,
          table: tables.shared,
          rows,
          evaluator,
          weights: core.weightsOf(),
          age: core.age,
          referenceLoss: () => core.score().loss,
        });
      },
      validationRow: rows.validationRow,
    }),
  };
}
