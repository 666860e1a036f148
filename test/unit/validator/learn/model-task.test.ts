import { setTimeout } from 'node:timers/promises';
import { describe, expect, it, onTestFinished } from 'vitest';
import { sleep as sleepOn } from '../../../../src/lib/base/index.ts';
import { type Disk, realDisk } from '../../../../src/lib/disk/index.ts';
import { DataError, ModelError, type PartitionSlot, safe } from '../../../../src/ml/data/index.ts';
import {
  BackendUnavailableError,
  CheckpointStore,
  CheckpointsUnusableError,
  type Learner,
  type LearnerInit,
  LearnerMovedError,
  LearnerStoppedError,
  type Snapshot,
  TrainingDivergedError,
} from '../../../../src/ml/learning/index.ts';
import type { ModelReport } from '../../../../src/network/overlay/index.ts';
import { createValidatorMetrics } from '../../../../src/validator/context/metrics.ts';
import { DataWatch, POLL_MS } from '../../../../src/validator/learn/data/data-watch.ts';
import { ModelTask } from '../../../../src/validator/learn/model-task.ts';
import type { ModelTaskOptions } from '../../../../src/validator/learn/task-options.ts';
import { Problems } from '../../../../src/validator/problems.ts';
import { userRowsHooks } from '../../../../src/validator/users/feed-user-rows.ts';
import { ManualClock } from '../../network/chunks/manual-clock.ts';
import { folder, gate, keptLog, Sleeps, silent } from '../fixtures.ts';
import { digits } from '../flock.ts';
import { ADAPTER } from './adapter-spec.ts';

const part: PartitionSlot = { index: 0, of: 2 };
/** Weights whose only tensor has this many numbers: of another number, they are of another model. */
const weights = (age: number, size = 4): Snapshot => ({
  age,
  tensors: [{ name: 'kernel', shape: [size], data: new Float32Array(size) }],
});

/** A learner without mathematics. It fits weights of `size` numbers. */
function fakeLearner(init: LearnerInit, size: number, done: string[]): Learner {
  let age = init.resume?.age ?? 0;
  const check = (snapshot: Snapshot) => {
    if (snapshot.tensors[0]?.data.length !== size) throw new ModelError('these weights are of another model');
  };
  return {
    backend: 'cpu',
    maxMessageBytes: 100,
    input: undefined,
    audit: undefined,
    analyze: async () => ({ rows: 0, metrics: {}, baseline: { metrics: {} } }),
    untrainedLoss: async () => 1,
    fitScale: async () => undefined,
    judge: async () => undefined,
    renewOptimizer: async () => undefined,
    trainAlone: async () => 'none',
    validationRow: async () => undefined,
    trainedWeights: async () => new Uint8Array(),
    maxStateBytes: 0,
    taskSetup: () => Promise.reject(new ModelError('it has no mathematics')),
    saveTrained: () => Promise.reject(new ModelError('it has no code')),
    endRun: () => Promise.reject(new ModelError('it has no code')),
    openRound: async () => undefined,
    closeRound: async () => ({ isApplied: false, refused: [] }),
    clearMomentum: async () => {},
    takeClaims: async () => [],
    openClaim: async () => undefined,
    repeat: async () => ({ verdict: 'incomparable', why: 'it has no mathematics' }),
    ready: async () => {
      if (init.resume !== undefined) check(init.resume);
    },
    update: async () => ({ age: ++age, loss: 1 }),
    message: async () => new Uint8Array(),
    merge: async () => ({ age, accepted: true, isNews: false, distance: 0, gain: 0 }),
    evaluate: async () => ({ loss: 1, accuracy: 0.5, milliseconds: 1 }),
    snapshot: async () => weights(age, size),
    load: async (snapshot) => {
      check(snapshot);
      age = snapshot.age;
    },
    score: async () => ({ loss: 1, accuracy: 0.5 }),
    validate: async () => undefined,
    best: async () => undefined,
    predict: async () => [],
    repartition: async ({ index, of }) => void done.push(`part ${index}/${of}`),
    frame: async () => new Uint8Array(),
    blend: async () => ({ age, accepted: true, isNews: false, distance: 0, gain: 0 }),
    adopt: async () => undefined,
    lend: async (rows) => void done.push(`lent ${rows?.labels.length ?? 0}`),
    close: async () => void done.push('close'),
  };
}

