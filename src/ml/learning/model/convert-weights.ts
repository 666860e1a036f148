/** Converts weights for data whose columns, categories or classes are in another order, or are scaled in another way. Pure. */

import { deepEqual } from '../../../lib/base/index.ts';
import { ModelError } from '../../data/index.ts';
import type { NamedTensor } from '../types.ts';
import { convertRamps, type EarlierFeature } from './convert-ramps.ts';
import type { ModelDescription } from './description.ts';
import { classNamesOf, earlierClassesOf, earlierFeaturesOf, namedFeaturesOf } from './earlier-places.ts';
import { scalingAt } from './feature-scaling.ts';
import { GRAPH_INPUT, type GraphLayer, graphOf } from './graph.ts';

/** Weights of a Dense layer. The kernel has a row for each input. */
interface Dense {
  readonly kernel: Float32Array;
  readonly bias: Float32Array | undefined;
  readonly units: number;
}

/** Whether the weights of one model can be used for the other, but mean something else there. */
export function needsConversion(from: ModelDescription, to: ModelDescription): boolean {
  // Categories and classes may come and go.
  const form = ({ task, architecture, columns, shape, encoding, schema }: ModelDescription) => [
    task,
    architecture,
    encoding === undefined && (schema?.columns.length || columns),
    shape,
  ];
  const meaning = (one: ModelDescription) => [
    namedFeaturesOf(one),
    classNamesOf(one),
    one.scaling,
    one.encoding,
    one.targetScaling,
  ];
  return (
    to.architecture.pretrained?.lora === undefined &&
    deepEqual(form(from), form(to)) &&
    !deepEqual(meaning(from), meaning(to))
  );
}

const readersOf = (layers: readonly GraphLayer[]): readonly GraphLayer[] =>
  layers.filter(({ inputs }) => inputs.includes(GRAPH_INPUT));

const isInputConverted = (layers: readonly GraphLayer[]): boolean =>
  readersOf(layers).every(({ className }) => className === 'Dense');

/** Whether a model can get the weights that its layers have learned from another number of features. */
export function takesOtherWidth(model: Parameters<typeof graphOf>[0]): boolean {
  try {
    return isInputConverted(graphOf(model).layers);
  } catch (error) {
    // Layers can state the shape of their input.
    if (error instanceof ModelError) return false;
    throw error;
  }
}

/**
 * A copy of weights of `from` with which `to` predicts the same. The input is converted if only Dense layers read it, and the output
 * if a Dense layer has a unit for each class or the quantity. Offsets need a bias.
 * @param isRescaled false: only the order is converted, which is right if the data have other units
 */
export function convertWeights(
  tensors: readonly NamedTensor[],
  from: ModelDescription,
  to: ModelDescription,
  isRescaled: boolean,
): NamedTensor[] {
  const copy = tensors.map((tensor): NamedTensor => ({ ...tensor, data: tensor.data.slice() }));
  const denseOf = ({ name, className, shape }: GraphLayer): Dense[] => {
    const [kernel, bias] = ['kernel', 'bias'].map((own) => copy.find((one) => one.name === `${name}/${own}`)?.data);
    return className === 'Dense' && kernel !== undefined ? [{ kernel, bias, units: shape.at(-1) ?? 0 }] : [];
  };
  const isHead = to.architecture.pretrained !== undefined;
  const { layers } = graphOf(isHead ? { ...to, architecture: { preset: 'logistic' } } : to);
  const hasOtherClasses = from.classes !== to.classes;
  for (const [i, tensor] of copy.entries())
    if (hasOtherClasses && tensor.name.startsWith(`${layers.at(-1)?.name}/`)) copy[i] = withClasses(tensor, from, to);
  const first = readersOf(layers).flatMap(denseOf);
  const [reader] = first;
  const replaceKernel = ({ kernel, units }: Dense, data: Float32Array): void => {
    const at = copy.findIndex((tensor) => tensor.data === kernel);
    const tensor = copy[at] as NamedTensor;
    copy[at] = { ...tensor, shape: data.length === kernel.length ? tensor.shape : [data.length / units, units], data };
  };
  if (from.encoding !== undefined && to.encoding !== undefined && reader?.bias !== undefined) {
    const data = convertRamps(
      reader.kernel,
      reader.bias,
      { from: from.encoding, to: to.encoding },
      earlierFeatures(from, to, isRescaled),
    );
    replaceKernel(reader, data);
  } else if (isInputConverted(layers))
    for (const layer of first) replaceKernel(layer, convertInput(layer, from, to, isRescaled));
  for (const layer of layers.slice(-1).flatMap(denseOf)) {
    if (!hasOtherClasses) reorderClasses(layer, from, to);
    if (isRescaled) rescaleTarget(layer, from, to);
  }
  return copy;
}

