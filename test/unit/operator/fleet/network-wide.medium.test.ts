import fc from 'fast-check';
import { expect, it } from 'vitest';
import type { ValidatorNode } from '../../../../src/api/index.ts';
import type { KubeObject, Pod } from '../../../../src/lib/kube/index.ts';
import { disruptionsAllowed, keepsQuorumWithout, type Voter } from '../../../../src/operator/disruption/votes.ts';
import { isPodReady } from '../../../../src/operator/objects/pod.ts';
import { Cluster, fleetOf, NAMESPACE } from '../cluster.ts';
import { fleetPass, nodePass, nodes } from './passes.ts';

const FLEETS = ['flock', 'herd'] as const;

const step = fc.oneof(
  fc.record({ what: fc.constant('fleet' as const), which: fc.constantFrom(...FLEETS) }),
  fc.constant({ what: 'nodes' as const }),
  fc.record({ what: fc.constant('kubelet' as const), which: fc.nat({ max: 7 }) }),
  fc.record({
    what: fc.constant('image' as const),
    which: fc.constantFrom(...FLEETS),
    image: fc.constantFrom('a', 'b'),
  }),
);

/** A shard with complete copies on these validators. */
const shardOn = (holders: readonly string[]): KubeObject =>
  ({
    ...{
      apiVersion: 'murmuration.dev/v1alpha1',
      kind: 'ModelShard',
      metadata: { name: 'digits-0', namespace: NAMESPACE },
    },
    spec: { modelRef: { name: 'digits' }, index: 0, of: 1, replicas: 2 },
    status: {
      versionCid: 'bafy',
      chunks: 3,
      availableReplicas: 2,
      holders: holders.map((node) => ({ node, state: 'Verified', chunks: 3 })),
    },
  }) as KubeObject;

it('never stops more than a third of the voting weight or the last copy of a chunk, in two fleets that roll at once', () => {
  const scene = fc.record({
    sizes: fc.tuple(fc.integer({ min: 1, max: 4 }), fc.integer({ min: 1, max: 4 })),
    stakes: fc.tuple(fc.integer({ min: 1, max: 3 }), fc.integer({ min: 1, max: 3 })),
    steps: fc.array(step, { minLength: 10, maxLength: 50 }),
  });
  fc.assert(
    fc.property(scene, ({ sizes, stakes, steps }) => {
      const cluster = new Cluster();
      const specOf = (fleet: (typeof FLEETS)[number], image: string): KubeObject => {
        const at = FLEETS.indexOf(fleet);
        const template = { spec: { image, stake: { amount: stakes[at] } } };
        return fleetOf(fleet, { replicas: sizes[at], updateStrategy: { maxUnavailable: 4 }, template });
      };
      for (const fleet of FLEETS) {
        cluster.put(specOf(fleet, 'old'));
        for (let round = 0; round < 6; round++) {
          fleetPass(cluster, undefined, fleet);
          nodePass(cluster);
          for (const name of nodes(cluster)) cluster.kubelet(name);
          nodePass(cluster);
        }
      }
      const all = nodes(cluster);
      const holders = [all[0]!, all[all.length - 1]!];
      cluster.put(shardOn(holders));
      const isUp = (name: string): boolean => isPodReady(cluster.get<Pod>('Pod', name));
      expect(all.every(isUp)).toBe(true);
      for (const one of steps) {
        if (one.what === 'fleet') fleetPass(cluster, undefined, one.which);
        if (one.what === 'nodes') nodePass(cluster);
        if (one.what === 'kubelet') cluster.kubelet(all[one.which % all.length]!);
        if (one.what === 'image') cluster.put(specOf(one.which, one.image));
        const weight = (names: readonly string[]): number =>
          names.reduce((sum, name) => sum + cluster.get<ValidatorNode>('ValidatorNode', name)!.spec.stake.amount, 0);
        const down = all.filter((name) => !isUp(name));
        expect(weight(down) * 3 <= weight(all) || down.length === 1).toBe(true);
        expect(holders.some(isUp) || all.length === 1).toBe(true);
      }
    }),
    { numRuns: 60 },
  );
});

it('divides the disruptions of a network between the budgets of its fleets', () => {
  const voter = fc.record({
    fleet: fc.constantFrom('a', 'b', 'c'),
    weight: fc.integer({ min: 1, max: 5 }),
    online: fc.boolean(),
    onCordonedNode: fc.boolean(),
  });
  const limit = fc.integer({ min: 1, max: 4 });
  fc.assert(
    fc.property(fc.array(voter, { minLength: 1, maxLength: 12 }), fc.tuple(limit, limit, limit), (drawn, [a, b, c]) => {
      const voters: readonly Voter[] = drawn.map((one, at) => ({ ...one, name: `v${at}`, unschedulable: false }));
      const limits = new Map([
        ['a', a],
        ['b', b],
        ['c', c],
      ]);
      const weight = (some: readonly Voter[]): number => some.reduce((sum, one) => sum + one.weight, 0);
      // The heaviest ones go, as many as each budget allows.
      const evicted = [...limits.keys()].flatMap((fleet) => {
        const own = voters.filter((one) => one.fleet === fleet);
        const online = own.filter((one) => one.online).toSorted((x, y) => y.weight - x.weight);
        const more = disruptionsAllowed({ voters, limits }, fleet) - (own.length - online.length);
        return online.slice(0, Math.max(0, more));
      });
      const down = voters.filter(({ online }) => !online);
      const gone = weight([...down, ...evicted]);
      expect(evicted.length === 0 || gone * 3 <= weight(voters) || (down.length === 0 && evicted.length === 1)).toBe(
        true,
      );
      if (down.length === 0) expect(evicted.length).toBeGreaterThan(0);
    }),
    { numRuns: 500 },
  );
});

it('stops no validator while others have fallen silent whose votes are needed, but may stop a silent one', () => {
  const may = (...silent: readonly string[]): boolean => {
    const voter = { fleet: 'a', weight: 1, online: true, unschedulable: false, onCordonedNode: false };
    const voters = ['v0', 'v1', 'v2', 'v3'].map((name) => ({ ...voter, name, silent: silent.includes(name) }));
    return keepsQuorumWithout(voters, 'v0');
  };
  expect([may(), may('v0'), may('v1'), may('v0', 'v1', 'v2', 'v3')]).toEqual([true, true, false, false]);
});

it('stops no validator that the others need for the majority by their factors', () => {
  const voters = (offline: number): Voter[] =>
    [100, 100, 25, 25, 25, 25, 25].map((factor, at) => ({
      ...{ name: `v${at}`, fleet: 'flock', weight: 1, factor },
      ...{ online: at !== offline, unschedulable: false, onCordonedNode: false },
    }));
  expect(['v1', 'v2'].map((name) => keepsQuorumWithout(voters(0), name))).toEqual([false, true]);
  const allowed = (all: Voter[]) => disruptionsAllowed({ voters: all, limits: new Map([['flock', 3]]) }, 'flock');
  expect(allowed(voters(-1))).toBe(1);
  expect(allowed(voters(-1).map((voter) => ({ ...voter, factor: 25 })))).toBe(2);
});
