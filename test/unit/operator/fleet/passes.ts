import type { ValidatorNode } from '../../../../src/api/index.ts';
import type { Pod } from '../../../../src/lib/kube/index.ts';
import { planFleet } from '../../../../src/operator/fleet/plan.ts';
import { isRecorded } from '../../../../src/operator/fleet/upgrade/rollout.ts';
import { planNode } from '../../../../src/operator/node/plan.ts';
import type { Cluster } from '../cluster.ts';

/** Names of all validators. */
export const nodes = (cluster: Cluster): readonly string[] =>
  cluster
    .list<ValidatorNode>('ValidatorNode')
    .map(({ metadata }) => metadata.name)
    .sort();

/** A pass of the node controller for every validator. */
export function nodePass(cluster: Cluster): number {
  let planned = 0;
  for (const name of nodes(cluster)) {
    const world = cluster.nodeWorld(name);
    if (world === undefined) continue;
    const actions = planNode(world);
    planned += actions.length;
    for (const action of actions) cluster.perform(action, () => cluster.writeNodeStatus(name));
    cluster.writeNodeStatus(name);
  }
  return planned;
}

/** A pass of the fleet controller. @param keep which of its actions are done */
export function fleetPass(cluster: Cluster, keep: (index: number) => boolean = () => true, fleet = 'flock'): number {
  if (!isRecorded(cluster.fleetWorld(fleet))) cluster.writeFleetStatus(fleet);
  const actions = planFleet(cluster.fleetWorld(fleet));
  for (const [index, action] of actions.entries()) if (keep(index)) cluster.perform(action);
  cluster.writeFleetStatus(fleet);
  return actions.length;
}

/** Passes until nothing is planned any more. */
export function settle(cluster: Cluster): void {
  for (let round = 0; round < 300; round++) {
    const planned = fleetPass(cluster) + nodePass(cluster);
    for (const name of nodes(cluster)) cluster.kubelet(name);
    const after = nodePass(cluster);
    if (planned === 0 && after === 0 && fleetPass(cluster) === 0) return;
  }
  throw new Error('the plan does not converge');
}

/** Number of running pods. */
export const up = (cluster: Cluster): number =>
  cluster
    .list<Pod>('Pod')
    .filter(
      ({ metadata, status }) =>
        metadata.deletionTimestamp === undefined && status?.conditions?.some(({ status: is }) => is === 'True'),
    ).length;
