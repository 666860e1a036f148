import { type Elementary, mathOf } from '../../../../lib/base/index.ts';
import type { Labels } from '../../../data/index.ts';
import type { Task } from '../../task/task.ts';
import type { Images } from './placement.ts';

type Outputs = Images & { readonly gradient: number };

/**
 * Computes the loss of a mini-batch, and writes the gradient of the outputs times `scale`.
 * @returns the sum of the weighted losses
 */
export type SimdLoss = (heap: Float32Array, outputs: Outputs, labels: Labels, scale: number) => number;

/** The loss function of a task; undefined if this runtime does not have it. */
export function simdLossOf(task: Task, isExact: boolean): SimdLoss | undefined {
  if (task.lossName === 'crossEntropy')
    return (heap, outputs, labels, scale) =>
      softmaxCrossEntropy(heap, outputs, labels, scale, task.weight, mathOf(isExact));
  if (task.lossName === 'meanSquaredError')
    return (heap, outputs, labels, scale) => squaredError(heap, outputs, task.targets(labels), scale);
  return undefined;
}

function squaredError(
  heap: Float32Array,
  { at, gradient, pixel }: Outputs,
  targets: Float32Array,
  scale: number,
): number {
  let loss = 0;
  for (let row = 0; row < targets.length; row++) {
    const error = (heap[at + row * pixel] as number) - (targets[row] as number);
    heap[gradient + row * pixel] = 2 * error * scale;
    loss += error * error;
  }
  return loss;
}

function softmaxCrossEntropy(
  heap: Float32Array,
  { at, gradient, pixel, channels }: Outputs,
  labels: Labels,
  scale: number,
  weightOf: Task['weight'],
  { exp, log }: Elementary,
): number {
  let loss = 0;
  for (let row = 0; row < labels.length; row++) {
    const [from, into] = [at + row * pixel, gradient + row * pixel];
    const label = labels[row] as number;
    const weight = weightOf(label);
    let top = Number.NEGATIVE_INFINITY;
    for (let i = 0; i < channels; i++) top = Math.max(top, heap[from + i] as number);
    let sum = 0;
    for (let i = 0; i < channels; i++) {
      const power = exp((heap[from + i] as number) - top);
      heap[into + i] = power;
      sum += power;
    }
    for (let i = 0; i < channels; i++) heap[into + i] = ((heap[into + i] as number) / sum) * scale * weight;
    heap[into + label] = (heap[into + label] as number) - scale * weight;
    loss += weight * (top + log(sum) - (heap[from + label] as number));
  }
  return loss;
}
