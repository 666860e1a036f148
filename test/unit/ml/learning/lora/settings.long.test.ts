import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { requiredAfter, TrainingSpec, withValue } from '../../../../../src/api/index.ts';
import type { EngineOptions } from '../../../../../src/ml/learning/thread/engine.ts';
import { AdamW } from '../../../../../src/ml/learning/thread/lora/adamw.ts';
import { scheduleOf } from '../../../../../src/ml/learning/thread/lora/schedule.ts';
import { tokenize } from '../../../../../src/ml/learning/thread/lora/sequences.ts';
import {
  adaptedTensors,
  chooseAdapterFiles,
  claimSource,
  openCheckpoint,
  openDecoder,
  readAdapter,
} from '../../../../../src/ml/pretrained/index.ts';
import { scratchFolder } from '../../graph/executors.ts';
import { adapterFolder, RECORDED } from '../../pretrained/recorded-adapters.ts';
import { jsonLines, loraEngine, loraSpec, modelFolder } from './engines.ts';

const cache = scratchFolder();
const LORA = 'architecture.pretrained.lora';
/** 24 of them are trained on. */
const data = jsonLines(Array.from({ length: 32 }, (_, row) => ({ text: `the crow and the owl have ${row} eggs` })));
const split = { testRows: 4, validationRows: 4 };

async function start(learning: object, options: Partial<EngineOptions> = {}, lora: object = { rank: 4 }) {
  const spec = TrainingSpec.parse(withValue(loraSpec({ learning, data: { split } }), LORA, lora));
  const engine = await loraEngine(
    'llama',
    cache,
    {},
    { data, model: { uid: 'uid', name: 'birds', probeSeed: 1, spec }, ...options },
  );
  onTestFinished(() => engine.dispose());
  return engine;
}

describe('the learning rate', () => {
  it.each(['linear', 'cosine'] as const)(
    'follows the %s schedule of transformers, but for its first 0',
    async (schedule) => {
      const step = vi.spyOn(AdamW.prototype, 'step');
      onTestFinished(() => step.mockRestore());
      const engine = await start({
        epochs: 1,
        batchSize: 2,
        optimizer: { learningRate: '0.01', warmupSteps: 4, schedule },
      });
      for (let update = 0; update < 8; update++) engine.update();
      const theirs = RECORDED.schedules[schedule];
      expect(step.mock.calls.map(([, , , groups]) => groups[0]!.rate / 0.01)).toEqual(
        [...theirs.slice(1, 5), ...theirs.slice(4)].map((factor) => expect.closeTo(factor, 5)),
      );
    },
  );

  it('ends its decay with the steps of a privacy budget', () => {
    const { learning } = loraSpec({
      data: { partition: 'own' },
      learning: { privacy: { epsilon: '3', steps: 100 }, optimizer: { schedule: 'linear' } },
    });
    expect(scheduleOf(learning, learning, 7).factor(75, 1)).toBe(0.25);
  });
});

it('divides epochs among the fleet, and validates the last weights', async () => {
  const engine = await start({ epochs: 2, batchSize: 2 }, { partition: { index: 0, of: 3 } });
  const updates = Array.from({ length: 30 }, () => engine.update());
  expect(updates.filter(({ end }) => end === 'now')).toMatchObject([{ age: 8 }]);
  expect(engine.best(Number.POSITIVE_INFINITY)?.age).toBe(8);
});

it('trains on the rest of an epoch after the fleet has grown', async () => {
  const engine = await start({ epochs: 1 }, { partition: { index: 0, of: 1 } });
  while (engine.age < 12) engine.update();
  engine.repartition({ index: 0, of: 3, trained: { age: 12, rows: 12, rowsPerStep: 3 } });
  expect([1, 2, 3].map(() => engine.update().age)).toEqual([14, 16, 16]);
});

it('takes the step of one large batch with accumulated ones', async () => {
  const after = async (learning: object) => {
    const engine = await start(learning);
    engine.update();
    return engine.frame();
  };
  const accumulated = await after({ batchSize: 2, gradientAccumulationSteps: 3 });
  expect(accumulated).toEqual(await after({ batchSize: 6 }));
  expect(accumulated).not.toEqual(await after({ batchSize: 2 }));
});

describe('maxLength', () => {
  it('keeps 4096 tokens of a row', async () => {
    const model = {
      ...(await openDecoder(await openCheckpoint(modelFolder('llama')))),
      contextLength: 8192,
      maxLength: 4096,
    };
    const lengths = (prompt: string) =>
      tokenize(model, { row: 1, prompt, completion: ' So.'.repeat(3000) }).sequences.map(({ tokens }) => tokens.length);
    expect(lengths('Why?')).toEqual([4096]);
    expect(lengths('').map((length) => length > 2048 && length <= 4096)).not.toContain(false);
  });

  it('cuts the rows that a validator reads', async () => {
    expect((await start({}, {}, { rank: 2, maxLength: 8 })).input.notes?.join()).toContain('at most 7 tokens');
  });
});

it('starts from an existing adapter, and improves it', async () => {
  const [folder, lora] = [adapterFolder('llama'), { rank: 4, targetModules: ['all-linear'] }];
  const { files } = await claimSource(folder, { claimName: 'files' }, { choose: chooseAdapterFiles }).pin(
    new AbortController(),
  );
  const base = { cid: 'llama', folder: modelFolder('llama'), cache, adapter: { folder, files } };
  const engine = await start({}, { base }, lora);
  const tensors = await adaptedTensors(await readAdapter({ folder }), await openCheckpoint(base.folder), lora);
  const { loss } = engine.evaluate({ age: 0, tensors });
  expect(engine.evaluate().loss).toBeCloseTo(loss, 5);
  for (let update = 0; update < 5; update++) engine.update();
  expect(engine.evaluate().loss).toBeLessThan(loss);
});

it.each([
  [`${LORA}.targetModules`, ['all-linear']],
  [`${LORA}.maxLength`, 1024],
  ['architecture.pretrained.adapter', { hub: 'a/b' }],
  ['learning.epochs', 1],
  ['learning.gradientAccumulationSteps', 2],
  ['learning.optimizer.warmupSteps', 2],
  ['learning.optimizer.nesterov', true],
  ['learning.merge', 'pooled'],
])('does not let release 0.3.0 ignore %s', (path, value) => {
  expect(requiredAfter('0.3.0', withValue(loraSpec(), path, value))).toContain(path);
});
