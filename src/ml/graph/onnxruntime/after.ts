import { numberOf } from '../attributes.ts';
import type { OnnxNode, OnnxTensor } from '../onnx-protobuf.ts';
import { Fragment } from './fragment.ts';

/** The smaller of each number and the rows of `x`. The optimizer cannot know the result, so it folds nothing that depends on it. */
export const unfoldable = (f: Fragment, x: string, ...numbers: readonly number[]): string =>
  f.op('Min', [f.ints(...numbers), f.op('Shape', [x], { attributes: { end: 1 } })]);

/** GraphBuilder.after. ONNX orders nodes only by their data, so the shape of the result depends on the sizes of the others. Nothing is copied. */
export function after(node: OnnxNode, constants: Map<string, OnnxTensor>): readonly OnnxNode[] {
  const [x = '', ...others] = node.inputs;
  const f = new Fragment(`${node.outputs[0]}`, constants);
  const flat = unfoldable(f, x, -1);
  const sizes = others.map((other) => f.op('Shape', [f.op('Reshape', [other, flat])]));
  // For Reshape, 0 keeps the size of an axis.
  const zeros = f.ints(...Array<number>(numberOf(node, 'rank') ?? 0).fill(0));
  f.op('Reshape', [x, f.op('Min', [zeros, ...sizes])], { outputs: node.outputs });
  return f.nodes;
}
