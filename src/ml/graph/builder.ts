import type { Graph, Tensor, Value } from './graph.ts';
import type { OnnxAttribute, OnnxNode, OnnxTensor, OnnxValue } from './onnx-protobuf.ts';
import type { StoredTensor } from './stored-tensor.ts';

/** The size of an axis: a number, -1 for the rest, or the result of {@link GraphBuilder.dim}. */
export type Dim = number | Value;

/** A node with its values, as gradients need it. */
export interface Step {
  readonly op: string;
  readonly inputs: readonly Value[];
  readonly outputs: readonly [Value, ...Value[]];
  readonly attributes: Readonly<Record<string, OnnxAttribute>>;
}

/** Steps whose results the backward pass computes again, from `inputs`. */
export interface Segment {
  readonly inputs: readonly Value[];
  readonly output: Value;
  readonly parts: readonly (Step | Segment)[];
}

export interface GemmOptions {
  readonly bias?: Value | undefined;
  readonly transA?: boolean;
  readonly transB?: boolean;
}

type Operand = Value | number;

const inputOf = ({ name, rank }: Value): OnnxValue => ({
  name,
  type: 'float32',
  shape: Array.from({ length: rank }, (_, axis) => `${name}/${axis}`),
});

/** Builds a graph. Methods are named after their ONNX operators. Those without an axis work on the last one. */
export class GraphBuilder {
  /** Whether segments take effect. That saves memory, and costs time. */
  readonly isRecomputing: boolean;
  readonly #steps: Step[] = [];
  readonly #parts: (Step | Segment)[] = [];
  readonly #inputs: OnnxValue[] = [];
  readonly #constants = new Map<string, OnnxTensor>();
  readonly #weights = new Map<string, StoredTensor>();

  constructor({ isRecomputing = false } = {}) {
    this.isRecomputing = isRecomputing;
  }

  /** The steps, grouped into their segments. */
  get parts(): Segment['parts'] {
    return this.#parts;
  }

  /** Makes a segment of the steps that `compute` adds. Only its result may be used outside. Segments can be nested. */
  segment(inputs: readonly Value[], compute: () => Value): Value {
    const first = this.#parts.length;
    const output = compute();
    if (this.isRecomputing) this.#parts.push({ inputs, output, parts: this.#parts.splice(first) });
    return output;
  }

  /** Adds a step again, with other inputs. */
  repeat({ op, outputs: [first, ...more], attributes }: Step, inputs: readonly Value[]): Step['outputs'] {
    return this.#step(op, inputs, [first.rank, ...more.map(({ rank }) => rank)], attributes);
  }

  /** `x`, but not before the others are computed. It is no operator of ONNX. The first axis of `x` must have no fixed size. */
  after(x: Value, others: readonly Value[]): Value {
    return this.#op('After', [x, ...others], x.rank, { rank: x.rank });
  }

  get steps(): readonly Step[] {
    return this.#steps;
  }

  /** @param shape an axis that is given as a name may have any size, but the same in all inputs */
  input(name: string, type: 'float32' | 'float16' | 'int32', shape: readonly (number | string)[]): Value {
    this.#inputs.push({ name, type, shape });
    return { name, rank: shape.length };
  }

  weight(tensor: StoredTensor): Value {
    const name = `weight:${tensor.name}`;
    this.#weights.set(name, tensor);
    return { name, rank: tensor.shape.length };
  }

  constant(value: number | Tensor): Value {
    if (typeof value === 'number') return this.#constant(`float:${value}`, [], Float32Array.of(value));
    return this.#constant(`constant:${this.#constants.size}`, value.shape, value.data);
  }

  add = (a: Operand, b: Operand): Value => this.#broadcast('Add', a, b);
  sub = (a: Operand, b: Operand): Value => this.#broadcast('Sub', a, b);
  mul = (a: Operand, b: Operand): Value => this.#broadcast('Mul', a, b);
  div = (a: Operand, b: Operand): Value => this.#broadcast('Div', a, b);

  elementwise(op: 'Exp' | 'Erf' | 'Sqrt' | 'Tanh' | 'Sigmoid' | 'Relu' | 'Sign', x: Value): Value {
    return this.#op(op, [x], x.rank);
  }

  gelu(x: Value, approximate: 'none' | 'tanh' = 'none'): Value {
    return this.#op('Gelu', [x], x.rank, { approximate });
  }

