import { describe, expect, it } from 'vitest';
import { findCondition, Model, type ModelStatus, problemsOf } from '../../../../src/api/index.ts';
import type { ModelReport } from '../../../../src/network/overlay/index.ts';
import { generateStakeKey, publicKeyOf, votingSetOf } from '../../../../src/network/trust/index.ts';
import { type Learner, type ModelWorld, modelStatus } from '../../../../src/operator/model/status.ts';
import { NOW, receivedReport } from '../cluster.ts';

const UID = 'uid-model';
const OLD = { cid: 'bafyreiold', age: 5000, chunks: 6, bytes: 60, at: NOW - 60_000, voters: 2 };
const NEW = { ...OLD, cid: 'bafyreinew', age: 500, at: NOW };
const SPAMBASE = { data: { source: { builtin: 'spambase' }, classes: 2 } };

function model(status?: ModelStatus, change?: object): ModelWorld['model'] {
  const parsed = Model.parse({
    apiVersion: 'murmuration.dev/v1alpha1',
    kind: 'Model',
    metadata: { name: 'digits', namespace: 'garden', uid: UID, generation: change === undefined ? 1 : 2 },
    spec: { data: { source: { builtin: 'digits' }, classes: 10 }, learning: { target: { value: '0.95' } }, ...change },
  });
  return { ...parsed, ...(status === undefined ? {} : { status }) } as never;
}

function learner(node: string, more: Partial<ModelReport> = {}): Learner {
  const report = { uid: UID, generation: 1, age: 5100, loss: 0.2, accuracy: 0.97, divergence: 0.1, ...more };
  const base = receivedReport(node, NOW);
  const said = { ...base, report: { ...base.report, models: [report] }, trainedAt: new Map([[UID, NOW]]) };
  return { node, weight: 1, leaving: false, received: said };
}
const both = (more: Partial<ModelReport> = {}): readonly Learner[] => [learner('a', more), learner('b', more)];
const silent = (node: string, more: Partial<Learner> = {}): Learner => ({
  ...learner(node),
  received: undefined,
  ...more,
});

const judge = (change: Partial<ModelWorld>): ModelStatus =>
  modelStatus({
    model: model(),
    now: NOW,
    learners: both(),
    shards: [],
    version: undefined,
    listening: true,
    curve: [],
    ...change,
  });
const is = (status: ModelStatus, type: string): string => {
  const condition = findCondition({ status }, type);
  return `${condition?.status} ${condition?.reason}`;
};
const converged = judge({ learners: both({ certified: OLD }), version: OLD });
const next = (change: Partial<ModelWorld>): ModelStatus => judge({ model: model(converged), ...change });

describe('a Model without running validators', () => {
  it('is not Converged and has no measurements when all are deleted', () => {
    const status = next({ learners: [] });
    expect(is(status, 'Converged')).toBe('False TooFewValidators');
    expect([status.accuracy, status.updates, status.startedAt]).toEqual([undefined, undefined, undefined]);
    expect(status.target?.reached).toBe(false);
  });

  it('does not ask for another fleet while their deletion waits', () => {
    const status = next({ learners: ['a', 'b'].map((name) => silent(name, { leaving: true, stopped: true })) });
    expect(findCondition({ status }, 'Ready')?.message).toContain('2 of 2 being deleted');
  });

  it('keeps its version and its result when they are scaled to zero', () => {
    const status = next({ learners: ['a', 'b'].map((node) => silent(node, { stopped: true })) });
    for (const type of ['Ready', 'Learning', 'Replicated']) expect(is(status, type)).toBe('False ScaledToZero');
    expect(is(status, 'Reconciling')).toBe('False Reconciled');
    expect(findCondition({ status }, 'Converged')).toMatchObject({
      status: 'True',
      message: 'All validators had reached accuracy 0.95 before they were scaled to zero.',
    });
    expect(status).toMatchObject({ version: converged.version, target: converged.target, accuracy: '0.97' });
    expect(problemsOf({ models: [model(status)], fleets: [], nodes: [], shards: [] } as never, NOW + 600_000)).toEqual(
      [],
    );
  });
});