/** A task whose sleeps never end by themselves; `begun` resolves when it has a learner. */
function task(
  overrides: Partial<ModelTaskOptions> = {},
  options: { checkpoint?: Snapshot; size?: number; spec?: Record<string, unknown> } = {},
) {
  const done: string[] = [];
  const saved: Snapshot[] = [];
  const { log, lines } = keptLog();
  const problems = new Problems();
  const waits: number[] = [];
  const begun = gate();
  const made = new ModelTask(digits(options.spec), part, {
    loadData: async () => ({ data: new Uint8Array() }),
    createLearner: (init) => fakeLearner(init, options.size ?? 4, done),
    checkpoints: () => ({ save: async (snapshot) => void saved.push(snapshot), load: async () => options.checkpoint }),
    catchUp: async () => undefined,
    self: 'self',
    members: () => [],
    neighbours: () => [],
    trust: () => 1,
    ages: () => [],
    reports: () => [],
    send: async () => undefined,
    judged: () => undefined,
    aged: () => undefined,
    random: () => 0.5,
    sleep: (milliseconds, signal) => {
      waits.push(milliseconds);
      begun.open();
      return new Promise((_resolve, reject) => {
        if (signal.aborted) reject(signal.reason);
        signal.addEventListener('abort', () => reject(signal.reason), { once: true });
      });
    },
    monotonic: () => 0,
    now: () => 0,
    metrics: createValidatorMetrics(),
    problems,
    log,
    ...overrides,
  });
  onTestFinished(() => made.stop());
  return { task: made, done, saved, lines, problems, waits, begun: begun.passed };
}

it('shows how far the data are read until the model can be trained, and logs it every ten seconds', async () => {
  let now = 0;
  const data = { file: safe`large.csv`, step: 'loading', of: 60 } as const;
  const seen: unknown[] = [];
  const slow = task({
    monotonic: () => now,
    loadData: async (_model, _signal, onProgress) => {
      for (let bytes = 1; bytes <= 30; bytes++) {
        now += 1000;
        onProgress({ ...data, bytes });
      }
      seen.push(slow.task.progress.data);
      return { data: new Uint8Array() };
    },
  });
  slow.task.start();
  await slow.begun;
  expect(seen).toEqual([{ ...data, bytes: 30 }]);
  expect(slow.task.progress.data).toBeUndefined();
  expect(slow.lines.filter(({ msg }) => msg === 'reading the data')).toMatchObject([
    { bytes: 10 },
    { bytes: 20 },
    { bytes: 30 },
  ]);
});

describe('a change of the spec', () => {
  const CID = `bafy${'p'.repeat(55)}`;
  const serving = (version: string) => ({ serving: { version } });
  const stopsEarly = { learning: { earlyStopping: {} } };

  it.each([
    [serving('best'), serving(CID), true],
    [serving(CID), { serving: { version: 'best', gate: { promoted: 200 } } }, true],
    [
      { versions: {} },
      { versions: { keep: 9, history: 1 }, shards: { replicas: 1 }, backup: { url: 's3://bucket/digits' } },
      true,
    ],
    [{ ...serving('latest'), ...stopsEarly }, { ...serving(CID), ...stopsEarly }, true],
    [serving('latest'), serving(CID), false],
    [{}, { learning: { batchSize: 8 } }, false],
    [{}, { versions: { everyAge: 7 } }, false],
  ])('from %j to %j keeps the trainer: %s', (from, to, isKept) => {
    const { task: running } = task({}, { spec: from });
    expect(running.follow({ ...digits(to), generation: 2 })).toBe(isKept);
    expect(running.model.generation).toBe(isKept ? 2 : 1);
  });

  it('compares the data with those that others report under the new generation', async () => {
    const other = { data: { generation: 2, digest: 'other' } } as ModelReport;
    const { task: running } = task({ reports: () => [other, other] });
    await running.sameData.take({ data: new Uint8Array(), digest: 'own' });
    running.follow({ ...digits(), generation: 2 });
    expect(() => running.sameData.check()).toThrow('2 other validators');
  });
});

