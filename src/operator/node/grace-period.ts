/** How long the pod of a validator may take to stop. See ADR 75. */
import { type Existing, Pod } from '../../lib/kube/index.ts';
import type { ValidatorNode } from '../kinds.ts';
import { isPodReady } from '../objects/pod.ts';
import { deletion } from '../reconcile/action.ts';

const LONG_GRACE_SECONDS = 600;

/** Deletes a pod, and gives it the time to finish its completions. A grace period in the pod template is kept. */
export function gracefulDeletion(
  { node, hasLongRequests }: { readonly node: ValidatorNode; readonly hasLongRequests?: boolean },
  pod: Existing<Pod>,
): ReturnType<typeof deletion> {
  const isChosen = node.spec.podTemplate?.spec?.terminationGracePeriodSeconds !== undefined;
  return deletion(Pod, pod, hasLongRequests && isPodReady(pod) && !isChosen ? LONG_GRACE_SECONDS : undefined);
}
