import { describe, expect, it } from 'vitest';
import type { ModelReport } from '../../../../../src/network/overlay/index.ts';
import { proposerOrder } from '../../../../../src/network/trust/index.ts';
import { trainingEvaluationAtMs } from '../../../../../src/validator/learn/measuring/evaluation-turns.ts';
import {
  canShareEvaluations,
  SharedEvaluation,
} from '../../../../../src/validator/learn/measuring/shared-evaluation.ts';
import type { ModelProgress } from '../../../../../src/validator/learn/task-progress.ts';
import { VersionReports } from '../../../../../src/validator/versions/version-reports.ts';
import { silent, version } from '../../fixtures.ts';
import { digits } from '../../flock.ts';
import { ADAPTER } from '../adapter-spec.ts';

const NAMES = ['a', 'b', 'c', 'd'];
const RUN = { description: {}, sha256: { spec: 'a', data: 'b', validation: 'c' } };
const TARGET = { learning: { target: { metric: 'loss', value: '2' } } };
const [FIRST, SECOND] = [version(1, 100), version(1, 200)].map(({ cid, manifest: { age } }) => ({
  cid,
  age,
  updates: age,
})) as [Best, Best];

interface Best {
  readonly cid: ReturnType<typeof version>['cid'];
  readonly age: number;
  readonly updates: number;
}

/** Four validators whose weights always have the loss 3. Each sees the reports of the others at once. */
class Fleet {
  now = 0;
  /** It grows by one each second of training. */
  age = 0;
  isTraining = true;
  best: Best | undefined;
  approved: Best | undefined;
  /** These validators do nothing, and report what is given here. */
  readonly faulty = new Map<string, Partial<ModelReport>>();
  /** Who has evaluated the weights in training, a version, or a version and the baseline. */
  readonly passes = { training: [] as string[], metrics: [] as string[], score: [] as string[] };
  readonly model;
  readonly validators;
  readonly #costMs: number;
  readonly #reports = new Map<string, ModelReport>();

  constructor({ spec = {}, costMs = 8000, isFresh = true } = {}) {
    this.model = digits({ ...ADAPTER, ...spec });
    this.#costMs = costMs;
    this.validators = NAMES.map((name) => this.#validator(name, isFresh));
    for (const name of NAMES) this.#report(name, {});
  }

  async run(seconds: number): Promise<void> {
    for (let second = 0; second < seconds; second++) {
      this.now += 1000;
      if (this.isTraining) this.age++;
      for (const [name, said] of this.faulty) this.#report(name, said);
      for (const validator of this.#honest()) await validator.work();
    }
  }

  /** What each honest validator reports. */
  shown<T>(pick: (report: ModelReport) => T): readonly T[] {
    return this.#honest().map(({ name }) => pick(this.#reports.get(name) as ModelReport));
  }

  #honest() {
    return this.validators.filter(({ name }) => !this.faulty.has(name));
  }

  #report(name: string, fields: Partial<ModelReport>): void {
    const unknown = { loss: null, accuracy: null, divergence: null };
    this.#reports.set(name, { uid: this.model.uid, age: this.age, ...unknown, ...fields });
  }