it('keeps errors that quote cells out of the reports of a model with privacy', async () => {
  const spec = { data: { source: { builtin: 'digits' }, partition: 'own' }, learning: { privacy: { epsilon: '3' } } };
  const failing = task(
    { loadData: () => Promise.reject(new DataError('DataMalformed', safe`Row 7 has "Ada".`)) },
    { spec },
  );
  failing.task.start();
  await failing.begun;
  expect(failing.task.progress.problem).toEqual({
    reason: 'DataMalformed',
    message: expect.not.stringContaining('Ada'),
  });
  expect(failing.lines[0]?.msg).toContain('Ada');
});

it('waits while more validators have read other data, and reads its own again until they are the same', async () => {
  const sleeps = new Sleeps();
  const others = [report('a'), report('a'), report('b')];
  let digest = 'b';
  let released = 0;
  const { task: changed, done } = task({
    sleep: sleeps.sleep,
    reports: () => others,
    loadData: async () => ({ data: new Uint8Array(), digest: digest.repeat(64), release: async () => void released++ }),
  });
  changed.start();
  const exchange = digits().spec.learning.waitMilliseconds;
  // As many have read the same.
  await sleeps.next(exchange);
  await sleeps.until(exchange, 2);
  others.push(report('a'));
  await sleeps.next(2000);
  await sleeps.until(2000, 2);
  expect(changed.progress.problem?.reason).toBe('DataChanged');
  expect(changed.progress.problem?.message).toContain('not those that 3 other validators have read');
  expect(done).toEqual(['close']);
  // The same data are refused before a learner is made.
  await sleeps.next(2000);
  await sleeps.next(4000);
  await sleeps.until(8000);
  expect([done, released]).toEqual([['close'], 3]);
  digest = 'a';
  await sleeps.next(8000);
  await sleeps.until(exchange, 3);
  expect(changed.progress.problem).toBeUndefined();
  expect(changed.sameData.digest).toBe('a'.repeat(64));
});

it('reads the data again when they are changed while it learns', async () => {
  const sleeps = new Sleeps();
  let digest = 'a';
  const { task: changed, done } = task({
    sleep: sleeps.sleep,
    loadData: async () => ({ data: new Uint8Array(), digest }),
    watchData: () => new DataWatch({ mark: async () => digest, digest: async () => digest, monotonic: () => 0 }),
  });
  changed.start();
  await sleeps.until(POLL_MS);
  digest = 'b';
  await sleeps.next(POLL_MS);
  await sleeps.next(POLL_MS);
  await sleeps.until(2000, 2);
  expect(changed.progress.problem).toMatchObject({ reason: 'DataChanged' });
  expect([done, changed.sameData.digest]).toEqual([['close'], 'a']);
  await sleeps.next(2000);
  await sleeps.until(POLL_MS, 3);
  expect([changed.progress.problem, changed.sameData.digest]).toEqual([undefined, 'b']);
});

/** What another validator says of the model, after it has read these data. */
function report(digest: string): ModelReport {
  const data = { generation: digits().generation, digest: digest.repeat(64) };
  return { uid: digits().uid, age: 1, loss: null, accuracy: null, divergence: null, data };
}

describe('the first weights of a model', () => {
  it('are new at first, and those of the checkpoint after a restart', async () => {
    const first = task();
    first.task.start();
    await first.begun;
    expect(first.task.origin).toEqual({ from: 'scratch', age: 0 });
    const again = task({}, { checkpoint: weights(70) });
    again.task.start();
    await again.begun;
    expect(again.task.origin).toEqual({ from: 'checkpoint', age: 70 });
    expect(again.task.progress.age).toBe(70);
  });

  it('are those of the certified version where it has a higher age than the checkpoint', async () => {
    const asked: number[] = [];
    const catchUp = async (_model: unknown, age: number) => {
      asked.push(age);
      return weights(5000);
    };
    const far = task({ catchUp }, { checkpoint: weights(70) });
    far.task.start();
    await far.begun;
    expect(asked).toEqual([70]);
    expect(far.task.origin).toEqual({ from: 'certified', age: 5000 });
    expect(far.task.progress.age).toBe(5000);
  });

  it('are new where the checkpoint does not fit the changed spec, which is logged', async () => {
    const changed = task({}, { checkpoint: weights(70, 4), size: 5 });
    changed.task.start();
    await changed.begun;
    expect(changed.task.origin).toEqual({ from: 'scratch', age: 0 });
    expect(changed.task.hasDiscardedWeights).toBe(true);
    expect(changed.task.progress.problem).toBeUndefined();
    expect(changed.lines.map(({ msg }) => msg)).toContain(
      'the checkpoint does not fit the changed spec and is not used',
    );
    expect(changed.done).toEqual(['close']);
  });

  it('are new, with the certified age, where neither checkpoint nor certified version fits', async () => {
    const changed = task({ catchUp: async () => weights(5000, 4) }, { checkpoint: weights(70, 4), size: 5 });
    changed.task.start();
    await changed.begun;
    expect(changed.task.origin).toEqual({ from: 'scratch', age: 5000 });
    expect((await changed.task.learner?.snapshot())?.age).toBe(5000);
  });
});

