import { elementsOf } from '../../../lib/codec/index.ts';
import { ModelError } from '../../data/index.ts';
import { cannotBuild, type GraphLayer, type LayerWeight, type Shape } from './graph-layer.ts';
import { shown } from './layer-json.ts';

/** Maximum number of weights in a model: 192 MiB as float32. */
export const MAX_WEIGHTS = 48 * 1024 * 1024;
/** Maximum number of values that a layer may compute for one record. */
const MAX_ACTIVATIONS = 16 * 1024 * 1024;
/** Maximum length of the sequences of a recurrent layer. Each step keeps some twenty tensors for the gradient. */
const MAX_STEPS = 4096;

type Layer = Pick<GraphLayer, 'className' | 'config' | 'label'>;
type Sizes = Pick<GraphLayer, 'shape' | 'weights'>;

/** Checks that the weights fit into memory, before anything is allocated. @throws ModelError */
export function checkWeights(layers: readonly GraphLayer[]): void {
  let total = 0;
  for (const { weights, label } of layers) {
    for (const { shape } of weights) total += elementsOf(shape);
    if (total <= MAX_WEIGHTS) continue;
    throw new ModelError(
      `The architecture has ${total.toExponential(1)} weights up to ${label}, but the limit is ${MAX_WEIGHTS}. Make the layers smaller.`,
    );
  }
}

/** Checks that a tensor that a layer computes fits into memory. @throws ModelError */
export function checkActivations({ label }: Layer, shape: Shape): void {
  if (elementsOf(shape) <= MAX_ACTIVATIONS) return;
  throw new ModelError(
    `In the architecture, ${label} has an output of shape [${shape.join(', ')}], but the limit is ${MAX_ACTIVATIONS} numbers. Make the layers smaller.`,
  );
}

/** The output shape and the weights of a layer. @throws ModelError if it does not fit its inputs */
export function sizesOf(layer: Layer, inputs: readonly Shape[]): Sizes {
  const { className, config } = layer;
  if (className === 'Add' || className === 'Concatenate') return { shape: merged(layer, inputs), weights: [] };
  const [shape = []] = inputs;
  if (inputs.length > 1) throw cannotBuild(`${layer.label} has ${inputs.length} inputs, but takes one`);
  if (/[12]D$/.test(className)) return spatial(layer, shape);
  switch (className) {
    case 'Dense': {
      const units = config.units as number;
      const kernel = { name: 'kernel', shape: [shape.at(-1) ?? 1, units] };
      return { shape: [...shape.slice(0, -1), units], weights: [kernel, ...bias(layer, [units])] };
    }
    case 'Embedding': {
      const table = [config.input_dim, config.output_dim] as [number, number];
      return { shape: [...shape, table[1]], weights: [{ name: 'embeddings', shape: table }] };
    }
    case 'Flatten':
      return { shape: [elementsOf(shape)], weights: [] };
    case 'Reshape':
      return { shape: reshaped(layer, shape), weights: [] };
    case 'BatchNormalization':
    case 'LayerNormalization':
      return { shape, weights: normalizing(layer, shape) };
    case 'LSTM':
    case 'GRU':
      return recurrent(layer, shape);
    default:
      return { shape, weights: [] };
  }
}

const bias = ({ config }: Layer, shape: Shape): LayerWeight[] => (config.use_bias ? [{ name: 'bias', shape }] : []);

const misfit = ({ label }: Layer, input: Shape | readonly Shape[], needs: string): ModelError =>
  cannotBuild(`${label} needs ${needs}, but its input has the shape ${shown(input)}`);

/** Index in a shape of an axis of Keras, which counts the batch dimension. */
function sideOf(layer: Layer, axis: number, shape: Shape): number {
  const at = axis < 0 ? shape.length + axis : axis - 1;
  if (at < 0 || at >= shape.length) throw misfit(layer, shape, `an axis ${axis} that is not the batch dimension`);
  return at;
}

function merged(layer: Layer, inputs: readonly Shape[]): Shape {
  const [first = []] = inputs;
  const at = layer.className === 'Add' ? -1 : sideOf(layer, layer.config.axis as number, first);
  const fits = (shape: Shape) =>
    shape.length === first.length && shape.every((side, i) => i === at || side === first[i]);
  if (inputs.length < 2 || !inputs.every(fits)) {
    throw misfit(layer, inputs, `several inputs of the same shape${at < 0 ? '' : ', apart from its axis'}`);
  }
  return first.map((side, i) => (i === at ? inputs.reduce((sum, shape) => sum + (shape[i] ?? 0), 0) : side));
}

