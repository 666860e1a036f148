import type { OnnxNode, OnnxTensor } from '../../graph/index.ts';
import type { Shape } from '../model/graph-layer.ts';

/** Collects the nodes and constants of an ONNX graph. Methods take and return the names of values. */
export class OnnxBuilder {
  readonly nodes: OnnxNode[] = [];
  readonly initializers: OnnxTensor[] = [];
  readonly #scope: string;
  #count = 0;

  /** @param scope begins the names of all values, so it must differ between builders of one model */
  constructor(scope: string) {
    this.#scope = scope;
  }

  /** A name that no other value has. */
  name(hint: string): string {
    return `${this.#scope}/${hint}_${this.#count++}`;
  }

  /** Adds a node with one output. */
  op(op: string, inputs: readonly string[], attributes: OnnxNode['attributes'] = {}): string {
    return this.multiple(op, inputs, 1, attributes)[0] as string;
  }

  /** Adds a node with several outputs. */
  multiple(op: string, inputs: readonly string[], count: number, attributes: OnnxNode['attributes'] = {}): string[] {
    const outputs = Array.from({ length: count }, () => this.name(op));
    this.nodes.push({ op, inputs, outputs, attributes });
    return outputs;
  }

  /** Adds a constant of float32. */
  tensor(hint: string, shape: Shape, data: Float32Array): string {
    const name = this.name(hint);
    this.initializers.push({ name, shape, data });
    return name;
  }

  /** Adds a scalar or a vector of float32. */
  floats(value: number | readonly number[]): string {
    const values = [value].flat();
    return this.tensor('constant', typeof value === 'number' ? [] : [values.length], Float32Array.from(values));
  }

  /** Adds a vector of int64. */
  ints(values: readonly number[]): string {
    const name = this.name('sizes');
    this.initializers.push({ name, shape: [values.length], data: BigInt64Array.from(values, BigInt) });
    return name;
  }

  transpose(x: string, permutation: readonly number[]): string {
    return this.op('Transpose', [x], { perm: { ints: permutation } });
  }

  /** @param shape without the batch dimension, which stays */
  reshape(x: string, shape: Shape): string {
    return this.op('Reshape', [x, this.ints([0, ...shape])]);
  }
}
