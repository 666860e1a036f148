import type { Metrics } from '../../../api/index.ts';
import { classNames } from '../../data/index.ts';
import { argMax } from './logits.ts';
import { valuesOf } from './row-metrics.ts';
import type { Meter } from './task.ts';

/** Collects the rows for balanced accuracy, F1 and AUC. */
export class ClassMeter implements Meter {
  readonly #classes: readonly string[];
  readonly #actual: number[] = [];
  readonly #predicted: number[] = [];
  readonly #logOdds: number[] = [];

  constructor(classes: number) {
    this.#classes = classNames(undefined, classes);
  }

  add(logits: Float32Array, label: number): void {
    const predicted = argMax(logits);
    if (this.#classes[label] === undefined || this.#classes[predicted] === undefined) return;
    this.#actual.push(label);
    this.#predicted.push(predicted);
    if (logits.length === 2) this.#logOdds.push((logits[1] as number) - (logits[0] as number));
  }

  result(): Metrics {
    const {
      balancedAccuracy = Number.NaN,
      f1 = Number.NaN,
      auc = Number.NaN,
    } = valuesOf({
      task: 'classification',
      classes: this.#classes,
      actual: this.#actual,
      predicted: this.#predicted,
      logOdds: this.#logOdds.length === 0 ? undefined : this.#logOdds,
    });
    return { balancedAccuracy, f1, auc };
  }
}
