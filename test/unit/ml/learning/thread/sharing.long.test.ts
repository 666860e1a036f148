import { expect, it, onTestFinished } from 'vitest';
import { startWorker } from '../../../../../src/lib/threads/index.ts';
import { DEFAULT_DATA_LIMITS } from '../../../../../src/ml/data/index.ts';
import {
  createLearner,
  type Learner,
  type LearnerInit,
  LearnerMovedError,
  TrainingThreads,
} from '../../../../../src/ml/learning/index.ts';
import { loadMeter } from '../../../../../src/ml/learning/thread/sharing.ts';
import { ManualClock } from '../../../network/chunks/manual-clock.ts';
import { DIGITS, digitsSpec } from '../fleet.ts';

const initOf = (name: string, spec = digitsSpec()): LearnerInit => ({
  model: { uid: name, name, spec, probeSeed: 7 },
  partition: { index: 0, of: 1 },
  data: DIGITS,
  backend: 'wasm',
  log: () => undefined,
});

function dense(units: number, activation: string) {
  const layers = [
    { units, activation },
    { units: 10, activation: 'softmax' },
  ];
  return {
    ...digitsSpec(),
    architecture: { layers: layers.map((config) => ({ class_name: 'Dense' as const, config })) },
  };
}

function setUp() {
  const clock = new ManualClock();
  const running = new Set<unknown>();
  const threads = new TrainingThreads(clock, () => {
    const worker = startWorker(new URL('./faulty-worker.ts', import.meta.url), { name: 'faulty', heapMb: 128 });
    running.add(worker);
    worker.on('exit', () => running.delete(worker));
    return worker;
  });
  async function start(init: LearnerInit): Promise<Learner> {
    const learner = createLearner(init, threads);
    onTestFinished(() => learner.close());
    await learner.ready();
    return learner;
  }
  return { clock, threads, running, start };
}

async function trained(learner: Learner) {
  for (let i = 0; i < 3; i++) await learner.update();
  return learner.snapshot();
}

it('trains models in turns as it would alone, and frees their memory', async () => {
  const { start, running, threads } = setUp();
  // TensorFlow.js computes tanh, with one memory for all models.
  const init = initOf('a', dense(8, 'tanh'));
  const first = await start(init);
  const alone = await trained(first);
  const tensors = await first.predict([['tensors']]);
  const starting = [init, initOf('b'), initOf('c', dense(4, 'tanh'))].map(start);
  const [together] = await Promise.all(starting.map(async (one) => trained(await one)));
  expect(together).toEqual(alone);
  await expect(start({ ...initOf('d'), data: Buffer.from('1,2,0\n1,0\n') })).rejects.toMatchObject({
    name: 'DataError',
  });
  const wrong = initOf('e', dense(4, 'unknown'));
  await expect(start(wrong)).rejects.toMatchObject({ name: 'ModelError' });
  expect([initOf('d'), wrong].map((one) => threads.mayShare(one))).toEqual([true, false]);
  expect(running.size).toBe(1);
  expect(await first.predict([['tensors']])).not.toEqual(tensors);
  for (const other of await Promise.all(starting)) await other.close();
  expect(await first.predict([['tensors']])).toEqual(tensors);
  await first.close();
  expect(running.size).toBe(0);
});

it.each(['small', 'large'])('keeps a large model apart, if the %s one starts first', async (first) => {
  const { start, running } = setUp();
  const inits = [initOf('small'), initOf('large', dense(4000, 'relu'))];
  const learners = await Promise.all((first === 'small' ? inits : inits.reverse()).map(start));
  expect(running.size).toBe(2);
  for (const learner of learners) await expect(learner.update()).resolves.toMatchObject({ age: 10 });
});

it('moves a model that has become busy, and lets it save its weights', async () => {
  const { start, threads } = setUp();
  const [quiet, busy] = [await start(initOf('quiet')), await start(initOf('busy'))];
  await busy.update();
  await busy.predict([['toils']]);
  await expect(busy.evaluate()).rejects.toBeInstanceOf(LearnerMovedError);
  await expect(busy.update()).rejects.toBeInstanceOf(LearnerMovedError);
  expect([(await busy.snapshot()).age, (await quiet.update()).age]).toEqual([10, 10]);
  expect(['quiet', 'busy'].map((name) => threads.mayShare(initOf(name)))).toEqual([true, false]);
});

it.each(['hangs', 'fills the heap', 'traps'])('names and isolates a model that %s', async (fault) => {
  const { start, threads, clock } = setUp();
  const [a, bad, b] = [await start(initOf('a')), await start(initOf('bad')), await start(initOf('b'))];
  const before = a.update();
  const outcomes = Promise.allSettled([bad.predict([[fault]]), b.update()]);
  await before;
  if (fault === 'hangs') await clock.pass(20_000);
  expect(await outcomes).toEqual(Array(2).fill({ status: 'rejected', reason: expect.any(LearnerMovedError) }));
  await expect(a.update()).rejects.toThrow('It was running model bad,');
  expect(['a', 'bad', 'b'].map((name) => threads.mayShare(initOf(name)))).toEqual([true, false, true]);
  expect(threads.mayShare(initOf('bad', dense(4, 'relu')))).toBe(true);
  await expect((await start(initOf('a'))).update()).resolves.toMatchObject({ age: 10 });
});

it('shares no thread with audits, privacy, jobs or large files', () => {
  const spec = digitsSpec();
  const inits = [
    ...['audit', 'privacy'].map((field) => initOf('a', { ...spec, learning: { ...spec.learning, [field]: {} } })),
    { ...initOf('a'), limits: DEFAULT_DATA_LIMITS },
    { ...initOf('a'), ownData: { descriptor: 0, size: 5e6 } },
    { ...initOf('a'), data: { folder: 'images' } },
  ];
  expect(inits.filter((init) => new TrainingThreads().mayShare(init))).toEqual([]);
});

it.each([
  [0.09, false],
  [0.15, true],
])('takes %d cores for a minute as busy: %s', async (cores, isBusy) => {
  const clock = new ManualClock();
  const isBusyAfter = loadMeter(clock);
  for (let i = 0; i < 60; i++) {
    isBusyAfter(cores);
    await clock.pass(1000);
  }
  expect(isBusyAfter(0)).toBe(isBusy);
});
