import { Registry } from 'prom-client';
import { describe, expect, it } from 'vitest';
import { findCondition, Model, type ModelStatus } from '../../../../src/api/index.ts';
import type { ModelReport } from '../../../../src/network/overlay/index.ts';
import { operatorMetrics } from '../../../../src/operator/context/metrics.ts';
import { modelEvents } from '../../../../src/operator/model/events.ts';
import { whyPaused } from '../../../../src/operator/model/improving.ts';
import { type Learner, type ModelWorld, modelStatus } from '../../../../src/operator/model/status.ts';
import { nodeStatus } from '../../../../src/operator/node/status.ts';
import { Cluster, NOW, nodeOf, receivedReport } from '../cluster.ts';

const UID = 'uid-model';
const cid = (letter: string): string => `bafy${letter.repeat(55)}`;
const NEWEST = { cid: cid('n'), age: 1000, chunks: 6, bytes: 60, at: NOW, voters: 4 };
const BEST = { cid: cid('b'), age: 500, updates: 200, metrics: { accuracy: 0.8 } };
const PINNED = { cid: cid('p'), age: 700, updates: 700 };

function model(spec: object = {}, status?: ModelStatus): Model {
  const parsed = Model.parse({
    apiVersion: 'murmuration.dev/v1alpha1',
    kind: 'Model',
    metadata: { name: 'churn', namespace: 'garden', uid: UID, generation: 1 },
    spec: { data: { source: { builtin: 'digits' } }, learning: { earlyStopping: { enabled: false } }, ...spec },
  });
  return { ...parsed, ...(status === undefined ? {} : { status }) };
}

/** A validator that last trained two minutes ago. */
function learner(node: string, more: Partial<ModelReport>, ofRelease: object = { manifests: 2 }): Learner {
  const one = {
    uid: UID,
    generation: 1,
    age: 1000,
    loss: 0.5,
    accuracy: 0.7,
    divergence: 0,
    certified: NEWEST,
    ...more,
  };
  const base = receivedReport(node, NOW);
  const report = { ...base.report, ...ofRelease, models: [one] };
  return { node, weight: 1, leaving: false, received: { ...base, report, trainedAt: new Map([[UID, NOW - 120_000]]) } };
}
/** Three validators that agree, and a fourth. */
const four = (most: Partial<ModelReport>, last = most): readonly Learner[] => [
  learner('d', last),
  ...['a', 'b', 'c'].map((node) => learner(node, most)),
];

const judge = (of: Model, learners: readonly Learner[], more: Partial<ModelWorld> = {}): ModelStatus =>
  modelStatus({ model: of, now: NOW, learners, shards: [], version: NEWEST, listening: true, curve: [], ...more });
const is = (status: Pick<ModelStatus, 'conditions'>, type: string): string => {
  const condition = findCondition({ status }, type);
  return `${condition?.status} ${condition?.reason}`;
};
const servingBest = { best: BEST, serves: BEST.cid };

