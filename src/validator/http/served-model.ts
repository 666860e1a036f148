import type { DataProgress } from '../../data/index.ts';
import type { ModelTask } from '../learn/model-task.ts';
import type { ServedModel } from './predictions.ts';

/** The HTTP server's view of a model task. */
export function served({ model, learner, progress: { problem, age, data } }: ModelTask): ServedModel {
  const loading =
    problem === undefined ? `The model is being loaded${progressSuffix(data)}. Try again later.` : problem.message;
  return {
    name: model.name,
    age,
    ...(learner === undefined ? { unavailable: loading } : {}),
    shape: learner?.input?.shape,
    hasColumns: (learner?.input?.schema?.columns.length ?? 0) > 0,
    classes: learner?.input?.schema?.classes,
    predict: async (instances) => (await learner?.predict(instances)) ?? [],
  };
}

function progressSuffix(data: DataProgress | undefined): string {
  if (data?.bytes === undefined || data.of === undefined || data.of === 0) return '';
  return `: ${Math.floor((100 * data.bytes) / data.of)} % of ${data.file}`;
}
