/** Collects labels and predictions as the rows that scores are computed from. Pure. */
import type { ScoredRows } from '../../ml/learning/index.ts';
import { type ClassThreshold, decide } from '../predict/threshold.ts';

/** What the outputs of a version mean. */
export interface Outputs {
  /** The name of each output. A regression has one. */
  readonly classes: readonly string[];
  readonly threshold: ClassThreshold | undefined;
}

export class RowsBuilder {
  readonly #outputs: Outputs;
  readonly #actual: number[] = [];
  readonly #predicted: number[] = [];
  readonly #likelihoods: number[] = [];
  readonly #logOdds: number[] = [];

  constructor(outputs: Outputs) {
    this.#outputs = outputs;
  }

  /** @param label the number of a class, or a quantity */
  add(outputs: readonly number[], label: number): void {
    const [first = 0, second = 0] = outputs;
    const { classes, threshold } = this.#outputs;
    this.#actual.push(label);
    if (classes.length === 1) return void this.#predicted.push(first);
    this.#predicted.push(decide(outputs, threshold));
    this.#likelihoods.push(outputs[label] ?? 0);
    // Probabilities near 1 are rounded to the same number, but their complements still differ.
    if (classes.length === 2) this.#logOdds.push(Math.log(second) - Math.log(first));
  }

  get rows(): ScoredRows {
    const { classes } = this.#outputs;
    const common = { actual: this.#actual, predicted: this.#predicted };
    if (classes.length === 1) return { task: 'regression', ...common };
    const logOdds = classes.length === 2 ? this.#logOdds : undefined;
    return { task: 'classification', ...common, classes, likelihoods: this.#likelihoods, logOdds };
  }
}