function reshaped(layer: Layer, shape: Shape): Shape {
  const target = layer.config.target_shape as number[];
  const known = elementsOf(target.filter((side) => side > 0));
  const sides = target.map((side) => (side > 0 ? side : Math.floor(elementsOf(shape) / known)));
  if (elementsOf(sides) === elementsOf(shape) && target.filter((side) => side < 0).length <= 1) return sides;
  throw misfit(layer, shape, `as many numbers as its target_shape ${shown(target)}`);
}

function normalizing(layer: Layer, input: Shape): LayerWeight[] {
  const { className, config } = layer;
  const shape = [config.axis as number | number[]].flat().map((axis) => input[sideOf(layer, axis, input)] ?? 1);
  const moving = className === 'BatchNormalization' ? ['moving_mean', 'moving_variance'] : [];
  const names = [...(config.scale ? ['gamma'] : []), ...(config.center ? ['beta'] : []), ...moving];
  return names.map((name) => ({ name, shape }));
}

function recurrent(layer: Layer, input: Shape): Sizes {
  const { className, config } = layer;
  const [steps = 1, features = 1] = input;
  if (input.length !== 2) throw misfit(layer, input, 'sequences of shape [steps, features]');
  if (steps > MAX_STEPS) throw misfit(layer, input, `sequences of at most ${MAX_STEPS} steps`);
  const units = config.units as number;
  const gates = (className === 'LSTM' ? 4 : 3) * units;
  checkActivations(layer, [steps, gates]);
  return {
    shape: config.return_sequences ? [steps, units] : [units],
    weights: [
      { name: 'kernel', shape: [features, gates] },
      { name: 'recurrent_kernel', shape: [units, gates] },
      ...bias(layer, config.reset_after ? [2, gates] : [gates]),
    ],
  };
}

/** Convolutions, pooling and padding. */
function spatial(layer: Layer, input: Shape): Sizes {
  const { className, config } = layer;
  const isImage = className.endsWith('2D');
  if (input.length !== (isImage ? 3 : 2)) {
    throw misfit(
      layer,
      input,
      isImage ? 'images of shape [height, width, channels]' : 'sequences of shape [steps, channels]',
    );
  }
  const isFirst = config.data_format === 'channels_first';
  const channels = input.at(isFirst ? 0 : -1) ?? 1;
  if (className.startsWith('Global')) return { shape: [channels], weights: [] };
  const sides = outputSides(layer, isFirst ? input.slice(1) : input.slice(0, -1));
  if (sides.some((side) => side < 1)) throw misfit(layer, input, 'an input that is at least as large as its window');
  const depth = channels * ((config.depth_multiplier as number | undefined) ?? 1);
  const filters = (config.filters as number | undefined) ?? depth;
  if (className === 'SeparableConv2D') checkActivations(layer, [...sides, depth]);
  return {
    shape: isFirst ? [filters, ...sides] : [...sides, filters],
    weights: [...kernels(layer, channels, filters), ...bias(layer, [filters])],
  };
}

function outputSides({ className, config }: Layer, sides: Shape): Shape {
  if (className.startsWith('SpatialDropout')) return sides;
  if (className === 'ZeroPadding2D') {
    return (config.padding as [number, number][]).map(([before, after], i) => before + (sides[i] ?? 0) + after);
  }
  const [window, strides, dilation] = [
    config.kernel_size ?? config.pool_size,
    config.strides,
    config.dilation_rate,
  ] as Shape[];
  return sides.map((side, i) => {
    const reach = config.padding === 'same' ? 0 : ((window?.[i] ?? 1) - 1) * (dilation?.[i] ?? 1);
    return Math.ceil((side - reach) / (strides?.[i] ?? 1));
  });
}

function kernels({ config }: Layer, channels: number, filters: number): LayerWeight[] {
  const window = config.kernel_size as number[] | undefined;
  const multiplier = config.depth_multiplier as number | undefined;
  if (window === undefined) return [];
  if (multiplier === undefined) return [{ name: 'kernel', shape: [...window, channels, filters] }];
  const depthwise = { name: 'depthwise_kernel', shape: [...window, channels, multiplier] };
  if (config.filters === undefined) return [depthwise];
  return [depthwise, { name: 'pointwise_kernel', shape: [1, 1, channels * multiplier, filters] }];
}
