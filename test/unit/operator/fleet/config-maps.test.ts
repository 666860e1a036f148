import { describe, expect, it } from 'vitest';
import type { ValidatorFleet, ValidatorNode } from '../../../../src/api/index.ts';
import type { Pod } from '../../../../src/lib/kube/index.ts';
import { planFleet } from '../../../../src/operator/fleet/plan.ts';
import { plannedPodHash } from '../../../../src/operator/node/children/pod.ts';
import { whyUpdateWaits } from '../../../../src/operator/node/plan.ts';
import { podHashOf } from '../../../../src/operator/objects/pod.ts';
import { mountedConfigMaps } from '../../../../src/operator/objects/pod-volumes.ts';
import { trimPod } from '../../../../src/operator/watch/trim-objects.ts';
import { Cluster, fleetOf, nodeOf, SETTING } from '../cluster.ts';
import { settle } from './passes.ts';

const settingWith = (...names: string[]) => ({
  ...SETTING,
  sources: names.map((name) => ({ configMap: { name, key: 'data.csv' } })),
});

/** A fleet of two and a validator without a fleet, whose pods mount the ConfigMap `first`. */
function started(release: 'old' | 'new'): Cluster {
  const cluster = new Cluster();
  const { received } = cluster;
  if (release === 'new') {
    cluster.received = (node) => {
      const last = received(node);
      return last && { ...last, report: { ...last.report, splits: 2 } };
    };
  }
  cluster.put(fleetOf('flock', { replicas: 2 }));
  cluster.put(nodeOf('single', { data: { configMap: 'own' } }));
  use(cluster, 'first');
  return cluster;
}

function use(cluster: Cluster, ...names: string[]): void {
  cluster.setting = settingWith(...names);
  settle(cluster);
}

const uids = (cluster: Cluster) => cluster.list<Pod>('Pod').map(({ metadata }) => metadata.uid);
const mounts = (cluster: Cluster, pod: string) => mountedConfigMaps(trimPod(cluster.get<Pod>('Pod', pod)!));

describe('Models with ConfigMaps', () => {
  it('come and go without a new pod', () => {
    const cluster = started('new');
    const before = uids(cluster);
    expect(before).toHaveLength(3);
    for (const names of [['first', 'second'], ['second'], []]) {
      use(cluster, ...names);
      expect(uids(cluster)).toEqual(before);
      const { status } = cluster.get<ValidatorFleet>('ValidatorFleet', 'flock')!;
      expect(status).toMatchObject({ updatedReplicas: 2, ready: 'yes' });
    }
  });

  it('replace no pod after a restart of the operator, which has no reports yet', () => {
    const cluster = started('new');
    use(cluster, 'second');
    cluster.received = () => undefined;
    expect(planFleet(cluster.fleetWorld('flock'))).toEqual([]);
  });

  it('are mounted for an older release when they come, and replace no pod when they go', () => {
    const cluster = started('old');
    use(cluster, 'first', 'second');
    for (const pod of ['flock-0', 'flock-1', 'single']) expect(mounts(cluster, pod)).toEqual(['first', 'second']);
    const before = uids(cluster);
    use(cluster, 'second');
    expect(uids(cluster)).toEqual(before);
  });

  it('are mounted by the pods of a rollback, with the hash that an older operator expects', () => {
    const cluster = started('new');
    use(cluster, 'second');
    cluster.put(fleetOf('flock', { replicas: 2, template: { spec: { image: 'murmuration:0.3.0' } } }));
    settle(cluster);
    expect(mounts(cluster, 'flock-0')).toEqual(['second']);
    const planned = plannedPodHash(cluster.get<ValidatorNode>('ValidatorNode', 'flock-0')!, settingWith('second'));
    expect(podHashOf(cluster.get<Pod>('Pod', 'flock-0')!)).toBe(planned);
  });

  it('do not make all validators without a fleet take a new default image at once', () => {
    const cluster = started('new');
    cluster.setting = { ...settingWith('second'), image: 'murmuration:next' };
    expect(whyUpdateWaits(cluster.nodeWorld('single', { disruptionBlocker: () => 'one is down' })!)).toBe(
      'one is down',
    );
  });
});
