import { describe, expect, it } from 'vitest';
import { reservationName, type ValidatorNode } from '../../../../src/api/index.ts';
import type { KubeObject, Pod } from '../../../../src/lib/kube/index.ts';
import { TerminatedPods } from '../../../../src/operator/node/force-deleted-pod.ts';
import { planNode } from '../../../../src/operator/node/plan.ts';
import { Cluster, nodeOf } from '../cluster.ts';

const KEY = `03${'1'.repeat(64)}`;
const SHARED = { stake: { keySecretRef: { name: 'shared' } } };

/** A cluster in which ValidatorNodes can name the same stake key. */
function clusterWith(...names: readonly string[]): Cluster {
  const cluster = new Cluster();
  cluster.put({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'shared' }, spec: { name: KEY } } as KubeObject);
  machine(cluster, 'True');
  for (const name of names) {
    cluster.put(nodeOf(name, SHARED));
    settle(cluster, name);
  }
  return cluster;
}

/** Whether the kubelet of the only node responds. */
const machine = (cluster: Cluster, ready: 'True' | 'False' | 'Unknown'): void => {
  const status = { conditions: [{ type: 'Ready', status: ready }] };
  cluster.put({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'machine-0' }, status } as KubeObject);
};

function pass(cluster: Cluster, name: string): void {
  const world = cluster.nodeWorld(name);
  if (world === undefined) return;
  for (const action of planNode(world)) cluster.perform(action, () => cluster.writeNodeStatus(name));
  cluster.writeNodeStatus(name);
}

/** Many passes of the controllers, and time for the kubelet. */
function settle(cluster: Cluster, ...names: readonly string[]): void {
  for (let round = 0; round < 20; round++) {
    for (const name of names) pass(cluster, name);
    for (const name of names) cluster.kubelet(name);
  }
}

const running = (cluster: Cluster): readonly string[] => cluster.list<Pod>('Pod').map(({ metadata }) => metadata.name);
const statusOf = (cluster: Cluster, name: string): NonNullable<ValidatorNode['status']> =>
  cluster.get<ValidatorNode>('ValidatorNode', name)!.status!;
const messageOf = (cluster: Cluster, name: string): string => statusOf(cluster, name).conditions?.[0]?.message ?? '';
/** `kubectl delete pod --force`: the object is gone at once. */
const force = (cluster: Cluster, name: string): void => void cluster.objects.delete(`Pod ${name}`);

describe('a reservation that was deleted by hand', () => {
  const deleteReservation = (cluster: Cluster): void =>
    void cluster.objects.delete(`StakeKeyReservation ${reservationName(KEY)}`);

  it('is not given to a waiting validator while the first one runs, whoever looks first', () => {
    const cluster = clusterWith('one', 'two');
    expect(running(cluster)).toEqual(['one']);
    deleteReservation(cluster);
    settle(cluster, 'two');
    expect(running(cluster)).toEqual(['one']);
    expect(statusOf(cluster, 'two').ready).toBe('no: KeyInUse');
    expect(messageOf(cluster, 'two')).toContain('garden/one already uses this stake key');
    settle(cluster, 'two', 'one');
    expect(cluster.list('StakeKeyReservation')).toMatchObject([{ spec: { nodeRef: { name: 'one' } } }]);
  });

  it('is not given away either while the first one is paused or being deleted', () => {
    for (const is of ['paused', 'deleted']) {
      const cluster = clusterWith('one', 'two');
      if (is === 'paused') cluster.put(nodeOf('one', { ...SHARED, paused: true }));
      else cluster.delete('ValidatorNode', 'one');
      deleteReservation(cluster);
      cluster.writeNodeStatus('one');
      settle(cluster, 'two');
      expect(running(cluster)).toEqual(['one']);
    }
  });

  it('goes to the waiting validator once the first one has stopped', () => {
    const cluster = clusterWith('one', 'two');
    cluster.delete('ValidatorNode', 'one');
    deleteReservation(cluster);
    settle(cluster, 'one', 'two');
    expect(running(cluster)).toEqual(['two']);
  });

  it('stops a pod whose key another validator has reserved meanwhile', () => {
    const cluster = clusterWith('one');
    const [reservation] = cluster.list('StakeKeyReservation');
    const nodeRef = { namespace: 'far', name: 'away', uid: 'other' };
    cluster.put({ ...reservation!, spec: { publicKey: KEY, nodeRef } } as KubeObject);
    settle(cluster, 'one');
    expect(running(cluster)).toEqual([]);
    expect(statusOf(cluster, 'one').ready).toBe('no: KeyInUse');
  });
});

