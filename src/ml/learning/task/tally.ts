import type { Metrics } from '../../../api/index.ts';
import type { Meter, Task } from './task.ts';

/** Adds up loss and accuracy, from one row after another. */
export class Tally {
  readonly #task: Task;
  readonly #meter: Meter | undefined;
  readonly #sums = { rows: 0, weight: 0, loss: 0, accuracy: 0 };

  /** @param meter for further metrics, which take longer */
  constructor(task: Task, meter?: Meter) {
    this.#task = task;
    this.#meter = meter;
  }

  add(outputs: Float32Array, label: number): void {
    const sums = this.#sums;
    const weight = this.#task.weight(label);
    sums.rows++;
    sums.weight += weight;
    sums.loss += weight * this.#task.loss(outputs, label);
    sums.accuracy += this.#task.accuracy(outputs, label);
    this.#meter?.add(outputs, label);
  }

  means(): { readonly loss: number; readonly accuracy: number } {
    const { rows, weight, loss, accuracy } = this.#sums;
    return { loss: loss / weight, accuracy: accuracy / rows };
  }

  /** Those that are defined for these rows. */
  metrics(): Metrics {
    const all = Object.entries({ ...this.means(), ...this.#meter?.result() });
    return Object.fromEntries(all.filter(([, value]) => Number.isFinite(value)));
  }
}
