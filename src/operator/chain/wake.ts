import { type Caches, keyOf, keyText, type ObjectKey } from '../../kube/index.ts';
import { ValidatorNode } from '../kinds.ts';
import { networkKey } from '../network/network-key.ts';
import type { ValidatorReports } from '../network/validator-reports.ts';

/** Reconciles a Network after its follower has seen a change, and after news also its charter and its validators. */
export function wakeForChain(caches: Caches, reports: ValidatorReports, key: ObjectKey, isNews: boolean): void {
  reports.joint.wake(key);
  if (!isNews) return;
  reports.networks.wake(networkKey(key.namespace, key.name));
  for (const node of caches.of(ValidatorNode).byIndex('network', keyText(key))) reports.nodes.wake(keyOf(node));
}
