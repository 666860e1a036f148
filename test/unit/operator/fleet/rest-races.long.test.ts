import fc from 'fast-check';
import { expect, it } from 'vitest';
import { breaches } from '../../../fault/crash/invariants.ts';
import { type Loose, nodeOf } from '../cluster.ts';
import { happen, happening } from '../crash/happenings.ts';
import { RestingNetwork, SLEEP } from './resting-network.ts';

const changeFleet = (spec: object) => (network: RestingNetwork) => network.change('ValidatorFleet', 'flock', spec);

const ACTS = {
  suspend: changeFleet({ suspend: true }),
  resume: changeFleet({ suspend: false }),
  grow: changeFleet({ replicas: 3 }),
  shrink: changeFleet({ replicas: 2 }),
  add: (network: RestingNetwork) => network.node('robin') ?? network.cluster.put(nodeOf('robin')),
  /** One after the other, as users replace validators. */
  deleteKeeper({ cluster, keepers }: RestingNetwork) {
    const staying = ['flock-0', 'flock-1'].map((name) => cluster.get<Loose>('ValidatorNode', name));
    if (staying.every((node) => node && !node.metadata.deletionTimestamp && node.status?.backend))
      cluster.delete('ValidatorNode', keepers[0]!);
  },
};

it('the only copy survives changes at any moment of falling asleep and waking, with old caches and killed operators (invariant 4)', () => {
  const step = fc.record({
    act: fc.constantFrom(...(Object.keys(ACTS) as (keyof typeof ACTS)[]), 'deleteKeeper'),
    rounds: fc.nat({ max: 16 }),
    happenings: fc.array(happening, { maxLength: 40, size: 'max' }),
  });
  fc.assert(
    fc.property(fc.array(step, { minLength: 2, maxLength: 8 }), (steps) => {
      const network = RestingNetwork.of(SLEEP);
      for (const { act, rounds, happenings } of steps) {
        ACTS[act](network);
        for (const one of happenings) happen(network, one);
        for (let round = 0; round < rounds; round++) network.round();
      }
      ACTS.resume(network).run();
      expect([...network.flock.volumes.breaches, ...breaches(network.cluster.changes)]).toEqual([]);
      expect(network.nodes.filter((name) => network.node(name).metadata.deletionTimestamp)).toEqual([]);
      expect(network.pods.filter((name) => name !== 'robin')).toEqual([]);
    }),
    { numRuns: 200, endOnFailure: true },
  );
});
