import { Registry } from 'prom-client';
import { describe, expect, it } from 'vitest';
import { findCondition, Model } from '../../../src/api/index.ts';
import type { ModelReport } from '../../../src/network/overlay/index.ts';
import { operatorMetrics } from '../../../src/operator/context/metrics.ts';
import { type Learner, type ModelWorld, modelStatus } from '../../../src/operator/model/status.ts';
import { nodeStatus } from '../../../src/operator/node/status.ts';
import type { NodeWorld } from '../../../src/operator/node/world.ts';
import { isConvicted } from '../../../src/operator/objects/stake.ts';
import type { ReceivedReport } from '../../../src/operator/reports/received-report.ts';
import type { Copy } from '../../../src/operator/shard/holders.ts';
import type { ShardAssignment } from '../../../src/operator/shard/plan.ts';
import { type ShardWorld, shardStatus } from '../../../src/operator/shard/status.ts';
import { versionCid } from '../network/trust/fixtures.ts';
import { Cluster, NOW, nodeOf, receivedReport } from './cluster.ts';

const SECOND = 1000;
const UID = 'uid-model';

const model = (status?: object): ModelWorld['model'] => {
  const parsed = Model.parse({
    apiVersion: 'murmuration.dev/v1alpha1',
    kind: 'Model',
    metadata: { name: 'digits', namespace: 'garden', uid: UID, generation: 1 },
    spec: {
      data: { source: { builtin: 'digits' }, classes: 10 },
      learning: { target: { metric: 'accuracy', value: '0.95' } },
      versions: { minimumVoters: 2 },
    },
  });
  return { ...parsed, ...(status === undefined ? {} : { status }) } as never;
};

const said = (accuracy: number | null, more: Partial<ModelReport> = {}, age = 0): ReceivedReport => {
  const report = { uid: UID, age: 100, loss: 0.2, accuracy, divergence: 0.1, ...more };
  const base = receivedReport('x', NOW - age);
  return { ...base, report: { ...base.report, models: [report] }, trainedAt: new Map([[UID, NOW - age]]) };
};
const learner = (node: string, what: ReceivedReport | undefined, more: Partial<Learner> = {}): Learner => ({
  node,
  weight: 1,
  leaving: false,
  received: what,
  ...more,
});

function judgeModel(learners: readonly Learner[], change: Partial<ModelWorld> = {}) {
  const status = modelStatus({
    model: model(),
    now: NOW,
    learners,
    shards: [],
    version: undefined,
    listening: true,
    curve: [],
    ...change,
  });
  return {
    status,
    ...Object.fromEntries(status.conditions?.map((one) => [one.type, `${one.status} ${one.reason}`]) ?? []),
  };
}