describe('a model that cannot be trained', () => {
  it.each([
    [new DataError('DataDigestMismatch', safe`set sha256`), 'DataDigestMismatch'],
    [new ModelError('16 outputs for 10 classes'), 'ArchitectureInvalid'],
    [new TrainingDivergedError('lower the learning rate'), 'TrainingDiverged'],
    [new BackendUnavailableError('JIT compilation failed'), 'Stuck'],
  ])('shows why, and is tried again after growing waits: %s', async (error, reason) => {
    const waits: number[] = [];
    const enough = gate();
    const { task: failing } = task({
      loadData: async () => {
        throw error;
      },
      sleep: async (milliseconds, signal) => {
        waits.push(milliseconds);
        if (waits.length < 6) return;
        enough.open();
        await new Promise((_resolve, reject) => signal.addEventListener('abort', () => reject(signal.reason)));
      },
    });
    failing.start();
    await enough.passed;
    expect(waits).toEqual([2000, 4000, 8000, 15_000, 15_000, 15_000]);
    expect(failing.progress.problem).toEqual({ reason, message: error.message });
    expect(failing.learner).toBeUndefined();
  });

  it('shows TrainingDiverged until another attempt gets further, and deletes the user rows', async () => {
    let now = 0;
    let attempts = 0;
    let deleted = 0;
    const shown: string[] = [];
    const further = gate();
    const rows = { features: new Float32Array(1), labels: new Int32Array(1) };
    const { task: diverging } = task({
      hooks: [
        userRowsHooks({
          rows: { of: () => (deleted === 0 ? rows : undefined), dropInvalid: async () => deleted++ },
          log: silent,
        }),
      ],
      createLearner: (init) => {
        attempts += 1;
        const learner = fakeLearner(init, 4, []);
        const update = async () => {
          const updated = await learner.update();
          if (attempts === 1 && updated.age === 3) throw new TrainingDivergedError('lower the learning rate');
          return updated;
        };
        return { ...learner, update };
      },
      aged: ({ progress }) => {
        shown.push(`${progress.age} ${progress.problem?.reason ?? 'trains'}`);
        if (progress.age === 3) further.open();
      },
      monotonic: () => now,
      sleep: async (milliseconds, signal) => {
        // The waits of exchanges and of the retry end at once, those of evaluations and checkpoints never.
        const isRetry = diverging.learner === undefined;
        if (shown.length < 5 && (isRetry || milliseconds < 2000)) now += milliseconds;
        else await new Promise((_resolve, reject) => signal.addEventListener('abort', () => reject(signal.reason)));
      },
    });
    diverging.start();
    await further.passed;
    expect(shown).toEqual(['1 trains', '2 trains', '1 TrainingDiverged', '2 TrainingDiverged', '3 trains']);
    expect(deleted).toBe(1);
  });

  it('continues from its checkpoint when the worker crashes', async () => {
    const lives: (number | undefined)[] = [];
    const second = gate();
    const { task: dying } = task(
      {
        createLearner: (init) => {
          lives.push(init.resume?.age);
          const learner = fakeLearner(init, 4, []);
          if (lives.length === 2) second.open();
          return lives.length > 1
            ? learner
            : { ...learner, update: async () => Promise.reject(new LearnerStoppedError('the worker ended')) };
        },
        sleep: (milliseconds, signal) =>
          // The waits of an exchange and of a retry end at once, those of evaluations and checkpoints never.
          lives.length === 1 && milliseconds <= 2000 && milliseconds !== 0
            ? Promise.resolve()
            : new Promise((_resolve, reject) => signal.addEventListener('abort', () => reject(signal.reason))),
      },
      { checkpoint: weights(70) },
    );
    dying.start();
    await second.passed;
    expect(lives).toEqual([70, 70]);
  });
});

