import type { OnnxAttribute, OnnxNode, OnnxTensor, OnnxValue } from '../onnx-protobuf.ts';

/** The domain of onnxruntime's own operators. */
export const MICROSOFT = 'com.microsoft';

/** The nodes that replace one node of a graph. Methods return the names of values. */
export class Fragment {
  readonly nodes: OnnxNode[] = [];
  readonly #prefix: string;
  readonly #constants: Map<string, OnnxTensor>;

  /** @param constants those of the whole model, by name. New ones are added */
  constructor(prefix: string, constants: Map<string, OnnxTensor>) {
    this.#prefix = prefix;
    this.#constants = constants;
  }

  named = (part: string): string => `${this.#prefix}/${part}`;

  /** For the body of a loop or a branch. */
  inner(name: string): Fragment {
    return new Fragment(this.named(name), this.#constants);
  }

  subgraph(inputs: readonly OnnxValue[], outputs: readonly OnnxValue[]): OnnxAttribute {
    return { graph: { name: this.#prefix, nodes: this.nodes, initializers: [], inputs, outputs } };
  }

  /** The attributes of an If with one result. */
  branches(ifTrue: (f: Fragment) => string, ifFalse: (f: Fragment) => string): OnnxNode['attributes'] {
    const branch = (f: Fragment, build: typeof ifTrue) => f.subgraph([], [{ name: build(f), type: 'float32' }]);
    return { then_branch: branch(this.inner('then'), ifTrue), else_branch: branch(this.inner('else'), ifFalse) };
  }

  op(op: string, inputs: readonly string[], more: Partial<OnnxNode> = {}): string {
    const name = more.outputs?.[0] ?? this.named(`${this.nodes.length}`);
    this.nodes.push({ op, inputs, outputs: [name], attributes: {}, ...more });
    return name;
  }

  constant(name: string, shape: readonly number[], data: OnnxTensor['data']): string {
    this.#constants.set(name, { name, shape, data });
    return name;
  }

  float = (value: number): string => this.constant(`float:${value}`, [], Float32Array.of(value));

  ints = (...values: readonly number[]): string =>
    this.constant(`int:${values.join()}`, [values.length], BigInt64Array.from(values, BigInt));
}
