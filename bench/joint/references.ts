/** What a joint network is compared with. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stepSizeOf, TrainingSpec } from '../../src/api/index.ts';
import { loadBackend } from '../../src/ml/learning/runtime/tensorflow/backend.ts';
import { createEngine, type Engine } from '../../src/ml/learning/thread/engine.ts';
import { evaluationPoints, type Point } from '../learning/processes/curve.ts';
import { runFlower } from '../learning/processes/flower.ts';
import { MODEL, SPEC } from './manifests.ts';
import { accuracyOf, csvOf, type Digit, INK } from './rows.ts';
import { FLOWER_PORT } from './sites.ts';
import type { RunOptions } from './together.ts';

const spec = TrainingSpec.parse({ ...SPEC, serving: { version: 'best' } });

const engineOf = (uid: string, rows: readonly Digit[]): Promise<Engine> =>
  createEngine(() => loadBackend('wasm', () => undefined), {
    model: { uid, name: MODEL, spec, probeSeed: 1 },
    partition: { index: 0, of: 1 },
    data: Buffer.from(csvOf(rows)),
  });

/** Accuracy of one validator with these rows and no peers. Of its versions, the one with the lowest loss on its probe counts. */
export async function trainAlone(uid: string, rows: readonly Digit[], test: readonly Digit[], updates: number) {
  const engine = await engineOf(uid, rows);
  let best = { loss: Number.POSITIVE_INFINITY, accuracy: 0 };
  while (engine.age < updates) {
    engine.update();
    const loss = engine.age % spec.versions.everyAge === 0 ? engine.validate() : undefined;
    if (loss !== undefined && loss < best.loss)
      best = { loss, accuracy: accuracyOf(engine.predict(test.map(({ pixels }) => [...pixels])), test) };
  }
  engine.dispose();
  return best.accuracy;
}

/** FedAvg over the same links, with the server at the first owner. Clients train on all their rows, from the same first weights. */
export async function trainWithFlower(uid: string, python: string, options: RunOptions): Promise<readonly Point[]> {
  const { links, rows, updates, folder, signal } = options;
  const engine = await engineOf(uid, rows.parts.flat());
  const start = engine.snapshot().tensors.map(({ shape, data }) => ({ shape, values: [...data] }));
  engine.dispose();
  const all = [...rows.test, ...rows.parts.flat()];
  const numbersOf = (some: readonly Digit[]): number[] => some.map((row) => all.indexOf(row));
  const files = { features: join(folder, 'features.f32'), labels: join(folder, 'labels.i32') };
  writeFileSync(files.features, Float32Array.from(all.flatMap(({ pixels }) => pixels.map((pixel) => pixel / INK))));
  writeFileSync(files.labels, Int32Array.from(all.map(({ label }) => label)));
  const { localSteps, batchSize, optimizer } = spec.learning;
  const given = {
    ...{ ...files, test: numbersOf(rows.test), parts: rows.parts.map(numbersOf) },
    ...{ start, localSteps, batchSize, ...stepSizeOf(optimizer) },
    evaluatedRounds: evaluationPoints(Math.ceil(updates / localSteps)),
  };
  return runFlower({
    ...{ interpreter: python, given, folder, signal },
    placeOf: (client) => ({
      address: `${(client === undefined ? links.addresses : links.doors)[0]}:${FLOWER_PORT}`,
      command: (program, words) => links.command(client ?? 0, program, words),
    }),
  });
}
