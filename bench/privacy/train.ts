import { TrainingSpec } from '../../src/api/index.ts';
import type { Backend } from '../../src/ml/learning/runtime/tensorflow/backend.ts';
import { createEngine, type Engine } from '../../src/ml/learning/thread/engine.ts';
import { csvOf, labelOf, type Parts, type Row } from './rows.ts';

export const specOf = (learning: object): TrainingSpec =>
  TrainingSpec.parse({
    data: { source: { builtin: 'spambase' }, partition: 'own', split: { testRows: 1 } },
    serving: { version: 'latest' },
    learning,
  });

/** One validator with the members as its own rows. */
export const engineOf = (backend: Backend, spec: TrainingSpec, { shared, members }: Parts, seed: number) =>
  createEngine(async () => backend, {
    model: { uid: `privacy-${seed}`, name: 'mail', spec, probeSeed: seed },
    partition: { index: 0, of: 1 },
    data: csvOf(shared),
    ownData: csvOf(members),
  });

export function train(engine: Engine, { learning }: TrainingSpec, steps: number): void {
  while (engine.age < steps) engine.update(Math.min(learning.localSteps, steps - engine.age));
}

/** For each row, the probability that the model gives to its label. */
export const confidences = (engine: Engine, rows: readonly Row[]): readonly number[] =>
  engine.predict(rows.map((row) => row.slice(0, -1))).map((classes, at) => classes[labelOf(rows[at] ?? [])] ?? 0);

export const accuracyOf = (engine: Engine, rows: readonly Row[]): number =>
  confidences(engine, rows).filter((confidence) => confidence > 0.5).length / rows.length;

/**
 * The loss threshold attack (Yeom et al. 2018) calls a row a member if its loss is low. Returns the area under its ROC curve: the
 * probability that a member has a lower loss than another row. Guessing gives 0.5.
 */
export function attackAuc(engine: Engine, members: readonly Row[], others: readonly Row[]): number {
  const outside = confidences(engine, others);
  let wins = 0;
  for (const member of confidences(engine, members))
    for (const other of outside) wins += (1 + Math.sign(member - other)) / 2;
  return wins / (members.length * others.length);
}