/** Tells the features that keep their unit. Effects are fitted anew, so only their standardised values can be compared. */
function rescaledIn(to: ModelDescription, isRescaled: boolean): (feature: number) => boolean {
  const features = namedFeaturesOf(to);
  return (feature) => isRescaled && features[feature]?.role !== 'effect';
}

function earlierFeatures(
  from: ModelDescription,
  to: ModelDescription,
  isRescaled: boolean,
): (feature: number) => EarlierFeature | undefined {
  const [sources, hasUnit] = [earlierFeaturesOf(from, to), rescaledIn(to, isRescaled)];
  return (present) => {
    const feature = sources[present];
    if (feature === undefined) return undefined;
    const [before, now] = [scalingAt(from.scaling, feature), scalingAt(to.scaling, present)];
    return {
      feature,
      valueAt: (x) => (hasUnit(present) ? (x / now.factor + now.offset - before.offset) * before.factor : x),
    };
  };
}

/** @returns the new kernel. The bias is changed to match */
function convertInput(
  { kernel: old, bias, units }: Dense,
  from: ModelDescription,
  to: ModelDescription,
  isRescaled: boolean,
): Float32Array {
  const kernel = new Float32Array(to.columns * units);
  const hasUnit = rescaledIn(to, isRescaled);
  for (const [row, source] of earlierFeaturesOf(from, to).entries()) {
    if (source === undefined) continue;
    const now = scalingAt(to.scaling, row);
    // A feature that too few people have is no longer scaled, and counts as its mean.
    const isLost = now.factor === 0 && now.offset === 0;
    const before = hasUnit(row) && !isLost ? scalingAt(from.scaling, source) : now;
    // A constant column has the factor 0.
    const ratio = now.factor === 0 ? 1 : before.factor / now.factor;
    for (let unit = 0; unit < units; unit++) {
      const weight = old[source * units + unit] ?? 0;
      kernel[row * units + unit] = weight * ratio;
      if (bias !== undefined) bias[unit] = (bias[unit] ?? 0) + weight * (now.offset - before.offset) * before.factor;
    }
  }
  return kernel;
}

/** A kernel or bias of the output for another number of classes. A new class starts as the mean of the others, so it is never predicted. */
function withClasses(tensor: NamedTensor, from: ModelDescription, to: ModelDescription): NamedTensor {
  if (tensor.shape.at(-1) !== from.classes) return tensor;
  const places = new Map(classNamesOf(from).map((name, i) => [name, i]));
  const sources = classNamesOf(to).map((name) => places.get(name) ?? -1);
  const rows = tensor.data.length / from.classes;
  const data = new Float32Array(rows * to.classes);
  for (let row = 0; row < rows; row++) {
    const old = tensor.data.subarray(row * from.classes, (row + 1) * from.classes);
    const mean = old.reduce((sum, value) => sum + value, 0) / from.classes;
    data.set(
      sources.map((source) => old[source] ?? mean),
      row * to.classes,
    );
  }
  return { ...tensor, shape: tensor.shape.with(-1, to.classes), data };
}

function reorderClasses({ kernel, bias, units }: Dense, from: ModelDescription, to: ModelDescription): void {
  const sources = earlierClassesOf(from, to, units);
  for (const values of [kernel, bias])
    values?.set(values.map((_, i) => values[i - (i % units) + (sources[i % units] ?? 0)] ?? 0));
}

function rescaleTarget(
  { kernel, bias }: Dense,
  { targetScaling: from }: ModelDescription,
  { targetScaling: to }: ModelDescription,
): void {
  if (from === undefined || to === undefined) return;
  kernel.set(kernel.map((weight) => (weight * to.factor) / from.factor));
  bias?.set(bias.map((value) => (value / from.factor + from.offset - to.offset) * to.factor));
}
