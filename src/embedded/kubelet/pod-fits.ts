/** Checks whether a pod fits on the node, with the messages of the Kubernetes scheduler. */
import { parseQuantity } from '../../lib/base/index.ts';
import type { KubeObject } from '../json.ts';
import { isSidecar, type NodeSelectorTerm, type Pod, type ResourceList } from '../pod.ts';

export interface KubeNode extends KubeObject {
  readonly spec?: {
    readonly unschedulable?: boolean;
    readonly taints?: readonly { readonly key: string; readonly value?: string; readonly effect: string }[];
  };
  readonly status?: { readonly allocatable?: ResourceList };
}

export interface NodeInfo {
  readonly node: KubeNode;
  /** Pods that run on the node. */
  readonly pods: readonly Pod[];
  /** Phase of a claim, `Terminating` while it is being deleted, and undefined if it does not exist. */
  readonly claimPhase: (name: string) => string | undefined;
}

/** Resource requests of a pod: the sum of its containers, or the largest init container if that is more. */
function requestsOf({ spec }: Pod): ReadonlyMap<string, number> {
  const sum = new Map<string, number>();
  const { initContainers = [], containers } = spec;
  const requested = ({ resources = {} }: (typeof containers)[number]): readonly (readonly [string, number])[] =>
    Object.entries({ ...resources.limits, ...resources.requests }).map(([name, amount]) => [
      name,
      parseQuantity(amount),
    ]);
  for (const container of [...containers, ...initContainers.filter(isSidecar)]) {
    for (const [name, amount] of requested(container)) sum.set(name, (sum.get(name) ?? 0) + amount);
  }
  for (const container of initContainers.filter((one) => !isSidecar(one))) {
    for (const [name, amount] of requested(container)) sum.set(name, Math.max(sum.get(name) ?? 0, amount));
  }
  return sum;
}

/** The message for the condition PodScheduled if the pod does not fit, else undefined. */
export function unschedulableReason(pod: Pod, { node, pods, claimPhase }: NodeInfo): string | undefined {
  const { volumes = [], resourceClaims = [] } = pod.spec;
  const all = (why: string): string => `0/1 nodes are available: ${why}.`;
  const none = 'preemption: 0/1 nodes are available: 1 Preemption is not helpful for scheduling.';
  for (const { persistentVolumeClaim: claim } of volumes) {
    if (claim === undefined) continue;
    const phase = claimPhase(claim.claimName);
    if (phase === undefined) return `${all(`persistentvolumeclaim "${claim.claimName}" not found`)} ${none}`;
    if (phase === 'Terminating') return `${all(`persistentvolumeclaim "${claim.claimName}" is being deleted`)} ${none}`;
    if (phase !== 'Bound') return `${all('pod has unbound immediate PersistentVolumeClaims')} ${none}`;
  }
  const [device] = resourceClaims;
  if (device !== undefined) {
    return `${all(`resourceclaim "${device.resourceClaimName ?? device.name}" not found`)} ${none}`;
  }
  const why = filterNode(pod, node);
  if (why !== undefined) return `${all(`1 ${why}`)} ${none}`;
  const short = insufficientResources(pod, node, pods);
  if (short.length === 0) return undefined;
  return `${all(short.map((name) => `1 Insufficient ${name}`).join(', '))} preemption: 0/1 nodes are available: 1 No preemption victims found for incoming pod.`;
}

function filterNode(
  { spec }: Pod,
  { metadata, spec: { unschedulable, taints = [] } = {} }: KubeNode,
): string | undefined {
  const { nodeSelector = {}, affinity, tolerations = [] } = spec;
  if (unschedulable === true) return 'node(s) were unschedulable';
  const taint = taints.find(
    ({ key, value = '', effect }) =>
      effect !== 'PreferNoSchedule' &&
      !tolerations.some(
        (one) =>
          (one.effect === undefined || one.effect === '' || one.effect === effect) &&
          (one.key === undefined || one.key === '' || one.key === key) &&
          (one.operator === 'Exists' || (one.value ?? '') === value),
      ),
  );
  if (taint !== undefined) return `node(s) had untolerated taint {${taint.key}: ${taint.value ?? ''}}`;
  const labels = metadata.labels ?? {};
  const terms = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms;
  const matchesSelector = Object.entries(nodeSelector).every(([key, value]) => labels[key] === value);
  const matchesAffinity = terms === undefined || terms.some((term) => matchesTerm(term, labels, metadata.name));
  return matchesSelector && matchesAffinity ? undefined : "node(s) didn't match Pod's node affinity/selector";
}

function matchesTerm(
  { matchExpressions = [], matchFields = [] }: NodeSelectorTerm,
  labels: Readonly<Record<string, string>>,
  name: string,
): boolean {
  const holds = (actual: string | undefined, operator: string, values: readonly string[]): boolean => {
    if (operator === 'Exists') return actual !== undefined;
    if (operator === 'DoesNotExist') return actual === undefined;
    if (operator === 'NotIn') return actual === undefined || !values.includes(actual);
    if (actual === undefined) return false;
    if (operator === 'Gt') return Number(actual) > Number(values[0]);
    if (operator === 'Lt') return Number(actual) < Number(values[0]);
    return values.includes(actual);
  };
  return (
    matchExpressions.length + matchFields.length > 0 &&
    matchExpressions.every(({ key, operator, values = [] }) => holds(labels[key], operator, values)) &&
    matchFields.every(({ operator, values = [] }) => holds(name, operator, values))
  );
}

function insufficientResources(pod: Pod, { status }: KubeNode, pods: readonly Pod[]): readonly string[] {
  const others = pods.map(requestsOf);
  return [...requestsOf(pod)]
    .filter(([name, amount]) => {
      const used = others.reduce((sum, one) => sum + (one.get(name) ?? 0), 0);
      return amount > 0 && used + amount > parseQuantity(status?.allocatable?.[name] ?? 0);
    })
    .map(([name]) => name)
    .sort();
}