describe('the served version', () => {
  it('is the best one with its metrics, while status.version stays the newest', () => {
    const status = judge(model(), four(servingBest));
    expect(status.servedVersion).toEqual({ ...BEST, short: 'bafy…bbb', metrics: { accuracy: '0.8' } });
    expect(status.version?.cid).toBe(NEWEST.cid);
    expect(status.serving).toMatchObject({
      policy: 'best',
      service: 'churn-serving',
      url: 'http://churn-serving.garden.svc:8080/v1/models/churn:predict',
    });
    expect(is(status, 'Serving')).toBe('True Reconciled');
  });

  it.each([
    ['another version', { best: PINNED, serves: PINNED.cid }],
    ['other numbers', { best: { ...BEST, updates: 1, metrics: { accuracy: 1, r2: 1 } }, serves: BEST.cid }],
  ])('is not changed by one validator that reports %s, whatever its stake', (_, lie) => {
    const learners = four(servingBest, lie).map((one) => (one.node === 'd' ? { ...one, weight: 1000 } : one));
    expect(judge(model(), learners).servedVersion).toEqual(judge(model(), four(servingBest)).servedVersion);
  });

  it('stays while most validators are silent', () => {
    const before = judge(model(), four(servingBest));
    const learners = four({}, { best: PINNED }).map((one) =>
      one.node === 'd' ? one : { ...one, received: undefined },
    );
    expect(judge(model({}, before), learners).servedVersion).toEqual(before.servedVersion);
  });

  it('is the newest one while manifests name no best version', () => {
    const status = judge(model(), four({ serves: NEWEST.cid }));
    expect(status.servedVersion).toMatchObject({ cid: NEWEST.cid, age: 1000, updates: 1000 });
    expect(status.bestVersion).toBeUndefined();
  });

  it('is the newest one if validators answer with it because the best one is lost', () => {
    expect(judge(model(), four({ best: BEST, serves: NEWEST.cid })).servedVersion?.cid).toBe(NEWEST.cid);
  });

  it('is absent while the weights in training answer', () => {
    expect(judge(model(), four({ serves: 'training' })).servedVersion).toBeUndefined();
    expect(judge(model({ serving: { version: 'latest' } }), four(servingBest)).servedVersion).toBeUndefined();
  });

  it('is absent while validators do not find the pinned version, and so cannot answer', () => {
    const pinned = model({ serving: { version: PINNED.cid } }, judge(model(), four(servingBest)));
    expect(judge(pinned, four({ best: BEST })).servedVersion).toBeUndefined();
  });

  it('is the pinned one, with an event, and the best one is still named', () => {
    const serving = { gate: { enabled: false } };
    const before = judge(model({ serving }), four(servingBest));
    const pinned = model({ serving: { ...serving, version: PINNED.cid } }, before);
    const status = judge(pinned, four({ best: BEST, pinned: PINNED, serves: PINNED.cid }));
    expect([status.servedVersion?.cid, status.bestVersion?.cid]).toEqual([PINNED.cid, BEST.cid]);
    expect(modelEvents(before, status)).toMatchObject([
      { reason: 'ServedVersionChanged', note: expect.stringContaining(PINNED.cid) },
    ]);
  });
});

describe('condition Ready', () => {
  const starting = { loss: null };
  const ready = judge(model(), four(servingBest));

  it.each([
    ['waits for the server of its data', starting],
    ['serves an earlier version, but has not trained', { ...servingBest, ...starting }],
    ['reads new data, and repeats its last loss', { ...servingBest, loading: 'reading rows.csv' }],
    ['runs an earlier spec', { ...servingBest, generation: 0 }],
    ['does not know the model', { uid: 'other' }],
  ])('does not become True while a validator %s, but stays True', (_, last) => {
    expect(judge(model(), four(servingBest, last)).ready).toBe('no: InProgress');
    expect(judge(model({}, ready), four(servingBest, last)).ready).toBe('yes');
  });

  it('does not stay True while all validators restart', () => {
    expect(judge(model({}, ready), four({ ...servingBest, ...starting })).ready).toBe('no: InProgress');
  });

  it('waits for all validators again after a change of the spec', () => {
    const edited = {
      ...model({ learning: { batchSize: 8 } }, ready),
      metadata: { ...model().metadata, generation: 2 },
    };
    expect(judge(edited, four({ ...servingBest, generation: 2 }, servingBest)).ready).toBe('no: InProgress');
  });

  describe('before validators have the next generation', () => {
    const target = { metric: 'accuracy', value: '0.6' };
    const learners = four({ ...servingBest, versions: [{ cid: PINNED.cid, age: PINNED.age }] });
    const before = judge(model({ learning: { target } }), learners);
    const withSpec = (spec: object): ModelStatus => {
      const edited = model({ learning: { target }, ...spec }, before);
      return judge({ ...edited, metadata: { ...edited.metadata, generation: 2 } }, learners);
    };
    const training = (status: ModelStatus): unknown[] => [
      ...['Ready', 'Learning', 'Converged', 'Improving'].map((type) => is(status, type)),
      [status.updates, status.target, status.observedTraining],
    ];

    it.each([{ serving: { version: PINNED.cid } }, { versions: { keep: 7 } }])('stays as it is with %j', (spec) => {
      expect(before.ready).toBe('yes');
      expect(training(withSpec(spec))).toEqual(training(before));
    });

    it('waits for a change that training reads', () => {
      expect(withSpec({ learning: { target, batchSize: 8 } }).ready).toBe('no: InProgress');
    });
  });

  it('needs a validator that answers and that the Service reaches', () => {
    const unreachable = four(servingBest).map((one) => ({ ...one, isOutOfService: true }));
    for (const learners of [four({}), unreachable]) expect(judge(model({}, ready), learners).ready).toBe('no: Pending');
  });

  it('blames the restore for an unknown pin of a restored Model', () => {
    const from = { url: 'https://files.example/model.json', sha256: 'a'.repeat(64) };
    const spec = { architecture: { from }, serving: { version: PINNED.cid } };
    const looking = judge(model(spec), four({}), { now: NOW - 31_000 });
    const status = judge(model(spec, looking), four({}));
    expect(findCondition({ status }, 'Ready')?.message).toContain('the Model before the restore');
  });
});

