import { LABELS } from '../../api/index.ts';
import { PersistentVolumeClaim, Pod, Service } from '../../lib/kube/index.ts';
import { nameTaken, type Refusal } from '../reconcile/refusal.ts';
import { isKeptForOthers } from './kept/plan.ts';
import { isControlledBy, isFromPredecessor, isLabelled } from './ownership.ts';
import type { NodeWorld } from './world.ts';

/**
 * Whether the volume that the validator needs belongs to something else. A validator that has run with it keeps it: release 0.1.0
 * used any PersistentVolumeClaim of that name.
 */
export function isVolumeTaken({ node, volume, pod }: NodeWorld): boolean {
  if (volume === undefined || isLabelled(volume, node)) return false;
  const hasRun = node.status?.backend !== undefined || (pod !== undefined && isControlledBy(pod, node));
  return !hasRun;
}

/**
 * A foreign object with a name that this validator needs. Objects without the operator's labels are not in its
 * cache: `perform` finds them when it creates its own.
 */
export function takenName(world: NodeWorld): Refusal | undefined {
  const { node, volume, service, pod, charterTaken } = world;
  const { name } = node.metadata;
  if (charterTaken !== undefined) {
    return {
      reason: 'NameTaken',
      message:
        `ConfigMap ${charterTaken} exists but does not contain the charter of network ${node.spec.network}, so its validators ` +
        `cannot start. Rename or delete the ConfigMap, or choose another spec.network.`,
    };
  }
  if (volume !== undefined && isKeptForOthers(world)) {
    const network = volume.metadata.labels?.[LABELS.network];
    return {
      reason: 'NameTaken',
      message:
        `PersistentVolumeClaim ${volume.metadata.name} is kept for a validator of network ${network}, since it has last copies. ` +
        `Use another name, or give them up: kubectl delete pvc ${volume.metadata.name} -n ${node.metadata.namespace}`,
    };
  }
  if (volume !== undefined && isVolumeTaken(world)) {
    const claim = volume.metadata.name;
    const more = `To let the validator have it: kubectl label pvc ${claim} murmuration.dev/node=${name}`;
    return nameTaken(PersistentVolumeClaim.kind, claim, more);
  }
  for (const [kind, object] of [
    [Service, service],
    [Pod, pod],
  ] as const) {
    if (
      object === undefined ||
      isControlledBy(object, node) ||
      isFromPredecessor(object, node) ||
      isLabelled(object, node)
    )
      continue;
    return nameTaken(kind.kind, name);
  }
  return undefined;
}
