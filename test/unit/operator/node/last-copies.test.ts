import { describe, expect, it } from 'vitest';
import { ANNOTATIONS } from '../../../../src/api/index.ts';
import type { PersistentVolumeClaim, Secret } from '../../../../src/lib/kube/index.ts';
import type { Model, ModelShard, Network, ValidatorNode } from '../../../../src/operator/kinds.ts';
import type { Keeping } from '../../../../src/operator/node/kept/keeping.ts';
import { planKeptVolume } from '../../../../src/operator/node/kept/plan.ts';
import { planNode } from '../../../../src/operator/node/plan.ts';
import { nodeStatus } from '../../../../src/operator/node/status.ts';
import type { NodeWorld } from '../../../../src/operator/node/world.ts';
import { markOf } from '../../../../src/operator/objects/kept-volume.ts';
import { Cluster, nodeOf } from '../cluster.ts';

const modelOf = (spec: object = {}, status: object = {}) =>
  ({
    metadata: { name: 'risk', uid: 'u' },
    spec: { architecture: {}, learning: {}, data: { source: { builtin: 'digits' } }, ...spec },
    status: { version: { cid: 'bafy' }, ...status },
  }) as Model;
const shardOn = (...holders: readonly string[]) =>
  ({
    metadata: { name: 'risk-0' },
    spec: { modelRef: { name: 'risk' }, replicas: 1 },
    status: {
      versionCid: 'bafy',
      chunks: 6,
      holders: holders.map((one) => ({ node: one.split(' ')[0], state: one.split(' ')[1] })),
    },
  }) as ModelShard;
const heir = {
  metadata: { name: 'heir' },
  spec: { network: 'default', resources: { gpu: {} }, data: {} },
  status: { backend: 'cpu' },
} as ValidatorNode;
const network = (seat: string, digest = 'first') =>
  ({ spec: { seats: [{ node: seat }], approved: [digest] }, status: { agreement: { digest } } }) as Network;
const record = { name: 'risk', uid: 'u', network: 'default', isAgreed: false, validators: ['me'], status: {} };

const keepingOf = (change: Partial<Keeping>): Keeping => ({
  ...{ models: [modelOf()], records: [], network: undefined, staying: [heir] },
  ...{ shardsOf: () => [], isChartered: () => true, ...change },
});

function settle(cluster: Cluster, name: string, change: Partial<NodeWorld>): void {
  for (let round = 0; round < 12; round++) {
    const world = cluster.nodeWorld(name, change);
    for (const action of world === undefined ? [] : planNode(world))
      cluster.perform(action, () => cluster.writeNodeStatus(name, change));
    cluster.kubelet(name);
    if (cluster.get('ValidatorNode', name) !== undefined) cluster.writeNodeStatus(name, change);
  }
}

interface Deletion extends Partial<NodeWorld> {
  readonly spec?: object;
  readonly before?: (node: ValidatorNode) => object;
}

/** Runs a validator, and deletes it. */
function deleted(keeping: Partial<Keeping>, { spec, before, ...change }: Deletion = {}): Cluster {
  const cluster = new Cluster();
  cluster.put(nodeOf('me', spec));
  settle(cluster, 'me', {});
  const node = cluster.get<ValidatorNode>('ValidatorNode', 'me')!;
  cluster.put({ ...node, ...before?.(node) });
  cluster.delete('ValidatorNode', 'me');
  const world = { keeping: keepingOf(keeping), ...change };
  // Its status is that of the moment before.
  for (let round = 0; round < 8 && cluster.get('ValidatorNode', 'me'); round++) {
    for (const action of planNode(cluster.nodeWorld('me', world)!)) cluster.perform(action);
    if (cluster.get('Pod', 'me')?.metadata.deletionTimestamp) {
      cluster.kubelet('me');
      cluster.writeNodeStatus('me', world);
    }
  }
  expect(cluster.get('ValidatorNode', 'me')).toBeUndefined();
  return cluster;
}

const volumeIn = (cluster: Cluster) => cluster.get<PersistentVolumeClaim>('PersistentVolumeClaim', 'me-data');

/** What the volume is kept for; undefined if it is gone. It must have its keys, or neither. */
function keptFor(cluster: Cluster): readonly string[] | undefined {
  const volume = volumeIn(cluster);
  expect(cluster.list('Secret')).toHaveLength(volume === undefined ? 0 : 2);
  return volume && (markOf(volume)?.copies.map(({ of }) => of) ?? []);
}

function later(cluster: Cluster, keeping: Partial<Keeping>, isWantedByFleet = false): Cluster {
  for (
    let volume = volumeIn(cluster), round = 0;
    volume !== undefined && round < 3;
    volume = volumeIn(cluster), round++
  ) {
    const secrets = cluster.list<Secret>('Secret');
    for (const action of planKeptVolume({ volume, secrets, keeping: keepingOf(keeping), isWantedByFleet }))
      cluster.perform(action);
  }
  return cluster;
}

