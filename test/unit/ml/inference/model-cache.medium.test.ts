import { EventEmitter } from 'node:events';
import { describe, expect, it, onTestFinished } from 'vitest';
import { TrainingSpec } from '../../../../src/api/index.ts';
import { silent } from '../../../../src/lib/base/index.ts';
import { BadInputError, type Instance, ModelError } from '../../../../src/ml/data/index.ts';
import { InferenceUnavailableError, ModelCache } from '../../../../src/ml/inference/index.ts';
import { InferenceEngine } from '../../../../src/ml/inference/layers/inference-engine.ts';
import type { ModelCacheOptions } from '../../../../src/ml/inference/layers/model-cache.ts';
import type { InferenceRequest } from '../../../../src/ml/inference/layers/protocol.ts';
import { describeModel, descriptionOf } from '../../../../src/ml/learning/index.ts';
import { ManualClock, settled } from '../../network/chunks/manual-clock.ts';
import { DIGITS, engine, wasm } from '../learning/fleet.ts';

/** The inference worker on this thread. */
class InlineWorker extends EventEmitter {
  readonly batches: InferenceRequest[][] = [];
  readonly #engine = wasm().then((backend) => new InferenceEngine(backend));
  isHung = false;
  isTerminated = false;

  postMessage({ id, request: requests }: { id: number; request: InferenceRequest[] }): void {
    this.batches.push(requests);
    if (!this.isHung)
      void this.#engine.then(async (one) => this.emit('message', { id, result: await one.run(requests) }));
  }

  async terminate(): Promise<number> {
    this.isTerminated = true;
    return 0;
  }
}

function setUp(options: Partial<ModelCacheOptions> = {}) {
  const workers: InlineWorker[] = [];
  const clock = new ManualClock();
  const startWorker = () => workers[workers.push(new InlineWorker()) - 1] as never;
  const cache = new ModelCache({ clock, log: silent, startWorker, ...options });
  onTestFinished(() => cache.close());
  return { cache, workers, clock };
}

const tableOf = (header: string, row: (i: number) => string) =>
  Buffer.from([header, ...Array.from({ length: 80 }, (_, i) => row(i))].join('\n'));
const table = { source: { configMap: { name: 'rows', key: 'rows.csv' } }, split: { testRows: 20 } };
const digits = { data: { source: { builtin: 'digits' }, classes: 10, scale: '16' } };
const image = (value: number): number[] => Array.from({ length: 64 }, (_, i) => (i * value) % 16);

/** A trained engine, and its weights as a manifest would describe them. */
async function trained(given: object = digits, data: Buffer = DIGITS) {
  const spec = TrainingSpec.parse(given);
  const learner = await engine({ spec, data });
  onTestFinished(() => learner.dispose());
  learner.update();
  const description = descriptionOf({ v: 2, description: describeModel(spec, learner.input) })!;
  return { learner, weights: () => ({ name: 'digits', description, tensors: learner.snapshot().tensors }) };
}

const closeTo = (rows: number[][]) => rows.map((row) => row.map((value) => expect.closeTo(value, 3)));

describe('a predictor', () => {
  it('needs memory for a second copy of the weights only for its first exact answer', async () => {
    const { weights } = await trained();
    let free = Number.POSITIVE_INFINITY;
    const predictor = await setUp({ freeBytes: () => free }).cache.load(weights());
    const exactly = () => predictor.predict([image(1)], { isExact: true });
    free = 0;
    await expect(exactly()).rejects.toThrow(/more than is free/);
    free = Number.POSITIVE_INFINITY;
    const answer = await exactly();
    free = 0;
    expect(await exactly()).toEqual(answer);
    expect(await predictor.predict([image(1)])).toEqual(closeTo(answer));
  });

  it.each<[string, object, Buffer, Instance[]]>([
    [
      'images',
      { architecture: { preset: 'cnn' }, data: { ...digits.data, shape: [8, 8, 1] } },
      DIGITS,
      [image(1), image(3)],
    ],
    [
      'categories and large numbers',
      { data: table },
      tableOf('colour,born,kind', (i) => `${i % 2 ? 'red' : 'blue'},${1_700_000_000 + i},${i % 2 ? 'cat' : 'dog'}`),
      [{ born: 1_700_000_020, colour: 'red' }, ['blue', 1_700_000_070]],
    ],
    [
      'a sigmoid output',
      { architecture: { layers: [{ class_name: 'Dense', config: { units: 1, activation: 'sigmoid' } }] }, data: table },
      tableOf('size,kind', (i) => `${i},${i < 40 ? 'cat' : 'dog'}`),
      [[3], [70]],
    ],
    [
      'a regression',
      { task: 'regression', data: table },
      tableOf('rooms,price', (i) => `${i},${1000 + 2.5 * i}`),
      [[3], { rooms: 70 }],
    ],
  ])('answers as the training worker does, for %s', async (_what, spec, data, instances) => {
    const { learner, weights } = await trained(spec, data);
    const predictor = await setUp().cache.load(weights());
    expect(await predictor.predict(instances)).toEqual(closeTo(learner.predict(instances)));
  });

  it('computes concurrent requests together, and fails only the one that overflows', async () => {
    const { learner, weights } = await trained({ data: { ...digits.data, scale: '0.5' } });
    const { cache, workers } = setUp();
    const predictor = await cache.load(weights());
    const many = Array.from({ length: 300 }, (_, i) => image(i));
    const requests = [[image(1)], [image(2), image(1).fill(3e38)], many];
    expect(await Promise.allSettled(requests.map((rows) => predictor.predict(rows)))).toMatchObject([
      { value: closeTo(learner.predict([image(1)])) },
      { reason: { name: 'BadInputError', message: expect.stringMatching(/^Instance 1 .* overflows/) } },
      { value: closeTo(learner.predict(many)) },
    ]);
    expect(workers[0]?.batches.map(({ length }) => length)).toEqual([1, 3]);
  });

  it('refuses weights of another model', async () => {
    const weights = (await trained()).weights();
    await expect(setUp().cache.load({ ...weights, tensors: weights.tensors.slice(1) })).rejects.toThrow(ModelError);
  });

  it('limits the size of a request, and of all that wait', async () => {
    const { cache, workers } = setUp();
    const predictor = await cache.load((await trained({ data: { ...digits.data, classes: 2048 } })).weights());
    workers[0]!.isHung = true;
    const rows = (count: number) => new Array(count).fill(image(1));
    await expect(predictor.predict(rows(2049))).rejects.toThrow(BadInputError);
    predictor.predict(rows(2048)).catch(() => undefined);
    await expect(predictor.predict(rows(1))).rejects.toThrow(InferenceUnavailableError);
  });
});

