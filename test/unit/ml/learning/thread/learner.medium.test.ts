import { fileURLToPath } from 'node:url';
import { afterEach, beforeAll, describe, expect, it } from 'vitest';
import { loadData } from '../../../../../src/ml/data/index.ts';
import {
  createLearner,
  type Learner,
  type LearnerInit,
  LearnerStoppedError,
  TrainingThreads,
} from '../../../../../src/ml/learning/index.ts';
import { DIGITS, digitsSpec } from '../fleet.ts';

const shared = new TrainingThreads();
const open: Learner[] = [];
// It keeps the thread running, whose start takes longer than the tests.
beforeAll(() => {
  const first = learner();
  open.pop();
  return () => first.close();
});
afterEach(async () => {
  await Promise.all(open.splice(0).map((learner) => learner.close()));
});

function learner(changes: Partial<LearnerInit> = {}, spec = digitsSpec(), threads = shared): Learner {
  const made = createLearner(
    {
      model: { uid: 'uid-1', name: 'digits', spec, probeSeed: 7 },
      partition: { index: 0, of: 4 },
      data: DIGITS,
      backend: 'wasm',
      log: () => undefined,
      ...changes,
    },
    threads,
  );
  open.push(made);
  return made;
}

describe('a learner, in its worker', () => {
  it('reports the CPU time of each call, also of one that fails', async () => {
    const spent: [string, number][] = [];
    const one = learner({ spent: (operation, cpuSeconds) => spent.push([operation, cpuSeconds]) });
    await one.update();
    await expect(one.load({ age: -1, tensors: [] })).rejects.toThrow();
    expect(spent.map(([operation]) => operation)).toEqual(['update', 'load']);
    expect(spent[0]![1]).toBeGreaterThan(0.001);
    expect(spent[0]![1]).toBeLessThan(10);
    // Also of calls that are over before the system's clock ticks.
    for (let i = 0; i < 20; i++) await one.message();
    expect(spent.filter(([, cpuSeconds]) => cpuSeconds <= 0)).toEqual([]);
  });

  it('merges a neighbour’s model, and passes messages, snapshots and predictions between threads', async () => {
    const [one, two] = [learner(), learner({ partition: { index: 1, of: 4 } })];
    await Promise.all([one.ready(), two.ready()]);
    expect(one.backend).toBe('wasm');
    await expect(two.update()).resolves.toMatchObject({ age: 10 });
    const bytes = await two.message();
    if (bytes === undefined) throw new Error('it has nothing to say');
    expect(bytes).toBeInstanceOf(Uint8Array);
    expect(bytes.length).toBeLessThan(one.maxMessageBytes);
    await expect(one.merge(bytes)).resolves.toMatchObject({ accepted: true, age: 10 });
    const snapshot = await one.snapshot();
    expect(snapshot.tensors[0]?.data).toBeInstanceOf(Float32Array);
    await two.load(structuredClone(snapshot)); // what it is given is moved to the worker
    expect(await two.snapshot()).toEqual(snapshot);
    await expect(one.score(snapshot)).resolves.toEqual(await two.score());
    expect(snapshot.tensors[0]?.data).toHaveLength(0);
    await expect(one.evaluate()).resolves.toMatchObject({ accuracy: expect.any(Number) });
    await one.repartition({ index: 2, of: 5 });
    expect((await one.predict([Array(64).fill(0)]))[0]).toHaveLength(10);
  });

  it('reads a file that the main thread has opened, and no longer needs it once it is ready', async () => {
    const dataDir = fileURLToPath(new URL('../../../../../data', import.meta.url));
    const fetch = () => Promise.reject(new Error('no network here'));
    const { file, release } = await loadData({ source: {}, ...digitsSpec().data }, { dataDir, fetch, memoryBytes: 1 });
    expect(file).toHaveProperty('descriptor');
    const [one, two] = [learner({ data: file }), learner()];
    await one.ready();
    await release();
    expect(await one.update()).toEqual(await two.update());
    const { milliseconds, ...found } = await one.evaluate();
    expect(milliseconds).toBeGreaterThan(0);
    expect(await two.evaluate()).toMatchObject(found);
  });

  it('carries out calls that were made before it is ready, in order', async () => {
    const one = learner();
    const ages = await Promise.all([one.update(), one.update(), one.update()]);
    expect(ages.map(({ age }) => age)).toEqual([10, 20, 30]);
  });

  it('sends the calls of one turn, and their answers, in one message', async () => {
    const one = learner();
    await one.ready();
    const answered: string[] = [];
    const [message, update] = [one.message(), one.update()];
    void update.then(() => answered.push('update'));
    await message;
    await new Promise((resolve) => setImmediate(resolve));
    expect(answered).toEqual(['update']);
    // One that cannot be sent spoils none of the others.
    const [wrong, right] = await Promise.allSettled([one.predict([(() => 1) as unknown as number[]]), one.update()]);
    expect([wrong.status, right.status]).toEqual(['rejected', 'fulfilled']);
  });

  it('keeps the main thread free while it trains', async () => {
    const one = learner({}, digitsSpec({ learning: { localSteps: 400 } }));
    await one.ready();
    let longest = 0;
    let last = performance.now();
    const beat = setInterval(() => {
      longest = Math.max(longest, performance.now() - last);
      last = performance.now();
    }, 5);
    const started = performance.now();
    await one.update();
    clearInterval(beat);
    // Far from the whole training time, even on a busy machine.
    expect(longest).toBeLessThan((performance.now() - started) * 0.8);
  });

  it('rejects ready, and every call, with what is wrong with the data', async () => {
    const one = learner({ data: Buffer.from('1,2,0\n1,0\n') });
    await expect(one.ready()).rejects.toMatchObject({ name: 'DataError', reason: 'DataMalformed' });
    await expect(one.update()).rejects.toMatchObject({ name: 'DataError' });
  });

  it('rejects ready with ModelError for layers that do not fit', async () => {
    const spec = {
      ...digitsSpec(),
      architecture: { layers: [{ class_name: 'Dense' as const, config: { units: 3 } }] },
    };
    await expect(learner({}, spec).ready()).rejects.toMatchObject({ name: 'ModelError' });
  });

  it('rejects an update with TrainingDivergedError when the loss is no longer finite', async () => {
    const spec = digitsSpec({ learning: { optimizer: { learningRate: '100000000000' } }, data: { scale: '0.000001' } });
    await expect(learner({}, spec).update()).rejects.toMatchObject({ name: 'TrainingDivergedError' });
  });

  it('says which backend is missing when one is demanded', async () => {
    await expect(learner({ backend: 'tensorflow-gpu' }).ready()).rejects.toMatchObject({
      name: 'BackendUnavailableError',
      message: expect.stringContaining('MURMURATION_BACKEND'),
    });
  });

  it('reports bad input as an error of the caller, and continues', async () => {
    const one = learner();
    await expect(one.predict([[1, 2]])).rejects.toMatchObject({ name: 'BadInputError' });
    await expect(one.load({ age: 1, tensors: [] })).rejects.toMatchObject({ name: 'ModelError' });
    await expect(one.predict([(() => 1) as unknown as number[]])).rejects.toBeInstanceOf(Error);
    await expect(one.merge(new Uint8Array(2))).resolves.toMatchObject({ accepted: false });
    await expect(one.update()).resolves.toMatchObject({ age: 10 });
  });

  it('stops a worker that does not answer in time, and says so in every call', async () => {
    const one = learner(
      { deadlineMilliseconds: 30 },
      digitsSpec({ learning: { localSteps: 10_000 } }),
      new TrainingThreads(),
    );
    await one.ready();
    const [first, second] = await Promise.allSettled([one.update(), one.evaluate()]);
    for (const outcome of [first, second]) {
      expect(outcome).toMatchObject({ status: 'rejected', reason: expect.any(LearnerStoppedError) });
    }
    await expect(one.update()).rejects.toThrow(/did not answer update/);
  });

  it('rejects pending and later calls when closed; closing twice is fine', async () => {
    const one = learner();
    const pending = one.update();
    const settled = Promise.allSettled([pending, one.ready()]);
    await one.close();
    await one.close();
    for (const outcome of await settled) expect(outcome).toMatchObject({ status: 'rejected' });
    await expect(one.evaluate()).rejects.toBeInstanceOf(LearnerStoppedError);
  });
});
