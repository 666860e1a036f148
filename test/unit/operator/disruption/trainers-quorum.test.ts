import { expect, it } from 'vitest';
import type { KubeObject } from '../../../../src/lib/kube/index.ts';
import { disruptionGuard } from '../../../../src/operator/disruption/disruption-guard.ts';
import { Cluster, fleetOf, NAMESPACE } from '../cluster.ts';
import { settle } from '../fleet/passes.ts';

it('stops only one of three selected trainers, although the network could spare more', () => {
  const cluster = new Cluster();
  const spec = {
    data: { source: { builtin: 'digits' } },
    learning: { validatorSelector: { 'murmuration.dev/fleet': 'flock' } },
  };
  cluster.put({
    apiVersion: 'murmuration.dev/v1alpha1',
    kind: 'Model',
    metadata: { name: 'digits', namespace: NAMESPACE },
    spec,
  } as KubeObject);
  cluster.put(fleetOf('flock', { replicas: 3 }));
  settle(cluster);
  const world = cluster.fleetWorld('flock');
  const { voters, limits } = world.electorate();
  const others = voters.map((voter) => ({ ...voter, name: `other-${voter.name}` }));
  const guard = disruptionGuard({ ...world, electorate: () => ({ voters: [...voters, ...others], limits }) });
  expect(guard('flock-0')).toBeUndefined();
  expect(guard('flock-1')).toBe('without flock-1, the trainers of Model digits would have no quorum');
});
