import { type Layout, mergeInto } from '../model/weight-layout.ts';

/**
 * A model that can be trained, as strategies see it: flat weights, training on the local rows, and a loss on the reference set. The
 * training worker implements it with a CompiledModel, the fleet simulator with a few loops over rows.
 */
export interface Trainee {
  readonly layout: Layout;
  /** See Task.baselineLoss. */
  readonly baselineLoss: number;
  /**
   * Trains `weights` in place.
   * @param age updates so far
   * @returns number of new updates, and their mean loss
   * @throws TrainingDivergedError; the weights are then as before
   */
  train(weights: Float32Array, age: number): { readonly steps: number; readonly loss: number };
  /** Called before `received` is merged into `weights` with this share, so that the momentum can follow. Absent where there is none. */
  followMerge?(weights: Float32Array, received: Float32Array, share: number, age: number): void;
  /** Mean loss on the rows of the reference set. */
  referenceLoss(weights: Float32Array): number;
  /** The same for what `mergeInto` would make of the weights. Without it they are merged in a copy, which needs more memory. */
  mergedReferenceLoss?(weights: Float32Array, received: Float32Array, share: number): number;
}

/** Loss on the reference set after a merge with this share. */
export function lossAfterMerge(
  trainee: Pick<Trainee, 'referenceLoss' | 'mergedReferenceLoss'>,
  weights: Float32Array,
  received: Float32Array,
  share: number,
): number {
  if (trainee.mergedReferenceLoss !== undefined) return trainee.mergedReferenceLoss(weights, received, share);
  const merged = weights.slice();
  mergeInto(merged, received, share);
  return trainee.referenceLoss(merged);
}
