import { REASONS } from '../../api/index.ts';
import type { Node, Pod } from '../../lib/kube/index.ts';
import { isNodeUnreachable, isPodReady } from '../objects/pod.ts';
import { admissionText } from '../queue/groups.ts';
import { awaitsAdmission } from '../queue/queued-pod.ts';
import { type DesiredCondition, falseCondition, trueCondition, unknownCondition } from '../reconcile/conditions.ts';
import { lacksGpu } from './gpu.ts';

type ContainerStatus = NonNullable<NonNullable<Pod['status']>['containerStatuses']>[number];

const IMAGE_REASONS: ReadonlySet<string> = new Set([
  'ErrImagePull',
  'ImagePullBackOff',
  'InvalidImageName',
  'ErrImageNeverPull',
  'ImageInspectError',
  'RegistryUnavailable',
]);
/** The kubelet cannot create the container: a key of a Secret is missing, or a mount is wrong. */
const CONFIG_REASONS: ReadonlySet<string> = new Set([
  'CreateContainerConfigError',
  'CreateContainerError',
  'RunContainerError',
]);

/**
 * Condition PodReady. The reasons why containers wait are those of the kubelet: pkg/kubelet/images/types.go and
 * container/sync_result.go.
 * @param kubeNode the Node that the pod runs on
 * @param lastNode where the validator ran before, if that is known
 */
export function podCondition(pod: Pod | undefined, kubeNode: Node | undefined, lastNode?: string): DesiredCondition {
  if (pod === undefined) return falseCondition('PodReady', REASONS.Pending, 'The pod has not been created yet.');
  const node = pod.spec?.nodeName ?? '(not scheduled yet)';
  if (isNodeUnreachable(kubeNode)) {
    return falseCondition(
      'PodReady',
      REASONS.NodeLost,
      `Node ${node} does not respond. The pod may still be running, and two pods must never sign with the same key, so it is ` +
        `not replaced yet. Repair the node or delete its Node object. If you are sure that it is off: ` +
        `kubectl annotate vn ${pod.metadata.name} murmuration.dev/pod-is-gone=${pod.metadata.uid ?? ''}`,
    );
  }
  if (pod.metadata.deletionTimestamp !== undefined)
    return falseCondition('PodReady', REASONS.InProgress, `The pod is stopping.${finalizerText(pod)}`);
  const failed = containerCondition(pod);
  if (failed !== undefined) return failed;
  if (isPodReady(pod)) return trueCondition('PodReady', REASONS.Reconciled, `The pod is running on node ${node}.`);
  return waitingCondition(pod, node, lastNode);
}

/** Names what keeps a deleted pod, since its successor waits for it. */
export function finalizerText({ metadata: { finalizers = [] } }: Pod): string {
  return finalizers.length === 0 ? '' : ` It stays until its finalizer ${finalizers.join(' and ')} is removed.`;
}

const containersOf = ({ status }: Pod): readonly ContainerStatus[] => [
  ...(status?.initContainerStatuses ?? []),
  ...(status?.containerStatuses ?? []),
];

/** Whether a container waits for an image that cannot be pulled. */
export const isImageMissing = (pod: Pod): boolean =>
  containersOf(pod).some(({ state }) => IMAGE_REASONS.has(state?.waiting?.reason ?? ''));

/** The kubelet ignores pull secrets that do not exist, so this is where users learn where they are expected. */
function pullSecretsOf({ metadata, spec }: Pod): string {
  const names = (spec?.imagePullSecrets ?? []).flatMap(({ name }) => name ?? []);
  if (names.length === 0) return '';
  return ` If the registry needs credentials, check that namespace ${metadata.namespace} has the pull secret ${names.join(' or ')}.`;
}

/** Where the spec has the image and the resources of a container. */
const fieldsOf = ({ name }: ContainerStatus): string => (name === 'vllm' ? 'vllm.' : '');

function containerCondition(pod: Pod): DesiredCondition | undefined {
  for (const status of containersOf(pod)) {
    const { waiting } = status.state ?? {};
    const reason = waiting?.reason ?? '';
    if (IMAGE_REASONS.has(reason)) {
      return falseCondition(
        'PodReady',
        REASONS.ImagePullFailed,
        `Image ${status.image} cannot be pulled (${reason}${detail(waiting?.message)}). ` +
          `Correct spec.${fieldsOf(status)}image or spec.imagePullSecrets, or load the image onto the node.${pullSecretsOf(pod)}`,
      );
    }
    if (CONFIG_REASONS.has(reason)) {
      return falseCondition(
        'PodReady',
        REASONS.Pending,
        `Container ${status.name} cannot be created${detail(waiting?.message)}. Create the missing object, or correct spec.podTemplate.`,
      );
    }
    if (reason === 'CrashLoopBackOff') return crashed(status, pod.metadata.name);
  }
  return undefined;
}

