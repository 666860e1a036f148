import { type NetworkStatus, REASONS, readyText } from '../../api/index.ts';
import type { ChainFindings } from '../chain/status.ts';
import { falseCondition, kstatusOf, trueCondition, updateConditions } from '../reconcile/conditions.ts';
import type { Refusal } from '../reconcile/refusal.ts';
import { addressesOf, seatProblem } from './seats.ts';
import type { SeatsWorld } from './world.ts';

/** The status of a Network without `owner`. It has a chain, and its seats are only there for buyers. */
export function oneOwnerStatus(world: SeatsWorld, chain: ChainFindings, [refusal]: readonly Refusal[]): NetworkStatus {
  const { network, seats, now } = world;
  const { generation } = network.metadata;
  const reachable = trueCondition('SeatsReady', REASONS.Reconciled, `All ${seats.length} seats have their keys.`);
  const seated = seats.length === 0 ? [] : [seatProblem(world) ?? reachable];
  const failed = refusal ?? [...chain.conditions.slice(0, 1), ...seated].find(({ status }) => status !== 'True');
  const ready =
    failed === undefined
      ? trueCondition('Ready', REASONS.Reconciled, 'The network uses the deployment in spec.chain.')
      : falseCondition('Ready', failed.reason, failed.message);
  const all = [ready, ...seated, ...chain.conditions, ...kstatusOf(ready)];
  const before = network.status?.conditions?.filter(({ type }) => all.some((one) => one.type === type));
  const endpoints = seats.flatMap((seat) => {
    const peerId = seat.node?.spec.network === network.metadata.name ? seat.node.status?.peerId : undefined;
    return peerId === undefined ? [] : (addressesOf(seat) ?? []).map((address) => `${address}/p2p/${peerId}`);
  });
  return {
    ...(generation === undefined ? {} : { observedGeneration: generation }),
    ready: readyText(ready),
    conditions: updateConditions(before, all, generation, now),
    ...(chain.status && { chain: chain.status }),
    ...(endpoints.length > 0 && { endpoints }),
  };
}
