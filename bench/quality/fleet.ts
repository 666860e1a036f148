import { TrainingSpec } from '../../src/api/index.ts';
import { seeded } from '../../src/lib/base/index.ts';
import type { Evaluation } from '../../src/ml/learning/index.ts';
import type { Backend } from '../../src/ml/learning/runtime/tensorflow/backend.ts';
import { createEngine, type Engine } from '../../src/ml/learning/thread/engine.ts';
import { contentOf } from '../../src/validator/versions/propose-version.ts';

const VALIDATORS = 4;
/** The weights in training are measured on the test rows after this many exchanges, and after each of the first ones. */
const MEASURE_EVERY = 10;

/** A table, and the fields of a Model's spec that say how to read it. */
export interface Table {
  readonly name: string;
  readonly bytes: Uint8Array;
  readonly task?: 'regression';
  readonly data: object;
}

/** Results on the test rows. */
export interface FleetRun {
  /** Of the version that is served at the end. */
  readonly served: Evaluation;
  /** Number of updates in it. */
  readonly servedUpdates: number;
  /** Of one validator's weights in training, from the first exchange to the last. */
  readonly training: readonly Evaluation[];
}

/** The spec of a table with default settings. */
export const specOf = ({ task, data }: Table, seed: number, testRows: number): TrainingSpec =>
  TrainingSpec.parse({
    task,
    data: { source: { configMap: { name: 'table' } }, ...data, split: { seed, testRows } },
    serving: { version: 'best' },
  });

/** Four validators in this process. Training, merging and the choice of versions are the product's; messages and votes take no time. */
export async function runFleet(
  backend: Backend,
  table: Table,
  spec: TrainingSpec,
  exchanges: number,
): Promise<FleetRun> {
  const { seed } = spec.data.split;
  const model = { uid: `${table.name}-${seed}`, name: table.name, spec, probeSeed: seed };
  const engines: Engine[] = [];
  for (let index = 0; index < VALIDATORS; index++)
    engines.push(
      await createEngine(async () => backend, { model, partition: { index, of: VALIDATORS }, data: table.bytes }),
    );
  const random = seeded(seed);
  const engineAt = (at: number): Engine => engines[Math.floor(at) % VALIDATORS] as Engine;
  const first = engineAt(0);
  const training: Evaluation[] = [];
  let best: Best | undefined;
  let height = spec.versions.everyAge;
  for (let exchange = 1; exchange <= exchanges; exchange++) {
    engines.forEach((engine, at) => {
      engine.update();
      const message = engine.message();
      if (message !== undefined) engineAt(at + 1 + random() * (VALIDATORS - 1)).merge(message);
    });
    if (exchange < 5 * MEASURE_EVERY || exchange % MEASURE_EVERY === 0) training.push(first.evaluate());
    if (first.age < height) continue;
    best = (await propose(engineAt(random() * VALIDATORS), height, best)) ?? best;
    height += spec.versions.everyAge;
  }
  for (const engine of engines) engine.dispose();
  if (best === undefined) throw new Error(`No version was proposed in ${exchanges} exchanges. Run more.`);
  return { served: best.evaluation, servedUpdates: best.updates, training };
}

interface Best {
  readonly updates: number;
  readonly validationLoss: number;
  readonly evaluation: Evaluation;
}

/** The proposal of a validator, if it is the new best version. */
async function propose(engine: Engine, height: number, best: Best | undefined): Promise<Best | undefined> {
  const learner = { best: async (limit: number) => engine.best(limit), snapshot: async () => engine.snapshot() };
  const run = { description: {}, sha256: { spec: '', data: '', validation: '' } };
  const incumbent = best && { ...best, cid: undefined as never, age: height };
  const { tensors, provenance } = await contentOf(height, learner, { run, incumbent, needsFormat1: false });
  if (provenance?.validationLoss === undefined) return undefined;
  const { updates, validationLoss } = provenance;
  return { updates, validationLoss, evaluation: engine.evaluate({ age: height, tensors }) };
}
