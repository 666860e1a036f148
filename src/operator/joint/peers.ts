import type { ValidatorNodeStatus } from '../../api/index.ts';
import { MAX_SEATS } from '../../network/joint/index.ts';
import type { NodeWorld } from '../node/world.ts';
import { mustStop } from '../objects/stopped.ts';
import { isFresh } from '../reports/received-report.ts';

/** Adds the connected seats of other owners to the peers of a validator. Reports count them apart. */
export function withForeignPeers(status: ValidatorNodeStatus, world: NodeWorld): ValidatorNodeStatus {
  const { node, pod, received, now } = world;
  if (pod === undefined && mustStop(node)) return status;
  if (received === undefined) return { ...status, foreignPeers: node.status?.foreignPeers };
  const { peers, owners = [] } = received.report;
  const foreignPeers = owners.reduce((sum, { connected }) => sum + Math.min(connected, MAX_SEATS), 0);
  return foreignPeers > 0 && isFresh(received, now) ? { ...status, peers: peers + foreignPeers, foreignPeers } : status;
}