describe('a pod that was deleted by force', () => {
  it('is not replaced while its node does not respond, and a user reads what to do', () => {
    const cluster = clusterWith('one');
    const { uid } = cluster.get<Pod>('Pod', 'one')!.metadata;
    machine(cluster, 'Unknown');
    force(cluster, 'one');
    settle(cluster, 'one');
    cluster.now += 3_600_000;
    settle(cluster, 'one');
    expect(running(cluster)).toEqual([]);
    expect(statusOf(cluster, 'one')).toMatchObject({ ready: 'no: NodeLost', podUid: uid, nodeName: 'machine-0' });
    expect(messageOf(cluster, 'one')).toContain(`kubectl annotate vn one murmuration.dev/pod-is-gone=${uid}`);
    cluster.put(nodeOf('one', SHARED, { annotations: { 'murmuration.dev/pod-is-gone': uid } }));
    settle(cluster, 'one');
    expect(running(cluster)).toEqual(['one']);
  });

  it('does not free its key for another validator, also after a restart of the operator', () => {
    const cluster = clusterWith('one', 'two');
    machine(cluster, 'Unknown');
    force(cluster, 'one');
    cluster.delete('ValidatorNode', 'one');
    cluster.terminatedPods = new TerminatedPods(() => cluster.now);
    settle(cluster, 'one', 'two');
    expect(running(cluster)).toEqual([]);
    expect(cluster.get('ValidatorNode', 'one')).toBeDefined();
    expect(messageOf(cluster, 'one')).toContain('murmuration.dev/pod-is-gone=');
    // The node is back, and its kubelet stops what has no object.
    machine(cluster, 'True');
    settle(cluster, 'one', 'two');
    expect(running(cluster)).toEqual([]);
    cluster.now += 25_000;
    settle(cluster, 'one', 'two');
    expect(running(cluster)).toEqual(['two']);
  });

  it('counts as stopped once its Node object is deleted', () => {
    const cluster = clusterWith('one');
    machine(cluster, 'Unknown');
    force(cluster, 'one');
    settle(cluster, 'one');
    cluster.objects.delete('Node machine-0');
    settle(cluster, 'one');
    expect(running(cluster)).toEqual(['one']);
  });

  it('is replaced at once on a node that responds, with the same volume but not with a new one', () => {
    const cluster = clusterWith('one');
    force(cluster, 'one');
    pass(cluster, 'one');
    expect(running(cluster)).toEqual(['one']);
    settle(cluster, 'one');
    force(cluster, 'one');
    cluster.objects.delete('PersistentVolumeClaim one-data');
    settle(cluster, 'one');
    expect(running(cluster)).toEqual([]);
    // The clock is set forward, and the signer has not stopped for that.
    cluster.jumped = 3_600_000;
    cluster.now += cluster.jumped;
    settle(cluster, 'one');
    expect(running(cluster)).toEqual([]);
    cluster.now += 25_000;
    settle(cluster, 'one');
    expect(running(cluster)).toEqual(['one']);
  });

  it('is replaced at once if the kubelet had reported its end', () => {
    const cluster = clusterWith('one');
    cluster.delete('Pod', 'one');
    cluster.kubelet('one');
    machine(cluster, 'Unknown');
    settle(cluster, 'one');
    expect(running(cluster)).toEqual(['one']);
  });
});

it('a pod is replaced after its stake key was exchanged, and the old key stays reserved until then', () => {
  const cluster = clusterWith('one');
  const next = `02${'2'.repeat(64)}`;
  cluster.objects.set('Secret shared', { ...cluster.objects.get('Secret shared')!, spec: { name: next } });
  const before = cluster.get<Pod>('Pod', 'one')!.metadata.uid;
  for (let round = 0; round < 4; round++) pass(cluster, 'one');
  expect(cluster.get<Pod>('Pod', 'one')?.metadata.deletionTimestamp).toBeDefined();
  expect(cluster.list('StakeKeyReservation')).toHaveLength(2);
  settle(cluster, 'one');
  const pod = cluster.get<Pod>('Pod', 'one')!;
  expect(pod.metadata.uid).not.toBe(before);
  expect(pod.metadata.annotations?.['murmuration.dev/stake-key']).toBe(next);
});

describe('a stake key that the operator made', () => {
  const next = `02${'2'.repeat(64)}`;
  /** Puts another key into the Secret. @param replaces the key that has named it as its successor */
  const exchange = (cluster: Cluster, replaces?: string): void => {
    const secret = cluster.objects.get('Secret solo-stake')!;
    cluster.objects.set('Secret solo-stake', { ...secret, spec: { name: next, replaces } });
  };
  const solo = (): Cluster => {
    const cluster = clusterWith();
    cluster.put(nodeOf('solo'));
    settle(cluster, 'solo');
    return cluster;
  };

  it('is replaced only by a key that it has named as its successor', () => {
    const cluster = solo();
    const before = statusOf(cluster, 'solo').stake!.publicKey!;
    exchange(cluster);
    settle(cluster, 'solo');
    expect(statusOf(cluster, 'solo')).toMatchObject({ ready: 'no: KeyMalformed', stake: { publicKey: before } });
    exchange(cluster, before);
    settle(cluster, 'solo');
    expect(statusOf(cluster, 'solo').stake).toEqual({ publicKey: next, reserved: true });
    expect(cluster.get<Pod>('Pod', 'solo')!.metadata.annotations?.['murmuration.dev/stake-key']).toBe(next);
  });

  it('stops its validator when it is revoked, until there is a successor', () => {
    const cluster = solo();
    const [reservation] = cluster.list('StakeKeyReservation');
    const annotations = { ...reservation!.metadata.annotations, 'murmuration.dev/revoked': '2026-12-01T00:00:00Z' };
    cluster.put({ ...reservation!, metadata: { ...reservation!.metadata, annotations } } as KubeObject);
    settle(cluster, 'solo');
    expect(running(cluster)).toEqual([]);
    expect(messageOf(cluster, 'solo')).toContain('murmur key rotate solo');
    exchange(cluster, statusOf(cluster, 'solo').stake!.publicKey);
    settle(cluster, 'solo');
    expect(running(cluster)).toEqual(['solo']);
    cluster.delete('ValidatorNode', 'solo');
    settle(cluster, 'solo');
    expect(cluster.list('StakeKeyReservation').map(({ metadata }) => metadata.name)).toEqual([
      reservation!.metadata.name,
    ]);
  });
});
