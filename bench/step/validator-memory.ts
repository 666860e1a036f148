import { readFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { TrainingSpec } from '../../src/api/index.ts';
import { CheckpointStore, createLearner, freeSnapshot } from '../../src/ml/learning/index.ts';

/**
 * A process that trains, exchanges, evaluates and saves one model as a validator does, and then prints its peak memory in bytes. Its
 * argument is the number of units of two hidden layers.
 */
const units = Number(process.argv[2]);
const ROUNDS = 4;
/** Other programs may take most of the processor time. */
const TIMEOUT_MS = 3_600_000;

const hidden = { class_name: 'Dense', config: { units, activation: 'relu' } };
const spec = TrainingSpec.parse({
  architecture: { layers: [hidden, hidden, { class_name: 'Dense', config: { units: 10, activation: 'softmax' } }] },
  data: { source: { builtin: 'digits' }, classes: 10, scale: '16' },
  learning: { localSteps: 1, optimizer: { learningRate: '0.01', momentum: '0.9' } },
});
const folder = await mkdtemp(join(tmpdir(), 'murmuration-step-'));
const store = new CheckpointStore(folder);
const learner = createLearner({
  model: { uid: 'model', name: 'model', spec, probeSeed: 1 },
  partition: { index: 0, of: 1 },
  data: readFileSync(new URL('../../data/digits.csv.gz', import.meta.url)),
  backend: 'wasm',
  deadlineMilliseconds: TIMEOUT_MS,
  startStallMilliseconds: TIMEOUT_MS,
  log: () => undefined,
});
const peak = (): number => process.resourceUsage().maxRSS * 1024;
try {
  await learner.ready();
  for (let round = 0; round < ROUNDS; round++) {
    await learner.update();
    const message = await learner.message();
    if (message !== undefined) await learner.merge(message);
    await learner.evaluate();
    const snapshot = await learner.snapshot();
    await store.save(snapshot);
    freeSnapshot(snapshot);
  }
} finally {
  await learner.close();
  await rm(folder, { recursive: true });
}
console.log(peak());
