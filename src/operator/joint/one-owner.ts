import { type NetworkStatus, REASONS } from '../../api/index.ts';
import type { ChainFindings } from '../chain/status.ts';
import { trueCondition } from '../reconcile/conditions.ts';
import type { Refusal } from '../reconcile/refusal.ts';
import { addressesOf, seatProblem } from './seats.ts';
import { withReady } from './status.ts';
import type { SeatsWorld } from './world.ts';

/** The status of a Network without `owner`. It has a chain, and its seats are only there for buyers. */
export function oneOwnerStatus(world: SeatsWorld, chain: ChainFindings, [refusal]: readonly Refusal[]): NetworkStatus {
  const { network, seats } = world;
  const reachable = trueCondition('SeatsReady', REASONS.Reconciled, `All ${seats.length} seats have their keys.`);
  const seated = seats.length === 0 ? [] : [seatProblem(world) ?? reachable];
  const failed = refusal ?? [...chain.conditions.slice(0, 1), ...seated].find(({ status }) => status !== 'True');
  const endpoints = seats.flatMap((seat) => {
    const peerId = seat.node?.spec.network === network.metadata.name ? seat.node.status?.peerId : undefined;
    return peerId === undefined ? [] : (addressesOf(seat) ?? []).map((address) => `${address}/p2p/${peerId}`);
  });
  return {
    ...withReady(world, [...seated, ...chain.conditions], failed, 'The network uses the deployment in spec.chain.'),
    ...(chain.status && { chain: chain.status }),
    ...(endpoints.length > 0 && { endpoints }),
  };
}
