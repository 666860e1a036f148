import { describe, expect, it } from 'vitest';
import { TrainingSpec } from '../../../../src/api/index.ts';
import { streamOf } from '../../../../src/lib/codec/index.ts';
import { receiveWeights } from '../../../../src/ml/learning/index.ts';
import { codeOverLink } from '../../../../src/validator/code/code-over-link.ts';
import type { Result } from '../../../../src/validator/code/messages.ts';
import type { Task } from '../../../../src/validator/code/training-pod.ts';
import { StepLease } from '../../../../src/validator/privacy/step-leases.ts';
import { NO_FOLDER, vector } from './scripted-pod.ts';

const WEIGHTS = streamOf({ tensors: vector(1) });

const TERMS = { noiseMultiplier: 1.217 / Math.sqrt(48 / 49), countNoise: 7 * 1.217, clip: 1, samplingRate: 0.02 };
const SLOT = { index: 0, of: 1 };
const BUDGET = 1000;

/** Code that answers `start` with this confirmation, and tells all that it can. */
function setUp(privacy: Result['privacy'], { code = {}, learning = {}, data = {} } = {}) {
  const spec = TrainingSpec.parse({
    data: { partition: 'own', ...data },
    code: { runtime: 'local', ...code },
    learning: { commonRounds: {}, privacy: { epsilon: '3' }, ...learning },
  });
  const [tasks, recorded, lease] = [[] as Task['fields'][], [] as unknown[], new StepLease('a')];
  const broken = new AbortController();
  const link = {
    broken: broken.signal,
    close: () => broken.abort(new Error('closed')),
    async ask({ fields }: Task) {
      tasks.push(fields);
      return {
        result: { privacy, rows: 7, loss: 0.5, metrics: { accuracy: 0.9 } },
        weights: await receiveWeights(NO_FOLDER, WEIGHTS),
      };
    },
  };
  const unlimited = { memoryLimit: Number.POSITIVE_INFINITY, volumeSize: Number.POSITIVE_INFINITY };
  const room = { now: (validators: number) => ({ spec, validators, others: [], ...unlimited }), take() {} };
  const record = {
    started() {},
    warned() {},
    took() {},
    evaluated() {},
    trained: (...told: unknown[]) => recorded.push(told),
  };
  const takeSteps = (signal: AbortSignal) => lease.next(50, BUDGET, signal);
  const site = { name: 'a', record, monotonic: () => 0, takeSteps };
  const linked = codeOverLink(
    link,
    { uid: 'u', name: 'm', spec, probeSeed: 0 },
    spec.code!,
    { room, folder: NO_FOLDER },
    site,
  );
  return {
    ...{ linked, link, tasks, recorded },
    train: () => linked.train(WEIGHTS, 1, SLOT),
    lease: (from: number, to: number, shown = to) =>
      lease.follow({ terms: '', spent: to, shown, leases: [{ holder: 'a', from, to }] }),
  };
}

describe('code of a Model with privacy', () => {
  it('is told its noise, and gets no round unless it confirms that', async () => {
    const { linked, tasks } = setUp(undefined);
    await expect(linked.start(SLOT)).rejects.toThrow('take the batches from murmuration.private(');
    expect(tasks).toMatchObject([{ do: 'start', privacy: TERMS }]);
    const { countNoise: _countNoise, ...exact } = TERMS;
    await expect(setUp(exact).linked.start(SLOT)).rejects.toThrow('package of release 0.7.0 or later');
    for (const name of Object.keys(TERMS))
      await expect(setUp({ ...TERMS, [name]: 0.5 }).linked.start(SLOT)).rejects.toThrow(`confirmed the ${name} 0.5`);
  });

  it('gets new steps whenever it trains a round, and waits for them', async () => {
    const { lease, train, tasks } = setUp(TERMS);
    lease(0, 70);
    await train();
    await train();
    const waiting = train();
    await new Promise(setImmediate);
    expect(tasks.map(({ steps }) => steps)).toEqual([50, 20]);
    lease(990, BUDGET);
    expect(await waiting).toMatchObject({ isFinished: false });
    expect(await train()).toMatchObject({ isFinished: true, isIdle: true });
    expect(tasks.map(({ steps }) => steps)).toEqual([50, 20, 10]);
  });

  it('is told the minimum of rows, and is stopped if it tells of fewer', async () => {
    const [enough, few] = [7, 8].map((minRows) => setUp(TERMS, { data: { minRows } }));
    for (const one of [enough, few]) one!.lease(0, 50);
    await enough!.linked.start(SLOT);
    expect(enough!.tasks).toMatchObject([{ privacy: { minRows: 7 } }]);
    await enough!.train();
    await expect(few!.train()).rejects.toThrow('data.minRows is 8, but the code has told of fewer rows');
  });

  it('gets no step that the status does not show yet', async () => {
    const { lease, train, tasks } = setUp(TERMS);
    lease(950, BUDGET, 950);
    const waiting = train();
    await new Promise(setImmediate);
    expect(tasks).toEqual([]);
    lease(950, BUDGET);
    await waiting;
    expect(tasks).toMatchObject([{ steps: 50 }]);
  });

  it('stops waiting for steps when its learner ends', async () => {
    const { train, link } = setUp(TERMS);
    const waiting = train();
    link.close();
    await expect(waiting).rejects.toThrow('closed');
  });

  it('passes on no figure of its training', async () => {
    const { lease, train, recorded } = setUp(TERMS);
    lease(0, 50);
    expect(await train()).toMatchObject({ rows: undefined, loss: Number.NaN });
    expect(recorded).toEqual([[1, { privacy: TERMS }, {}]]);
  });

  it.each([
    [true, 0.5, ['start', 'evaluate']],
    [false, undefined, ['start']],
  ])('is asked to evaluate if it declares public rows: %s', async (publicEvaluation, loss, asked) => {
    const { linked, tasks } = setUp({ ...TERMS, publicEvaluation });
    await linked.start(SLOT);
    expect(await linked.evaluate(WEIGHTS, 0)).toMatchObject({ loss });
    expect(tasks.map((task) => task.do)).toEqual(asked);
  });

  it.each([
    ['code.best', { code: { best: { mode: 'max', metric: 'accuracy' } } }],
    ['code.loss', { code: { loss: 'error' } }],
    ['learning.target', { learning: { target: { metric: 'accuracy', value: '0.9' } } }],
    ['learning.earlyStopping', { learning: { earlyStopping: {} } }],
  ])('needs such rows for %s', async (field, more) => {
    await expect(setUp(TERMS, more).linked.start(SLOT)).rejects.toThrow(`${field} needs an evaluation`);
    await setUp({ ...TERMS, publicEvaluation: true }, more).linked.start(SLOT);
  });
});
