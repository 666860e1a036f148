/** What a validator's pod says about itself: its state, its keys and the time that it has to stop. */
import { ANNOTATIONS } from '../../api/index.ts';
import type { Node, Pod } from '../../lib/kube/index.ts';
import { PEER_ID, STAKE_KEY } from '../labels.ts';

/** Whether the pod is not being deleted. */
export const isPresent = ({ metadata }: Pod): boolean => metadata.deletionTimestamp === undefined;

/** Whether all containers of the pod are ready. */
export const isPodReady = (pod: Pod | undefined): boolean =>
  pod?.metadata.deletionTimestamp === undefined &&
  (pod?.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') ?? false);

/** Whether the scheduler has found no node for the pod. */
export const isUnschedulable = (pod: Pod | undefined): boolean =>
  pod?.status?.conditions?.some(({ type, status }) => type === 'PodScheduled' && status === 'False') ?? false;

/** Image of the pod's validator container. */
export const validatorImage = (pod: Pod | undefined): string | undefined =>
  pod?.spec?.containers.find(({ name }) => name === 'validator')?.image;

/** Whether all containers of a pod have terminated. The kubelet removes the object only after it has reported this. */
export const isPodTerminal = ({ status }: Pod): boolean => status?.phase === 'Succeeded' || status?.phase === 'Failed';

/** Whether the kubelet of a node has stopped reporting. */
export const isNodeUnreachable = (kubeNode: Node | undefined): boolean =>
  kubeNode?.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'Unknown') ?? false;

/** The public key that the pod's signer was started for; undefined for a pod of release 0.1.0. */
export const stakeKeyOf = (pod: Pod): string | undefined => pod.metadata.annotations?.[STAKE_KEY];

/** The peer id that the pod was started with; undefined for a pod of release 0.1.0. */
export const peerIdOf = (pod: Pod): string | undefined => pod.metadata.annotations?.[PEER_ID];

/** Hash of the plan that a pod was created from; undefined if the operator did not create it. */
export const podHashOf = (pod: Pod): string | undefined => pod.metadata.annotations?.[ANNOTATIONS.podHash];

/** The grace period in the spec of a pod. */
export const GRACE_SECONDS = 20;

/** By how much the grace period of a pod exceeds the default. */
export const extraGraceSeconds = ({ metadata, spec }: Pod): number =>
  Math.max(metadata.deletionGracePeriodSeconds ?? 0, spec?.terminationGracePeriodSeconds ?? 0, GRACE_SECONDS) -
  GRACE_SECONDS;

/** Whether a deleted pod may still be finishing completions. @param now unix ms */
export const isInLongGrace = (pod: Pod, now: number): boolean =>
  extraGraceSeconds(pod) > 0 && now < Date.parse(pod.metadata.deletionTimestamp ?? '');
