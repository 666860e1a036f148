import { describe, expect, it } from 'vitest';
import { API_VERSION, LABELS, Model, VERDICTS_FINALIZER } from '../../../../src/api/index.ts';
import type { ConfigMap, Existing, Service } from '../../../../src/lib/kube/index.ts';
import type { Member } from '../../../../src/network/membership/index.ts';
import { peerIdSuffix, type WorkersReport } from '../../../../src/network/overlay/index.ts';
import { effectiveSpec } from '../../../../src/operator/objects/effective-spec.ts';
import { workersPart } from '../../../../src/operator/workers/charter.ts';
import { type Entry, entriesOf } from '../../../../src/operator/workers/entries.ts';
import { workerEvents } from '../../../../src/operator/workers/events.ts';
import { chooseHost, planWorkers } from '../../../../src/operator/workers/plan.ts';
import { ledgerOf } from '../../../../src/operator/workers/rollback/charter.ts';
import { workersCondition, workersStatus } from '../../../../src/operator/workers/status.ts';
import { planFinalizer } from '../../../../src/operator/workers/verdicts.ts';
import type { Host, WorkersWorld } from '../../../../src/operator/workers/world.ts';
import { anAddress } from '../../market/chain/views.ts';

const now = Date.parse('2027-01-01T00:00:00Z');
const PAST = '2026-12-31T00:00:00Z';
const idOf = (name: string): string => `12D3KooW${name.padStart(44, 'z')}`;

const modelWith = (workers?: object) =>
  Model.parse({
    ...{ apiVersion: API_VERSION, kind: 'Model', metadata: { name: 'digits', namespace: 'ns', uid: 'uid' } },
    spec: {
      data: { source: { builtin: 'digits' } },
      learning: { workers: workers && { admit: 'Invited', ...workers } },
    },
  }) as Existing<Model>;

const entry = (name: string, change: Partial<Entry> = {}): Entry => ({
  ...{
    name,
    peerId: idOf(name),
    modelUid: 'uid',
    notAfter: '2027-01-01T00:01:00Z',
    hosts: `${idOf('a')} ${idOf('b')}`,
  },
  metadata: {
    name: `digits.worker.${name}`,
    uid: name,
    resourceVersion: '1',
    creationTimestamp: PAST,
    labels: { [LABELS.model]: 'digits' },
  },
  ...change,
});
const host = (node: string, change: Partial<Host> = {}): Host => ({
  node,
  peerId: idOf(node),
  isReady: true,
  isReporting: true,
  report: undefined,
  ...change,
});
const report: WorkersReport = {
  ...{ connected: 1, working: 1, tasks: 5, rows: 50, replays: 3, dropped: [] },
  peers: [{ key: peerIdSuffix(idOf('ann')), state: 'working', tasks: 5, rows: 50, late: 0, replays: 3 }],
};

function contentOf(entries: readonly Entry[], model = modelWith({})) {
  const models = [{ uid: 'uid', name: 'digits', generation: 1, probeSeed: 0, spec: effectiveSpec(model) }];
  const content = { models, members: [{ peerId: idOf('a') } as Member], placements: [] };
  return workersPart(entries, () => 'b', now).content!(content, { recorded: [], newest: [] });
}
const charterOf = (...given: Parameters<typeof contentOf>) => contentOf(...given).models[0]!;

const world = (change: Partial<WorkersWorld> = {}): WorkersWorld => ({
  ...{ model: modelWith({}), now, listening: true, service: undefined, hosts: [host('a'), host('b')] },
  ...{ entries: [entry('ann')], chartered: charterOf([entry('ann')]), ...change },
});
const serviceIn = (change: Partial<WorkersWorld>) =>
  (planWorkers(world(change))[0] as { object: Existing<Service> }).object;

describe('the charter', () => {
  it('has no expired worker, none of an earlier Model, and no member as a worker', () => {
    const entries = [entry('ann'), entry('ben', { notAfter: PAST }), entry('cy', { modelUid: 'old' }), entry('a')];
    expect(charterOf(entries).workers?.map(({ name }) => name)).toEqual(['ann']);
    expect(workersPart(entries, () => 'b', now).requeueAfterMs).toBe(60_000);
  });

  it('names the host of invited workers', () => {
    expect([charterOf([entry('ann')]).workersHost, charterOf([]).workersHost]).toEqual(['b', undefined]);
  });

  it('has none unless its spec admits them', () => {
    expect(charterOf([entry('ann')], modelWith()).workers).toBeUndefined();
  });

  it('has 256 of a thousand, and the same members, who alone make up voting sets', () => {
    const { models, members } = contentOf(Array.from({ length: 1000 }, (_, at) => entry(`w${at}`)));
    expect(models[0]?.workers).toHaveLength(256);
    expect(members).toEqual(contentOf([]).members);
  });

  it('ignores malformed ConfigMaps, and a copy of a dropped one', () => {
    const configMaps = [
      entry('ann', { dropped: 'lazy' }),
      entry('ben', { peerId: idOf('ann') }),
      entry('cy', { notAfter: 'never' }),
      entry('dan', { peerId: 'x' }),
      entry('eve', { name: 'ann' }),
    ].map(({ metadata, ...data }): Existing<ConfigMap> => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data }));
    expect(entriesOf(configMaps)).toEqual([entry('ann', { dropped: 'lazy' })]);
  });
});

