/** Writes a model in the `.keras` format of Keras 3: a zip file with config.json, metadata.json and model.weights.h5. */
import type { Shape } from '../model/graph-layer.ts';
import { isObject, type Json, type JsonObject } from '../model/layer-json.ts';
import { completeGraph, type ExportedModel, FEATURES, type WeightedLayer } from './complete-graph.ts';
import { encodeHdf5, type Hdf5Object } from './hdf5.ts';
import { forKeras } from './keras-layers.ts';

/** The release of Keras whose format is written. */
const KERAS_VERSION = '3.16.0';
/** The same model always gives the same file. Zip files have no dates before 1980. */
const FILE_DATE = new Date(1980, 0, 2);

/** The bytes of a `.keras` file. It has built-in layers only. @throws ModelError */
export async function kerasFile(model: ExportedModel): Promise<Uint8Array> {
  const layers = completeGraph(model).flatMap(forKeras);
  const { zipSync } = await import('fflate');
  const metadata = { keras_version: KERAS_VERSION, generated_by: `murmuration ${model.release}`, ...model.metadata };
  const files = {
    'metadata.json': Buffer.from(JSON.stringify(metadata)),
    'config.json': Buffer.from(JSON.stringify(modelConfig(model.name, model.description.columns, layers))),
    'model.weights.h5': encodeHdf5(weightGroups(layers)),
  };
  return zipSync(files, { level: 0, mtime: FILE_DATE });
}

const serialized = (module: string, class_name: string, config: Json): JsonObject => ({
  module,
  class_name,
  config,
  registered_name: null,
});

function modelConfig(name: string, columns: number, layers: readonly WeightedLayer[]): JsonObject {
  const input = serialized('keras.layers', 'InputLayer', {
    name: FEATURES,
    batch_shape: [null, columns],
    dtype: 'float32',
  });
  if (layers.every(({ inputs }, i) => inputs.join() === (layers[i - 1]?.name ?? FEATURES))) {
    const sequential = serialized('keras', 'Sequential', { name, layers: [input, ...layers.map(layerConfig)] });
    return { ...sequential, build_config: { input_shape: [null, columns] } };
  }
  const shapes = new Map<string, Shape>([
    [FEATURES, [columns]],
    ...layers.map((one) => [one.name, one.shape] as const),
  ]);
  const tensor = (from: string): JsonObject => ({
    class_name: '__keras_tensor__',
    config: { shape: [null, ...(shapes.get(from) ?? [])], dtype: 'float32', keras_history: [from, 0, 0] },
  });
  const connected = layers.map((layer) => {
    const inputs = layer.inputs.map(tensor);
    const args = inputs.length > 1 ? [inputs] : inputs;
    return { ...layerConfig(layer), name: layer.name, inbound_nodes: [{ args, kwargs: {} }] };
  });
  const config = {
    name,
    trainable: true,
    layers: [{ ...input, name: FEATURES, inbound_nodes: [] }, ...connected],
    input_layers: [[FEATURES, 0, 0]],
    output_layers: layers.slice(-1).map((last) => [last.name, 0, 0]),
  };
  return { ...serialized('keras.src.models.functional', 'Functional', config), registered_name: 'Functional' };
}

/** Regularizers and constraints are kept, so that training can continue in Keras. Initializers are not needed. */
function layerConfig({ name, className, config }: WeightedLayer): JsonObject {
  const own: JsonObject = { name, dtype: 'float32' };
  for (const [key, value] of Object.entries(config)) {
    if (value === null || key.endsWith('_initializer')) continue;
    const module = key.endsWith('_constraint') ? 'keras.constraints' : 'keras.regularizers';
    own[key] = isObject(value) ? serialized(module, String(value.class_name), value.config ?? {}) : value;
  }
  return serialized('keras.layers', className, own);
}

const group = (members: Iterable<readonly [string, Hdf5Object]>): Hdf5Object => ({ members: new Map(members) });

/** Keras finds the weights of a layer by its class and its position among that class: `layers/dense_1/vars/0`. */
function weightGroups(layers: readonly WeightedLayer[]): Hdf5Object {
  const counts = new Map<string, number>();
  const groups = inKerasOrder(layers).map(({ className, weights }) => {
    const earlier = counts.get(className) ?? 0;
    counts.set(className, earlier + 1);
    const variables = group([['vars', group(weights.map((weight, i) => [String(i), weight]))]]);
    const isRecurrent = className === 'LSTM' || className === 'GRU';
    const content = isRecurrent
      ? group([
          ['cell', variables],
          ['vars', group([])],
        ])
      : variables;
    return [`${snakeCaseOfKeras(className)}${earlier === 0 ? '' : `_${earlier}`}`, content] as const;
  });
  return group([
    ['layers', group(groups)],
    ['vars', group([])],
  ]);
}

/** The order of `model.layers`: by the longest path to the output, then as a depth-first search from the output meets them. */
function inKerasOrder(layers: readonly WeightedLayer[]): readonly WeightedLayer[] {
  const depths = new Map<string, number>();
  const depthOf = (name: string): number => depths.get(name) ?? 0;
  for (const { name, inputs } of layers.toReversed()) {
    for (const input of inputs) depths.set(input, Math.max(depthOf(input), depthOf(name) + 1));
  }
  const byName = new Map(layers.map((layer) => [layer.name, layer]));
  const met = new Set<WeightedLayer>();
  const visit = (layer: WeightedLayer | undefined): void => {
    if (layer === undefined || met.has(layer)) return;
    met.add(layer);
    for (const input of layer.inputs) visit(byName.get(input));
  };
  visit(layers.at(-1));
  return [...met].sort((a, b) => depthOf(b.name) - depthOf(a.name));
}

/** `DepthwiseConv2D` becomes `depthwise_conv2d`, and `ReLU` becomes `re_lu`. */
const snakeCaseOfKeras = (className: string): string => className.replace(/([a-z])([A-Z])/g, '$1_$2').toLowerCase();
