import { GELU_TANH, intsOf, numberOf } from './attributes.ts';
import type { GraphBuilder, Segment, Step } from './builder.ts';
import type { Value } from './graph.ts';

/**
 * Adds reverse-mode differentiation to a graph: given `dy`, the gradient of a loss by `y`, it returns the gradients by `parameters`.
 * An operand that depends on a parameter must not be broadcast, except the bias of Gemm. The parts of Concat must have one size.
 * The activations inside a segment are computed again when their gradients are due (Chen et al., 2016).
 * @throws TypeError if an operator on the way has no gradient, or if `y` does not depend on a parameter
 */
export function gradientsOf(g: GraphBuilder, y: Value, dy: Value, parameters: readonly Value[]): readonly Value[] {
  const trained = new Set(parameters.map(({ name }) => name));
  for (const { op, inputs, outputs } of g.steps) {
    if (op === 'Shape' || !inputs.some(({ name }) => trained.has(name))) continue;
    for (const { name } of outputs) trained.add(name);
  }
  const gradients = new Map([[y.name, dy]]);
  backward({ g, trained, gradients, parameters }, g.parts, (value) => value);
  return parameters.map(({ name }) => {
    const gradient = gradients.get(name);
    if (gradient === undefined) throw new TypeError(`the loss does not depend on ${name}`);
    return gradient;
  });
}

/** Values are named as in the forward pass. */
interface Tape {
  readonly g: GraphBuilder;
  readonly parameters: readonly Value[];
  /** What depends on a parameter. */
  readonly trained: ReadonlySet<string>;
  readonly gradients: Map<string, Value>;
}

/** Gives the recomputed twin of a value, or else the value. */
type Twin = (value: Value) => Value;

function backward(tape: Tape, parts: Segment['parts'], twin: Twin): void {
  for (const part of parts.toReversed()) {
    if ('parts' in part) throughSegment(tape, part, twin);
    else throughStep(tape, part, twin);
  }
}

function throughStep({ g, trained, gradients }: Tape, original: Step, twin: Twin): void {
  const { op, inputs, outputs } = original;
  if (!inputs.some(({ name }) => trained.has(name)) || !outputs.some(({ name }) => gradients.has(name))) return;
  const gradientOf = (output: Value): Value => gradients.get(output.name) ?? g.mul(twin(output), 0);
  const y = twin(outputs[0]);
  const step: Step = { ...original, inputs: inputs.map(twin), outputs: [y, ...outputs.slice(1).map(twin)] };
  const d = op === 'Split' ? g.concat(outputs.map(gradientOf), numberOf(step, 'axis') ?? 0) : gradientOf(outputs[0]);
  const parts = op === 'Concat' ? g.split(d, inputs.length, numberOf(step, 'axis') ?? 0) : [];
  inputs.forEach((x, index) => {
    if (!trained.has(x.name)) return;
    const input = (at: number): Value => twin(inputs[at] ?? x);
    const dx = parts[index] ?? RULES[op]?.[index]?.(g, { d, x: twin(x), y, input, step });
    if (dx === undefined || dx.rank !== x.rank) throw new TypeError(`${op} has no gradient by input ${index}`);
    const others = gradients.get(x.name);
    gradients.set(x.name, others === undefined ? dx : g.add(others, dx));
  });
}

const stepsOf = (part: Step | Segment): readonly Step[] => ('parts' in part ? part.parts.flatMap(stepsOf) : [part]);

function throughSegment(tape: Tape, segment: Segment, outer: Twin): void {
  const { g, gradients, parameters } = tape;
  const d = gradients.get(segment.output.name);
  if (d === undefined) return;
  // Otherwise an executor could compute the twins early, or merge them with the forward pass.
  const twins = new Map(segment.inputs.map((x) => [x.name, g.after(outer(x), [d])]));
  const twin: Twin = (value) => twins.get(value.name) ?? outer(value);
  for (const step of stepsOf(segment)) {
    if (!step.inputs.some(({ name }) => twins.has(name))) continue;
    const results = g.repeat(step, step.inputs.map(twin));
    for (const [at, output] of step.outputs.entries()) twins.set(output.name, results[at] ?? output);
  }
  const open = parameters.filter(({ name }) => !gradients.has(name));
  backward(tape, segment.parts, twin);
  // A gradient that is left for later would keep the activations that it needs.
  const found = [...segment.inputs, ...open].flatMap(({ name }) => gradients.get(name) ?? []);
  for (const { name } of segment.inputs) {
    const dx = gradients.get(name);
    if (dx !== undefined) gradients.set(name, g.after(dx, found));
  }
}

/** One input `x` of a step with the result `y`, and the gradient `d` by that result. */
interface Edge {
  readonly d: Value;
  readonly x: Value;
  readonly y: Value;
  readonly input: (index: number) => Value;
  readonly step: Step;
}
type Rule = (g: GraphBuilder, edge: Edge) => Value;

