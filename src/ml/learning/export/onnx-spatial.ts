/** Convolutions, pooling and padding in ONNX, whose operators have the channels first. */

import { elementsOf } from '../../../lib/codec/index.ts';
import type { OnnxNode } from '../../graph/index.ts';
import type { Shape } from '../model/graph-layer.ts';
import type { WeightedLayer } from './complete-graph.ts';
import type { OnnxBuilder } from './onnx-builder.ts';
import { activate, type Converter, maskOf, valuesOf, weight } from './onnx-layer.ts';

const hasChannelsFirst = ({ config }: WeightedLayer): boolean => config.data_format === 'channels_first';

/** The axes of height and width, or of steps. The batch dimension is axis 0. */
const spatialAxes = (layer: WeightedLayer, input: Shape): number[] =>
  input.slice(1).map((_, i) => i + (hasChannelsFirst(layer) ? 2 : 1));

/** Runs operators between two transpositions. ONNX Runtime removes those that cancel each other. */
function withChannelsFirst(onnx: OnnxBuilder, layer: WeightedLayer, x: string, run: (x: string) => string): string {
  if (hasChannelsFirst(layer)) return run(x);
  const axes = spatialAxes(layer, layer.shape);
  const y = run(onnx.transpose(x, [0, layer.shape.length, ...axes]));
  return onnx.transpose(y, [0, ...axes.map((axis) => axis + 1), 1]);
}

/** Size, strides and padding of a window. Padding `same` has its larger half at the end, as in Keras. */
function windowOf(layer: WeightedLayer, input: Shape): OnnxNode['attributes'] {
  const { config, shape } = layer;
  const sizes = (config.kernel_size ?? config.pool_size) as number[];
  const [strides, dilations] = [config.strides, config.dilation_rate] as [number[], number[] | undefined];
  const padding = spatialAxes(layer, input).map((axis, i) => {
    const reach = ((sizes[i] ?? 1) - 1) * (dilations?.[i] ?? 1) + 1;
    return Math.max(0, ((shape[axis - 1] ?? 1) - 1) * (strides[i] ?? 1) + reach - (input[axis - 1] ?? 1));
  });
  return {
    kernel_shape: { ints: sizes },
    strides: { ints: strides },
    pads: { ints: [...padding.map((all) => Math.floor(all / 2)), ...padding.map((all) => Math.ceil(all / 2))] },
    ...(dilations === undefined ? {} : { dilations: { ints: dilations } }),
  };
}

/** Reorders a kernel from [...window, inputs, filters] to [filters, inputs, ...window]. A depthwise filter has one input. */
function kernelOf(onnx: OnnxBuilder, layer: WeightedLayer, name: string): string {
  const { shape, data } = layer.weights.find((one) => one.name === name) as WeightedLayer['weights'][number];
  const window = shape.slice(0, -2);
  const inputs = name === 'depthwise_kernel' ? 1 : (shape.at(-2) ?? 1);
  const [places, filters] = [elementsOf(window), elementsOf(shape.slice(-2)) / inputs];
  const reordered = data.map((_, i) => {
    const [place, input, filter] = [i % places, Math.floor(i / places) % inputs, Math.floor(i / (places * inputs))];
    return data[(place * inputs + input) * filters + filter] as number;
  });
  return onnx.tensor(name, [filters, inputs, ...window], reordered);
}

export const convolution: Converter = (onnx, layer, x, input) => {
  const has = (name: string): boolean => valuesOf(layer, name) !== undefined;
  const window = windowOf(layer, input);
  const y = withChannelsFirst(onnx, layer, x, (image) => {
    const bias = has('bias') ? [weight(onnx, layer, 'bias')] : [];
    if (has('kernel')) return onnx.op('Conv', [image, kernelOf(onnx, layer, 'kernel'), ...bias], window);
    const grouped = { ...window, group: input.at(hasChannelsFirst(layer) ? 0 : -1) ?? 1 };
    const depthwise = [image, kernelOf(onnx, layer, 'depthwise_kernel')];
    if (!has('pointwise_kernel')) return onnx.op('Conv', [...depthwise, ...bias], grouped);
    return onnx.op('Conv', [onnx.op('Conv', depthwise, grouped), kernelOf(onnx, layer, 'pointwise_kernel'), ...bias]);
  });
  return activate(onnx, y, layer.config.activation);
};

export const pooling: Converter = (onnx, layer, x, input) => {
  const op = layer.className.startsWith('Max') ? 'MaxPool' : 'AveragePool';
  return withChannelsFirst(onnx, layer, x, (image) => onnx.op(op, [image], windowOf(layer, input)));
};

export const globalPooling: Converter = (onnx, layer, x, input) => {
  if (layer.mask === undefined) {
    const op = layer.className.startsWith('GlobalMax') ? 'ReduceMax' : 'ReduceMean';
    return onnx.op(op, [x], { axes: { ints: spatialAxes(layer, input) }, keepdims: 0 });
  }
  const sum = (values: string): string => onnx.op('ReduceSum', [values, onnx.ints([1])], { keepdims: 0 });
  const mask = maskOf(onnx, layer.mask);
  return onnx.op('Div', [sum(onnx.op('Mul', [x, mask])), onnx.op('Max', [sum(mask), onnx.floats(1)])]);
};

export const zeroPadding: Converter = (onnx, layer, x) => {
  const sides = layer.config.padding as [number, number][];
  const pads = (end: 0 | 1): number[] => {
    const spatial = sides.map((side) => side[end]);
    return hasChannelsFirst(layer) ? [0, 0, ...spatial] : [0, ...spatial, 0];
  };
  return onnx.op('Pad', [x, onnx.ints([...pads(0), ...pads(1)])]);
};

/** Keras moves the channels to the end before it flattens. */
export const flatten: Converter = (onnx, layer, x, input) =>
  onnx.reshape(hasChannelsFirst(layer) ? onnx.transpose(x, [0, ...spatialAxes(layer, input), 1]) : x, layer.shape);