describe('the cache of models', () => {
  it('evicts the weights that were used least recently, and keeps the others apart', async () => {
    const { learner, weights } = await trained();
    const bytes = weights().tensors.reduce((sum, { data }) => sum + data.byteLength, 0);
    const { cache } = setUp({ maxBytes: 2 * bytes });
    const [first, second] = [await cache.load(weights()), await cache.load(weights())];
    const before = await first.predict([image(1)]);
    learner.update();
    const third = await cache.load(weights());
    expect([first.isLoaded, second.isLoaded, third.isLoaded]).toEqual([true, false, true]);
    expect(await first.predict([image(1)])).toEqual(before);
    expect(await third.predict([image(1)])).toEqual(closeTo(learner.predict([image(1)])));
    await expect(second.predict([image(1)])).rejects.toThrow(InferenceUnavailableError);
  });

  it('keeps the two exact copies that a receipt needs, also if only one fits', async () => {
    const { weights } = await trained();
    const { cache } = setUp({ maxBytes: 1 });
    const load = () => cache.load({ ...weights(), isExact: true });
    const copies = [await load(), await load(), await load()];
    expect(copies.map(({ isLoaded }) => isLoaded)).toEqual([false, true, true]);
  });

  it('loads nothing that would exceed the memory limit', async () => {
    const { cache, workers } = setUp({ freeBytes: () => 50_000_000 });
    await expect(cache.load((await trained()).weights())).rejects.toThrow(/needs 57 MiB .* resources.limits.memory/);
    expect(workers).toEqual([]);
  });

  it('evicts nothing for weights that would exceed the memory limit anyway', async () => {
    const { weights } = await trained();
    let free = Number.POSITIVE_INFINITY;
    const { cache } = setUp({ maxBytes: 1, freeBytes: () => free });
    const loaded = await cache.load(weights());
    free = 0;
    await expect(cache.load(weights())).rejects.toThrow(/more than is free/);
    expect(loaded.isLoaded).toBe(true);
  });

  it('has a thread only while weights are loaded', async () => {
    const { cache, workers } = setUp();
    expect(workers).toEqual([]);
    const predictor = await cache.load((await trained()).weights());
    await cache.stopIfIdle();
    const answer = predictor.predict([image(1)]);
    predictor.unload();
    await cache.stopIfIdle();
    expect([(await answer).length, workers[0]?.isTerminated]).toEqual([1, false]);
    await cache.stopIfIdle();
    expect(workers[0]?.isTerminated).toBe(true);
  });

  it.each(['crashes', 'hangs'])('starts another thread after one that %s', async (fault) => {
    const { weights } = await trained();
    const { cache, workers, clock } = setUp();
    const predictor = await cache.load(weights());
    workers[0]!.isHung = true;
    const failure = predictor.predict([image(1)]).catch((error: unknown) => error);
    await settled();
    if (fault === 'hangs') await clock.pass(120_000);
    else for (const event of ['error', 'exit']) workers[0]!.emit(event, new Error('out of memory'));
    expect(await failure).toBeInstanceOf(InferenceUnavailableError);
    expect([predictor.isLoaded, workers[0]?.isTerminated]).toEqual([false, true]);
    expect(await (await cache.load(weights())).predict([image(1)])).toHaveLength(1);
  });
});

it('loads the first weights into the thread that was warmed up, which needs memory to spare', async () => {
  const [roomy, tight] = [setUp(), setUp({ freeBytes: () => 100 * 2 ** 20 })];
  for (const { cache } of [roomy, roomy, tight]) cache.warmUp();
  expect([roomy.workers.length, tight.workers.length]).toEqual([1, 0]);
  await roomy.cache.load((await trained()).weights());
  expect(roomy.workers).toHaveLength(1);
});