describe('condition Serving', () => {
  it('stays True while validators hold requests for the first version, but does not become True so', () => {
    const before = judge(model(), four({ serves: 'training' }));
    const loading = four({ best: BEST, isServingPending: true });
    const status = judge(model({}, before), loading);
    expect([is(status, 'Serving'), is(status, 'Ready')]).toEqual([is(before, 'Serving'), is(before, 'Ready')]);
    expect(is(status, 'Serving')).toBe('True Reconciled');
    expect(is(judge(model(), loading), 'Serving')).toBe('False Pending');
  });

  it('reports a pinned version that no validator finds, after they have had time to look', () => {
    const spec = { serving: { version: PINNED.cid } };
    const at = (now: number, before?: ModelStatus) => {
      const learners = four(servingBest).map((one) => ({ ...one, received: { ...one.received!, at: now } }));
      return judge(model(spec, before), learners, { now });
    };
    const looking = at(NOW + 20_000, at(NOW));
    expect([is(looking, 'Serving'), is(looking, 'Ready')]).toEqual(['Unknown InProgress', 'False InProgress']);
    const status = at(NOW + 40_000, at(NOW + 31_000, looking));
    expect([is(status, 'Ready'), is(status, 'Stalled')]).toEqual(['False VersionNotFound', 'True VersionNotFound']);
    expect(findCondition({ status }, 'Serving')?.message).toContain('a stored version: "1000", "500".');
  });

  it('names a field of newer CRDs, and the validator that reports it', () => {
    const newer = { ...model(), spec: { ...model().spec, later: true } };
    const problem = { reason: 'ValidatorsOutdated', message: 'later is unknown.' };
    const status = judge(newer, [learner('a', { problem }, { splits: 2 })]);
    expect(findCondition({ status }, 'Ready')).toMatchObject({ ...problem, message: 'a: later is unknown.' });
    expect(status.warnings?.[0]).toContain('later is unknown to the operator');
  });

  it('reports a missing Service, which leaves the Model not ready and without an address', () => {
    const status = judge(model(), four({}), { serviceRefusal: { reason: 'NameTaken', message: 'Delete it.' } });
    expect([is(status, 'Serving'), is(status, 'Ready')]).toEqual(['False NameTaken', 'False NameTaken']);
    expect(status.serving).toEqual({ policy: 'best', validators: { ready: 0, total: 4 } });
  });
});