const withCode = [modelOf({ data: undefined, code: {} })];
const withOwnFile = (node: string) => [modelOf({ data: { source: {}, ownFiles: [{ node }] } })];
const deposit = ({ status }: ValidatorNode) => ({
  status: { ...status, stake: { ...status?.stake, deposit: { state: 'Active' } } },
});
const skipping = ({ metadata }: ValidatorNode) => ({
  metadata: { ...metadata, annotations: { [ANNOTATIONS.skipDrain]: metadata.uid } },
});

describe('the volume and the keys of a deleted validator', () => {
  it.each<[string, Partial<Keeping>, Deletion, string]>([
    ['no validator stays', { staying: [] }, {}, 'versions'],
    ['those that stay have never run', { staying: [{ ...heir, status: {} } as ValidatorNode] }, {}, 'versions'],
    ['a shard has no other place', {}, { holding: [shardOn('me Draining')] }, 'versions'],
    [
      'no other has the upload',
      {},
      { uploads: [{ model: 'risk', copies: 0, wanted: 0, lacksRoom: true }] },
      'versions',
    ],
    ['its private Model is deleted', { models: [], records: [record] }, {}, 'versions'],
    ['it has trained with code', { models: withCode }, {}, 'files'],
    ['it has its own file', { models: withOwnFile('me') }, {}, 'files'],
    ['it is a seat', { network: network('me') }, {}, 'seat'],
    ['only the agreement names it as a seat', { network: network('heir') }, { hasSeat: true }, 'seat'],
    ['the Network is deleted too', { models: [modelOf({}, { agreedUid: 'a' })] }, {}, 'seat'],
    ['its key has a deposit', {}, { before: deposit }, 'deposit'],
  ])('stay if %s', (_, keeping, deletion, what) => {
    expect(keptFor(deleted(keeping, deletion))).toEqual([what]);
  });

  it.each<[string, Partial<Keeping>, Deletion]>([
    ['others hold its shards', {}, { holding: [shardOn('heir Verified', 'me Draining')] }],
    ['there is no Model', { staying: [], models: [] }, {}],
    ['the own file is that of another', { models: withOwnFile('heir') }, {}],
    ['another is the seat', { network: network('heir') }, {}],
    ['it joined after a private Model was deleted', { models: [], records: [{ ...record, validators: [] }] }, {}],
    ['the user gives them up', { staying: [], models: withCode }, { before: skipping }],
  ])('go if %s', (_, keeping, deletion) => {
    expect(keptFor(deleted(keeping, deletion))).toBeUndefined();
  });

  it('hold up no namespace', () => {
    expect(markOf(volumeIn(deleted({ staying: [] }, { namespaceTerminating: true })))).toBeUndefined();
  });
});

describe('a kept volume', () => {
  it('goes with its keys when nothing needs it any more, unless it is retained', () => {
    expect(keptFor(later(deleted({ models: withCode }), { models: withCode }))).toEqual(['files']);
    expect(keptFor(later(deleted({ models: withCode }), { models: [] }))).toBeUndefined();
    expect(keptFor(later(deleted({ models: withCode }), { models: [], records: [record] }))).toEqual(['files']);
    const spec = { storage: { retain: 'Retain' } };
    expect(keptFor(later(deleted({ models: withCode }, { spec }), { models: [] }))).toEqual([]);
  });

  it('of a seat stays until an agreement without it is in force', () => {
    const cluster = deleted({ network: network('me') });
    expect(keptFor(later(cluster, { network: network('heir') }))).toEqual(['seat']);
    expect(keptFor(later(cluster, { network: network('heir', 'second') }))).toBeUndefined();
  });

  it('gets a visitor without data and GPU once other validators exist, unless a fleet needs its name', () => {
    const cluster = deleted({ staying: [] });
    expect(later(cluster, { staying: [] }).list('ValidatorNode')).toEqual([]);
    expect(later(cluster, {}, true).list('ValidatorNode')).toEqual([]);
    const { spec } = later(cluster, {}).get<ValidatorNode>('ValidatorNode', 'me')!;
    expect([spec.cordon, spec.data, spec.resources.gpu]).toEqual([true, undefined, undefined]);
  });

  it('is not used by a validator of another network, whose advice deletes only the volume', () => {
    const cluster = deleted({ staying: [] });
    const change = { keeping: keepingOf({ staying: [] }) };
    cluster.put(nodeOf('me', { network: 'other' }));
    settle(cluster, 'me', change);
    expect([cluster.list('Pod'), keptFor(cluster)]).toEqual([[], ['versions']]);
    const { conditions } = nodeStatus(cluster.nodeWorld('me', change)!, new Map());
    expect(conditions?.find(({ type }) => type === 'Ready')?.message).toMatch(/kubectl delete pvc me-data -n garden$/);
    cluster.delete('PersistentVolumeClaim', 'me-data');
    settle(cluster, 'me', change);
    expect(cluster.list('Pod')).toHaveLength(1);
  });

  it('keeps new validators from starting until its own has joined', () => {
    const cluster = deleted({ staying: [] });
    cluster.put(nodeOf('new'));
    settle(cluster, 'new', { awaitedVolume: volumeIn(cluster) });
    expect(cluster.list('Pod')).toEqual([]);
  });
});
