import { type Layout, normOf, type Slot } from '../model/weight-layout.ts';
import type { TaskSize } from './task-rows.ts';

const MAX_MOMENTUM = 0.85;

/** How a task has moved the weights. */
export interface Contribution extends TaskSize {
  readonly change: Float32Array;
}

/** The means and variances of batch normalization are measured, and not learned. */
export const isStatistic = ({ name }: Slot): boolean => name.includes('/moving_');

/** The mean change of a round, weighted by rows. It keeps no result, so its memory does not grow with the workers. */
export class MeanChange {
  readonly flat: Float32Array;
  rows: number;
  readonly #steps: number;
  readonly #slots: readonly (Slot & { readonly limit: number })[];

  constructor({ slots }: Layout, own: Contribution) {
    this.flat = own.change.slice();
    this.rows = own.rows;
    this.#steps = own.steps;
    this.#slots = slots.map((slot) => ({ ...slot, limit: normIn(own.change, slot) }));
  }

  /**
   * Scales a change to the host's number of steps, and clips each tensor to the norm of the host's. So frozen tensors stay as they are,
   * and nobody can spend the norm of the whole model on a sensitive one.
   */
  add({ change, rows, steps }: Contribution): void {
    const { flat } = this;
    this.rows += rows;
    const share = rows / this.rows;
    for (const slot of this.#slots) {
      const factor = slot.limit === 0 ? 0 : Math.min(this.#steps / steps, slot.limit / normIn(change, slot));
      for (let i = slot.offset, end = i + slot.length; i < end; i++)
        flat[i] = (1 - share) * (flat[i] as number) + share * factor * (change[i] as number);
    }
  }
}

const normIn = (flat: Float32Array, { offset, length }: Slot): number => normOf(flat.subarray(offset, offset + length));

/** SGD with Nesterov momentum on the mean change, as in DiLoCo (Douillard et al. 2023). */
export class OuterOptimizer {
  readonly #layout: Layout;
  readonly #velocity: Float32Array;

  constructor(layout: Layout) {
    this.#layout = layout;
    this.#velocity = new Float32Array(layout.size);
  }

  /**
   * The momentum lengthens steps by the growth, as in the linear scaling rule (Goyal et al. 2017). Adam's square root does not apply,
   * since each task has normalized its own steps.
   * @param growth the factor by which the workers multiply the rows of the fleet
   * @returns the change of the weights
   */
  step(mean: Float32Array, growth: number): Float32Array {
    const [velocity, change] = [this.#velocity, mean.slice()];
    const momentum = Math.min(MAX_MOMENTUM, 1 - 1 / growth);
    for (const { offset, length } of this.#layout.slots.filter((slot) => !isStatistic(slot))) {
      for (let i = offset; i < offset + length; i++) {
        velocity[i] = momentum * (velocity[i] as number) + (mean[i] as number);
        change[i] = momentum * (velocity[i] as number) + (mean[i] as number);
      }
    }
    return change;
  }

  clear(): void {
    this.#velocity.fill(0);
  }
}
