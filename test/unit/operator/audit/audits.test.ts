import { describe, expect, it } from 'vitest';
import { findCondition, Model, type ModelStatus, type WorkStatus } from '../../../../src/api/index.ts';
import type { Tally } from '../../../../src/network/audit/index.ts';
import { type Charter, generateIdentity } from '../../../../src/network/membership/index.ts';
import { isRater, type ModelReport, type Report } from '../../../../src/network/overlay/index.ts';
import { auditedCondition } from '../../../../src/operator/audit/condition.ts';
import { workMetrics } from '../../../../src/operator/audit/metrics.ts';
import { AuditTallies, TALLY_KEPT_MS } from '../../../../src/operator/audit/tallies.ts';
import { workEvents, workStatus } from '../../../../src/operator/audit/work.ts';
import { operatorMetrics } from '../../../../src/operator/context/metrics.ts';
import { type Learner, type ModelWorld, modelStatus } from '../../../../src/operator/model/status.ts';
import { effectiveSpec } from '../../../../src/operator/objects/effective-spec.ts';
import { NetworkReports } from '../../../../src/operator/reports/network-reports.ts';
import { NOW, nodeOf, receivedReport, reportOf } from '../cluster.ts';

const UID = 'uid-1';
const modelOf = (learning: object = { audit: {} }, data: object = {}): Model =>
  Model.parse({
    apiVersion: 'murmuration.dev/v1alpha1',
    kind: 'Model',
    metadata: { name: 'digits', namespace: 'garden', uid: UID, generation: 1 },
    spec: { data: { source: { builtin: 'digits' }, ...data }, learning },
  });
const trained = (more: Partial<ModelReport> = {}): ModelReport => ({
  ...{ uid: UID, generation: 1, age: 10, loss: null, accuracy: null, divergence: null },
  ...more,
});
const NATIVE = { reason: 'NativeRuntime', message: 'It trains on a GPU.' } as const;
const CLEAN = { claimed: 1000, audited: 20, failed: 0 };
const fourPeers = await Promise.all([0, 1, 2, 3].map(async () => (await generateIdentity()).peerId));

describe('the credit of a validator', () => {
  /** Validator v0 is audited. Every validator has reported once, without tallies. */
  function scene(weights = [1, 1, 1, 1], model = modelOf(), peers = fourPeers) {
    const members = peers.map((peerId, at) => ({
      ...{ peerId, name: `v${at}`, stakeKey: `key-${at}`, weight: weights[at]! },
      ...{ role: 'validator' as const, notAfter: 0, addresses: [] },
    }));
    const models = [{ uid: UID, name: 'digits', generation: 1, spec: effectiveSpec(model), probeSeed: 1 }];
    const charter: Charter = { network: 'garden/default', seq: 1, issuedAt: 0, members, models, placements: [] };
    const reports = new NetworkReports(charter);
    const tallies = new AuditTallies(reports);
    const moment = (monotonic = 0) => ({ wall: NOW + monotonic, monotonic });
    const send = (from: number, more: Partial<Report> = {}, at = 0) => {
      tallies.add(peers[from]!, more, at);
      return reports.add(
        peers[from]!,
        { ...reportOf(`v${from}`, NOW), models: [trained()], ...more },
        moment(at),
        2000,
      );
    };
    for (const from of peers.keys()) send(from);
    const tell = (from: number, tally: Tally) => send(from, { audits: [{ model: UID, peerId: peers[0]!, ...tally }] });
    return { reports, tallies, send, tell, credit: (at = 0) => tallies.credit('v0', UID, at) };
  }

  it('follows the stake of the auditors, and never its own word', () => {
    const { tell, credit } = scene([100, 5, 1, 1]);
    tell(0, { ...CLEAN, claimed: 9000 });
    expect(credit()).toBeUndefined();
    tell(1, { ...CLEAN, failed: 5 });
    for (const from of [2, 3]) tell(from, CLEAN);
    expect(credit()).toEqual({ claimed: 1000, audited: 60, failed: 5, credited: 500 });
  });

  it('is zero for work that only a minority of those who can audit has seen', () => {
    const { send, tell, credit } = scene();
    tell(1, CLEAN);
    expect(credit()?.credited).toBe(0);
    for (const from of [2, 3]) send(from, { models: [trained({ unaudited: NATIVE })] });
    expect(credit()?.credited).toBe(1000);
  });

  it('comes only from its raters in a large fleet', () => {
    const all = Array.from({ length: 60 }, (_, at) => `peer-${at}`);
    const { tell, credit } = scene(Array(all.length).fill(1), modelOf(), all);
    for (const [from, peerId] of all.entries()) if (isRater(peerId, 'peer-0', all.length)) tell(from, CLEAN);
    expect(credit()?.credited).toBe(1000);
  });

  it('neither comes from nor goes to a key with evidence against it', () => {
    const { reports, tell, credit } = scene([1, 5, 1, 1]);
    const convict = (key: string) =>
      Object.assign(reports, { evidenceAgainst: (one: string) => one === key || undefined });
    tell(1, { ...CLEAN, failed: 20 });
    for (const from of [2, 3]) tell(from, CLEAN);
    convict('key-1');
    expect(credit()).toMatchObject({ failed: 0, credited: 1000 });
    tell(1, CLEAN);
    convict('key-0');
    expect(credit()).toMatchObject({ claimed: 1000, credited: 0 });
  });

  it('outlasts reports without tallies for a while, and causes no reconcile of its own', () => {
    const { tallies, send, tell, credit } = scene();
    expect([1, 2, 3].map((from) => tell(from, CLEAN)?.isDue)).toEqual([false, false, false]);
    for (const from of [1, 2, 3]) send(from, {}, TALLY_KEPT_MS);
    expect([credit(TALLY_KEPT_MS)?.credited, tallies.hasAudits(UID, TALLY_KEPT_MS)]).toEqual([1000, true]);
    expect([credit(TALLY_KEPT_MS + 1), tallies.hasAudits(UID, TALLY_KEPT_MS + 1)]).toEqual([undefined, false]);
  });

  it('is forgotten when the validator leaves the charter', () => {
    const { reports, tallies, tell } = scene();
    tell(1, CLEAN);
    reports.adopt({ ...reports.charter, members: reports.charter.members.slice(1) });
    expect(tallies.hasAudits(UID, 0)).toBe(false);
  });

  it('is not kept for a model without audits', () => {
    const { tell, credit } = scene(undefined, modelOf({}));
    for (const from of [1, 2, 3]) tell(from, CLEAN);
    expect(credit()).toBeUndefined();
  });
});

