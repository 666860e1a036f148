import type { Labels } from '../../../data/index.ts';
import type { Images } from './placement.ts';

/**
 * Computes the softmax cross-entropy, and writes the gradient of the logits times `scale`.
 * @returns the sum of the losses
 */
export function softmaxCrossEntropy(
  heap: Float32Array,
  { at, gradient, pixel, channels }: Images & { readonly gradient: number },
  labels: Labels,
  scale: number,
): number {
  let loss = 0;
  for (let row = 0; row < labels.length; row++) {
    const [from, into] = [at + row * pixel, gradient + row * pixel];
    const label = labels[row] as number;
    let top = Number.NEGATIVE_INFINITY;
    for (let i = 0; i < channels; i++) top = Math.max(top, heap[from + i] as number);
    let sum = 0;
    for (let i = 0; i < channels; i++) {
      const power = Math.exp((heap[from + i] as number) - top);
      heap[into + i] = power;
      sum += power;
    }
    for (let i = 0; i < channels; i++) heap[into + i] = ((heap[into + i] as number) / sum) * scale;
    heap[into + label] = (heap[into + label] as number) - scale;
    loss += top + Math.log(sum) - (heap[from + label] as number);
  }
  return loss;
}