it('trains on the new part of the data when the fleet changed while the model was loaded', async () => {
  const [made, loading] = [gate(), gate()];
  const {
    task: slow,
    done,
    begun,
  } = task({
    catchUp: async () => {
      made.open();
      await loading.passed;
      return undefined;
    },
  });
  slow.start();
  await made.passed;
  const dealt = slow.repartition({ index: 1, of: 3 });
  loading.open();
  await dealt;
  await begun;
  expect(slow.partition).toEqual({ index: 1, of: 3 });
  expect(done).toEqual(['part 1/3']);
});

it('saves what was learned when it is stopped', async () => {
  const { task: stopping, saved, done, begun } = task({}, { checkpoint: weights(70) });
  stopping.start();
  await begun;
  await stopping.stop();
  expect(saved.map(({ age }) => age)).toEqual([70]);
  expect(saved[0]?.tensors[0]?.data).toHaveLength(0); // its memory was freed
  expect(done).toEqual(['close']);
});

it('does not wait for a model that is still being loaded when it is stopped', async () => {
  const created = gate();
  const closed = Promise.withResolvers<void>();
  const { task: loading, saved } = task({
    createLearner: (init) => {
      created.open();
      return {
        ...fakeLearner(init, 4, []),
        ready: () => closed.promise,
        close: async () => closed.reject(new LearnerStoppedError('was closed')),
      };
    },
  });
  loading.start();
  await created.passed;
  await loading.stop();
  expect(saved).toEqual([]);
});

describe('a checkpoint that cannot be written', () => {
  /** A task whose updates and saves the test lets happen; its disk fails with `code` until it is mended. */
  async function failing(code: string) {
    const home = await folder();
    const broken = { code: '' };
    const disk: Disk = {
      ...realDisk,
      open: async (file, flags) => {
        const opened = await realDisk.open(file, flags);
        const writeFile = async (data: Uint8Array): Promise<void> => {
          await opened.writeFile(data.subarray(0, data.length / 2)); // what a full disk leaves: a part
          if (broken.code !== '') throw Object.assign(new Error('the disk says no'), { code: broken.code });
          await opened.writeFile(data.subarray(data.length / 2));
        };
        return { writeFile, sync: () => opened.sync(), close: () => opened.close() };
      },
    };
    const sleeps = new Sleeps();
    const store = new CheckpointStore(home, { fs: disk });
    const metrics = createValidatorMetrics();
    const parts = task({ sleep: sleeps.sleep, checkpoints: () => store, metrics });
    parts.task.start();
    const exchange = digits().spec.learning.waitMilliseconds;
    await sleeps.next(exchange);
    await sleeps.until(exchange, 2);
    await sleeps.next(10_000);
    await sleeps.until(10_000, 2);
    broken.code = code;
    return { ...parts, sleeps, broken, exchange, metrics, load: () => new CheckpointStore(home).load() };
  }

  it.each([
    ['ENOSPC', 'VolumeFull', /raise spec\.storage\.size/],
    ['EIO', 'CheckpointFailed', /^The checkpoint of model digits cannot be written: the disk says no$/],
  ])(
    'on %s is a problem that people see; learning goes on, and the next that is written clears it',
    async (code, reason, says) => {
      const { task: learning, sleeps, broken, exchange, problems, lines, metrics, load } = await failing(code);
      for (const nth of [1, 2]) {
        await sleeps.next(exchange);
        await sleeps.until(exchange, 2 + nth);
        await sleeps.next(10_000);
        await sleeps.until(10_000, 2 + nth);
      }
      expect(problems.list()).toEqual([{ reason, message: expect.stringMatching(says) }]);
      expect(learning.progress.age).toBe(3);
      expect((await load())?.age).toBe(1);
      broken.code = '';
      await sleeps.next(10_000);
      await sleeps.until(10_000, 5);
      expect(problems.list()).toEqual([]);
      expect((await load())?.age).toBe(3);
      // Each change is told once.
      const told = lines.map(({ msg }) => msg);
      expect(told.filter((msg) => msg === 'could not save a checkpoint; learning goes on')).toHaveLength(1);
      expect(told.filter((msg) => msg === 'checkpoints can be saved again')).toHaveLength(1);
      const counted = await metrics.registry.getSingleMetricAsString('murmuration_checkpoints_total');
      expect(counted).toContain('{model="digits",outcome="saved"} 2');
      expect(counted).toContain('{model="digits",outcome="failed"} 2');
    },
  );
});