describe('the Service', () => {
  const service = serviceIn({ hosts: [host('b')] });

  it.each<[string, Partial<Host>, string]>([
    ['is healthy', {}, 'b'],
    ['is not ready', { isReady: false }, 'a'],
    ['is silent', { isReporting: false }, 'a'],
    ['has a problem', { report: { ...report, problem: 'no memory' } }, 'a'],
    ['cannot train', { failure: 'no data' }, 'a'],
    ['has a new key', { peerId: idOf('new') }, 'a'],
  ])('moves only if it has to: its host %s', (_, change, node) => {
    const seen = world({ service, hosts: [host('a'), host('b', change)] });
    expect(chooseHost(seen)?.node).toBe(node);
    expect(planWorkers(seen)).toMatchObject(
      node === 'b' ? [] : [{ object: { spec: { selector: { [LABELS.node]: node } } } }],
    );
  });

  it('stays while there is no validator', () => {
    expect(planWorkers(world({ service, hosts: [] }))).toEqual([]);
  });

  it('is left alone if it belongs to something else', () => {
    const seen = world({ service: { ...service, metadata: { ...service.metadata, labels: {}, ownerReferences: [] } } });
    expect([...planWorkers(seen), ...planWorkers({ ...seen, model: modelWith() })]).toEqual([]);
    expect(workersCondition(seen, undefined).reason).toBe('NameTaken');
  });

  it('is ready once its load balancer has an address', () => {
    const model = modelWith({ service: { type: 'LoadBalancer' } });
    const made = serviceIn({ model });
    expect(workersCondition(world({ model, service: made }), undefined).reason).toBe('Pending');
    const seen = world({ model, service: { ...made, status: { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } } } });
    expect(workersCondition(seen, undefined).status).toBe('True');
    expect(workersStatus(seen).addresses).toEqual(['/ip4/192.0.2.1/tcp/4004']);
  });
});

describe('the status', () => {
  const workers = workersStatus(world({ hosts: [host('a', { report })] }));
  const model = { ...modelWith({}), status: { workers } };

  it.each<[string, Partial<WorkersWorld>, string[]]>([
    ['away', { hosts: [host('a', { report, isReporting: false }), host('b')] }, ['WorkersMoved']],
    ['outdated', { hosts: [host('c')] }, ['WorkersMoved']],
    ['expired', { now: now + 60_000 }, ['WorkerExpired']],
    ['dropped', { entries: [entry('ann', { dropped: 'lazy' })] }, ['WorkerDropped']],
    ['pending', { chartered: charterOf([]) }, []],
  ])('keeps the counts of a worker that is %s', (state, change, events) => {
    const next = workersStatus(world({ model, ...change }));
    expect(next).toMatchObject({ connected: 0, tasks: 5, peers: [{ state, tasks: 5 }] });
    expect(workerEvents({ workers }, { workers: next }).map(({ reason }) => reason)).toEqual(events);
  });

  it('has a revoked worker for as long as the charter has it', () => {
    expect(workersStatus(world({ model, entries: [] })).peers).toEqual(workers.peers);
    expect(workersStatus(world({ model, entries: [], chartered: charterOf([]) })).peers).toEqual([]);
  });

  it('does not change when the operator restarts', () => {
    const hosts = [host('a', { isReporting: false }), host('b')];
    expect(workersStatus(world({ model, hosts, listening: false }))).toEqual(workers);
  });
});

const key = anAddress(1);
const enlisted = [{ peerId: idOf('ann'), name: 'ann', notAfter: 0, deposit: { key, owner: key, amount: '1' } }];

it.each([
  [2, 0],
  [3, 1],
])('%i of four validators that confirm a forgery cause %i rollbacks', (confirming, rollbacks) => {
  const model = modelWith({ rollback: {} });
  const chartered = { ...charterOf([], model), workers: enlisted };
  const voters = ['a', 'b', 'c', 'd'].map((stakeKey) => ({ stakeKey, weight: 1 }));
  const known = { model, voters, now, maxLeft: 8, hosts: [] };
  const verdicts = { pending: 0, confirmed: [key] };
  const hosts = voters.slice(0, confirming).map(({ stakeKey }) => host(stakeKey, { stakeKey, verdicts }));
  const before = { ...chartered, rollback: ledgerOf(chartered, {}, known)! };
  expect(ledgerOf(chartered, before, { ...known, hosts })?.done).toHaveLength(rollbacks);
});

describe('a Model with enlisted workers', () => {
  const live = modelWith({});
  const model = { ...live, metadata: { ...live.metadata, deletionTimestamp: PAST, finalizers: [VERDICTS_FINALIZER] } };
  const deleted = (change: Partial<Host>) => world({ model, hosts: [host('a', { hasCharter: true, ...change })] });

  it('gets a finalizer, unlike one with invited workers', () => {
    const chartered = { ...charterOf([]), workers: enlisted };
    expect([planFinalizer(world({ chartered }), false), planFinalizer(world(), false)]).toMatchObject([
      [{ present: true }],
      [],
    ]);
  });

  it('stays while a validator has a replay, is silent, or still gives tasks', () => {
    for (const change of [{ verdicts: { pending: 1, confirmed: [] } }, { isReporting: false }, { hasCharter: false }])
      expect(planFinalizer(deleted(change), false)).toEqual([]);
    expect(planFinalizer(deleted({}), false)).toMatchObject([{ present: false }]);
  });

  it('goes with the annotation that its condition names', () => {
    const waiting = deleted({ isReporting: false });
    const annotations = Object.fromEntries([
      workersCondition(waiting, undefined).message.split(' ').at(-1)!.split('='),
    ]);
    const annotated = { ...model, metadata: { ...model.metadata, annotations } };
    expect(planFinalizer({ ...waiting, model: annotated }, false)).toMatchObject([{ present: false }]);
  });
});
