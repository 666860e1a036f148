import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { findCondition, type ValidatorFleet, type ValidatorNode } from '../../../../src/api/index.ts';
import type { KubeObject, Pod, PodDisruptionBudget } from '../../../../src/lib/kube/index.ts';
import { operatorMetrics } from '../../../../src/operator/context/metrics.ts';
import { planNode } from '../../../../src/operator/node/plan.ts';
import { Cluster, fleetOf, receivedReport } from '../cluster.ts';
import { fleetPass, nodePass, nodes, settle, up } from './passes.ts';

const MINUTE = 60_000;

function scale(cluster: Cluster, replicas: number, image = 'murmuration:old'): void {
  const updateStrategy = { canary: { count: 1, minutes: 10 } };
  cluster.put(fleetOf('flock', { replicas, updateStrategy, template: { spec: { image } } }));
}

/** A fleet that was scaled to each of these sizes in turn. */
function scaled(...sizes: readonly number[]): Cluster {
  const cluster = new Cluster();
  for (const size of sizes) {
    scale(cluster, size);
    settle(cluster);
  }
  return cluster;
}

const fleet = (cluster: Cluster) => cluster.get<ValidatorFleet>('ValidatorFleet', 'flock')!;
const node = (cluster: Cluster, name: string) => cluster.get<ValidatorNode>('ValidatorNode', name)!;
const said = (object: ValidatorFleet | ValidatorNode, type: string): string =>
  `${findCondition(object, type)?.status} ${findCondition(object, type)?.reason}`;
const lasting = (cluster: Cluster): readonly string[] =>
  ['Secret', 'PersistentVolumeClaim', 'StakeKeyReservation'].flatMap((kind) =>
    cluster.list(kind).map(({ metadata }) => metadata.uid),
  );
const images = (cluster: Cluster) => cluster.list<Pod>('Pod').map(({ spec }) => spec?.containers[0]?.image);

describe('a fleet that is scaled to zero', () => {
  it('keeps its keys and volumes through any partial plans, and runs with them again (invariants 1 and 2)', () => {
    const step = fc.oneof(
      fc.array(fc.boolean(), { maxLength: 4 }).map((keep) => (cluster: Cluster) => {
        fleetPass(cluster, (index) => keep[index] ?? false);
      }),
      fc.constant(nodePass),
      fc.nat({ max: 2 }).map((which) => (cluster: Cluster) => cluster.kubelet(`flock-${which}`)),
      fc.constantFrom(0, 3).map((size) => (cluster: Cluster) => scale(cluster, size)),
    );
    fc.assert(
      fc.property(fc.array(step, { maxLength: 20 }), fc.constantFrom(0, 3), (steps, size) => {
        const cluster = scaled(3);
        const before = lasting(cluster);
        scale(cluster, 0);
        for (const one of steps) one(cluster);
        scale(cluster, size);
        settle(cluster);
        expect([cluster.list('Pod').length, up(cluster), lasting(cluster)]).toEqual([size, size, before]);
        expect(fleet(cluster).status).toMatchObject({ replicas: size, readyReplicas: size, ready: 'yes' });
      }),
      { numRuns: 30 },
    );
  });

  it('is Ready only after its pods have stopped, and leaves nothing to wait for', () => {
    const cluster = scaled(2);
    scale(cluster, 0);
    fleetPass(cluster);
    nodePass(cluster);
    fleetPass(cluster);
    expect(said(fleet(cluster), 'Ready')).toBe('False InProgress');
    settle(cluster);
    const types = ['Ready', 'Reconciling', 'Stalled'];
    expect([fleet(cluster), node(cluster, 'flock-0')].map((one) => types.map((type) => said(one, type)))).toEqual([
      ['True ScaledToZero', 'False Reconciled', 'False Reconciled'],
      ['False ScaledToZero', 'False Reconciled', 'False Reconciled'],
    ]);
    expect(cluster.get<PodDisruptionBudget>('PodDisruptionBudget', 'flock')?.spec?.minAvailable).toBe(0);
  });

  it('has no series of validators that an alert could fire on', async () => {
    const metrics = operatorMetrics();
    const counts: number[] = [];
    for (const cluster of [scaled(1), scaled(1, 0)]) {
      const one = node(cluster, 'flock-0');
      metrics.observeNode(one, one.status!);
      metrics.observeReport(one, receivedReport('flock-0', cluster.now), cluster.now);
      counts.push((await metrics.registry.metrics()).split('validator="flock-0"').length - 1);
    }
    expect(counts.map((count) => count > 0)).toEqual([true, false]);
  });

  it('names a paused validator that keeps it from stopping', () => {
    const cluster = scaled(2);
    scale(cluster, 0);
    fleetPass(cluster);
    const one = node(cluster, 'flock-1');
    cluster.put({ ...one, spec: { ...one.spec, paused: true } } as KubeObject);
    settle(cluster);
    expect(findCondition(fleet(cluster), 'Ready')?.message).toMatch(/^1 of 2 .* flock-1 is paused/);
  });

  it('hands chunks over to validators that keep running before it stops a pod (invariant 4)', () => {
    const cluster = scaled(1);
    scale(cluster, 0);
    fleetPass(cluster);
    const stops = (...others: readonly string[]): boolean => {
      const holders = [{ node: 'flock-0', state: 'Draining' }, ...others.map((state) => ({ node: 'other', state }))];
      const shard = { metadata: { name: 'digits-0' }, spec: { replicas: 3 } };
      const holding = [{ ...shard, status: { versionCid: 'bafy', chunks: 6, holders } }] as never;
      return planNode(cluster.nodeWorld('flock-0', { holding })!).some((action) => action.do === 'delete');
    };
    expect([stops('Fetching'), stops('Verified'), stops()]).toEqual([false, true, true]);
  });

  it('is reduced to a smaller size by an ordinary scale-down', () => {
    const cluster = scaled(4, 0, 2);
    expect([nodes(cluster), up(cluster), lasting(cluster).length]).toEqual([['flock-0', 'flock-1'], 2, 8]);
  });

  it('deletes keys and volumes when its validators are deleted', () => {
    const cluster = scaled(2, 0);
    for (const name of nodes(cluster)) cluster.delete('ValidatorNode', name);
    settle(cluster);
    expect([nodes(cluster), lasting(cluster)]).toEqual([[], []]);
  });

  it('tries a new template on canaries when it runs again, however long it was stopped', () => {
    const cluster = scaled(3, 0);
    const { currentVersion } = fleet(cluster).status!;
    scale(cluster, 0, 'murmuration:new');
    for (let round = 0; round < 4; round++) {
      cluster.now += 60 * MINUTE;
      settle(cluster);
    }
    expect(fleet(cluster).status).toMatchObject({ currentVersion, upgrade: { phase: 'Canary' } });
    scale(cluster, 3, 'murmuration:new');
    settle(cluster);
    expect(images(cluster).toSorted()).toEqual(['murmuration:new', 'murmuration:old', 'murmuration:old']);
  });
});
