import { isTabular } from '../../../api/index.ts';
import {
  classNames,
  concat,
  DataError,
  type Dataset,
  type Labels,
  labelsAt,
  ModelError,
  type Rows,
  robustTargetScaling,
  type SafeText,
  safe,
} from '../../data/index.ts';
import type { LearnableModelSpec } from '../spec.ts';
import { classWeightsOf } from '../task/class-weights.ts';
import { targetScalingOf } from '../task/regression.ts';
import type { Task } from '../task/task.ts';
import { taskOf } from '../task/tasks.ts';
import type { TargetScaling } from '../types.ts';

/**
 * The task of a model, with the target scaling or class weights that follow from its labels. They are computed from the shared rows that
 * are not test rows, so all validators get the same result. With `data.probe: own`, balanced class weights differ between validators.
 * @param given the scaling of another learner of the same model
 * @param vetted the scaling of these labels, if they are not public
 * @throws ModelError if the spec does not fit the classes of the data
 */
export function fitTask(
  spec: LearnableModelSpec,
  table: Dataset,
  rows: Rows,
  given?: TargetScaling,
  vetted?: TargetScaling,
): Task {
  const { task, architecture, learning } = spec;
  const { classes, schema } = table;
  const labels = () => labelsAt(table.labels, rows);
  if (task === 'regression') {
    const target = spec.data.schema?.target;
    const declared = target && { offset: Number(target.offset), factor: Number(target.factor) };
    if (declared?.factor === 0)
      throw new ModelError('data.schema.target.factor is 0. Set it to 1 / standard deviation of the labels.');
    const scalingOf = isTabular(spec) ? robustTargetScaling : targetScalingOf;
    const { offset, factor } = given ?? declared ?? vetted ?? scalingOf(labels());
    const nonNegative = spec.data.columnEncoding === 'extended' && isNonNegative(spec, labels(), given);
    return taskOf({
      task,
      architecture,
      classes,
      targetScaling: { offset, factor, ...(nonNegative && { nonNegative }) },
    });
  }
  if (learning.target?.metric === 'auc' && classes !== 2) {
    throw new ModelError(
      `learning.target.metric auc needs two classes, but the data have ${classes}. Use balancedAccuracy or f1.`,
    );
  }
  if (learning.classWeights === undefined) return taskOf({ architecture, classes });
  const names = classNames(schema?.classes, classes);
  return taskOf({ architecture, classes, classWeights: classWeightsOf(learning.classWeights, names, labels()) });
}

/** Whether predictions are clipped at 0. A restored version keeps its way, unless negative labels could not be learned with it. */
function isNonNegative({ data }: LearnableModelSpec, labels: Labels, given: TargetScaling | undefined): boolean {
  const target = data.schema?.target;
  if (target?.nonNegative !== undefined) return target.nonNegative;
  const hasNegative = labels.some((label) => label < 0);
  if (target === undefined) return !hasNegative && (given === undefined || given.nonNegative === true);
  if (given?.nonNegative !== true) return false;
  if (!hasNegative) return true;
  // With a schema, the labels may be a validator's own, on which a version must not depend. Only a DataError is concealed from others.
  throw new DataError(
    'LabelOutOfRange',
    concat(
      'The model of architecture.from predicts no negative values, but the labels have some. ',
      'Set data.columnEncoding to extended and data.schema.target.nonNegative to false.',
    ),
  );
}

/** Says so if a restored version answers differently than before, because its labels have changed. */
export function targetNotes({ data }: LearnableModelSpec, task: Task, given?: TargetScaling): readonly SafeText[] {
  return data.schema === undefined && given?.nonNegative === true && task.output.scaling?.nonNegative !== true
    ? [
        safe`Some labels are negative now, so the model of architecture.from no longer answers 0 in place of negative values.`,
      ]
    : [];
}
