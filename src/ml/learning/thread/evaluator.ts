import { allFinite } from '../../../lib/codec/index.ts';
import type { Sample } from '../../data/index.ts';
import type { Compiled } from '../runtime/compiled-model.ts';
import { Tally } from '../task/tally.ts';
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
    const { task } = this.#compiled;
    const tally = new Tally(task, task.createMeter());
    this.visit(weights, sample, tally);
    return { ...tally.means(), metrics: tally.metrics() };
  }

  /** Passes on the outputs and the label of each row. The outputs may be overwritten afterwards. */
  visit(weights: Float32Array, sample: Sample, visitor: Pick<Meter, 'add'>): void {
    this.#compiled.write(weights);
    this.#visit(sample, visitor);
  }

  /** Evaluates what `mergeInto` would make of the weights; needs no memory for it. */
  evaluateMerged(weights: Float32Array, received: Float32Array, share: number, sample: Sample): Evaluation {
    this.#compiled.write(weights);
    this.#compiled.blend(received, share);
    return this.#measure(sample);
  }

  #measure(sample: Sample): Evaluation {
    const tally = new Tally(this.#compiled.task);
    this.#visit(sample, tally);
    return tally.means();
  }

  #visit(sample: Sample, visitor: Pick<Meter, 'add'>): void {
    for (let start = 0; start < sample.size; start += BATCH) {
      const { features, labels } = sample.cachedSlice(start, start + BATCH);
      const logits = this.#compiled.logits(features, 'fastest');
      labels.forEach((label, i) => {
        visitor.add(this.#row(logits, i), label);
      });
    }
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
