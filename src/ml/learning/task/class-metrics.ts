import type { Metrics } from '../../../api/index.ts';
import { argMax } from './logits.ts';
import type { Meter } from './task.ts';

/** Balanced accuracy, F1 and AUC, as scikit-learn defines them. */
export class ClassMeter implements Meter {
  /** For each class, the number of rows that have it, that are predicted to have it, and both. */
  readonly #counts: readonly { actual: number; predicted: number; correct: number }[];
  /** With two classes: the log odds of the second class, for the rows of each class. */
  readonly #scores: readonly [number[], number[]] = [[], []];

  constructor(classes: number) {
    this.#counts = Array.from({ length: classes }, () => ({ actual: 0, predicted: 0, correct: 0 }));
  }

  add(logits: Float32Array, label: number): void {
    const [actual, predicted] = [this.#counts[label], this.#counts[argMax(logits)]];
    if (actual === undefined || predicted === undefined) return;
    actual.actual++;
    predicted.predicted++;
    if (actual === predicted) actual.correct++;
    if (logits.length === 2) this.#scores[label]?.push((logits[1] as number) - (logits[0] as number));
  }

  result(): Metrics {
    const counts = this.#counts;
    // F1 is that of the second of two classes, or else the mean over the classes that occur or are predicted.
    const judged =
      counts.length === 2 ? counts.slice(1) : counts.filter(({ actual, predicted }) => actual + predicted > 0);
    return {
      balancedAccuracy: mean(counts.filter(({ actual }) => actual > 0).map(({ actual, correct }) => correct / actual)),
      f1: mean(judged.map(({ actual, predicted, correct }) => (2 * correct) / (actual + predicted))),
      auc: areaUnderRoc(...this.#scores),
    };
  }
}

const mean = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0) / values.length;

/** The share of all pairs in which the positive row has the higher score; a tie counts half. NaN if there is no pair. */
function areaUnderRoc(negatives: readonly number[], positives: readonly number[]): number {
  if (negatives.some(Number.isNaN) || positives.some(Number.isNaN)) return Number.NaN;
  const sorted = Float64Array.from(negatives).sort();
  let [below, notAbove, wins] = [0, 0, 0];
  for (const score of Float64Array.from(positives).sort()) {
    while (below < sorted.length && (sorted[below] as number) < score) below++;
    while (notAbove < sorted.length && (sorted[notAbove] as number) <= score) notAbove++;
    wins += (below + notAbove) / 2;
  }
  return wins / (negatives.length * positives.length);
}
