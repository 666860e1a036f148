/** What a new pod of a validator tells the scheduler and the autoscalers of nodes. Pure. */
import { LABELS } from '../../../api/index.ts';
import type { Node, Pod } from '../../../lib/kube/index.ts';
import type { ValidatorNode } from '../../kinds.ts';
import { ZONE } from '../../labels.ts';

/** Without it, the cluster autoscaler never removes the node of a pod that has an emptyDir, or a controller that it does not know. */
const SAFE_TO_EVICT = 'cluster-autoscaler.kubernetes.io/safe-to-evict';

/**
 * The scheduler gives no score for spreading to a node that lacks the label of any constraint. So where nodes have no zone, a constraint
 * for zones would switch off that for hosts.
 */
export const allHaveZones = (kubeNodes: readonly Node[]): boolean =>
  kubeNodes.length > 0 && kubeNodes.every(({ metadata }) => metadata.labels?.[ZONE] !== undefined);

/** The hints are no part of the pod's hash, so no pod is replaced for them. What the `podTemplate` says goes first. */
export function withPlacementHints(pod: Pod, node: ValidatorNode, hasZones = false): Pod {
  const { metadata, spec } = pod;
  if (spec === undefined) return pod;
  const fleet = node.metadata.labels?.[LABELS.fleet];
  // Only a fleet has a disruption budget.
  const annotations = { ...(fleet !== undefined && { [SAFE_TO_EVICT]: 'true' }), ...metadata.annotations };
  const annotated = { ...pod, metadata: { ...metadata, annotations } };
  if (!hasZones || node.spec.podTemplate?.spec?.topologySpreadConstraints !== undefined) return annotated;
  // Each fleet is spread by itself. Otherwise servers in two zones could push all voters into the third.
  const matchLabels = fleet === undefined ? { [LABELS.network]: node.spec.network } : { [LABELS.fleet]: fleet };
  const overZones = {
    maxSkew: 1,
    topologyKey: ZONE,
    whenUnsatisfiable: 'ScheduleAnyway',
    labelSelector: { matchLabels },
  };
  return {
    ...annotated,
    spec: { ...spec, topologySpreadConstraints: [...(spec.topologySpreadConstraints ?? []), overZones] },
  };
}
