import type { GraphBuilder } from './builder.ts';
import type { Graph, Value } from './graph.ts';

/**
 * Cuts a graph with gradients into two, so that the backward pass can run later without repeating the forward pass.
 * @param y becomes the output `output` of `forward`. Its other outputs are the activations that `backward` needs as inputs
 */
export function cutBeforeBackward(
  g: GraphBuilder,
  y: Value,
  gradients: Readonly<Record<string, Value>>,
): { readonly forward: Graph; readonly backward: Graph } {
  const computed = new Set(g.build({ y }).nodes.flatMap(({ outputs }) => outputs));
  // Shapes are integers, which cannot be fed. They cost nothing to compute again.
  const shapes = new Set<string>();
  const activations: Value[] = [];
  for (const { op, inputs, outputs } of g.steps) {
    const isShape = op === 'Shape' || (op === 'Concat' && inputs.some(({ name }) => shapes.has(name)));
    if (isShape) shapes.add(outputs[0].name);
    else activations.push(...outputs.filter(({ name }) => computed.has(name)));
  }
  const backward = g.build(gradients, activations);
  const needed = new Set(backward.inputs.map(({ name }) => name));
  const saved = activations.filter(({ name }) => needed.has(name) && name !== y.name).map((one) => [one.name, one]);
  if (needed.has(y.name)) throw new TypeError('the backward pass must not need the output');
  return { forward: g.build({ ...Object.fromEntries(saved), output: y }), backward };
}
