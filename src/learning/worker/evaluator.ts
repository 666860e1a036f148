import { allFinite } from '../../codec/index.ts';
import type { Sample } from '../../data/index.ts';
import type { Compiled } from '../runtime/compiled-model.ts';
import type { Meter } from '../task/task.ts';
import type { Evaluation } from '../types.ts';

/** Rows that are evaluated at once. */
const BATCH = 512;

/** Measures weights on labelled rows, and predicts with them. It writes them into the model. */
export class Evaluator {
  readonly #compiled: Compiled;

  constructor(compiled: Compiled) {
    this.#compiled = compiled;
  }

  evaluate(weights: Float32Array, sample: Sample): Evaluation {
    this.#compiled.write(weights);
    return this.#measure(sample);
  }

  /** The same with all metrics of the task, which takes longer. Metrics that are not defined for these rows are left out. */
  evaluateFully(weights: Float32Array, sample: Sample): Evaluation {
    this.#compiled.write(weights);
    const meter = this.#compiled.task.createMeter();
    const evaluation = this.#measure(sample, meter);
    const all = Object.entries({ ...evaluation, ...meter.result() });
    return { ...evaluation, metrics: Object.fromEntries(all.filter(([, value]) => Number.isFinite(value))) };
  }

  /** Evaluates what `mergeInto` would make of the weights; needs no memory for it. */
  evaluateMerged(weights: Float32Array, received: Float32Array, share: number, sample: Sample): Evaluation {
    this.#compiled.write(weights);
    this.#compiled.blend(received, share);
    return this.#measure(sample);
  }

  #measure(sample: Sample, meter?: Meter): Evaluation {
    const { task } = this.#compiled;
    let loss = 0;
    let weights = 0;
    let accuracy = 0;
    for (let start = 0; start < sample.size; start += BATCH) {
      const { features, labels } = sample.cachedSlice(start, start + BATCH);
      const logits = this.#compiled.logits(features, 'fastest');
      labels.forEach((label, i) => {
        const row = this.#row(logits, i);
        const weight = task.weight(label);
        loss += weight * task.loss(row, label);
        weights += weight;
        meter?.add(row, label);
        accuracy += task.accuracy(row, label);
      });
    }
    return { loss: loss / weights, accuracy: accuracy / sample.size };
  }

  /** Predictions for `rows` rows of scaled features; undefined for a row whose logits are not finite. */
  predict(weights: Float32Array, features: Float32Array, rows: number): (number[] | undefined)[] {
    this.#compiled.write(weights);
    const logits = this.#compiled.logits(features);
    return Array.from({ length: rows }, (_, i) => {
      const row = this.#row(logits, i);
      return allFinite(row) ? this.#compiled.task.predict(row) : undefined;
    });
  }

  #row(logits: Float32Array, row: number): Float32Array {
    const { units } = this.#compiled.task.output;
    return logits.subarray(row * units, (row + 1) * units);
  }
}
