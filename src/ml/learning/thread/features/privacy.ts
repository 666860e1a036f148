import { concat, DataError, type Scaling, type Tables } from '../../../data/index.ts';
import { DpSgd } from '../../privacy/dp-sgd.ts';
import { wholeRows } from '../../privacy/whole-rows.ts';
import type { FeatureContext } from '../built-in-model.ts';
import type { Hooks } from '../core/hooks.ts';
import type { StepPolicy } from '../core/trainable.ts';
import { type StepContext, takeSteps } from '../step-policy.ts';

/** With `learning.privacy`, replaces the steps of the model with private ones. */
export function startPrivacy({ model }: FeatureContext): Hooks {
  const { own, scaling } = model.rows;
  const steps = privateSteps(model.stepContext, { ...model.tables, ...(own && { own }) }, scaling);
  return steps === undefined ? {} : { steps: () => steps };
}

/**
 * DP-SGD on the validator's own rows, for as many steps as are leased; undefined without `learning.privacy`.
 * @throws DataError if one private row could change how others are encoded; RangeError if the spec was not validated
 */
function privateSteps(context: StepContext, { shared, own }: Tables, scaling: Scaling): StepPolicy | undefined {
  const { privacy, batchSize: mostRows } = context.model.spec.learning;
  const { clipping: trainer, layout } = context.compiled;
  if (privacy === undefined) return undefined;
  if (trainer === undefined || own === undefined) throw new RangeError('This model cannot use learning.privacy.');
  const isFitted = own.schema?.columns.some(
    ({ kind, fill, origin }) => kind !== 'number' || (fill ?? origin) !== undefined,
  );
  if (shared.schema === undefined && (isFitted === true || own.schema?.classes !== undefined)) {
    throw new DataError(
      'DataShapeMismatch',
      concat(
        "With learning.privacy, categories, classes and fill values must not be inferred from the validator's own data. ",
        'Make data.source a table with the same columns, or set data.schema.',
      ),
    );
  }
  const batchSize = trainer.isRowByRow ? 1 : mostRows;
  const dpSgd = new DpSgd({ privacy, trainer, size: layout.size, batchSize, rows: wholeRows(own, scaling) });
  const step = (age: number): number => {
    dpSgd.step(age);
    return 0;
  };
  let steps = 0;
  return {
    train: (weights, age) => takeSteps(context, steps, step)(weights, age),
    update(run, leased) {
      steps = leased;
      return { ...run(), loss: Number.NaN, isLeased: true };
    },
  };
}
