/** How long the pod of a validator may take to stop. See ADR 75. */
import { type Existing, Pod } from '../../lib/kube/index.ts';
import type { ValidatorNode } from '../kinds.ts';
import { deletion } from '../reconcile/action.ts';
import { isPodReady } from './pod-state.ts';

/** In the spec of a pod. */
export const GRACE_SECONDS = 20;
const LONG_GRACE_SECONDS = 600;

/** Deletes a pod, and gives it the time to finish its completions. A grace period in the pod template is kept. */
export function gracefulDeletion(
  { node, hasLongRequests }: { readonly node: ValidatorNode; readonly hasLongRequests?: boolean },
  pod: Existing<Pod>,
): ReturnType<typeof deletion> {
  const isChosen = node.spec.podTemplate?.spec?.terminationGracePeriodSeconds !== undefined;
  return deletion(Pod, pod, hasLongRequests && isPodReady(pod) && !isChosen ? LONG_GRACE_SECONDS : undefined);
}

/** By how much the grace period of a pod exceeds the default. */
export const extraGraceSeconds = ({ metadata, spec }: Pod): number =>
  Math.max(metadata.deletionGracePeriodSeconds ?? 0, spec?.terminationGracePeriodSeconds ?? 0, GRACE_SECONDS) -
  GRACE_SECONDS;

/** Whether a deleted pod may still be finishing completions. @param now unix ms */
export const isInLongGrace = (pod: Pod, now: number): boolean =>
  extraGraceSeconds(pod) > 0 && now < Date.parse(pod.metadata.deletionTimestamp ?? '');
