import { DEFAULT_OPTIMIZER, isTraining, ModelSpec } from '../../api/index.ts';
import { deepEqual } from '../../base/index.ts';

/** The learning rate that the API server fills in if `optimizer` has other fields. It suits only plain SGD on classes. */
const FILLED_IN_RATE = '0.3';

/** Settings that are valid, but probably not what the user meant. */
export const specWarnings = (spec: ModelSpec): readonly string[] =>
  isTraining(spec) ? rateWarnings(spec) : unusedSettings(spec);

/** These fields have defaults, so the API server cannot refuse them. */
function unusedSettings({ learning, versions, shards }: ModelSpec): readonly string[] {
  const { shape } = ModelSpec;
  const isDefault = {
    learning: deepEqual(learning, shape.learning.parse(undefined)),
    versions: deepEqual(versions, shape.versions.parse(undefined)),
    'shards.chunkBytes': shards.chunkBytes === shape.shards.parse(undefined).chunkBytes,
  };
  return Object.entries(isDefault).flatMap(([field, is]) =>
    is ? [] : `${field} has no effect, since a Model without data is not trained: remove it.`,
  );
}

function rateWarnings({ task, architecture, learning }: ModelSpec): readonly string[] {
  // LoRA has a default rate of its own.
  if (architecture.pretrained?.lora !== undefined) return [];
  const { name, learningRate, momentum = '0' } = learning.optimizer;
  const isPlain = name === 'sgd' && Number(momentum) === 0;
  const isSuitable = isPlain && task !== 'regression';
  // Pretrained models do not use the rate that is filled in.
  const hasOwnRate = architecture.preset === 'pegasos' || architecture.pretrained !== undefined;
  if (learningRate !== FILLED_IN_RATE || isSuitable || hasOwnRate) return [];
  const [method, usual] =
    name === 'adam' ? ['Adam', '0.001'] : [isPlain ? 'regression' : 'momentum', DEFAULT_OPTIMIZER.learningRate];
  return [
    `learning.optimizer.learningRate is "${FILLED_IN_RATE}", its default if other fields of optimizer are set. That is high for ` +
      `${method}: set it to "${usual}", or to "${FILLED_IN_RATE}0" to keep it without this warning.`,
  ];
}