function crashed(status: ContainerStatus, pod: string): DesiredCondition {
  const last = status.lastState?.terminated;
  if (last?.reason === 'OOMKilled') {
    return falseCondition(
      'PodReady',
      REASONS.OutOfMemory,
      `Container ${status.name} used more memory than its limit. Raise ${fieldsOf(status)}resources.requests.memory and ${fieldsOf(status)}resources.limits.memory.`,
    );
  }
  const times = status.restartCount === 1 ? 'once' : `${status.restartCount} times`;
  return falseCondition(
    'PodReady',
    REASONS.CrashLooping,
    `Container ${status.name} has crashed ${times}, last with exit code ${last?.exitCode ?? '?'}` +
      `${detail(last?.message)}. See kubectl logs ${pod} --previous -c ${status.name}.`,
  );
}

/** Names the scheduling gates that hold a pod back; undefined if it has none. */
export function whyGated(pod: Pod): string | undefined {
  const { metadata, spec } = pod;
  const gates = (spec?.schedulingGates ?? []).map(({ name }) => name);
  if (gates.length === 0) return undefined;
  const until = awaitsAdmission(pod)
    ? admissionText(pod)
    : 'It starts when the controller that has set a gate removes it.';
  return `Pod ${metadata.name} waits behind the scheduling gate ${gates.join(' and ')}. ${until}`;
}

/** How the scheduler says, in its various releases, that a volume cannot be used on a node. */
const VOLUME_ELSEWHERE =
  /volume node affinity conflict|PersistentVolume's node affinity|no available volume zone|plugin\(s\) \[VolumeBinding/;

/**
 * What to do for a pod that cannot be scheduled. The scheduler counts the nodes by the first reason against each, as in
 * "1 node(s) were unschedulable, 2 node(s) didn't match PersistentVolume's node affinity".
 * @param forRoom what helps if the pod can run anywhere, and no node has room for it
 * @param lastNode where its volume was last used
 */
export function schedulingFix(message: string, forRoom: string, lastNode?: string): string {
  const uncordon = `kubectl uncordon ${lastNode ?? 'NODE'}`;
  const cordoned = / (\d+) node\(s\) were unschedulable/.exec(message)?.[1];
  if (VOLUME_ELSEWHERE.test(message)) {
    const node = lastNode === undefined ? 'the node that kubectl describe pv names' : `node ${lastNode}`;
    const tied = `Its volume ties it to ${node}, or to its zone, so nodes elsewhere do not help.`;
    return cordoned === undefined
      ? `${tied} Bring that node back, or make room on it.`
      : `${tied} Uncordon that node: ${uncordon}`;
  }
  if (cordoned === undefined) return forRoom;
  return message.startsWith(`0/${cordoned} `)
    ? `Every node is cordoned. Uncordon one that can use its volume: ${uncordon}`
    : `A node is cordoned. If it is the one with its volume, run ${uncordon}. Otherwise: ${forRoom}`;
}

function waitingCondition(pod: Pod, node: string, lastNode: string | undefined): DesiredCondition {
  const gated = whyGated(pod);
  if (gated !== undefined) return falseCondition('PodReady', REASONS.SchedulingGated, gated);
  const scheduled = pod.status?.conditions?.find(({ type }) => type === 'PodScheduled');
  if (scheduled?.status === 'False') {
    const message = scheduled.message ?? 'no message';
    if (lacksGpu(message)) {
      return falseCondition(
        'PodReady',
        REASONS.NoGpuFree,
        `No node has a free GPU: ${message} ${schedulingFix(message, 'Add one, or remove spec.resources.gpu to train on the CPU.', lastNode)}`,
      );
    }
    if (/unbound immediate PersistentVolumeClaims|persistentvolumeclaim/i.test(message)) {
      return falseCondition(
        'PodReady',
        REASONS.VolumePending,
        `The volume is not available yet: ${message} Create the claim or storage class that is missing: see kubectl describe pvc`,
      );
    }
    return falseCondition(
      'PodReady',
      REASONS.Unschedulable,
      `The pod cannot be scheduled: ${message} ${schedulingFix(message, 'Add a node, or correct spec.resources or spec.podTemplate.', lastNode)}`,
    );
  }
  if (pod.status?.phase === 'Running') {
    return falseCondition('PodReady', REASONS.PodNotReady, `The pod is running on node ${node}, but is not ready yet.`);
  }
  const claims = pod.spec?.resourceClaims ?? [];
  if (scheduled === undefined && claims.length > 0) {
    // The scheduler does not look at the pod before they exist, and says nothing about it.
    return unknownCondition(
      'PodReady',
      REASONS.Pending,
      `The pod is waiting for its ResourceClaims (${claims.map(({ name }) => name).join(', ')}). If this lasts, create the ` +
        'ResourceClaim or ResourceClaimTemplate that spec.resources.gpu.resourceClaims names.',
    );
  }
  return unknownCondition('PodReady', REASONS.Pending, `The pod is starting on node ${node}.`);
}

const detail = (message: string | undefined): string =>
  message === undefined || message === '' ? '' : `: ${message.trim().slice(0, 300)}`;