  softmax(x: Value): Value {
    return this.#op('Softmax', [x], x.rank);
  }

  /** The product of two matrices. Executors are fastest if weights are `b`. */
  gemm(a: Value, b: Value, { bias, transA = false, transB = false }: GemmOptions = {}): Value {
    return this.#op('Gemm', bias === undefined ? [a, b] : [a, b, bias], 2, { transA: +transA, transB: +transB });
  }

  /** Products of matrices. All axes but the last two must be equal. */
  matMul(a: Value, b: Value): Value {
    return this.#op('MatMul', [a, b], a.rank);
  }

  /** The size of an axis at run time. */
  dim(x: Value, axis: number): Value {
    const start = (axis + x.rank) % x.rank;
    return this.#op('Shape', [x], 1, { start, end: start + 1 });
  }

  reshape(x: Value, dims: readonly Dim[]): Value {
    const shape = dims.every((dim) => typeof dim === 'number')
      ? this.#ints(...dims)
      : this.concat(
          dims.map((dim) => (typeof dim === 'number' ? this.#ints(dim) : dim)),
          0,
        );
    return this.#op('Reshape', [x, shape], dims.length);
  }

  reshapeLike(x: Value, other: Value): Value {
    return this.#op('Reshape', [x, this.#op('Shape', [other], 1)], other.rank);
  }

  transpose(x: Value, perm: readonly number[]): Value {
    return this.#op('Transpose', [x], x.rank, { perm: { ints: perm } });
  }

  concat(parts: readonly Value[], axis: number): Value {
    return this.#op('Concat', parts, parts[0]?.rank ?? 0, { axis });
  }

  /** Splits into a number of equal parts, or into parts of the given sizes. */
  split(x: Value, parts: number | readonly number[], axis: number): readonly Value[] {
    if (typeof parts !== 'number')
      return this.#step('Split', [x, this.#ints(...parts)], [x.rank, ...parts.slice(1).fill(x.rank)], { axis });
    return this.#step('Split', [x], [x.rank, ...Array<number>(parts - 1).fill(x.rank)], { axis, num_outputs: parts });
  }

  /** `[start, end)` of an axis. Negative numbers count from its end. */
  slice(x: Value, axis: number, start: number, end = 2 ** 31): Value {
    return this.#op('Slice', [x, this.#ints(start), this.#ints(end), this.#ints(axis)], x.rank);
  }

  /** Rows of a matrix, by int32 indexes of any shape. */
  gather(table: Value, indexes: Value): Value {
    return this.#op('Gather', [table, indexes], indexes.rank + 1);
  }

  /** The axis is kept, with size 1. */
  reduce(op: 'ReduceSum' | 'ReduceMean' | 'ReduceMax', x: Value, axis = -1): Value {
    return this.#op(op, [x, this.#ints(axis)], x.rank);
  }

  layerNorm(x: Value, scale: Value, bias: Value, epsilon: number): Value {
    return this.#op('LayerNormalization', [x, scale, bias], x.rank, { epsilon: { float: epsilon } });
  }

  rmsNorm(x: Value, scale: Value, epsilon: number): Value {
    return this.#op('RMSNormalization', [x, scale], x.rank, { epsilon: { float: epsilon } });
  }

  /** Scales to a Euclidean norm of 1. */
  normalize(x: Value): Value {
    return this.#op('LpNormalization', [x], x.rank);
  }

  /** Rotates the two halves of each head. `x` is [batch, heads, tokens, size]; `cos` and `sin` are [batch, tokens, size / 2]. */
  rotaryEmbedding(x: Value, cos: Value, sin: Value): Value {
    return this.#op('RotaryEmbedding', [x, cos, sin], 4);
  }

  /**
   * Causal attention of several sequences, whose earlier keys and values lie in pages. It is no operator of ONNX: see Executor.canPage.
   * - `query`, `key` and `value`, [rows, heads, 1, size]: those of the new tokens. The result is [rows, queries * size].
   * - `pool`, [any, size], in float32 or float16. Head `h` of a token is in row `slot + (firstHead + h) * stride`. The heads of values follow those of keys.
   * - `slots`, [1, 1, any]: for each sequence, those of the earlier tokens that its first new token sees.
   * - `spans`, [sequences, 6]: the range of its rows, the range of its slots, the number of its rows, and that of both together.
   *
   * If `spans` is empty, each row is a sequence, `slots` is [rows, 1, n], and `padding`, [rows, 1, 1, n + 1], is added to the scores.
   */
  pagedAttention(
    inputs: Readonly<Record<'query' | 'key' | 'value' | 'pool' | 'slots' | 'spans' | 'padding', Value>>,
    settings: Readonly<Record<'queries' | 'keys' | 'size' | 'firstHead' | 'stride', number>> & {
      readonly window?: number;
    },
  ): Value {
    const { query, key, value, pool, slots, spans, padding } = inputs;
    return this.#op('PagedAttention', [query, key, value, pool, slots, spans, padding], 2, settings);
  }

  /** The loss of each row of `logits`, [rows, classes], for int32 `labels`, [rows]. */
  crossEntropy(logits: Value, labels: Value): Value {
    return this.#step('SoftmaxCrossEntropyLoss', [logits, labels], [1, 2], { reduction: 'none' })[0];
  }

  oneHot(labels: Value, classes: Value): Value {
    const offAndOn = this.#constant('float:0,1', [2], Float32Array.of(0, 1));
    const wide = this.#op('Cast', [labels], labels.rank, { to: 7 });
    return this.#op('OneHot', [wide, classes, offAndOn], labels.rank + 1);
  }

  /**
   * The part of the graph that these outputs need. It can be called several times.
   * @param given results of operators that are not computed: they become float32 inputs, under their names
   */
  build(outputs: Readonly<Record<string, Value>>, given: readonly Value[] = []): Graph {
    const fed = new Set(given.map(({ name }) => name));
    const needed = new Set(Object.values(outputs).map(({ name }) => name));
    const nodes: OnnxNode[] = [];
    for (const { op, inputs, outputs: results, attributes } of this.#steps.toReversed()) {
      if (!results.some(({ name }) => needed.has(name) && !fed.has(name))) continue;
      for (const { name } of inputs) needed.add(name);
      nodes.push({ op, inputs: inputs.map(({ name }) => name), outputs: results.map(({ name }) => name), attributes });
    }
    return {
      nodes: nodes.reverse(),
      inputs: [...this.#inputs, ...given.map(inputOf)].filter(({ name }) => needed.has(name)),
      constants: [...this.#constants.values()].filter(({ name }) => needed.has(name)),
      weights: new Map([...this.#weights].filter(([name]) => needed.has(name))),
      outputs: new Map(Object.entries(outputs).map(([output, { name }]) => [output, name])),
      backwardProducts: this.#backwardProducts(),
    };
  }

  #backwardProducts(): ReadonlySet<string> {
    const products = this.#steps.filter(({ op, inputs }) => op === 'Gemm' && this.#weights.has(inputs[1]?.name ?? ''));
    const backward = [...Map.groupBy(products, ({ inputs }) => inputs[1]?.name).values()].flatMap((uses) =>
      uses.filter(({ attributes }) => attributes.transB !== uses[0]?.attributes.transB),
    );
    return new Set(backward.map(({ outputs }) => outputs[0].name));
  }

  #broadcast(op: string, ...operands: readonly Operand[]): Value {
    const values = operands.map((operand) => (typeof operand === 'number' ? this.constant(operand) : operand));
    return this.#op(op, values, Math.max(...values.map(({ rank }) => rank)));
  }

  #ints(...values: readonly number[]): Value {
    return this.#constant(`int:${values.join()}`, [values.length], BigInt64Array.from(values, BigInt));
  }

  #constant(name: string, shape: readonly number[], data: OnnxTensor['data']): Value {
    this.#constants.set(name, { name, shape, data });
    return { name, rank: shape.length };
  }

  #op(op: string, inputs: readonly Value[], rank: number, attributes: Step['attributes'] = {}): Value {
    return this.#step(op, inputs, [rank], attributes)[0];
  }

  #step(
    op: string,
    inputs: readonly Value[],
    [first, ...more]: readonly [number, ...number[]],
    attributes: Step['attributes'],
  ): Step['outputs'] {
    const name = `${op}:${this.#steps.length}`;
    const outputs = [{ name, rank: first }, ...more.map((rank, at) => ({ name: `${name}.${at + 1}`, rank }))] as const;
    const step = { op, inputs, outputs, attributes };
    this.#steps.push(step);
    this.#parts.push(step);
    return outputs;
  }
}
