import type { Architecture } from '../../../api/index.ts';
import type { TaskOptions } from '../task/task-options.ts';
import type { TaskOutput } from '../task/task-output.ts';
import { taskOf } from '../task/tasks.ts';
import { cannotBuild, GRAPH_INPUT, type Graph, type GraphLayer, Objections, type Shape } from './graph-layer.ts';
import { inputShapeOf, inputsOf, type RecordShape } from './input-shape.ts';
import { configOf } from './layer-arguments.ts';
import { isObject } from './layer-json.ts';
import { checkActivations, checkWeights, sizesOf } from './layer-sizes.ts';
import { withMasks } from './masks.ts';
import { withLogits } from './output-layer.ts';
import { presetLayers } from './presets.ts';
import { type GivenLayer, givenLayersOf, type SourceLayer, type SourceModel, sourceModelOf } from './topology.ts';
import { weightOption } from './weight-options.ts';

export { GRAPH_INPUT, type Graph, type GraphLayer } from './graph-layer.ts';

/** Classes of layers that release 0.2.0 refused. */
const ADDED_LAYERS = /^(Add|Concatenate|ReLU|LeakyReLU|Softmax|LSTM|GRU|(Depthwise|Separable)Conv2D|SpatialDropout.D)$/;

/**
 * The checked layers of a model, in one form for presets, lists of layers and Keras models. Runtimes and exporters read only this.
 * The input is flat rows of scaled features, or their encoding; if the layers need another shape, the first one reshapes them.
 * @param description a ModelDescription
 * @throws ModelError that names the layer and the argument, if the layers do not fit each other, the records or the task
 */
export function graphOf(description: TaskOptions & RecordShape): Graph {
  const { architecture } = description;
  if (architecture.from !== undefined && architecture.layers === undefined) {
    throw cannotBuild(
      'the layers of architecture.from are unknown, because no validator reports them',
      'Try again later.',
    );
  }
  return graphFor(architecture, description, taskOf(description).output);
}

/** The same as {@link graphOf}, for the output of a task. */
export function graphFor(architecture: Architecture, record: RecordShape, output: TaskOutput): Graph {
  if (record.encoding?.some(({ feature }) => feature >= record.columns))
    throw cannotBuild('it has bins of a feature that the records lack', 'Use the data that it was trained on.');
  const given = givenLayersOf(architecture);
  const model = sourceModelOf(given ?? presetLayers(architecture, record, output));
  const isEarlierKind = architecture.keras === undefined && output.activation === 'softmax';
  const objections = new Objections(isEarlierKind && mayPredate(given ?? [], model, record));
  if (model.input !== undefined) configOf(model.input, objections);
  const shape = given === undefined ? undefined : inputShapeOf(model, record, objections);
  checkEmbeddings(model, objections);
  const checked = checkedLayers(withReshape(model.layers, shape), inputsOf(record), objections);
  const layers = withLogits(withMasks(checked, objections), output, objections);
  const isTrained = ({ config, weights }: GraphLayer) =>
    config.trainable === true && weights.some(({ name }) => !name.startsWith('moving_'));
  if (!layers.some(isTrained)) throw cannotBuild('it has no trainable weights', 'Set trainable to true in a layer.');
  return { layers, notes: objections.notes };
}

/** Whether release 0.2.0 may have trained these layers. Its schema had no `module`, and it failed on a policy as the type of the input. */
function mayPredate(given: readonly GivenLayer[], { layers }: SourceModel, { shape = [] }: RecordShape): boolean {
  const [first] = layers;
  if (isObject(first?.config.dtype) && (shape.length < 2 || first.className === 'Reshape')) return false;
  return given.every(({ class_name, module }) => module === undefined && !ADDED_LAYERS.test(class_name));
}

/** Features are scaled and not checked as token ids, unless an Embedding reads them directly. */
function checkEmbeddings({ layers }: SourceModel, objections: Objections): void {
  for (const { className, inputs, label } of layers) {
    if (className !== 'Embedding' || inputs[0] === GRAPH_INPUT) continue;
    objections.raise(
      `${label} does not read the input directly`,
      'Make it the first layer.',
      'Token ids are not checked.',
    );
  }
}

function withReshape(layers: readonly SourceLayer[], shape: Shape | undefined): readonly SourceLayer[] {
  if (shape === undefined) return layers;
  const name = 'reshaped';
  const config = { target_shape: [...shape] };
  return [
    { name, className: 'Reshape', config, inputs: [GRAPH_INPUT], label: 'the input', isKeras3: false },
    ...layers.map((layer) => ({ ...layer, inputs: layer.inputs.map((one) => (one === GRAPH_INPUT ? name : one)) })),
  ];
}

function checkedLayers(sources: readonly SourceLayer[], columns: number, objections: Objections): GraphLayer[] {
  const outputs = new Map<string, Pick<GraphLayer, 'name' | 'shape'>>();
  const layers: GraphLayer[] = [];
  for (const [index, source] of sources.entries()) {
    const { className, givenName, label } = source;
    const inputs = source.inputs.map((input) => outputs.get(input) ?? { name: GRAPH_INPUT, shape: [columns] });
    const shapes = inputs.map(({ shape }) => shape);
    const config = configOf(source, objections);
    const layer: GraphLayer = {
      name: `${index}_${className.toLowerCase()}`,
      className,
      config,
      inputs: inputs.map(({ name }) => name),
      ...sizesOf({ className, config, label }, shapes),
      ...(givenName === undefined ? {} : { givenName }),
      label,
    };
    outputs.set(source.name, layer);
    layers.push(simplified(withValidConstraints(layer, objections), shapes[0] ?? []));
    checkWeights(layers);
    checkActivations(layer, layer.shape);
  }
  return layers;
}

function withValidConstraints(layer: GraphLayer, objections: Objections): GraphLayer {
  const config = { ...layer.config };
  for (const { name, shape } of layer.weights) {
    const axes = [weightOption(config, name, 'constraint')?.config.axis ?? 0].flat() as number[];
    if (axes.every((axis) => axis >= -shape.length && axis < shape.length)) continue;
    objections.raise(`the constraint on ${name} of ${layer.label} has an axis that this weight lacks`);
    config[`${name.replace('_kernel', '')}_constraint`] = null;
  }
  return { ...layer, config };
}

/** Replaces a layer that is a special case of another class. */
function simplified(layer: GraphLayer, input: Shape): GraphLayer {
  const { className, config, shape } = layer;
  const { trainable = true, activity_regularizer = null } = config;
  const reshape = { trainable, activity_regularizer, target_shape: [...shape] };
  switch (className) {
    case 'Softmax':
      return { ...layer, className: 'Activation', config: { ...config, activation: 'softmax' } };
    case 'SpatialDropout1D':
    case 'SpatialDropout2D': {
      const noise_shape = [null, ...shape.map((side, i) => (i < shape.length - 1 ? 1 : side))];
      return { ...layer, className: 'Dropout', config: { ...config, noise_shape } };
    }
    case 'Reshape':
      return { ...layer, config: reshape };
    case 'Flatten':
      // TensorFlow.js refuses to flatten flat rows.
      return input.length === 1 ? { ...layer, className: 'Reshape', config: reshape } : layer;
    default:
      return layer;
  }
}
