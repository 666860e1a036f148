/** What the converters of layers to ONNX share: their arguments, weights, activations and masks. */
import { ModelError } from '../../data/index.ts';
import { ONNX_TYPES } from '../../graph/index.ts';
import type { Shape } from '../model/graph-layer.ts';
import type { Json } from '../model/layer-json.ts';
import type { WeightedLayer } from './complete-graph.ts';
import type { OnnxBuilder } from './onnx-builder.ts';

/** Adds the nodes of a layer and returns its output. @param x the first input @param input its shape, without the batch dimension */
export type Converter = (onnx: OnnxBuilder, layer: WeightedLayer, x: string, input: Shape) => string;

/** The values of a weight; undefined if the layer does not have it. */
export const valuesOf = ({ weights }: WeightedLayer, name: string): Float32Array | undefined =>
  weights.find((weight) => weight.name === name)?.data;

/** Adds a weight of a layer as a constant. @param shape another shape for the same values */
export function weight(onnx: OnnxBuilder, layer: WeightedLayer, name: string, shape?: Shape): string {
  const found = layer.weights.find((one) => one.name === name);
  if (found === undefined) throw new Error(`Layer ${layer.name} has no weight ${name}.`);
  return onnx.tensor(name, shape ?? found.shape, found.data);
}

/** Adds or multiplies by a weight, if the layer has it. */
export const withWeight = (
  onnx: OnnxBuilder,
  layer: WeightedLayer,
  x: string,
  [op, name, shape]: readonly [op: 'Add' | 'Mul', name: string, shape?: Shape],
): string => (valuesOf(layer, name) === undefined ? x : onnx.op(op, [x, weight(onnx, layer, name, shape)]));

/** [batch, steps, 1]: 0 where the token id is 0, else 1. */
export function maskOf(onnx: OnnxBuilder, tokens: string): string {
  const isToken = onnx.op('Not', [onnx.op('Equal', [tokens, onnx.floats(0)])]);
  return onnx.op('Unsqueeze', [onnx.op('Cast', [isToken], { to: ONNX_TYPES.float32 }), onnx.ints([2])]);
}

/** Activations that are one operator with its default attributes. */
const OPERATORS: Readonly<Record<string, string>> = {
  relu: 'Relu',
  elu: 'Elu',
  selu: 'Selu',
  sigmoid: 'Sigmoid',
  tanh: 'Tanh',
  softplus: 'Softplus',
  softsign: 'Softsign',
  softmax: 'Softmax',
  log_softmax: 'LogSoftmax',
  keras2_hard_sigmoid: 'HardSigmoid',
};

/** Applies an activation of Keras. @throws ModelError if it is unknown */
export function activate(onnx: OnnxBuilder, x: string, activation: Json | undefined): string {
  switch (activation) {
    case 'linear':
      return x;
    case 'relu6':
      return onnx.op('Clip', [x, onnx.floats(0), onnx.floats(6)]);
    case 'silu':
      return onnx.op('Mul', [x, onnx.op('Sigmoid', [x])]);
    case 'mish':
      return onnx.op('Mul', [x, onnx.op('Tanh', [onnx.op('Softplus', [x])])]);
    case 'gelu': {
      const twice = onnx.op('Add', [onnx.op('Erf', [onnx.op('Div', [x, onnx.floats(Math.SQRT2)])]), onnx.floats(1)]);
      return onnx.op('Mul', [onnx.op('Mul', [x, twice]), onnx.floats(0.5)]);
    }
    default: {
      const op = OPERATORS[String(activation)];
      if (op === undefined) throw new ModelError(`The activation ${String(activation)} cannot be written as ONNX.`);
      return onnx.op(op, [x]);
    }
  }
}
