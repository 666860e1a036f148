import { ModelError } from '../../data/index.ts';
import type { TaskOutput } from '../task/task.ts';
import { taskOf } from '../task/tasks.ts';
import type { ModelInput, NamedTensor } from '../types.ts';
import type { ModelDescription } from './description.ts';
import type { LayerJson, Topology } from './layer-json.ts';
import { topologyOf } from './topology.ts';

const SCALING = 'input_scaling';

/** The parts of a model in the layers format of TensorFlow.js, which together give the same results as `predict`. */
export interface LayersModelParts {
  /** `modelTopology` of model.json. The first layer scales the input, the last one is a softmax or scales the predicted quantity. */
  readonly topology: Topology;
  /** Weights of the scaling layer, if columns are scaled differently. They are not part of a version. */
  readonly scaling: readonly NamedTensor[];
}

/**
 * Everything besides a version's weights that TensorFlow.js needs to give the same results as {@link Learner.predict}: it takes
 * unscaled features and returns class probabilities, or the quantity in the unit of the labels.
 * @throws ModelError if there are no layers, or if they are unknown
 */
export function layersModelOf(description: ModelDescription): LayersModelParts {
  const { architecture } = description;
  if (architecture.from !== undefined && architecture.layers === undefined) {
    throw new ModelError(
      'The layers of the model in architecture.from are unknown, because no validator reports them.',
    );
  }
  const { output } = taskOf(description);
  const { class_name, config } = topologyOf(architecture, description, output);
  const [first, ...rest] = config.layers;
  const { batch_input_shape, ...own } = first?.config ?? {};
  const front = scalingOf(description, { name: SCALING, batch_input_shape: batch_input_shape ?? null });
  const layers = [
    front.layer,
    ...(first === undefined ? [] : [{ ...first, config: own }]),
    ...rest,
    lastLayerOf(output),
  ];
  return { topology: { class_name, config: { ...config, layers } }, scaling: front.weights };
}

function lastLayerOf({ activation, scaling }: TaskOutput): LayerJson {
  if (scaling === undefined) return { class_name: 'Activation', config: { name: 'probabilities', activation } };
  return { class_name: 'Rescaling', config: { name: 'prediction', scale: 1 / scaling.factor, offset: scaling.offset } };
}

function scalingOf(
  { columns, scaling }: ModelInput,
  config: LayerJson['config'],
): { readonly layer: LayerJson; readonly weights: readonly NamedTensor[] } {
  if (scaling.offset === undefined) {
    return {
      layer: { class_name: 'Rescaling', config: { ...config, scale: scaling.factor, offset: 0 } },
      weights: [],
    };
  }
  // (x - offset) / sqrt(1 + 0) * factor
  const weight = (name: string, data: Float32Array): NamedTensor => ({
    name: `${SCALING}/${name}`,
    shape: [columns],
    data,
  });
  return {
    layer: { class_name: 'BatchNormalization', config: { ...config, epsilon: 0, center: false } },
    weights: [
      weight('gamma', Float32Array.from(scaling.factor)),
      weight('moving_mean', Float32Array.from(scaling.offset)),
      weight('moving_variance', new Float32Array(columns).fill(1)),
    ],
  };
}