const unchanged: Rule = (_g, { d }) => d;
const isSet = (step: Step, flag: string): boolean => numberOf(step, flag) === 1;

/** Swaps the last two axes. */
function swapped(g: GraphBuilder, x: Value): Value {
  return g.transpose(x, [...Array(x.rank - 2).keys(), x.rank - 1, x.rank - 2]);
}

function geluSlope(g: GraphBuilder, x: Value, isTanh: boolean): Value {
  const square = g.mul(x, x);
  if (!isTanh) {
    const cdf = g.add(g.mul(g.elementwise('Erf', g.mul(x, Math.SQRT1_2)), 0.5), 0.5);
    return g.add(cdf, g.mul(g.mul(x, 1 / Math.sqrt(2 * Math.PI)), g.elementwise('Exp', g.mul(square, -0.5))));
  }
  const { scale, cubic } = GELU_TANH;
  const tanh = g.elementwise('Tanh', g.mul(x, g.add(g.mul(square, scale * cubic), scale)));
  const inner = g.mul(x, g.add(g.mul(square, 3 * scale * cubic), scale));
  return g.mul(g.add(g.add(tanh, 1), g.mul(g.sub(1, g.mul(tanh, tanh)), inner)), 0.5);
}

/** The gradient of `x / sqrt(mean(x²) + epsilon) * scale`. */
function rmsGradient(g: GraphBuilder, x: Value, { d, input, step }: Edge): Value {
  const meanSquare = g.add(g.reduce('ReduceMean', g.mul(x, x)), numberOf(step, 'epsilon') ?? 0);
  const scaled = g.mul(d, input(1));
  const along = g.div(g.reduce('ReduceMean', g.mul(scaled, x)), meanSquare);
  return g.div(g.sub(scaled, g.mul(x, along)), g.elementwise('Sqrt', meanSquare));
}

const centred = (g: GraphBuilder, x: Value): Value => g.sub(x, g.reduce('ReduceMean', x));

/** For each operator, the gradients by its inputs, in their order. */
const RULES: Readonly<Record<string, readonly Rule[]>> = {
  Add: [unchanged, unchanged],
  Sub: [unchanged, (g, { d }) => g.mul(d, -1)],
  Mul: [(g, { d, input }) => g.mul(d, input(1)), (g, { d, input }) => g.mul(d, input(0))],
  Div: [(g, { d, input }) => g.div(d, input(1))],
  Tanh: [(g, { d, y }) => g.mul(d, g.sub(1, g.mul(y, y)))],
  Sigmoid: [(g, { d, y }) => g.mul(d, g.mul(y, g.sub(1, y)))],
  Relu: [(g, { d, y }) => g.mul(d, g.elementwise('Sign', y))],
  Gelu: [(g, { d, x, step }) => g.mul(d, geluSlope(g, x, step.attributes.approximate === 'tanh'))],
  Softmax: [(g, { d, y }) => g.mul(y, g.sub(d, g.reduce('ReduceSum', g.mul(d, y))))],
  Gemm: [
    (g, { d, input, step }) =>
      isSet(step, 'transA')
        ? g.gemm(input(1), d, { transA: isSet(step, 'transB'), transB: true })
        : g.gemm(d, input(1), { transB: !isSet(step, 'transB') }),
    (g, { d, input, step }) =>
      isSet(step, 'transB')
        ? g.gemm(d, input(0), { transA: true, transB: isSet(step, 'transA') })
        : g.gemm(input(0), d, { transA: !isSet(step, 'transA') }),
    (g, { d, x }) => g.reshapeLike(g.reduce('ReduceSum', d, 0), x),
  ],
  MatMul: [
    (g, { d, input }) => g.matMul(d, swapped(g, input(1))),
    (g, { d, input }) => g.matMul(swapped(g, input(0)), d),
  ],
  Reshape: [(g, { d, x }) => g.reshapeLike(d, x)],
  Transpose: [
    (g, { d, step }) =>
      g.transpose(
        d,
        intsOf(step, 'perm').map((_, axis, perm) => perm.indexOf(axis)),
      ),
  ],
  Split: [unchanged],
  LayerNormalization: [(g, edge) => centred(g, rmsGradient(g, centred(g, edge.x), edge))],
  RMSNormalization: [(g, edge) => rmsGradient(g, edge.x, edge)],
  LpNormalization: [
    (g, { d, x, y }) =>
      g.div(g.sub(d, g.mul(y, g.reduce('ReduceSum', g.mul(d, y)))), g.reduce('ReduceSum', g.mul(x, y))),
  ],
  RotaryEmbedding: [(g, { d, input }) => g.rotaryEmbedding(d, input(1), g.mul(input(2), -1))],
  SoftmaxCrossEntropyLoss: [
    (g, { d, x, input, step }) => {
      const [, logProbabilities = x] = step.outputs;
      const error = g.sub(g.elementwise('Exp', logProbabilities), g.oneHot(input(1), g.dim(x, 1)));
      return g.mul(error, g.reshape(d, [-1, 1]));
    },
  ],
};
