import type { TrainingSpec } from '../../src/api/index.ts';
import { seeded } from '../../src/lib/base/index.ts';
import type { Snapshot } from '../../src/ml/learning/index.ts';
import { fromTensors } from '../../src/ml/learning/model/weight-layout.ts';
import { loadBackend } from '../../src/ml/learning/runtime/tensorflow/backend.ts';
import { argMax, softmax } from '../../src/ml/learning/task/logits.ts';
import { createEngine, type EngineOptions } from '../../src/ml/learning/thread/engine.ts';
import { engineRowsOf } from '../../src/ml/learning/thread/engine-rows.ts';
import { Evaluator } from '../../src/ml/learning/thread/evaluator.ts';
import { prepare } from '../../src/ml/learning/thread/prepare.ts';

const BINS = 10;

interface Answer {
  readonly confidence: number;
  readonly isRight: boolean;
}

/** Expected calibration error: the mean gap between confidence and accuracy, in bins with equally many rows. */
function calibrationError(answers: readonly Answer[]): number {
  const sorted = answers.toSorted((a, b) => a.confidence - b.confidence);
  const bins = Map.groupBy(sorted, (_, at) => Math.floor((at * BINS) / sorted.length));
  const gaps = [...bins.values()].map((bin) => bin.reduce((sum, one) => sum + one.confidence - Number(one.isRight), 0));
  return gaps.reduce((sum, gap) => sum + Math.abs(gap), 0) / sorted.length;
}

/** Trains one validator, and measures on the test rows its last weights, its best uncalibrated ones, and those that it proposes. */
export async function measure(
  spec: TrainingSpec,
  files: Pick<EngineOptions, 'data' | 'ownData'>,
  steps: number,
): Promise<Record<string, number>> {
  const { seed } = spec.data.split;
  const options = {
    ...files,
    model: { uid: `run-${seed}`, name: 'table', spec, probeSeed: seed },
    partition: { index: 0, of: 1 },
  };
  const load = () => loadBackend('wasm', () => undefined);
  const prepared = await prepare(load, options);
  const engine = await createEngine(load, options, async () => prepared);
  let plain = { weights: engine.snapshot(), loss: Number.POSITIVE_INFINITY };
  while (engine.age < steps) {
    engine.update(spec.learning.localSteps);
    const loss = engine.validate() ?? Number.NaN;
    if (loss < plain.loss) plain = { weights: engine.snapshot(), loss };
  }
  const { test } = engineRowsOf(prepared);
  const answersOf = ({ tensors }: Snapshot): Answer[] => {
    const answers: Answer[] = [];
    new Evaluator(prepared.compiled).visit(fromTensors(tensors, prepared.compiled.layout), test, {
      add: (logits, label) =>
        answers.push({ confidence: Math.max(...softmax(logits)), isRight: argMax(logits) === label }),
    });
    return answers;
  };
  const proposed = engine.best(Number.POSITIVE_INFINITY) as Snapshot;
  const random = seeded(seed);
  const figures = {
    'ECE last': calibrationError(answersOf(engine.snapshot())),
    'ECE best': calibrationError(answersOf(plain.weights)),
    'ECE calibrated': calibrationError(answersOf(proposed)),
    'ECE by chance': calibrationError(
      answersOf(proposed).map(({ confidence }) => ({ confidence, isRight: random() < confidence })),
    ),
    'loss best': engine.evaluate(plain.weights).loss,
    'loss calibrated': engine.evaluate(proposed).loss,
  };
  engine.dispose();
  return figures;
}
