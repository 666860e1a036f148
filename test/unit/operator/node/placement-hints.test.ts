import { describe, expect, it } from 'vitest';
import type { Node, Pod } from '../../../../src/lib/kube/index.ts';
import { allHaveZones } from '../../../../src/operator/node/children/placement-hints.ts';
import { buildPod } from '../../../../src/operator/node/children/pod.ts';
import { planNode } from '../../../../src/operator/node/plan.ts';
import { podHashOf } from '../../../../src/operator/objects/pod.ts';
import { Cluster, fleetOf, nodeOf } from '../cluster.ts';
import { settle } from '../fleet/passes.ts';

const ZONE = 'topology.kubernetes.io/zone';
const SAFE_TO_EVICT = 'cluster-autoscaler.kubernetes.io/safe-to-evict';

/** Has the validators `flock-0` and `solo`. */
class Cloud extends Cluster {
  hasZones = true;

  override nodeWorld(name: string): ReturnType<Cluster['nodeWorld']> {
    const world = super.nodeWorld(name);
    return world && { ...world, hasZones: this.hasZones };
  }

  run(podTemplate: object = {}): this {
    this.put(fleetOf('flock', { replicas: 1, template: { spec: { podTemplate } } }));
    this.put(nodeOf('solo', {}));
    settle(this);
    return this;
  }

  pod(name = 'flock-0'): Pod {
    return this.get<Pod>('Pod', name)!;
  }
}

describe('a new pod of a validator', () => {
  it.each([
    ['flock-0', { 'murmuration.dev/fleet': 'flock' }],
    ['solo', { 'murmuration.dev/network': 'default' }],
  ])('is spread over hosts and zones where there is room: %s', (name, matchLabels) => {
    const { metadata, spec } = new Cloud().run().pod(name);
    expect(metadata.labels).toMatchObject(matchLabels);
    expect(spec?.topologySpreadConstraints).toMatchObject([
      { topologyKey: 'kubernetes.io/hostname' },
      { topologyKey: ZONE, whenUnsatisfiable: 'ScheduleAnyway', labelSelector: { matchLabels } },
    ]);
  });

  it('is spread over hosts only, unless all nodes have a zone', () => {
    const [zoned, bare] = [{ [ZONE]: 'a' }, {}].map((labels) => ({ metadata: { name: 'n', labels } }) as Node);
    expect([[zoned!], [zoned!, bare!], []].map(allHaveZones)).toEqual([true, false, false]);
    const cloud = new Cloud();
    cloud.hasZones = false;
    expect(cloud.run().pod().spec?.topologySpreadConstraints).toHaveLength(1);
  });

  it('may be moved by the cluster autoscaler only if it has a disruption budget', () => {
    const cloud = new Cloud().run();
    expect(['flock-0', 'solo'].map((name) => cloud.pod(name).metadata.annotations?.[SAFE_TO_EVICT])).toEqual([
      'true',
      undefined,
    ]);
  });

  it('follows its template instead', () => {
    const topologySpreadConstraints = [{ maxSkew: 2, topologyKey: ZONE, whenUnsatisfiable: 'ScheduleAnyway' }];
    const template = { metadata: { annotations: { [SAFE_TO_EVICT]: 'false' } }, spec: { topologySpreadConstraints } };
    expect(new Cloud().run(template).pod()).toMatchObject(template);
  });
});

it('a pod without the hints is not replaced for them', () => {
  const world = new Cloud().run().nodeWorld('solo')!;
  const plain = buildPod(world.node, world.setting!);
  expect(podHashOf(plain)).toBe(podHashOf(world.pod!));
  expect(planNode({ ...world, pod: { ...world.pod!, spec: plain.spec! } })).toEqual([]);
});
