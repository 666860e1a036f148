import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { ValidatorFleet, ValidatorNode } from '../../../../src/api/index.ts';
import type { Pod } from '../../../../src/lib/kube/index.ts';
import { eventOf } from '../../../../src/operator/fleet/events.ts';
import { MAX_PENDING_CREATES, planFleet } from '../../../../src/operator/fleet/plan.ts';
import { Cluster, fleetOf, SETTING } from '../cluster.ts';
import { fleetPass, nodePass, nodes, settle, up } from './passes.ts';

const step = fc.oneof(
  fc.record({ what: fc.constant('fleet' as const), keep: fc.array(fc.boolean(), { maxLength: 8 }) }),
  fc.constant({ what: 'nodes' as const }),
  fc.record({ what: fc.constant('kubelet' as const), which: fc.nat({ max: 7 }) }),
  fc.record({ what: fc.constant('template' as const), cpu: fc.constantFrom('50m', '60m', '70m') }),
);

describe('the plan of a ValidatorFleet', () => {
  it('records events for validators, and not for the disruption budget', () => {
    const cluster = new Cluster();
    cluster.put(fleetOf('flock', { replicas: 2 }));
    settle(cluster);
    cluster.put({ ...cluster.get('ValidatorFleet', 'flock'), ...fleetOf('flock', { replicas: 3 }) });
    const done: string[] = [];
    const told: (string | undefined)[] = [];
    for (let round = 0; round < 5; round++) {
      const world = cluster.fleetWorld('flock');
      for (const action of planFleet(world)) {
        cluster.perform(action);
        done.push('kind' in action ? `${action.do} ${action.kind.kind}` : action.do);
        told.push(eventOf(action, world)?.note);
      }
      nodePass(cluster);
      cluster.kubelet('flock-2');
      nodePass(cluster);
    }
    expect(done).toEqual(['apply ValidatorNode', 'apply PodDisruptionBudget']);
    expect(told).toEqual(['Created flock-2.', undefined]);
  });

  it('converges from any state that parts of it leave, and then plans nothing (invariant 1)', () => {
    const size = fc.integer({ min: 0, max: 5 });
    fc.assert(
      fc.property(size, fc.integer({ min: 1, max: 5 }), fc.array(step, { maxLength: 20 }), (before, after, steps) => {
        const cluster = new Cluster();
        cluster.put(fleetOf('flock', { replicas: before }));
        if (steps.length % 2 === 0) settle(cluster);
        let cpu = '50m';
        for (const one of steps) {
          if (one.what === 'fleet') fleetPass(cluster, (index) => one.keep[index] ?? false);
          if (one.what === 'nodes') nodePass(cluster);
          if (one.what === 'kubelet') cluster.kubelet(`flock-${one.which}`);
          if (one.what === 'template') cpu = one.cpu;
          const template = { spec: { resources: { requests: { cpu } } } };
          cluster.put(fleetOf('flock', { replicas: after, template }));
        }
        cluster.put(fleetOf('flock', { replicas: after, template: { spec: { resources: { requests: { cpu } } } } }));
        settle(cluster);
        expect(nodes(cluster)).toEqual(Array.from({ length: after }, (_, index) => `flock-${index}`));
        expect(up(cluster)).toBe(after);
        const { status } = cluster.get<ValidatorFleet>('ValidatorFleet', 'flock')!;
        expect(status).toMatchObject({ replicas: after, readyReplicas: after, updatedReplicas: after, ready: 'yes' });
        expect(status?.currentVersion).toBe(status?.targetVersion);
      }),
      { numRuns: 60 },
    );
  });

  it('creates more validators only after the first ones were reconciled', () => {
    const cluster = new Cluster();
    cluster.put(fleetOf('flock', { replicas: 150 }));
    fleetPass(cluster);
    expect(nodes(cluster)).toHaveLength(MAX_PENDING_CREATES);
    fleetPass(cluster);
    expect(nodes(cluster)).toHaveLength(MAX_PENDING_CREATES);
    for (const name of nodes(cluster).slice(0, 10)) cluster.writeNodeStatus(name);
    fleetPass(cluster);
    expect(nodes(cluster)).toHaveLength(MAX_PENDING_CREATES + 10);
    settle(cluster);
    expect(nodes(cluster)).toHaveLength(150);
  });

  it('never has more than maxUnavailable running validators down for an update', () => {
    const scene = fc.record({
      replicas: fc.integer({ min: 1, max: 6 }),
      maxUnavailable: fc.constantFrom(1, 2, '50%'),
      steps: fc.array(step, { maxLength: 60 }),
    });
    fc.assert(
      fc.property(scene, ({ replicas, maxUnavailable, steps }) => {
        const cluster = new Cluster();
        const spec = (cpu: string) => ({
          replicas,
          updateStrategy: { maxUnavailable },
          template: { spec: { resources: { requests: { cpu } } } },
        });
        cluster.put(fleetOf('flock', spec('50m')));
        settle(cluster);
        const limit = typeof maxUnavailable === 'number' ? maxUnavailable : Math.max(1, Math.floor(replicas / 2));
        for (const one of steps) {
          if (one.what === 'fleet') fleetPass(cluster, (index) => one.keep[index] ?? true);
          if (one.what === 'nodes') nodePass(cluster);
          if (one.what === 'kubelet') cluster.kubelet(`flock-${one.which}`);
          if (one.what === 'template') cluster.put(fleetOf('flock', spec(one.cpu)));
          expect(up(cluster)).toBeGreaterThanOrEqual(replicas - limit);
        }
      }),
      { numRuns: 100 },
    );
  });

  it('allows pods to be replaced for a new image of the operator, with the same template', () => {
    const cluster = new Cluster();
    cluster.put(fleetOf('flock', { replicas: 3 }));
    settle(cluster);
    cluster.setting = { ...SETTING, image: 'murmuration:0.2.0' };
    nodePass(cluster);
    expect(up(cluster)).toBe(3);
    fleetPass(cluster);
    nodePass(cluster);
    expect(up(cluster)).toBe(2);
    settle(cluster);
    const images = cluster.list<Pod>('Pod').map(({ spec }) => spec?.containers[0]?.image);
    expect(images).toEqual(['murmuration:0.2.0', 'murmuration:0.2.0', 'murmuration:0.2.0']);
  });

  it('updates broken validators at once', () => {
    const cluster = new Cluster();
    cluster.put(fleetOf('flock', { replicas: 3, template: { spec: { image: 'murmuration:typo' } } }));
    for (let round = 0; round < 10; round++) {
      fleetPass(cluster);
      nodePass(cluster);
    }
    cluster.put(fleetOf('flock', { replicas: 3, template: { spec: { image: 'murmuration:right' } } }));
    cluster.writeFleetStatus('flock');
    expect(planFleet(cluster.fleetWorld('flock'))).toHaveLength(3);
  });

  it('does not change the cordon of a single validator that a user has set', () => {
    const cluster = new Cluster();
    cluster.put(fleetOf('flock', { replicas: 2 }));
    settle(cluster);
    const one = cluster.get<ValidatorNode>('ValidatorNode', 'flock-1')!;
    cluster.put({ ...one, spec: { ...one.spec, cordon: true } } as never);
    expect(planFleet(cluster.fleetWorld('flock'))).toEqual([]);
  });

  it('adopts its validators and its budget after all objects were restored from a backup', () => {
    const cluster = new Cluster();
    cluster.put(fleetOf('flock', { replicas: 3 }));
    settle(cluster);
    const keys = cluster.keysMade.length;
    const fleet = cluster.get<ValidatorFleet>('ValidatorFleet', 'flock')!;
    cluster.objects.set('ValidatorFleet flock', { ...fleet, metadata: { ...fleet.metadata, uid: 'restored' } });
    const one = cluster.get<ValidatorNode>('ValidatorNode', 'flock-1')!;
    const { ownerReferences, ...metadata } = one.metadata;
    cluster.objects.set('ValidatorNode flock-1', { ...one, metadata });
    settle(cluster);
    for (const object of [...nodes(cluster).map((name) => `ValidatorNode ${name}`), 'PodDisruptionBudget flock'])
      expect(cluster.objects.get(object)?.metadata.ownerReferences).toMatchObject([{ uid: 'restored' }]);
    expect(nodes(cluster)).toHaveLength(3);
    expect(cluster.keysMade).toHaveLength(keys);
    expect(cluster.get<ValidatorFleet>('ValidatorFleet', 'flock')?.status?.ready).toBe('yes');
  });

  it('does not take over a foreign ValidatorNode, and says so', () => {
    const cluster = new Cluster();
    cluster.put({ ...fleetOf('x', {}), kind: 'ValidatorNode', metadata: { name: 'flock-0', namespace: 'garden' } });
    cluster.put(fleetOf('flock', { replicas: 2 }));
    settle(cluster);
    expect(cluster.get<ValidatorNode>('ValidatorNode', 'flock-0')?.metadata.ownerReferences).toBeUndefined();
    expect(cluster.get<ValidatorFleet>('ValidatorFleet', 'flock')?.status?.ready).toBe('no: NameTaken');
  });
});
