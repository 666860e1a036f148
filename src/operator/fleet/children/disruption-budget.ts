import { LABELS } from '../../../api/index.ts';
import { ownerReference, type PodDisruptionBudget } from '../../../lib/kube/index.ts';
import type { ValidatorFleet } from '../../kinds.ts';
import { managed } from '../../labels.ts';

/**
 * How many validators of the fleet must stay up while nodes are drained. It is a number and not a percentage, since Kubernetes
 * cannot find out how many pods the owners of these pods want.
 */
export function buildDisruptionBudget(fleet: ValidatorFleet, minAvailable: number): PodDisruptionBudget {
  const { name, namespace } = fleet.metadata;
  return {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: {
      name,
      ...(namespace === undefined ? {} : { namespace }),
      labels: { ...managed, [LABELS.fleet]: name },
      ownerReferences: [ownerReference(fleet)],
    },
    spec: {
      minAvailable,
      selector: { matchLabels: { [LABELS.fleet]: name } },
      // Evicting a pod that does not work makes nothing worse, and its volume stays.
      unhealthyPodEvictionPolicy: 'AlwaysAllow',
    },
  } as PodDisruptionBudget;
}