  #validator(name: string, isFresh: boolean) {
    let figures: Partial<ModelProgress> = {};
    const monotonic = (): number => this.now;
    const shared = new SharedEvaluation({
      ...{ self: name, isFresh, monotonic, members: () => NAMES, isAlike: () => true },
      model: () => this.model,
      progress: () => ({ age: this.age, ...figures }),
      reportOf: (peer) => this.#reports.get(peer),
      gate: { state: () => (this.isTraining ? 'train' : 'paused') },
    });
    const pass = (kind: 'metrics' | 'score') => async () => {
      this.passes[kind].push(name);
      return { metrics: { loss: 3 }, baseline: { metrics: { loss: 5 } } };
    };
    const task = { run: RUN, sharedEvaluation: shared, learner: { evaluate: pass('metrics'), analyze: pass('score') } };
    const stored = {
      best: () => this.best,
      candidate: () => this.best,
      approved: () => this.approved,
      pinned: () => undefined,
      manifest: async () => ({ v: 2, age: 100, ...RUN }),
      read: async () => ({ tensors: [] }),
    };
    const versions = new VersionReports({ stored: stored as never, task: () => task as never, monotonic, log: silent });
    const work = async (): Promise<void> => {
      const { age } = this;
      if (shared.dueInMs() === 0) {
        this.passes.training.push(name);
        shared.evaluated({ loss: 3 }, age, this.#costMs);
        figures = { loss: 3, evaluation: { age, milliseconds: this.#costMs } };
      } else {
        figures = shared.toBorrow() ?? figures;
      }
      await versions.measure([this.model], new AbortController().signal);
      const { loss = null, evaluation } = figures;
      this.#report(name, { loss, ...(evaluation && { evaluation }), ...versions.of(this.model) });
    };
    return { name, versions, work };
  }
}

const inTraining = proposerOrder(digits().uid, 0, NAMES) as [string, ...string[]];
const forFirst = proposerOrder(FIRST.cid.toString(), 0, NAMES) as [string, ...string[]];
const claiming = (loss: number): Partial<ModelReport> => ({
  best: { ...FIRST, cid: `${FIRST.cid}`, metrics: { loss } },
});

it('shares only the evaluations of adapters whose test rows are the same on all validators', () => {
  const { spec } = digits(ADAPTER);
  const ownRows = { ...digits(), spec: { ...spec, data: { ...spec.data, source: {}, partition: 'own' } } };
  expect([digits(ADAPTER), digits(), ownRows as never].map(canShareEvaluations)).toEqual([true, false, false]);
});

describe('the weights in training', () => {
  it('are evaluated by one validator at the start, and all show its loss', async () => {
    const fleet = new Fleet();
    await fleet.run(4);
    expect([fleet.passes.training, fleet.shown(({ loss }) => loss)]).toEqual([[inTraining[0]], [3, 3, 3, 3]]);
  });

  it('are evaluated in turns, as often as by a single validator', async () => {
    const fleet = new Fleet();
    await fleet.run(645);
    expect(fleet.passes.training).toEqual([...inTraining, inTraining[0]]);
    expect(fleet.shown(({ evaluation }) => evaluation?.age)).toEqual([642, 642, 642, 642]);
  });

  it('are evaluated by the next validator if the first is silent', async () => {
    const fleet = new Fleet();
    fleet.faulty.set(inTraining[0], {});
    await fleet.run(60);
    expect([fleet.passes.training, fleet.shown(({ loss }) => loss)]).toEqual([[inTraining[1]], [3, 3, 3]]);
  });

  it.each([
    ['that is cheap', { costMs: 50 }],
    ['they resume with earlier weights', { isFresh: false }],
  ])('are evaluated by all if %s', async (_when, options) => {
    const fleet = new Fleet(options);
    await fleet.run(3);
    expect(fleet.passes.training.toSorted()).toEqual(NAMES);
  });

  it('are evaluated by all, and no more often than alone, if one claims to have reached the target', async () => {
    const fleet = new Fleet({ spec: TARGET });
    fleet.faulty.set('a', { loss: 1, evaluation: { age: 100, milliseconds: 8000 } });
    await fleet.run(100);
    expect([fleet.passes.training, fleet.shown(({ loss }) => loss)]).toEqual([NAMES.slice(1), [3, 3, 3]]);
  });

  it('are evaluated once more after the end of training, as soon as the last version is scored', async () => {
    const fleet = new Fleet({ isFresh: false });
    await fleet.run(30);
    fleet.isTraining = false;
    await fleet.run(10);
    expect(fleet.shown(({ evaluation }) => evaluation?.age)).toEqual([2, 2, 2, 2]);
    fleet.best = FIRST;
    await fleet.run(10);
    expect(fleet.shown(({ evaluation }) => evaluation?.age)).toEqual([30, 30, 30, 30]);
    expect(fleet.passes.training).toHaveLength(2 * NAMES.length);
  });

  it('keep their turns apart after all have evaluated at once', () => {
    const facts = { validators: 4, costMs: 8000, lastAtMs: 10_000, hasFigures: true, needsOwn: false };
    const seconds = [0, 1, 2, 3].map((rank) => trainingEvaluationAtMs({ ...facts, rank }) / 1000);
    expect(seconds).toEqual([642, 162, 322, 482]);
  });
});

describe('the best version', () => {
  const lossOfBest = ({ best }: ModelReport) => best?.metrics?.loss;

  it('is measured once, and all show its metrics', async () => {
    const fleet = new Fleet();
    fleet.best = FIRST;
    await fleet.run(100);
    expect(fleet.passes).toMatchObject({ metrics: [forFirst[0]], score: [] });
    expect(fleet.shown(lossOfBest)).toEqual([3, 3, 3, 3]);
  });

  it('is not measured if it is replaced at once', async () => {
    const fleet = new Fleet();
    fleet.best = FIRST;
    await fleet.run(7);
    fleet.best = SECOND;
    await fleet.run(100);
    expect(fleet.passes.metrics).toHaveLength(1);
  });

  it.each([{ commonRounds: {} }])('must last for 19 passes to be measured with %j', async (learning) => {
    const fleet = new Fleet({ spec: { learning } });
    fleet.best = FIRST;
    await fleet.run(150);
    expect(fleet.passes.metrics).toEqual([]);
    await fleet.run(5);
    expect(fleet.passes.metrics).toEqual([forFirst[0]]);
  });

  it('is measured by the next validator if the first is silent', async () => {
    const fleet = new Fleet();
    fleet.best = FIRST;
    fleet.faulty.set(forFirst[0], {});
    await fleet.run(100);
    expect([fleet.passes.metrics, fleet.shown(lossOfBest)]).toEqual([[forFirst[1]], [3, 3, 3]]);
  });

  it('gives the gate and the history no figure of another validator', async () => {
    const fleet = new Fleet();
    fleet.best = FIRST;
    fleet.faulty.set(forFirst[0], claiming(1));
    await fleet.run(100);
    const known = fleet.validators.map(
      ({ versions }) => versions.scoreOf(`${FIRST.cid}`) ?? versions.metricsOf(`${FIRST.cid}`),
    );
    expect(known).toEqual(NAMES.map(() => undefined));
  });

  it.each<[string, object, number, (fleet: Fleet) => unknown]>([
    ['training stops', {}, 1, (fleet) => Object.assign(fleet, { isTraining: false })],
    ['the gate holds it back', { serving: { gate: {} } }, 3, (fleet) => Object.assign(fleet, { approved: SECOND })],
    ['it is said to meet the target', TARGET, 1, () => undefined],
    ['they have had no lead for long', {}, 320, () => undefined],
  ])('is scored by all, whatever the first one claims, when %s', async (_when, spec, seconds, change) => {
    const fleet = new Fleet({ spec });
    fleet.best = FIRST;
    fleet.faulty.set(forFirst[0], claiming(1));
    change(fleet);
    await fleet.run(seconds);
    expect(fleet.passes).toMatchObject({ metrics: [], score: forFirst.slice(1).toSorted() });
    expect(fleet.shown(lossOfBest)).toEqual([3, 3, 3]);
  });
});

it('with a gate, each validator scores a best version that lasts', async () => {
  const fleet = new Fleet({ spec: { serving: { version: 'best', gate: {} } } });
  [fleet.best, fleet.approved] = [FIRST, FIRST];
  await fleet.run(10);
  expect(fleet.passes.score.toSorted()).toEqual(NAMES);
});

it('with a gate, each validator scores a later version once the time of training has doubled', async () => {
  const fleet = new Fleet({ spec: { serving: { version: 'best', gate: {} } } });
  await fleet.run(90);
  [fleet.best, fleet.approved] = [FIRST, FIRST];
  await fleet.run(10);
  [fleet.best, fleet.approved] = [SECOND, SECOND];
  await fleet.run(90);
  expect([fleet.passes.score.length, fleet.passes.metrics.length]).toEqual([4, 1]);
  await fleet.run(10);
  expect(fleet.validators.map(({ versions }) => versions.scoreOf(`${SECOND.cid}`))).not.toContain(undefined);
});

it('does not wait for the turns of validators of release 0.4.0', async () => {
  const fleet = new Fleet();
  const order = proposerOrder(fleet.model.uid, 0, NAMES);
  for (const name of order.slice(0, -1)) fleet.faulty.set(name, { loss: 3 });
  await fleet.run(3);
  expect(fleet.passes.training).toEqual(order.slice(-1));
});
