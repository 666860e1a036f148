import type { Metrics, TaskName } from '../../../../../api/index.ts';
import { classNames, type Dataset, type Labels, labelsAt } from '../../../../data/index.ts';
import { confusionOf } from '../../../task/confusion.ts';
import { argMax, crossEntropy } from '../../../task/logits.ts';
import { resamplingOf } from '../../../task/resampling.ts';
import { residualsOf } from '../../../task/residuals.ts';
import type { ScoredRows } from '../../../task/scored-rows.ts';
import { Tally } from '../../../task/tally.ts';
import type { Outcome, Task } from '../../../task/task.ts';
import type { ErrorAnalysis } from '../../../types.ts';
import type { EngineRows } from '../../engine-rows.ts';
import type { Evaluator } from '../../evaluator.ts';
import { certaintyOf } from './certainty.ts';

export interface AnalysisOptions {
  readonly name: TaskName | undefined;
  readonly task: Task;
  readonly evaluator: Evaluator;
  /** The shared table, which is public if the model has `learning.privacy`. No other is read. */
  readonly table: Dataset;
  readonly rows: Pick<EngineRows, 'train' | 'test' | 'testRows'>;
  /** For generation: the metrics of the base without an adapter. */
  readonly metricsOfBase: () => Metrics;
}

/** What weights get wrong on the test rows, and how a trivial model does there. */
export function analysisOf(weights: Float32Array, options: AnalysisOptions): ErrorAnalysis {
  const { name, task, table, rows } = options;
  const { outcomes, likelihoods, logOdds, ...visited } = visitTestRows(weights, options);
  const measured = (scored?: ScoredRows) => ({
    rows: outcomes.length,
    metrics: visited.metrics,
    ...certaintyOf({ ...visited, scored }, resamplingOf(table, rows.testRows)),
  });
  if (name === 'generation') return { ...measured(), baseline: { metrics: options.metricsOfBase() } };
  const trained = labelsAt(table.labels, rows.train);
  const labels = {
    actual: outcomes.map(({ actual }) => actual),
    predicted: outcomes.map(({ predicted }) => predicted),
  };
  if (name === 'regression') {
    const answer = meanOf(trained);
    const metrics = metricsOfConstant(task.targets(Float32Array.of(answer)), outcomes, task);
    return { ...measured({ task: name, ...labels }), baseline: { metrics, answer }, residuals: residualsOf(outcomes) };
  }
  const classes = classNames(table.schema?.classes, table.classes);
  const logits = logFrequenciesOf(trained, table.classes);
  return {
    ...measured({ task: 'classification', ...labels, classes, likelihoods, ...(classes.length === 2 && { logOdds }) }),
    baseline: { metrics: metricsOfConstant(logits, outcomes, task), answer: classes[argMax(logits)] },
    confusion: confusionOf(outcomes, classes),
  };
}

function visitTestRows(modelWeights: Float32Array, { name, task, evaluator, table, rows }: AnalysisOptions) {
  const tally = new Tally(task, task.createMeter());
  const outcomes: Outcome[] = [];
  const losses: number[] = [];
  const likelihoods: number[] = [];
  const logOdds: number[] = [];
  evaluator.visit(modelWeights, rows.test, {
    add(outputs, actual) {
      tally.add(outputs, actual);
      outcomes.push({
        actual,
        predicted: name === 'regression' ? (task.predict(outputs)[0] as number) : argMax(outputs),
      });
      losses.push(task.loss(outputs, actual));
      if (table.classes > 0) likelihoods.push(Math.exp(-crossEntropy(outputs, actual)));
      if (table.classes === 2) logOdds.push((outputs[1] as number) - (outputs[0] as number));
    },
  });
  const weights = outcomes.map(({ actual }) => task.weight(actual));
  return { metrics: tally.metrics(), outcomes, losses, weights, likelihoods, logOdds };
}

function metricsOfConstant(outputs: Float32Array, outcomes: readonly Outcome[], task: Task): Metrics {
  const tally = new Tally(task, task.createMeter());
  for (const { actual } of outcomes) tally.add(outputs, actual);
  return tally.metrics();
}

function meanOf(labels: Labels): number {
  let sum = 0;
  for (const label of labels) sum += label;
  return sum / labels.length;
}

/** Each class counts once more than it occurs, so that none has an infinite loss. */
function logFrequenciesOf(labels: Labels, classes: number): Float32Array {
  const counts = new Array<number>(classes).fill(1);
  for (const label of labels) counts[label] = (counts[label] as number) + 1;
  return Float32Array.from(counts, (count) => Math.log(count));
}