it('reports that no checkpoint can be used until it has saved one', async () => {
  const sleeps = new Sleeps();
  const asked: number[] = [];
  const { task: anew, problems } = task({
    sleep: sleeps.sleep,
    checkpoints: () => ({
      save: async () => undefined,
      load: async () => Promise.reject(new CheckpointsUnusableError('None of 2 checkpoints can be used.')),
    }),
    catchUp: async (_model, age) => {
      asked.push(age);
      return weights(5000);
    },
  });
  anew.start();
  await sleeps.until(10_000);
  expect(asked).toEqual([0]);
  expect(anew.origin).toEqual({ from: 'certified', age: 5000 });
  expect(problems.list().map(({ reason }) => reason)).toEqual(['CheckpointUnusable']);
  await sleeps.next(10_000);
  await sleeps.until(10_000, 2);
  expect(problems.list()).toEqual([]);
});

it('uses one checkpoint store for all its learners, so that their saves wait for each other', async () => {
  let asked = 0;
  const lives = gate();
  let made = 0;
  const { task: dying } = task({
    checkpoints: () => {
      asked++;
      return { save: async () => undefined, load: async () => undefined };
    },
    createLearner: (init) => {
      if (++made === 2) lives.open();
      const learner = fakeLearner(init, 4, []);
      return made > 1 ? learner : { ...learner, evaluate: async () => Promise.reject(new LearnerStoppedError('dead')) };
    },
    sleep: (milliseconds, signal) =>
      made === 1 && milliseconds === 2000
        ? Promise.resolve()
        : new Promise((_resolve, reject) => signal.addEventListener('abort', () => reject(signal.reason))),
  });
  dying.start();
  await lives.passed;
  expect(asked).toBe(1);
});

it.each([true, false])('moves to another thread without a problem; the old one runs: %s', async (runs) => {
  const moved = () => Promise.reject(new LearnerMovedError('moved'));
  const again = gate();
  let made = 0;
  const { task: moving, saved } = task({
    createLearner: (init) => {
      const learner = fakeLearner(init, 4, []);
      if (++made === 1) return { ...learner, evaluate: moved, ...(!runs && { snapshot: moved }) };
      again.open();
      return learner;
    },
    sleep: (milliseconds, signal) =>
      made === 1 && milliseconds === 2000
        ? Promise.resolve()
        : new Promise((_resolve, reject) => signal.addEventListener('abort', () => reject(signal.reason))),
  });
  moving.start();
  await again.passed;
  expect([moving.progress.problem, saved.length]).toEqual([undefined, runs ? 1 : 0]);
});

it('keeps its weights when it moves while no checkpoint can be written', async () => {
  const resumed = Promise.withResolvers<Snapshot | undefined>();
  const evaluate = () => Promise.reject(new LearnerMovedError('moved'));
  let made = 0;
  task({
    checkpoints: () => ({ save: () => Promise.reject(new Error('full')), load: async () => undefined }),
    createLearner: (init) => {
      if (++made === 2) resumed.resolve(init.resume);
      return { ...fakeLearner(init, 4, []), evaluate, snapshot: async () => weights(70, 4) };
    },
    sleep: (milliseconds, signal) =>
      made === 1 && milliseconds === 2000
        ? Promise.resolve()
        : new Promise((_resolve, reject) => signal.addEventListener('abort', () => reject(signal.reason))),
  }).task.start();
  expect(await resumed.promise).toEqual(weights(70, 4));
});

