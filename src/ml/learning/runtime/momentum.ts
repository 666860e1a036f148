/** Gradient descent with momentum: v = momentum v + gradient, v is scaled down to a norm of at most maxVelocity, and w = w - rate v. */
export interface MomentumOptions {
  /** 0..1; 0 for plain descent, which has no velocity. */
  readonly momentum: number;
  readonly maxVelocity: number;
}

/** With 1, validators that exchange models after each mini-batch begin to swing around each other. */
const DAMPING = 0.8;

/**
 * The share of a merge that is added to the momentum. Momentum keeps moving a validator in the direction of its own rows, and so undoes a
 * part of each merge. With this share it follows the fleet instead; see docs/adr/0019.
 *
 * A merge stands for `localSteps` steps, so at most 1 / localSteps of it belongs to one step. And all later steps together must move less
 * than the merge itself, which allows 1 - momentum.
 */
export function followedShare(momentum: number, localSteps: number): number {
  return DAMPING * Math.min(1 - momentum, 1 / localSteps);
}
