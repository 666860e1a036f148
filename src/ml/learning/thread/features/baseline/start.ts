import type { Metrics } from '../../../../../api/index.ts';
import type { PartitionSlot, Sample } from '../../../../data/index.ts';
import type { Compiled } from '../../../runtime/compiled-model.ts';
import type { AloneResult } from '../../../types.ts';
import type { FeatureContext } from '../../built-in-model.ts';
import { BestWeights, type Calibrate } from '../../core/best-weights.ts';
import type { ExtensionFor } from '../../core/feature.ts';
import { Evaluator } from '../../evaluator.ts';
import type { TrainingRows } from '../../training-rows.ts';
import { analysisOf } from '../analysis/error-analysis.ts';
import type { baselineOperations } from './operations.ts';

/** The copy is trained for at most this many steps. */
const MAX_BASELINE_STEPS = 20_000;
/** It stops earlier after this many steps without better weights. */
const PATIENCE = 5000;
/** After a restart it catches up by this many steps for each step of the model. */
const MAX_PACE = 2;
/** Other calls wait for about this long while the copy is trained by itself. */
const SLICE_MS = 100;

/** With `learning.baseline`, trains a Baseline after each update, and adds its metrics to evaluations. */
export function startBaseline({ model, prepared, start }: FeatureContext): ExtensionFor<typeof baselineOperations> {
  const { copy } = prepared;
  if (copy === undefined) return { handlers: () => ({ trainAlone: () => 'none' }) };
  const baseline = new Baseline({
    compiled: copy,
    start,
    rows: model.rows.trainingRows('baseline'),
    test: model.rows.test,
    validation: model.rows.validation,
    calibrate: model.calibrate,
    learning: model.init.spec.learning,
  });
  const trainAlone = (): AloneResult | 'unfinished' => {
    const weights = baseline.finish(performance.now() + SLICE_MS);
    if (weights === undefined) return 'unfinished';
    const { rows, metrics, intervals } = analysisOf(weights, {
      ...{ name: model.init.spec.task, task: copy.task, evaluator: new Evaluator(copy) },
      ...{ table: model.tables.shared, rows: model.rows, metricsOfBase: () => ({}) },
    });
    return { rows, metrics, intervals };
  };
  return {
    handlers: () => ({ trainAlone }),
    steps: (inner) => ({
      ...inner,
      update(run, leased) {
        const updated = inner.update(run, leased);
        baseline.follow(updated.age);
        return updated;
      },
    }),
    describe(evaluation) {
      const alone = baseline.metrics();
      return alone === undefined ? evaluation : { ...evaluation, alone };
    },
    onRepartition: ({ index, of }) => baseline.repartition({ index, of }),
  };
}

interface BaselineOptions {
  /** A second instance of the model, since an optimizer has state. */
  readonly compiled: Compiled;
  readonly start: Float32Array;
  readonly rows: Pick<TrainingRows, 'next' | 'repartition'>;
  readonly test: Sample;
  /** Absent if no rows are held out for validation. */
  readonly validation: Sample | undefined;
  readonly calibrate: Calibrate | undefined;
  readonly learning: { readonly localSteps: number; readonly batchSize: number };
}

/**
 * What a validator would reach alone (`learning.baseline`): a copy of the model that is trained on its rows only and never merged.
 * As with versions, the weights with the lowest validation loss count. Training ends when they no longer improve.
 * The result does not depend on when the steps are taken, so a restart needs no file to arrive at it again.
 */
class Baseline {
  readonly #options: BaselineOptions;
  readonly #evaluator: Evaluator;
  readonly #weights: Float32Array;
  readonly #best: BestWeights | undefined;
  #steps = 0;
  #isDone = false;
  /** Whether it has had enough steps to be compared with the model. */
  #isComparable = false;
  #metrics: Metrics | undefined;

  constructor(options: BaselineOptions) {
    const { compiled, start, validation, calibrate, learning } = options;
    const evaluator = new Evaluator(compiled);
    this.#options = options;
    this.#evaluator = evaluator;
    this.#weights = start.slice();
    this.#best =
      validation &&
      new BestWeights({
        lossOf: (weights) => evaluator.evaluate(weights, validation).loss,
        calibrate,
        rows: validation.size,
        batchSize: learning.batchSize,
      });
  }

  /** Trains towards the age of the model. */
  follow(age: number): void {
    const { localSteps } = this.#options.learning;
    for (let turn = 0; turn < MAX_PACE && !this.#isDone && this.#steps + localSteps <= age; turn++) this.#update();
    this.#isComparable ||= this.#steps > 0 && MAX_PACE * this.#steps >= age;
  }

  /** Trains beyond the age of the model, up to a time of `performance.now`. @returns the weights that count, once training has ended */
  finish(deadline: number): Float32Array | undefined {
    while (!this.#isDone && performance.now() < deadline) this.#update();
    return this.#isDone ? this.#result : undefined;
  }

  get #result(): Float32Array {
    return this.#best?.best?.flat ?? this.#weights;
  }

  #update(): void {
    const { compiled, rows, learning } = this.#options;
    const until = Math.min(this.#steps + learning.localSteps, MAX_BASELINE_STEPS);
    compiled.write(this.#weights);
    while (this.#steps < until) {
      const { features, labels } = rows.next(++this.#steps);
      compiled.step(features, labels, this.#steps);
    }
    const isSound = compiled.read(this.#weights);
    if (isSound) this.#best?.observe(this.#weights, this.#steps);
    const isPlateau = this.#steps - (this.#best?.best?.age ?? this.#steps) >= PATIENCE;
    this.#isDone = !isSound || isPlateau || this.#steps === MAX_BASELINE_STEPS;
    this.#isComparable ||= this.#isDone;
    this.#metrics = undefined;
  }

  /** On the test rows; undefined while the copy is far behind the model, which would make it look worse than it is. */
  metrics(): Metrics | undefined {
    if (!this.#isComparable) return undefined;
    this.#metrics ??= this.#evaluator.evaluateFully(this.#result, this.#options.test).metrics;
    return this.#metrics;
  }

  repartition(slot: PartitionSlot): void {
    this.#options.rows.repartition(slot);
  }
}