function learner(node: string, more: Partial<ModelReport> = {}, release: object = { manifests: 2 }): Learner {
  const received = receivedReport(node, NOW);
  const report = { ...received.report, ...release, models: [trained(more)] };
  return { node, weight: 1, leaving: false, received: { ...received, report } };
}

describe('the work in the status of a ValidatorNode', () => {
  const work: WorkStatus = { model: 'digits', ...CLEAN, credited: 1000 };
  const statusOf = (model: Model, world: object = {}) =>
    workStatus({ node: {}, listening: true, ...world } as never, [model], () => ({ ...CLEAN, credited: 900 }));

  it('is there only for Models with audits', () => {
    expect(statusOf(modelOf())).toEqual({ work: [{ ...work, credited: 900 }] });
    expect(statusOf(modelOf({}), { node: { status: { work: [work] } } })).toEqual({});
  });

  it('says why it is not audited', () => {
    const { received } = learner('a', { unaudited: NATIVE });
    expect(statusOf(modelOf(), { received }).work?.[0]?.unaudited).toEqual(NATIVE);
    expect(statusOf(modelOf(undefined, { users: {} })).work?.[0]?.unaudited?.reason).toBe('UserRows');
  });

  it('stays while an operator that has just started waits for reports', () => {
    expect(statusOf(modelOf(), { listening: false, node: { status: { work: [work] } } })).toEqual({ work: [work] });
  });

  it('causes an event only when failed audits lower the credit clearly', () => {
    const events = (before: number, credited: number, failed = 2) =>
      workEvents({ work: [{ ...work, failed, credited: before }] }, { work: [{ ...work, failed, credited }] }).length;
    expect([events(1000, 950), events(950, 800), events(800, 700), events(700, 400), events(400, 800)]).toEqual([
      0, 1, 0, 1, 0,
    ]);
    expect(events(1000, 0, 0)).toBe(0);
  });

  it('is exported as metrics until the Model has no audits', async () => {
    const metrics = operatorMetrics();
    metrics.addNodeSeries(workMetrics(metrics.gauges));
    const node = nodeOf('solo', { stake: { amount: 1 } }) as never;
    metrics.observeNode(node, { work: [{ ...work, unaudited: NATIVE }] });
    expect(await metrics.registry.metrics()).toMatch(
      /work_steps\{.*model="digits",state="audited"\} 20\n[\s\S]*reason="NativeRuntime"\} 1\n/,
    );
    metrics.observeNode(node, {});
    expect(await metrics.registry.metrics()).not.toContain('digits');
  });
});

describe('condition Audited', () => {
  const two = [learner('a'), learner('b')];
  type Given = Partial<ModelWorld> & { hasAudits?: boolean };
  const judge = (model: Model, { hasAudits = true, ...more }: Given = {}): ModelStatus =>
    modelStatus(
      { model, now: NOW, learners: two, shards: [], version: undefined, listening: true, curve: [], ...more },
      [],
      [{ condition: (found) => auditedCondition(found, hasAudits) }],
    );

  it.each<[string, Model, Given]>([
    ['True Reconciled', modelOf(), {}],
    ['Unknown Pending', modelOf(), { hasAudits: false }],
    ['False PrivateRows', modelOf(undefined, { partition: 'own' }), {}],
    ['False UserRows', modelOf(undefined, { users: {} }), {}],
    ['False NativeRuntime', modelOf(), { learners: [...two, learner('c', { unaudited: NATIVE })] }],
    ['False TooFewValidators', modelOf(), { learners: [learner('a')] }],
    ['False ValidatorsOutdated', modelOf(), { learners: [...two, learner('c', {}, {})] }],
  ])('can be %s', (expected, model, world) => {
    const audited = findCondition({ status: judge(model, world) }, 'Audited');
    expect(`${audited?.status} ${audited?.reason}`).toBe(expected);
  });

  it('is removed with learning.audit', () => {
    expect(findCondition({ status: judge({ ...modelOf({}), status: judge(modelOf()) }) }, 'Audited')).toBeUndefined();
  });
});
