import { ModelError } from '../../data/index.ts';
import { taskOf } from '../task/tasks.ts';
import type { ModelInput, NamedTensor } from '../types.ts';
import { answerLayers } from './answer-layers.ts';
import type { ModelDescription } from './description.ts';
import { encodingLayers } from './encoding-layers.ts';
import { graphOf } from './graph.ts';
import { GRAPH_INPUT, type GraphLayer, isChain } from './graph-layer.ts';
import type { LayerJson, Topology } from './layer-json.ts';
import { tfjsLayerOf, unsupportedByTfjs } from './tfjs-layer.ts';

export const SCALING_LAYER = 'input_scaling';

/** The parts of a model in the layers format of TensorFlow.js, which together give the same results as `predict`. */
export interface LayersModelParts {
  /** `modelTopology` of model.json. The first layer scales the input, the last one is a softmax or scales the predicted quantity. */
  readonly topology: Topology;
  /** Weights of the scaling layer, if columns are scaled differently, and of an encoding. They are not part of a version. */
  readonly scaling: readonly NamedTensor[];
}

type Node = LayerJson & Pick<GraphLayer, 'name' | 'inputs'>;

/**
 * Everything besides a version's weights that TensorFlow.js needs to give the same results as {@link Learner.predict}: it takes
 * unscaled features and returns class probabilities, or the quantity in the unit of the labels.
 * @throws ModelError if the layers are unknown, or if TensorFlow.js cannot compute one of them
 */
export function layersModelOf(description: ModelDescription): LayersModelParts {
  const { layers } = graphOf(description);
  const unsupported = unsupportedByTfjs(layers);
  if (unsupported !== undefined) {
    throw new ModelError(`TensorFlow.js cannot load this model: it lacks ${unsupported}. Use --format keras or onnx.`);
  }
  const front = scalingOf(description);
  // Token ids are not scaled, and an Embedding must read them directly if the training is continued.
  const isScaled = layers[0]?.className !== 'Embedding' || description.scaling.factor !== 1;
  const bins = encodingLayers(description.encoding, description.columns, SCALING_LAYER);
  const prepared = bins.at(-1)?.name ?? SCALING_LAYER;
  const nodes: Node[] = [
    ...(isScaled ? [{ ...front.layer, name: SCALING_LAYER, inputs: [GRAPH_INPUT] }] : []),
    ...bins.map(({ className, config, name, inputs }) => ({ class_name: className, config, name, inputs })),
    ...layers.map((layer) => ({
      ...tfjsLayerOf(layer),
      name: layer.name,
      inputs: layer.inputs.map((input) => (isScaled && input === GRAPH_INPUT ? prepared : input)),
    })),
    ...answerLayers(
      taskOf(description).output,
      layers.slice(-1).map(({ name }) => name),
    ).map(({ className, ...layer }) => ({ ...layer, class_name: className })),
  ];
  const topology = (isChain(nodes) ? sequential : functional)(nodes, description.columns);
  const ofBins = bins.flatMap(({ name, weights }) => weights.map((one) => ({ ...one, name: `${name}/${one.name}` })));
  return { topology, scaling: [...front.weights, ...ofBins] };
}

function sequential(nodes: readonly Node[], columns: number): Topology {
  const layers = nodes.map(({ class_name, config, name }, i) => ({
    class_name,
    config: { ...config, name, ...(i === 0 ? { batch_input_shape: [null, columns] } : {}) },
  }));
  return { class_name: 'Sequential', config: { name: 'model', layers } };
}

function functional(nodes: readonly Node[], columns: number): Topology {
  const input: Node = {
    class_name: 'InputLayer',
    config: { batch_input_shape: [null, columns], dtype: 'float32' },
    name: GRAPH_INPUT,
    inputs: [],
  };
  const layers = [input, ...nodes].map(({ class_name, config, name, inputs }) => ({
    class_name,
    config: { ...config, name },
    name,
    inbound_nodes: inputs.length === 0 ? [] : [inputs.map((from) => [from, 0, 0, {}])],
  }));
  const output_layers = nodes.slice(-1).map(({ name }) => [name, 0, 0]);
  return { class_name: 'Model', config: { name: 'model', layers, input_layers: [[GRAPH_INPUT, 0, 0]], output_layers } };
}

function scalingOf({ columns, scaling }: ModelInput): {
  readonly layer: LayerJson;
  readonly weights: readonly NamedTensor[];
} {
  if (scaling.offset === undefined) {
    return { layer: { class_name: 'Rescaling', config: { scale: scaling.factor, offset: 0 } }, weights: [] };
  }
  // (x - offset) / sqrt(1 + 0) * factor
  const weight = (name: string, data: Float32Array): NamedTensor => ({
    name: `${SCALING_LAYER}/${name}`,
    shape: [columns],
    data,
  });
  return {
    // Frozen, so that it stays the same if the training is continued.
    layer: { class_name: 'BatchNormalization', config: { epsilon: 0, center: false, trainable: false } },
    weights: [
      weight('gamma', Float32Array.from(scaling.factor)),
      weight('moving_mean', Float32Array.from(scaling.offset)),
      weight('moving_variance', new Float32Array(columns).fill(1)),
    ],
  };
}