describe('the status of a Model', () => {
  const three = (accuracies: readonly (number | null)[]) =>
    accuracies.map((accuracy, index) => learner(`flock-${index}`, said(accuracy)));

  it('shows the lowest accuracy, and is Converged when the last validator has reached the target', () => {
    const below = judgeModel(three([0.97, 0.949, 0.96]));
    expect(below).toMatchObject({
      Ready: 'True Reconciled',
      Converged: 'False BelowTarget',
      Learning: 'True Reconciled',
    });
    expect(below.status.accuracy).toBe('0.949');
    expect(judgeModel(three([0.97, 0.95, 0.96]))).toMatchObject({ Converged: 'True TargetReached' });
  });

  it('is not Converged while a validator is silent, unless that one is being deleted', () => {
    const silent = [...three([0.97, 0.97]), learner('flock-2', said(0.97, {}, 20 * SECOND))];
    expect(judgeModel(silent)).toMatchObject({ Converged: 'False BelowTarget' });
    const leaving = [...three([0.97, 0.97]), learner('flock-2', said(0.2), { leaving: true })];
    expect(judgeModel(leaving)).toMatchObject({ Converged: 'True TargetReached' });
    expect(judgeModel(leaving).status.accuracy).toBe('0.97');
  });

  it('ignores the measurements of a validator that others distrust', () => {
    const by = (score: number) => {
      const heardOf = said(0.1, { problem: { reason: 'DataUnreachable', message: 'x' } });
      const reputation = { score, storage: 1, learning: 0.01, interactions: 1 };
      return judgeModel([...three([0.97, 0.97]), learner('liar', { ...heardOf, reputation })]);
    };
    expect(by(0.16)).toMatchObject({ Ready: 'True Reconciled', Converged: 'True TargetReached' });
    expect(by(0.16).status.accuracy).toBe('0.97');
    expect(by(0.5)).toMatchObject({ Ready: 'False DataUnreachable', Converged: 'False BelowTarget' });
  });

  it('distinguishes too few validators, no reports and a lost quorum', () => {
    expect(judgeModel(three([0.9]))).toMatchObject({ Ready: 'False TooFewValidators', Stalled: 'False Reconciled' });
    expect(judgeModel([learner('a', undefined), learner('b', undefined)])).toMatchObject({ Ready: 'False NoReports' });
    const one = [learner('a', said(0.9)), learner('b', undefined)];
    expect(judgeModel(one)).toMatchObject({ Ready: 'False QuorumLost' });
  });

  it('counts capped weights for the quorum, as certificates do', () => {
    const withLargeStake = (isReporting: boolean) => [
      { ...learner('large', isReporting ? said(0.9) : undefined), weight: 9 },
      ...['a', 'b', 'c'].map((name) => learner(name, isReporting ? undefined : said(0.9))),
    ];
    expect(judgeModel(withLargeStake(true))).toMatchObject({ Ready: 'False QuorumLost' });
    expect(judgeModel(withLargeStake(false))).toMatchObject({ Ready: 'True Reconciled' });
  });

  it('says that factors stop versions, and whose vote is missing', () => {
    const withFactor = (factor: number) =>
      judgeModel([
        learner('good', undefined),
        ...['a', 'b', 'c'].map((name) => ({ ...learner(name, said(0.9)), factor })),
      ]);
    expect(withFactor(35)).toMatchObject({ Ready: 'True Reconciled' });
    expect(withFactor(25)).toMatchObject({ Ready: 'False QuorumLost' });
    expect(withFactor(25).status.conditions?.[0]?.message).toMatch(/42 % of stake times factor.* first good,/);
  });

  it('takes the reason of a problem from the validator, and is Stalled', () => {
    const problem = { reason: 'DataDigestMismatch', message: 'sha256 of rows.csv is another one.' };
    const judged = judgeModel([...three([0.9]), learner('flock-1', said(null, { problem }))]);
    expect(judged).toMatchObject({ Ready: 'False DataDigestMismatch', Stalled: 'True DataDigestMismatch' });
    expect(judged.status.ready).toBe('no: DataDigestMismatch');
    expect(judged.status.conditions?.[0]?.message).toBe(`flock-1: ${problem.message}`);
    const made = { reason: 'AnythingAtAll', message: 'x' };
    expect(judgeModel([...three([0.9]), learner('b', said(null, { problem: made }))])).toMatchObject({
      Ready: 'False SpecInvalid',
    });
  });

  it('shows what most validators assumed of the data, as plain text, and keeps it while they are silent', () => {
    const noted = (...lists: readonly (readonly string[] | undefined)[]) =>
      lists.map((notes, index) => learner(`flock-${index}`, said(0.9, notes === undefined ? {} : { notes })));
    const label = 'Column class\u001b[2J has the labels.';
    const { status } = judgeModel(noted(['Something else.'], [label], [label], undefined));
    expect(status.data).toEqual({ notes: ['Column class [2J has the labels.'] });
    expect(judgeModel(noted(undefined, undefined), { model: model(status) }).status.data).toEqual(status.data);
    expect(judgeModel(noted([], []), { model: model(status) }).status).not.toHaveProperty('data');
  });

  it('says that validators have read different data and how all read the same, once all have the present spec', () => {
    const read = (digest: string, generation = 1) => said(0.9, { data: { generation, digest: digest.repeat(64) } });
    const by = (...reports: readonly ReceivedReport[]) =>
      judgeModel(reports.map((one, index) => learner(`flock-${index}`, one)));
    expect(by(read('a'), read('b', 0), said(0.9))).toMatchObject({ Ready: 'True Reconciled' });
    const { status, ...conditions } = by(read('a'), read('b'), read('a'));
    expect(conditions).toMatchObject({ Ready: 'False DataChanged', Stalled: 'True DataChanged' });
    expect(status.conditions?.[0]?.message).toBe(
      'The data were changed: what flock-1 read is not what 2 other validators read. To have all read the new data, delete the pods ' +
        'of all validators together: kubectl delete pods -l murmuration.dev/network=default.',
    );
  });

  it('stays the same shortly after the operator has started', () => {
    const before = judgeModel(three([0.97, 0.97, 0.97])).status;
    const restarted = judgeModel([learner('flock-0', undefined), learner('flock-1', undefined)], {
      model: model(before),
      listening: false,
    }).status;
    expect({ ...restarted, shards: undefined }).toEqual({ ...before, shards: undefined });
  });

  it('has metrics only for validators that report', async () => {
    const metrics = operatorMetrics(new Registry());
    const accuracies = async () => {
      const text = await metrics.registry.metrics();
      return [...text.matchAll(/^murmuration_(validator|model)_accuracy_ratio{.*?([\w-]+)"} (\S+)$/gm)].map((found) =>
        found.slice(2).join(' '),
      );
    };
    const observe = (learners: readonly Learner[]): void => {
      const world = { model: model(), learners, now: NOW } as unknown as ModelWorld;
      metrics.observeModel(world, judgeModel(learners).status);
    };
    observe(three([0.9, 0.8, null]));
    expect(await accuracies()).toEqual(['flock-0 0.9', 'flock-1 0.8', 'digits 0.8']);
    observe(three([0.9]));
    expect(await accuracies()).toEqual(['flock-0 0.9', 'digits 0.9']);
    observe([learner('flock-0', undefined)]);
    expect(await accuracies()).toEqual([]);
    observe(three([0.9]));
    metrics.forgetModel(model());
    expect(await accuracies()).toEqual([]);
  });

  it('has metrics that say whether a quorum reports', async () => {
    const metrics = operatorMetrics(new Registry());
    const quorum = async (learners: readonly Learner[], listening = true) => {
      metrics.observeModel(
        { model: model(), learners, now: NOW, listening } as unknown as ModelWorld,
        judgeModel(learners).status,
      );
      const text = await metrics.registry.metrics();
      return [...text.matchAll(/^murmuration_model_(?:quorum_bool|stake){.*"} (\d+)$/gm)].map(([, value]) => value);
    };
    const silent = learner('flock-9', undefined);
    expect(await quorum([...three([0.9, 0.9]), silent])).toEqual(['3', '2', '1']);
    expect(await quorum([...three([0.9]), silent])).toEqual(['2', '1', '0']);
    expect(await quorum([...three([0.9]), silent], false)).toEqual(['2']);
    expect(await quorum(three([0.9]))).toEqual(['1', '1', '0']);
  });

  it('keeps its version when an older one is reported, and the time of its certificate', () => {
    const version = { cid: 'bafyreinew', age: 1000, chunks: 6, bytes: 60, at: NOW - 5 * SECOND, voters: 3 };
    const first = judgeModel(three([0.9, 0.9, 0.9]), { version }).status;
    expect(first.version).toMatchObject({
      cid: version.cid,
      certifiedBy: '3 of 3',
      certifiedAt: '2026-11-21T11:59:55Z',
    });
    const ofFive = judgeModel(three([0.9, 0.9, 0.9]), { version: { ...version, eligibleVoters: 5 } }).status.version;
    expect(ofFive?.certifiedBy).toBe('3 of 5');
    const again = { ...version, at: NOW, voters: 2 };
    const older = { ...version, cid: 'bafyreiold', age: 500 };
    for (const heardOf of [again, older, undefined]) {
      const trained = ['a', 'b', 'c'].map((node) => learner(node, said(0.9, { age: 1100 })));
      expect(judgeModel(trained, { model: model(first), version: heardOf }).status.version).toEqual(first.version);
    }
  });

  /** What follows from what was said one after another, so many seconds apart. */
  function inTurn(
    steps: readonly (readonly [second: number, accuracies: readonly (number | null)[]])[],
    before?: object,
  ) {
    let status = before;
    return steps.map(([second, accuracies]) => {
      const now = NOW + second * SECOND;
      const learners = three(accuracies).map((one) => ({
        ...one,
        received: one.received && { ...one.received, at: now },
      }));
      const judged = judgeModel(learners, { model: model(status), now });
      status = judged.status;
      return judged.status;
    });
  }
  const isConverged = (status: object) => findCondition({ status } as never, 'Converged')?.status;

  it('stays Converged while the accuracy varies around the target, until it is clearly below for 30 s', () => {
    const hovering = inTurn([
      [0, [0.95, 0.96]],
      [2, [0.942, 0.96]],
      [40, [0.941, 0.941]],
      [42, [0.93, 0.96]],
      [71, [0.93, 0.96]],
      [73, [0.93, 0.96]],
    ]);
    expect(hovering.map(isConverged)).toEqual(['True', 'True', 'True', 'True', 'True', 'False']);
    expect(hovering[3]?.target?.shortSince).toBe('2026-11-21T12:00:42Z');
    expect(findCondition({ status: hovering[2] } as never, 'Converged')?.message).toBe(
      'All validators had reached accuracy 0.95. Now 0 of 2 are there, and the others are close to it.',
    );
  });

  it('stays Converged when a validator is silent for a while', () => {
    const [reached] = inTurn([[0, [0.97, 0.97]]]);
    const silent = [learner('flock-0', said(0.97)), learner('flock-1', undefined), learner('flock-2', said(0.96))];
    expect(judgeModel(silent, { model: model(reached) })).toMatchObject({ Converged: 'True TargetReached' });
  });

  it('has to reach a changed target again', () => {
    const reached = inTurn([[0, [0.945, 0.945]]], {
      target: { metric: 'accuracy', value: '0.9', reached: true, reachedAt: '2026-11-21T11:00:00Z', secondsTaken: 5 },
    });
    expect(isConverged(reached[0]!)).toBe('False');
    expect(reached[0]?.target).toEqual({ metric: 'accuracy', value: '0.95', reached: false });
  });

  it('shows how long it took to reach the target first, also after it was lost and reached again', () => {
    const statuses = inTurn([
      [0, [0.5, 0.5]],
      [58, [0.95, 0.95]],
      [60, [0.9, 0.9]],
      [90, [0.9, 0.9]],
      [200, [0.95, 0.95]],
    ]);
    expect(statuses.map(isConverged)).toEqual(['False', 'True', 'True', 'False', 'True']);
    expect(statuses[1]).toMatchObject({
      startedAt: '2026-11-21T12:00:00Z',
      target: { reachedAt: '2026-11-21T12:00:58Z', secondsTaken: 58, summary: '58 s' },
    });
    expect(statuses[4]?.target).toEqual(statuses[1]?.target);
  });

  it('shows no start of training for a model that was trained before this was recorded', () => {
    const [status] = inTurn([[0, [0.95, 0.95]]], { updates: 900 });
    expect(status).not.toHaveProperty('startedAt');
    expect(status?.target).not.toHaveProperty('secondsTaken');
  });

  it('estimates the remaining time from the learning curve', () => {
    const curve = Array.from({ length: 30 }, (_, i) => ({
      at: NOW + (i + 1) * 2 * SECOND,
      value: 1 - 0.5 / Math.sqrt((i + 1) * 2),
    }));
    const status = { startedAt: new Date(NOW).toISOString(), updates: 5 };
    const now = NOW + 60 * SECOND;
    const learners = three([0.93, 0.93]).map((one) => ({
      ...one,
      received: one.received && { ...one.received, at: now },
    }));
    // 0.05 = 0.5 / sqrt(100 s)
    expect(judgeModel(learners, { model: model(status), now, curve }).status.target).toMatchObject({
      secondsLeft: 40,
      summary: 'about 40 s left',
    });
  });

  it('reports TargetReached instead of Stuck if training stops at the target', () => {
    const resting = {
      ...model(),
      spec: { ...model().spec, learning: { ...model().spec.learning, stopAtTarget: true } },
    };
    const still = (accuracy: number) => {
      const { received } = learner('', said(accuracy));
      return received && { ...received, trainedAt: new Map([[UID, NOW - 90 * SECOND]]) };
    };
    const two = (accuracy: number) => ['a', 'b'].map((node) => learner(node, still(accuracy)));
    expect(judgeModel(two(0.96), { model: resting })).toMatchObject({ Learning: 'False TargetReached' });
    expect(judgeModel(two(0.94), { model: resting })).toMatchObject({ Learning: 'False Stuck' });
    expect(judgeModel(two(0.96))).toMatchObject({ Learning: 'False Stuck' });
  });
});

describe('the status of a ValidatorNode', () => {
  function judgeNode(change: Partial<NodeWorld>, before?: object) {
    const cluster = new Cluster();
    cluster.put({ ...nodeOf('solo'), ...(before === undefined ? {} : { status: before }) } as never);
    const world = cluster.nodeWorld('solo', { others: 2, ...change })!;
    const status = nodeStatus(world, new Map([[UID, 'digits']]));
    return {
      status,
      ...Object.fromEntries(status.conditions?.map((one) => [one.type, `${one.status} ${one.reason}`]) ?? []),
    };
  }
  const fresh = receivedReport('solo', NOW - SECOND);

  it('is Connected by a fresh report with peers, alone in a network, or not at all', () => {
    expect(judgeNode({ received: fresh })).toMatchObject({ Connected: 'True Reconciled' });
    const lonely = { ...fresh, report: { ...fresh.report, peers: 0 } };
    expect(judgeNode({ received: lonely })).toMatchObject({ Connected: 'False NoPeers' });
    expect(judgeNode({ received: lonely, others: 0 })).toMatchObject({ Connected: 'True Reconciled' });
    expect(judgeNode({ received: receivedReport('solo', NOW - 16 * SECOND) })).toMatchObject({
      Connected: 'False NoReports',
    });
  });

  it('is Stalled, and keeps its other conditions, while the operator cannot use its authority key', () => {
    const { status } = judgeNode({ received: fresh });
    const unheard = { received: undefined, listening: false };
    expect(judgeNode(unheard, status)).toMatchObject({ Stalled: 'False Reconciled' });
    const judged = judgeNode({ ...unheard, authorityProblem: 'The Secret is gone.' }, status);
    expect(judged).toMatchObject({ Connected: 'True Reconciled', Stalled: 'True KeyMissing' });
    expect(judged.status.ready).toBe(status.ready);
    expect(judged.status.conditions?.find(({ type }) => type === 'Stalled')?.message).toMatch(
      /^Without its authority key, .* The Secret is gone\.$/,
    );
  });

  it('stays Connected while it connects again after a restart', () => {
    const before = judgeNode({ received: fresh }).status;
    const alone = (since: number) => ({
      received: { ...fresh, report: { ...fresh.report, peers: 0 }, aloneSince: NOW - since },
    });
    expect(judgeNode(alone(9 * SECOND), before)).toMatchObject({ Connected: 'True Reconciled' });
    expect(judgeNode(alone(10 * SECOND), before)).toMatchObject({ Connected: 'False NoPeers' });
  });

  it('says that its clock is wrong', () => {
    const messageWith = (ahead: number) => {
      const { status } = judgeNode({ received: { ...fresh, report: { ...fresh.report, at: fresh.at + ahead } } });
      return findCondition({ status }, 'Connected')?.message;
    };
    expect(messageWith(-601 * SECOND)).toContain('Its clock is 10 min behind that of the operator.');
    expect(messageWith(-20 * SECOND)).toBe('The validator is connected.');
  });

  it('keeps its conditions shortly after the operator has started', () => {
    const before = judgeNode({ received: fresh }).status;
    const restarted = judgeNode({ received: undefined, listening: false }, before);
    expect(restarted).toMatchObject({ Connected: 'True Reconciled', ShardsHeld: 'True Reconciled' });
    expect(restarted.status).toMatchObject({ peers: 3, backend: 'wasm' });
  });

  it('is Learning while its model gets updates, and Stuck after a minute without any', () => {
    const learning = (since: number): NodeWorld['received'] => ({
      ...said(0.9),
      trainedAt: new Map([[UID, NOW - since]]),
    });
    expect(judgeNode({ received: learning(59 * SECOND) })).toMatchObject({ Learning: 'True Reconciled' });
    expect(judgeNode({ received: learning(61 * SECOND) })).toMatchObject({ Learning: 'False Stuck' });
    const alone = learning(1 * SECOND);
    const problems = [{ reason: 'LearnsAlone', message: 'No validator has taken model digits.' }];
    expect(judgeNode({ received: alone && { ...alone, report: { ...alone.report, problems } } })).toMatchObject({
      Learning: 'False LearnsAlone',
    });
    expect(judgeNode({ received: fresh })).toMatchObject({ Learning: 'False Pending' });
    expect(judgeNode({ received: learning(0) }).status.models).toEqual([
      { name: 'digits', age: 100, loss: '0.2', accuracy: '0.9' },
    ]);
  });

  it('is not ready when it has stopped voting because its stake key is used elsewhere', () => {
    const problems = [{ reason: 'KeyUsedElsewhere', message: 'Stop the other one.' }];
    const cluster = new Cluster();
    const node = cluster.put(nodeOf('solo') as never);
    const key = (name: string) => ({ is: 'key', name, uid: name, node: 'solo' }) as const;
    const world = cluster.nodeWorld('solo', {
      identity: key('peer'),
      stake: key('02ab'),
      reservation: { metadata: {}, spec: { nodeRef: { uid: node.metadata.uid } } } as never,
      received: { ...fresh, report: { ...fresh.report, problems } },
    })!;
    expect(nodeStatus(world, new Map()).conditions).toContainEqual(
      expect.objectContaining({
        type: 'Ready',
        status: 'False',
        reason: 'KeyUsedElsewhere',
        message: problems[0]?.message,
      }),
    );
  });

  it('is not ready after a gap in the history of its signer, and says how to confirm it', () => {
    const gap = { id: 'ab'.repeat(8), cause: 'OtherVolume' };
    const cluster = new Cluster();
    const node = cluster.put(nodeOf('solo') as never);
    const key = (name: string) => ({ is: 'key', name, uid: name, node: 'solo' }) as const;
    const world = cluster.nodeWorld('solo', {
      identity: key('peer'),
      stake: key('02ab'),
      reservation: { metadata: {}, spec: { nodeRef: { uid: node.metadata.uid } } } as never,
      received: { ...fresh, report: { ...fresh.report, gap } },
    })!;
    const { conditions, stake } = nodeStatus(world, new Map());
    expect(stake?.gap).toEqual({ id: gap.id, message: 'Its volume is a copy of an earlier one.' });
    const message = expect.stringContaining('murmur key confirm solo');
    expect(conditions).toContainEqual(expect.objectContaining({ type: 'Ready', reason: 'HistoryGap', message }));
  });

  it.each(['FalseClaim', 'ForgedAnswer'])('records a %s beside `evidence`, for as long as it has the key', (reason) => {
    const stake = { is: 'key', name: '02ab', uid: undefined, node: 'solo' } as never;
    const conviction = { reason, id: 'a1'.repeat(16), publicKey: '02ab', model: 'digits' };
    const { status } = judgeNode({ stake, received: fresh, conviction });
    expect([status.conviction, status.evidence, isConvicted({ status })]).toEqual([conviction, undefined, true]);
    expect(judgeNode({ stake, received: fresh }, status)).toMatchObject({ Trusted: `False ${reason}` });
    const before = { ...status, conviction: { ...conviction, publicKey: 'old' } };
    expect(judgeNode({ stake, received: fresh }, before)).toMatchObject({ Trusted: 'True Reconciled' });
  });

  it('is not Trusted once there is evidence against its stake key, until it has another key', () => {
    const publicKey = '02ab';
    const stake = { is: 'key', name: publicKey, uid: undefined, node: 'solo' } as never;
    const evidence = {
      reason: 'DoubleVote',
      id: 'a1'.repeat(16),
      publicKey,
      model: 'digits',
      height: 500,
      versions: ['bafyone', 'bafyother'],
    } as const;
    expect(judgeNode({ stake, received: fresh })).toMatchObject({ Trusted: 'True Reconciled' });
    const guilty = judgeNode({ stake, received: fresh, evidence });
    expect(guilty).toMatchObject({ Trusted: 'False DoubleVote', Connected: 'True Reconciled' });
    expect(guilty.status.evidence).toEqual(evidence);
    const condition = guilty.status.conditions?.find(({ type }) => type === 'Trusted');
    expect(condition?.message).toContain(`murmur evidence get ${evidence.id}`);
    // The operator has restarted, and nobody reports it any more.
    expect(judgeNode({ stake, received: fresh }, guilty.status)).toMatchObject({ Trusted: 'False DoubleVote' });
    const renewed = judgeNode(
      { stake, received: fresh },
      { ...guilty.status, evidence: { ...evidence, publicKey: 'old' } },
    );
    expect(renewed).toMatchObject({ Trusted: 'True Reconciled' });
    expect(renewed.status).not.toHaveProperty('evidence');
  });

  it('is Trusted again if the recorded evidence is one vote in two spellings', () => {
    const publicKey = '02ab';
    const stake = { is: 'key', name: publicKey, uid: undefined, node: 'solo' } as never;
    const versions = [versionCid(1), `${versionCid(1)}=`];
    const evidence = { reason: 'DoubleVote', id: 'a1'.repeat(16), publicKey, model: 'digits', height: 500, versions };
    const framed = { stake: { publicKey } as never, evidence };
    expect(isConvicted({ status: framed })).toBe(false);
    const judged = judgeNode({ stake, received: fresh }, framed);
    expect(judged).toMatchObject({ Trusted: 'True Reconciled' });
    expect(judged.status).not.toHaveProperty('evidence');
  });

  it('counts the chunks of a base beside those of trained versions, once for all Models that have it', () => {
    const base = { cid: 'base', firstChunk: 2, chunks: 4, bytes: 4000 };
    const shard = (name: string, status: object) =>
      ({ metadata: { name }, spec: { index: 0, of: 1 }, status: { ...status, base } }) as never;
    const holding = [
      shard('head-0', { versionCid: 'head', chunks: 6, bytes: 4020 }),
      shard('stored-0', { versionCid: 'base', chunks: 4, bytes: 4000 }),
    ];
    const held = [
      { model: UID, cid: 'head', chunks: 2, bitmap: Uint8Array.of(0b11) },
      { model: UID, cid: 'base', chunks: 8, bitmap: Uint8Array.of(0b0001_1111) },
    ];
    const judged = judgeNode({ holding, received: { ...fresh, report: { ...fresh.report, held } } });
    expect(judged.status.chunks).toEqual({ held: 5, assigned: 6, bytes: 3020, summary: '5/6' });
    expect(judged).toMatchObject({ ShardsHeld: 'False InProgress' });
  });

  it('shows how far the data are read before training starts', () => {
    const loaded = said(0.9);
    const models = loaded?.report.models.map((one) => ({ ...one, loading: 'reading train.csv, 40 %' })) ?? [];
    const loading = loaded && { ...loaded, trainedAt: new Map(), report: { ...loaded.report, models } };
    const condition = judgeNode({ received: loading }).status.conditions?.find(({ type }) => type === 'Learning');
    expect(condition?.message).toBe('Training has not started yet: the validator is reading train.csv, 40 %.');
  });

  it('has the progress of the data of a model in a field, also while another model is trained', () => {
    const loading = 'embedding train.csv, 40 %';
    const models = said(0.9)!.report.models.map((one) => ({ ...one, loading }));
    const received = { ...fresh, trainedAt: new Map([['other', NOW]]), report: { ...fresh.report, models } };
    const { status } = judgeNode({ received });
    expect(status.models).toMatchObject([{ name: 'digits', loading }]);
    for (const silent of [undefined, { ...received, at: NOW - 60 * SECOND }])
      expect(judgeNode({ received: silent }, status).status.models?.[0]).not.toHaveProperty('loading');
  });
});

describe('the status of a ModelShard', () => {
  const names = ['a', 'b', 'c'];
  const whole: Copy = { chunks: 3, live: true, trusted: true };
  const assignment: ShardAssignment = { wanted: names, shortage: undefined, isPlaced: true };
  const world = (change: Partial<ShardWorld>): ShardWorld => ({
    shard: {
      metadata: {
        name: 'digits-0',
        namespace: 'garden',
        generation: 1,
        ownerReferences: [{ kind: 'Model', controller: true }],
      },
      spec: { modelRef: { name: 'digits' }, index: 0, of: 2, replicas: 3, placement: {} },
    } as never,
    now: NOW,
    model: model(),
    version: { cid: 'bafyreinew', chunks: 6, bytes: 600, certifiedAt: NOW - 60 * SECOND },
    assignment,
    existing: new Set([...names, 'd']),
    failed: new Map(),
    copies: new Map(names.map((node) => [node, whole])),
    locations: new Map(),
    listening: true,
    ...change,
  });
  const judged = (of: ShardWorld, type: string): string => {
    const condition = findCondition({ status: shardStatus(of) }, type);
    return `${condition?.status} ${condition?.reason}`;
  };
  /** The shard with the status that follows from this world. */
  const following = (of: ShardWorld): ShardWorld['shard'] => ({ ...of.shard, status: shardStatus(of) }) as never;

  it('counts its chunks of the version, and its live copies', () => {
    expect(shardStatus(world({}))).toMatchObject({
      ...{ ready: 'yes', chunks: 3, bytes: 300, availableReplicas: 3, copied: '9/9', replicatedCid: 'bafyreinew' },
    });
    const copies = new Map([
      ['a', whole],
      ['b', { ...whole, live: false }],
      ['c', { ...whole, chunks: 1 }],
    ]);
    expect(shardStatus(world({ copies }))).toMatchObject({
      ready: 'no: InProgress',
      availableReplicas: 1,
      copied: '7/9',
    });
    expect(judged(world({ copies }), 'FullyReplicated')).toBe('False UnderReplicated');
    expect(judged(world({ copies }), 'Available')).toBe('True Reconciled');
  });

  it('does not count the copy of a validator that fails storage challenges', () => {
    const copies = new Map([...world({}).copies, ['b', { ...whole, trusted: false }]]);
    expect(shardStatus(world({ copies })).availableReplicas).toBe(2);
  });

  it('stays FullyReplicated for a while after a new version was certified', () => {
    const shard = following(world({}));
    const copies = new Map();
    const spreading = { cid: 'bafyreinext', chunks: 6, bytes: 600, certifiedAt: NOW - SECOND };
    expect(judged(world({ shard, copies, version: spreading }), 'FullyReplicated')).toBe('True Reconciled');
    const old = { ...spreading, certifiedAt: NOW - 31 * SECOND };
    expect(judged(world({ shard, copies, version: old }), 'FullyReplicated')).toBe('False UnderReplicated');
    expect(shardStatus(world({ shard, copies, version: old })).replicatedCid).toBe('bafyreinew');
  });

  it('keeps version and copies if the cached Model is older than the shard', () => {
    const shard = following(world({}));
    const elsewhere = { ...assignment, wanted: ['d'] };
    const forgotten = { shard, assignment: elsewhere, version: undefined, copies: new Map() };
    expect(shardStatus(world(forgotten))).toEqual(shard.status);
    const { spec } = shard;
    const pinned = { ...shard, spec: { ...spec, versionCid: 'bafyreinew' } } as never;
    expect(shardStatus(world({ ...forgotten, shard: pinned }))).toEqual(shard.status);
  });

  it('distinguishes too few validators from too little space, and says what to do', () => {
    const few = world({ assignment: { ...assignment, wanted: ['a'], shortage: { of: 'validators', candidates: 1 } } });
    expect(judged(few, 'Ready')).toBe('False UnderReplicated');
    const shortage = { of: 'room', candidates: 3, fitting: 2, bytes: 3 * 2 ** 30 } as const;
    const full = world({ assignment: { wanted: [], shortage, isPlaced: false } });
    expect(judged(full, 'FullyReplicated')).toBe('False CapacityExceeded');
    expect(findCondition({ status: shardStatus(full) }, 'Stalled')).toMatchObject({
      ...{ status: 'True', reason: 'CapacityExceeded' },
      message:
        'Each replica takes 3.0 GiB, for all versions that are kept. The 3 validators have no room for 3 replicas of each of ' +
        'the 2 shards. Enlarge storage.size, add validators, or lower shards.replicas or versions.keep of the Model. ' +
        'Until then no validator is assigned these shards, and existing chunks stay where they are.',
    });
    const held = world({ assignment: { ...assignment, wanted: ['a', 'b'], shortage } });
    expect(findCondition({ status: shardStatus(held) }, 'Ready')?.message).toContain(
      'Only 2 of 3 validators have room for that, but 3 are needed.',
    );
    expect(shardStatus(full).holders).toEqual([]);
  });

  describe('after the loss of a holder', () => {
    const shard = following(world({}));
    const placed = { ...assignment, wanted: ['a', 'b', 'd'] };
    const failed = new Map([['c', 'Lost' as const]]);
    const without = new Map([
      ['a', whole],
      ['b', whole],
      ['c', { ...whole, live: false }],
    ]);
    const losing = world({ shard, assignment: placed, failed, copies: without });

    it('shows the repair until every replica is complete again', () => {
      const lost = following(losing);
      expect(lost.status).toMatchObject({
        repair: { since: new Date(NOW).toISOString(), lost: ['c'] },
        availableReplicas: 2,
        copied: '6/9',
      });
      expect(findCondition(lost, 'FullyReplicated')).toMatchObject({
        ...{ status: 'False', reason: 'Repairing' },
        message: '2 of 3 validators hold every chunk, after the loss of c. Copying to a, b, d: 6 of 9 chunks so far.',
      });
      const later = { assignment: placed, failed, now: NOW + 5 * SECOND };
      const copying = following(
        world({ ...later, shard: lost, copies: new Map([...without, ['d', { ...whole, chunks: 1 }]]) }),
      );
      expect(copying.status?.repair).toEqual(lost.status?.repair);
      const done = following(world({ ...later, shard: copying, copies: new Map([...without, ['d', whole]]) }));
      expect(done.status?.repair).toBeUndefined();
      expect(done.status?.holders?.map(({ node }) => node)).toEqual(['a', 'b', 'd']);
    });

    it('counts and times the repair', async () => {
      const metrics = operatorMetrics(new Registry());
      const before = { since: new Date(NOW).toISOString(), lost: ['c'] };
      metrics.observeRepair(shard, undefined, before, NOW);
      metrics.observeRepair(shard, before, before, NOW + SECOND);
      metrics.observeRepair(shard, before, undefined, NOW + 7 * SECOND);
      metrics.observeShard(shard, shardStatus(losing));
      const text = await metrics.registry.metrics();
      expect(text).toContain('murmuration_shard_repairs_total{namespace="garden",phase="begun"} 1');
      expect(text).toContain('murmuration_shard_repairs_total{namespace="garden",phase="done"} 1');
      expect(text).toContain('murmuration_shard_repair_seconds_sum{namespace="garden"} 7');
      expect(text).toContain('murmuration_shard_chunks_count{namespace="garden",shard="digits-0",state="missing"} 3');
      expect(text).toContain(
        'murmuration_shard_replicas_count{namespace="garden",shard="digits-0",state="available"} 2',
      );
    });

    it('needs no repair if it was never fully replicated, or if the holder was drained', () => {
      const { replicatedCid: _, ...status } = shard.status!;
      expect(shardStatus({ ...losing, shard: { ...shard, status } as never }).repair).toBeUndefined();
      const drained = shard.status?.holders?.map((one) => (one.node === 'c' ? { ...one, state: 'Draining' } : one));
      const gone = { ...shard, status: { ...shard.status, holders: drained } } as never;
      expect(shardStatus({ ...losing, shard: gone, existing: new Set(['a', 'b', 'd']) }).repair).toBeUndefined();
    });
  });
});
