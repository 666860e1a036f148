/** Compares a result with its replay. docs/benchmarks/workers.md has the measurements behind the constants. */
import { seeded } from '../../../lib/base/index.ts';
import { type Layout, normOf } from '../model/weight-layout.ts';
import { isStatistic } from './outer-step.ts';
import type { Replay } from './types.ts';

export const TOLERANCE = 0.15;
/** With a quantized base, onnxruntime rounds activations too, and so differs more from WebGPU. */
const QUANTIZED_TOLERANCE = 0.3;
const FORGED = 0.5;
/** The relative noise in the first weights with which stability is tested. It stands for the rounding of another executor. */
const NOISE = 1e-3;
const NOISY_REPLAYS = 2;
/** Evidence is tested more often, and smaller weights get the noise of this one. Zeros would otherwise stay on the kinks of activations. */
const PROOF = { noisyReplays: 4, minWeight: 1e-3 } as const;
/** No sound training has larger weights, changes or losses. Beyond that, executors differ in which overflows they hide. */
export const MAX_MAGNITUDE = 1e9;
/** A result is held against its worker only if it is this many times as far away as the noisy replays. */
const MARGIN = 3;
/** A change below this share of the weights is mostly rounding. */
const RESOLUTION = 1e-5;
/** How far one addition in float32 can move two executors apart, as a share of the weight. */
const ROUNDING = 2 ** -23;

export interface Replayed {
  readonly layout: Layout;
  readonly isQuantized?: boolean | undefined;
  /** The first weights of the task. */
  readonly weights: Float32Array;
  /** Computes the task from any weights. Undefined if it diverges. @param shake for evidence: changes each target of a regression */
  readonly changeFrom: (weights: Float32Array, shake?: (target: number) => number) => Float32Array | undefined;
}

export interface Examined extends Replayed {
  /** How often an executor may add to a weight during the task. */
  readonly additions: number;
  /** The first velocities of SGD. Empty with Adam. */
  readonly velocities: Float32Array;
}

const toleranceOf = ({ isQuantized }: Replayed): number => (isQuantized ? QUANTIZED_TOLERANCE : TOLERANCE);

/** A result that passes costs one replay. */
export function judge(claimed: Float32Array, task: Replayed): Replay {
  const replayed = task.changeFrom(task.weights);
  if (replayed === undefined) return { verdict: 'unstable', distance: Number.NaN };
  const distance = distanceOf(claimed, replayed, task);
  if (distance <= toleranceOf(task)) return { verdict: 'passed', distance };
  const random = seeded(1);
  for (let nth = 0; nth < NOISY_REPLAYS; nth++) {
    const noisy = task.changeFrom(task.weights.map((weight) => weight * (1 + NOISE * (2 * random() - 1))));
    if (noisy === undefined || distance <= MARGIN * distanceOf(noisy, replayed, task))
      return { verdict: 'unstable', distance };
  }
  return { verdict: distance > FORGED ? 'forged' : 'failed', distance };
}

/**
 * As {@link judge}, for a task that its host may have crafted. Noise must leave it within the tolerance, however far away the result is.
 * @param claimed undefined if it is malformed
 * @param seed of the noise. The host must not know it when it makes the task
 */
export function judgeEvidence(claimed: Float32Array | undefined, task: Examined, seed: number): Replay {
  const replayed = task.changeFrom(task.weights);
  if (replayed === undefined) return { verdict: 'unstable', distance: Number.NaN };
  const distance = claimed === undefined ? Number.POSITIVE_INFINITY : distanceOf(claimed, replayed, task);
  if (distance <= toleranceOf(task)) return { verdict: 'passed', distance };
  // Noise does not show steps that are so small that one executor rounds them away.
  const isRounding = claimed && distanceOf(claimed, replayed, task, (ROUNDING * task.additions) / FORGED) <= FORGED;
  if (isRounding && distance > FORGED) return { verdict: 'unstable', distance };
  if ([task.weights, task.velocities, replayed].some((all) => all.some((value) => Math.abs(value) > MAX_MAGNITUDE)))
    return { verdict: 'unstable', distance };
  const random = seeded(seed);
  const shake = (value: number): number =>
    value + NOISE * (2 * random() - 1) * Math.max(Math.abs(value), PROOF.minWeight);
  const limit = Math.min(toleranceOf(task), distance / MARGIN);
  for (let nth = 0; nth < PROOF.noisyReplays; nth++) {
    const noisy = task.changeFrom(task.weights.map(shake), shake);
    if (noisy === undefined || !(distanceOf(noisy, replayed, task) < limit)) return { verdict: 'unstable', distance };
  }
  return { verdict: distance > FORGED ? 'forged' : 'failed', distance };
}

/**
 * The largest relative distance among the head, the statistics and the other weights. The first two need no backward pass, and can change
 * so much more that they would hide the rest.
 */
function distanceOf(
  claimed: Float32Array,
  replayed: Float32Array,
  { layout, weights }: Replayed,
  resolution = RESOLUTION,
): number {
  const parts = Map.groupBy(layout.slots, (slot) => isStatistic(slot) || slot.name.startsWith('head/'));
  const error = claimed.map((value, i) => value - (replayed[i] as number));
  const distances = [...parts.values()].map((slots) => {
    const norm = (flat: Float32Array): number =>
      Math.hypot(...slots.map(({ offset, length }) => normOf(flat.subarray(offset, offset + length))));
    return norm(error) / Math.max(norm(replayed), resolution * norm(weights), Number.EPSILON);
  });
  return Math.max(...distances);
}