describe('the version of a Model', () => {
  const fresh = { age: 600, certified: NEW };

  it('is lost with the last validator, even while their reports are remembered', () => {
    const status = next({ learners: [], version: OLD });
    expect(status.version).toBeUndefined();
    expect(status.lostVersion).toMatchObject({ cid: OLD.cid, age: 5000 });
    expect(is(status, 'Replicated')).toBe('False VersionLost');
  });

  it('is a problem for `murmur status` while it is lost, and is listed once', () => {
    const status = next({ learners: both({ age: 100 }) });
    expect(is(status, 'Ready')).toBe('False VersionLost');
    const problems = problemsOf({ models: [model(status)], fleets: [], nodes: [], shards: [] } as never, NOW);
    expect(problems).toMatchObject([{ kind: 'Model', reason: 'VersionLost' }]);
  });

  it('is replaced by the first version of a new fleet', () => {
    const status = next({ learners: both({ ...fresh, accuracy: 0.945 }), version: NEW });
    expect(status).toMatchObject({ version: { cid: NEW.cid }, lostVersion: { cid: OLD.cid } });
    expect(is(status, 'Converged')).toBe('False BelowTarget');
  });

  it.each([
    ['is silent', silent('c')],
    ['is stopped', silent('c', { stopped: true })],
    ['is being deleted', silent('c', { leaving: true })],
    ['is still starting', learner('c', { age: 0, loss: null, accuracy: null })],
    ['has its certificate', learner('c', { age: 4900, certified: OLD })],
  ])('stays while one validator %s, whatever the others say', (_, other) => {
    for (const listening of [true, false]) {
      const status = next({ learners: [...both(fresh), other], version: NEW, listening });
      expect([status.version, status.lostVersion]).toEqual([converged.version, undefined]);
    }
  });

  it('returns when validators report it again', () => {
    const lost = next({ learners: [] });
    const status = judge({ model: model(lost), learners: both({ certified: OLD }), version: OLD });
    expect([status.version?.cid, status.lostVersion]).toEqual([OLD.cid, undefined]);
  });
});

describe('a Model whose spec has changed', () => {
  it.each([true, false])('shows no result of the earlier data (listening: %s)', (listening) => {
    const status = judge({ model: model(converged, SPAMBASE), listening });
    expect([is(status, 'Ready'), is(status, 'Converged')]).toEqual(['False InProgress', 'False BelowTarget']);
    expect([status.accuracy, status.loss, status.startedAt]).toEqual([undefined, undefined, undefined]);
    expect(status.target).toEqual({ metric: 'accuracy', value: '0.95', reached: false });
    const later = judge({ model: model(status, SPAMBASE), learners: both({ generation: 2 }) });
    expect([is(later, 'Ready'), is(later, 'Converged')]).toEqual(['True Reconciled', 'True TargetReached']);
  });

  it('does not keep an earlier target just after the operator has started', () => {
    const harder = model(converged, { learning: { target: { value: '0.99' } } });
    const status = judge({ model: harder, learners: [silent('a')], listening: false });
    expect([is(status, 'Converged'), status.target?.value]).toEqual(['False BelowTarget', '0.99']);
  });

  it('does not show a problem of the earlier spec', () => {
    const learners = both({ problem: { reason: 'DataMalformed', message: 'Row 3 is too short.' } });
    expect(is(judge({ model: model(converged, SPAMBASE), learners }), 'Stalled')).toBe('False Reconciled');
  });

  it('stays Converged if data and target are the same', () => {
    expect(judge({ model: model(converged, { versions: { keep: 5 } }) }).target).toEqual(converged.target);
  });

  it('is not Replicated by shards of the earlier spec', () => {
    const shard = (replicas: number, observedGeneration: number) => ({
      metadata: { name: 'digits-0', generation: 2 },
      spec: { of: 1, replicas },
      status: { observedGeneration, conditions: [{ type: 'FullyReplicated', status: 'True' }] },
    });
    const by = (one: object) =>
      is(
        judge({ model: model(converged, { shards: { count: 1, replicas: 4 } }), shards: [one as never] }),
        'Replicated',
      );
    expect([shard(3, 2), shard(4, 1), shard(4, 2)].map(by)).toEqual([
      'False UnderReplicated',
      'False UnderReplicated',
      'True Reconciled',
    ]);
  });

  it('starts again when most validators have read other content, and not for one of them', () => {
    const read = (...digests: readonly string[]) =>
      digests.map((digest, at) =>
        learner(`n${at}`, { data: { generation: 1, digest }, accuracy: digest === 'a' ? 0.97 : 0.945 }),
      );
    const before = judge({ learners: read('a', 'a', 'a') });
    expect(judge({ model: model(before), learners: read('a', 'a', 'b') }).target).toEqual(before.target);
    const status = judge({ model: model(before), learners: read('a', 'b', 'b') });
    expect([is(status, 'Converged'), status.accuracy]).toEqual(['False BelowTarget', '0.945']);
  });
});

describe('the fault tolerance of a Model', () => {
  it('follows from the capped weights, stays while they are not known, and is absent without validators', () => {
    const members = [9, 1, 1, 1].map((weight) => ({ stakeKey: publicKeyOf(generateStakeKey()), weight }));
    const status = judge({ voters: votingSetOf(members)?.voters });
    expect(status.faultTolerance).toEqual({ byzantine: 1, offline: 1 });
    expect(judge({ model: model(status) }).faultTolerance).toEqual(status.faultTolerance);
    expect(judge({ model: model(status), learners: [], voters: [] }).faultTolerance).toBeUndefined();
  });
});
