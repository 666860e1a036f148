import type * as Core from '@tensorflow/tfjs-core';
import { GELU_TANH, intsOf, numberOf } from '../attributes.ts';
import type { OnnxNode } from '../onnx-protobuf.ts';

/** A tensor, or a list of int64, such as a shape. Those stay in JavaScript. */
export type Operand = Core.Tensor | number[];

/** The inputs of a node, by their position. */
export interface Inputs {
  readonly all: readonly Operand[];
  tensor(index: number): Core.Tensor;
  ints(index: number): number[];
}

type Operator = (inputs: Inputs, node: OnnxNode) => Operand | { readonly outputs: readonly Core.Tensor[] };
export type Operators = Readonly<Record<string, Operator>>;

export const epsilonOf = (node: OnnxNode): number => numberOf(node, 'epsilon') ?? 0;

export function gelu(tf: typeof Core, x: Core.Tensor, { attributes }: OnnxNode): Core.Tensor {
  if (attributes.approximate !== 'tanh') return tf.mul(tf.mul(x, 0.5), tf.add(tf.erf(tf.mul(x, Math.SQRT1_2)), 1));
  // (1 + tanh(u)) / 2 = sigmoid(2u)
  const { scale, cubic } = GELU_TANH;
  return tf.mul(x, tf.sigmoid(tf.mul(x, tf.add(tf.mul(tf.square(x), 2 * scale * cubic), 2 * scale))));
}

/** The operators that GraphBuilder writes, in TensorFlow.js. They have only the attributes and defaults that it uses. */
export function operatorsOf(tf: typeof Core): Operators {
  const unary =
    (compute: (x: Core.Tensor) => Core.Tensor): Operator =>
    (x) =>
      compute(x.tensor(0));
  const binary =
    (compute: (a: Core.Tensor, b: Core.Tensor) => Core.Tensor): Operator =>
    (x) =>
      compute(x.tensor(0), x.tensor(1));
  const reduction =
    (compute: (x: Core.Tensor, axes: number[], keepDims: boolean) => Core.Tensor): Operator =>
    (x) =>
      compute(x.tensor(0), x.ints(1), true);
  const byRms = (x: Core.Tensor, node: OnnxNode): Core.Tensor =>
    tf.mul(x, tf.rsqrt(tf.add(tf.mean(tf.square(x), -1, true), epsilonOf(node))));

  return {
    Add: binary(tf.add),
    Sub: binary(tf.sub),
    Mul: binary(tf.mul),
    Div: binary(tf.div),
    Exp: unary(tf.exp),
    Erf: unary(tf.erf),
    Sqrt: unary(tf.sqrt),
    Tanh: unary(tf.tanh),
    Sigmoid: unary(tf.sigmoid),
    Relu: unary(tf.relu),
    Sign: unary(tf.sign),
    Softmax: unary(tf.softmax),
    ReduceSum: reduction(tf.sum),
    ReduceMean: reduction(tf.mean),
    ReduceMax: reduction(tf.max),
    Gather: binary(tf.gather),
    // Only labels are cast, and they stay int32.
    Cast: unary(tf.clone),
    Gelu: ({ tensor }, node) => gelu(tf, tensor(0), node),
    Gemm: ({ all, tensor }, node) => {
      const product = tf.matMul(tensor(0), tensor(1), numberOf(node, 'transA') === 1, numberOf(node, 'transB') === 1);
      return all.length > 2 ? tf.add(product, tensor(2)) : product;
    },
    MatMul: binary((a, b) => {
      const flat = (x: Core.Tensor): Core.Tensor => tf.reshape(x, [-1, ...x.shape.slice(-2)]);
      return tf.reshape(tf.matMul(flat(a), flat(b)), [...a.shape.slice(0, -1), ...b.shape.slice(-1)]);
    }),
    Shape: ({ tensor }, node) => tensor(0).shape.slice(numberOf(node, 'start'), numberOf(node, 'end')),
    // Nodes run in their order here.
    After: ({ tensor }) => tf.reshape(tensor(0), tensor(0).shape),
    Reshape: ({ tensor, ints }) => tf.reshape(tensor(0), ints(1)),
    Transpose: ({ tensor }, node) => tf.transpose(tensor(0), [...intsOf(node, 'perm')]),
    Concat: ({ all, tensor, ints }, node) => {
      if (Array.isArray(all[0])) return all.flatMap((_, index) => ints(index));
      // Not every backend can join an empty tensor, such as the keys before the first token.
      const parts = all.map((_, index) => tensor(index)).filter(({ size }) => size > 0);
      return tf.concat(parts, numberOf(node, 'axis'));
    },
    Split: ({ all, tensor, ints }, node) => ({
      outputs: tf.split(tensor(0), all.length > 1 ? ints(1) : node.outputs.length, numberOf(node, 'axis')),
    }),
    Slice: ({ tensor, ints }) => {
      const x = tensor(0);
      const axis = ((ints(3)[0] ?? 0) + x.rank) % x.rank;
      const side = x.shape[axis] ?? 0;
      const [start = 0, end = 0] = [...ints(1), ...ints(2)].map((at) => (at < 0 ? at + side : Math.min(at, side)));
      return tf.slice(x, x.shape.map(() => 0).with(axis, start), x.shape.with(axis, end - start));
    },
    LayerNormalization: ({ tensor }, node) => {
      const centred = tf.sub(tensor(0), tf.mean(tensor(0), -1, true));
      return tf.add(tf.mul(byRms(centred, node), tensor(1)), tensor(2));
    },
    RMSNormalization: ({ tensor }, node) => tf.mul(byRms(tensor(0), node), tensor(1)),
    LpNormalization: unary((x) => tf.mul(x, tf.rsqrt(tf.maximum(tf.sum(tf.square(x), -1, true), 1e-24)))),
    RotaryEmbedding: ({ tensor }) => {
      const [first, second] = tf.split(tensor(0), 2, 3) as [Core.Tensor, Core.Tensor];
      const [cos, sin] = [tf.expandDims(tensor(1), 1), tf.expandDims(tensor(2), 1)];
      const rotated = [
        tf.sub(tf.mul(first, cos), tf.mul(second, sin)),
        tf.add(tf.mul(second, cos), tf.mul(first, sin)),
      ];
      return tf.concat(rotated, 3);
    },
    OneHot: ({ tensor, ints }) => tf.cast(tf.oneHot(tensor(0), ints(1)[0] ?? 0), 'float32'),
    SoftmaxCrossEntropyLoss: ({ tensor }) => {
      const shifted = tf.sub(tensor(0), tf.max(tensor(0), -1, true));
      const logProbabilities = tf.sub(shifted, tf.log(tf.sum(tf.exp(shifted), -1, true)));
      const [, classes = 0] = shifted.shape;
      const places = Int32Array.from(tensor(1).dataSync(), (label, row) => row * classes + label);
      const losses = tf.neg(tf.gather(tf.reshape(logProbabilities, [-1]), tf.tensor1d(places, 'int32')));
      return { outputs: [losses, logProbabilities] };
    },
  };
}