it('measures accuracy every two seconds, and for at most a twentieth of the time where that takes long', async () => {
  const took = [10, 5_000, 10];
  const waits: number[] = [];
  const measured = gate();
  const { task: slow } = task({
    createLearner: (init) => ({
      ...fakeLearner(init, 4, []),
      evaluate: async () => ({ loss: 1, accuracy: 0.5, milliseconds: took.shift() ?? 10 }),
    }),
    // Other waits, of the loop and for checkpoints, do not end here.
    sleep: (milliseconds, signal) => {
      const isForAccuracy = milliseconds === 2_000 || milliseconds === 95_000;
      if (isForAccuracy) waits.push(milliseconds);
      if (took.length === 0) measured.open();
      return isForAccuracy && took.length > 0
        ? Promise.resolve()
        : new Promise((_resolve, reject) => signal.addEventListener('abort', () => reject(signal.reason)));
    },
  });
  slow.start();
  await measured.passed;
  expect(waits).toEqual([2_000, 2_000, 95_000, 2_000]);
});

it('shows the first figures of a colleague once its adapter has taken a step, and evaluates nothing itself', async () => {
  const evaluation = { age: 1, milliseconds: 8000 };
  const report = { uid: digits().uid, generation: 1, age: 1, loss: 4, accuracy: 0.25, divergence: null, evaluation };
  const shown = gate();
  const { task: second } = task(
    {
      createLearner: (init) => ({ ...fakeLearner(init, 4, []), evaluate: () => Promise.reject(new Error('it did')) }),
      members: () => ['first', 'self'],
      reportOf: () => report,
      sharesEvaluations: () => true,
      onFirstFigures: shown.open,
      sleep: (_milliseconds, signal) => setTimeout(1, undefined, { signal }),
    },
    { spec: ADAPTER },
  );
  second.start();
  await shown.passed;
  expect(second.progress).toMatchObject({ loss: 4, evaluation: { ...evaluation, isBorrowed: true } });
  expect(second.progress.age).toBeGreaterThan(0);
});

it('reports a crash without a loss, until a learner has outlived the one that crashed', async () => {
  const sleeps = new Sleeps();
  let now = 0;
  let isBroken = false;
  const { task: crashing } = task({
    monotonic: () => now,
    // Only evaluations and the backoff are woken.
    sleep: (ms, signal) => sleeps.sleep(ms >= 2000 && ms <= 4000 ? 2000 : -1, signal),
    createLearner: (init) => {
      const learner = fakeLearner(init, 4, []);
      return {
        ...learner,
        evaluate: () => (isBroken ? Promise.reject(new TypeError('no gradient')) : learner.evaluate()),
      };
    },
  });
  let steps = 1;
  const after = async (ms: number) => {
    await sleeps.until(2000, steps);
    now += ms;
    await sleeps.next(2000);
    await sleeps.until(2000, ++steps);
    return [crashing.progress.loss, crashing.progress.problem?.reason];
  };
  crashing.start();
  expect(await after(2000)).toEqual([1, undefined]);
  isBroken = true;
  expect(await after(28_000)).toEqual([undefined, 'TrainerCrashed']);
  isBroken = false;
  expect(await after(2000)).toEqual([undefined, 'TrainerCrashed']);
  expect(await after(40_000)).toEqual([1, 'TrainerCrashed']);
  expect(await after(40_000)).toEqual([1, undefined]);
});

it('saves and evaluates the weights of a paused model once, and again when they change', async () => {
  const clock = new ManualClock();
  let [revision, evaluations] = [0, 0];
  const { task: paused, saved } = task({
    gate: { state: () => 'paused' },
    monotonic: () => clock.monotonic(),
    sleep: (ms, signal) => sleepOn(clock, ms, signal),
    createLearner(init) {
      const learner = fakeLearner(init, 4, []);
      return {
        ...learner,
        get revision() {
          return revision;
        },
        evaluate() {
          evaluations++;
          return learner.evaluate();
        },
      };
    },
  });
  paused.start();
  await clock.pass(45_000);
  expect([saved.length, evaluations]).toEqual([1, 1]);
  revision++;
  await clock.pass(45_000);
  expect([saved.length, evaluations]).toEqual([2, 2]);
});