describe('condition Improving', () => {
  const idleFor = (updates: number) => ({ best: BEST, certified: { ...NEWEST, age: BEST.updates + updates } });
  const stopping = { learning: { earlyStopping: { patience: 800 } } };

  it('becomes False exactly when the patience is used up', () => {
    expect(is(judge(model(), four(idleFor(5000 - 1))), 'Improving')).toBe('True Reconciled');
    expect(is(judge(model(), four(idleFor(5000))), 'Improving')).toBe('False Plateau');
    expect(is(judge(model(stopping), four(idleFor(799), idleFor(9000))), 'Improving')).toBe('True Reconciled');
  });

  it('is removed when the model has no validation rows any more', () => {
    const latest = model({ serving: { version: 'latest' } }, judge(model(), four(servingBest)));
    expect(findCondition({ status: judge(latest, four({})) }, 'Improving')).toBeUndefined();
  });

  it('explains a pause of the Model and its validators only with early stopping', () => {
    expect(is(judge(model(), four(idleFor(5000))), 'Learning')).toBe('False Stuck');
    const status = judge(model(stopping), four(idleFor(800)));
    expect(is(status, 'Learning')).toBe('False EarlyStopped');
    expect(modelEvents(undefined, status).filter(({ type }) => type === 'Warning')).toEqual([]);
    const cluster = new Cluster();
    cluster.put(nodeOf('a') as never);
    const world = cluster.nodeWorld('a', { received: learner('a', {}).received })!;
    const paused = new Map([[UID, whyPaused(model(stopping, status))]]);
    expect(is(nodeStatus(world, new Map(), paused), 'Learning')).toBe('False EarlyStopped');
  });
});

it('the epochs are completed when all validators have ended them', () => {
  expect(is(judge(model(), four({ hasEnded: true }, {})), 'Learning')).toBe('False Stuck');
  const status = judge(model(), four({ ...servingBest, hasEnded: true }));
  expect(whyPaused(model({}, status))).toBe('EpochsCompleted');
  expect(modelEvents(undefined, status).filter(({ type }) => type === 'Warning')).toEqual([]);
});

it('Prometheus gets the test metrics, the served version and the plateau, until the Model is deleted', async () => {
  const metrics = operatorMetrics(new Registry());
  const series = async () =>
    [
      ...(await metrics.registry.metrics()).matchAll(
        /^murmuration_(\w*(?:test_metric|served_version|plateau|stopped)\w*){.*"(\w+)"} (\S+)$/gm,
      ),
    ].map((found) => found.slice(1).join(' '));
  const stopping = model({ learning: { earlyStopping: { patience: 800 } } });
  const learners = four({ ...servingBest, metrics: { f1: 0.6 } });
  metrics.observeModel({ model: stopping, learners, now: NOW } as ModelWorld, judge(stopping, learners));
  expect(await series()).toEqual([
    'model_test_metric accuracy 0.7',
    'model_test_metric loss 0.5',
    'model_test_metric f1 0.6',
    'served_version_test_metric accuracy 0.8',
    'served_version_updates churn 200',
    'served_version_number churn 500',
    'model_plateau_bool churn 1',
    'model_early_stopped_bool churn 1',
  ]);
  metrics.forgetModel(stopping);
  expect(await series()).toEqual([]);
});

describe('a regression model', () => {
  const measured = (rmse: number, r2: number) => ({ accuracy: null, metrics: { rmse, r2 } });

  it('has the worst value of each metric, and no accuracy, also if it had one before', () => {
    const before = { ...judge(model(), four({})), observedGeneration: 0 };
    const status = judge(model({ task: 'regression' }, before), four(measured(3, -0.2), measured(4, 0.9)));
    expect(status.metrics).toEqual({ loss: '0.5', rmse: '4', r2: '-0.2' });
    expect(status.accuracy).toBeUndefined();
  });
});

describe('a Model that is served by others than its trainers', () => {
  const trainers = four({ best: BEST }).map((one) => ({ ...one, onlyForwards: true }));
  const server = (more: Partial<ModelReport>) => learner('web', { age: 0, loss: null, accuracy: null, ...more });
  const others = [server(servingBest)];

  it('is ready once one of them answers', () => {
    expect(is(judge(model(), trainers), 'Ready')).toBe('False TooFewValidators');
    expect(is(judge(model(), trainers, { others: [server({})] }), 'Ready')).toBe('False Pending');
    expect(is(judge(model(), trainers, { others }), 'Ready')).toBe('True Reconciled');
  });

  it('is served while its trainers are scaled to zero', () => {
    const stopped = trainers.map((one) => ({ ...one, stopped: true }));
    expect(is(judge(model(), stopped, { others }), 'Serving')).toBe('True Reconciled');
  });

  it('keeps its version while no trainer is selected', () => {
    const before = judge(model(), trainers, { others });
    expect(judge(model({}, before), [], { others, version: undefined }).version?.cid).toBe(NEWEST.cid);
  });
});
