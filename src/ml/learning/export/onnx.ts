/** Writes a model as an ONNX file with standard operators. */
import { ModelError } from '../../data/index.ts';
import { encodeOnnx, ONNX_TYPES, type OnnxValue } from '../../graph/index.ts';
import type { Shape } from '../model/graph-layer.ts';
import { completeGraph, type ExportedModel, FEATURES, type WeightedLayer } from './complete-graph.ts';
import { OnnxBuilder } from './onnx-builder.ts';
import { activate, type Converter, valuesOf, weight, withWeight } from './onnx-layer.ts';
import { recurrent } from './onnx-recurrent.ts';
import { convolution, flatten, globalPooling, pooling, zeroPadding } from './onnx-spatial.ts';

/** Those of ONNX 1.12, which ONNX Runtime reads since its release 1.13. */
const IR_VERSION = 8;
const OPSET = 17;

/** The bytes of an `.onnx` file with one input and one output, both float32. @throws ModelError */
export function onnxFile(model: ExportedModel): Uint8Array {
  const layers = completeGraph(model);
  const shapes = new Map<string, Shape>([[FEATURES, [model.description.columns]]]);
  const parts = layers.map((layer) => {
    const { name, className, inputs, shape } = layer;
    const convert = CONVERTERS[className];
    if (convert === undefined) throw new ModelError(`The layer ${className} cannot be written as ONNX.`);
    const onnx = new OnnxBuilder(name);
    const [x = FEATURES] = inputs;
    const y = convert(onnx, layer, x, shapes.get(x) ?? []);
    onnx.nodes.push({ op: 'Identity', inputs: [y], outputs: [name], attributes: {} });
    shapes.set(name, shape);
    return onnx;
  });
  const value = (name: string): OnnxValue => ({ name, type: 'float32', shape: ['batch', ...(shapes.get(name) ?? [])] });
  return encodeOnnx({
    irVersion: IR_VERSION,
    opset: OPSET,
    producer: { name: 'murmuration', version: model.release },
    metadata: model.metadata,
    graph: {
      name: model.name,
      nodes: parts.flatMap(({ nodes }) => nodes),
      initializers: parts.flatMap(({ initializers }) => initializers),
      inputs: [value(FEATURES)],
      outputs: layers.slice(-1).map(({ name }) => value(name)),
    },
  });
}

const dense: Converter = (onnx, layer, x) => {
  const product = onnx.op('MatMul', [x, weight(onnx, layer, 'kernel')]);
  return activate(onnx, withWeight(onnx, layer, product, ['Add', 'bias']), layer.config.activation);
};

const rescaling: Converter = (onnx, { config }, x) => {
  const { scale, offset } = config as { scale: number | number[]; offset: number | number[] };
  const scaled = scale === 1 ? x : onnx.op('Mul', [x, onnx.floats(scale)]);
  return offset === 0 ? scaled : onnx.op('Add', [scaled, onnx.floats(offset)]);
};

const relu: Converter = (onnx, { config }, x) => {
  const { negative_slope: slope = 0, threshold = 0 } = config as Readonly<Record<string, number>>;
  const above =
    threshold === 0 ? onnx.op('Relu', [x]) : onnx.op('ThresholdedRelu', [x], { alpha: { float: threshold } });
  const limited = typeof config.max_value === 'number' ? onnx.op('Min', [above, onnx.floats(config.max_value)]) : above;
  if (slope === 0) return limited;
  const below = onnx.op('Relu', [onnx.op('Sub', [onnx.floats(threshold), x])]);
  return onnx.op('Sub', [limited, onnx.op('Mul', [below, onnx.floats(slope)])]);
};

/** The axes of a normalization, counted from the batch dimension, and the shape in which its weights are broadcast. */
function normalizedAxes({ config, shape }: WeightedLayer): { readonly axes: number[]; readonly sides: Shape } {
  const axes = [config.axis as number | number[]].flat().map((axis) => (axis < 0 ? shape.length + 1 + axis : axis));
  return { axes, sides: shape.map((side, i) => (axes.includes(i + 1) ? side : 1)) };
}

function scaledAndShifted(onnx: OnnxBuilder, layer: WeightedLayer, x: string, sides: Shape): string {
  return withWeight(onnx, layer, withWeight(onnx, layer, x, ['Mul', 'gamma', sides]), ['Add', 'beta', sides]);
}

const batchNormalization: Converter = (onnx, layer, x) => {
  const { sides } = normalizedAxes(layer);
  const variances = valuesOf(layer, 'moving_variance') as Float32Array;
  const factors = variances.map((variance) => 1 / Math.sqrt(variance + (layer.config.epsilon as number)));
  const centered = onnx.op('Sub', [x, weight(onnx, layer, 'moving_mean', sides)]);
  return scaledAndShifted(onnx, layer, onnx.op('Mul', [centered, onnx.tensor('factor', sides, factors)]), sides);
};

const layerNormalization: Converter = (onnx, layer, x) => {
  const { axes, sides } = normalizedAxes(layer);
  const mean = (values: string): string => onnx.op('ReduceMean', [values], { axes: { ints: axes } });
  const centered = onnx.op('Sub', [x, mean(x)]);
  const variance = mean(onnx.op('Mul', [centered, centered]));
  const deviation = onnx.op('Sqrt', [onnx.op('Add', [variance, onnx.floats(layer.config.epsilon as number)])]);
  return scaledAndShifted(onnx, layer, onnx.op('Div', [centered, deviation]), sides);
};

/** By the class of a layer in a graph. */
const CONVERTERS: Readonly<Record<string, Converter>> = {
  Dense: dense,
  Activation: (onnx, { config }, x) => activate(onnx, x, config.activation),
  ReLU: relu,
  LeakyReLU: relu,
  Dropout: (_onnx, _layer, x) => x,
  Flatten: flatten,
  Reshape: (onnx, { shape }, x) => onnx.reshape(x, shape),
  Rescaling: rescaling,
  Embedding: (onnx, layer, x) =>
    onnx.op('Gather', [weight(onnx, layer, 'embeddings'), onnx.op('Cast', [x], { to: ONNX_TYPES.int64 })]),
  Conv1D: convolution,
  Conv2D: convolution,
  DepthwiseConv2D: convolution,
  SeparableConv2D: convolution,
  MaxPooling1D: pooling,
  MaxPooling2D: pooling,
  AveragePooling1D: pooling,
  AveragePooling2D: pooling,
  GlobalAveragePooling1D: globalPooling,
  GlobalAveragePooling2D: globalPooling,
  GlobalMaxPooling1D: globalPooling,
  GlobalMaxPooling2D: globalPooling,
  ZeroPadding2D: zeroPadding,
  BatchNormalization: batchNormalization,
  LayerNormalization: layerNormalization,
  Add: (onnx, { inputs }) => onnx.op('Sum', inputs),
  Concatenate: (onnx, { inputs, config }) => onnx.op('Concat', inputs, { axis: config.axis as number }),
  LSTM: recurrent,
  GRU: recurrent,
};
