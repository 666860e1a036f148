import { mathOf } from '../../../lib/base/index.ts';

/** Index of the greatest logit, which is the predicted class. */
export function argMax(logits: Float32Array): number {
  let at = 0;
  for (let i = 1; i < logits.length; i++) if ((logits[i] as number) > (logits[at] as number)) at = i;
  return at;
}

function logSumExp(logits: Float32Array): number {
  const top = logits[argMax(logits)] as number;
  let sum = 0;
  for (const logit of logits) sum += Math.exp(logit - top);
  return top + Math.log(sum);
}

/** Cross-entropy of a label under the logits, in nats. */
export function crossEntropy(logits: Float32Array, label: number): number {
  return logSumExp(logits) - (logits[label] as number);
}

/** Hinge loss of a label: zero if its logit is greater than every other one by at least 1. */
export function hinge(logits: Float32Array, label: number): number {
  let other = Number.NEGATIVE_INFINITY;
  for (let i = 0; i < logits.length; i++) if (i !== label) other = Math.max(other, logits[i] as number);
  return Math.max(0, 1 + other - (logits[label] as number));
}

/** Class probabilities. They add up to 1 also for logits so large that `logSumExp` is rounded to the greatest of them. */
export function softmax(logits: Float32Array, isExact = false): number[] {
  const { exp } = mathOf(isExact);
  const top = logits[argMax(logits)] as number;
  const powers = Array.from(logits, (logit) => exp(logit - top));
  const sum = powers.reduce((total, power) => total + power, 0);
  return powers.map((power) => power / sum);
}
