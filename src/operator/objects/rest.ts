/**
 * Validators that have no pod on purpose, and still count with their volumes. Pure. See ADR 129.
 *
 *     running -> stopped    `status.rest` appears
 *     stopped -> waking     it may have a pod again, and gets `status.rest.wokenAt`
 *     waking -> running     it is ready and reports, and `status.rest` disappears
 */
import {
  findCondition,
  LABELS,
  NODE_CONDITIONS,
  REASONS,
  resumeAdvice,
  type ValidatorNodeStatus,
} from '../../api/index.ts';
import { defined } from '../../lib/base/index.ts';
import { controllerOf } from '../../lib/kube/index.ts';
import type { ValidatorNode } from '../kinds.ts';
import { CORDONED_BY_FLEET } from '../labels.ts';
import { isAsleep, isSuspended, mustStop } from './stopped.ts';

/** Time that a new or woken validator has until its first report. */
export const STARTING_MS = 300_000;

export type Rest = NonNullable<ValidatorNodeStatus['rest']>;

/** Release 0.5.0 records no `status.rest`. For a validator that it has stopped, the condition PodReady tells the same. */
export function restOf(node: ValidatorNode): Rest | undefined {
  const pod = findCondition(node, NODE_CONDITIONS.PodReady);
  const earlier = pod?.reason === REASONS.ScaledToZero ? restFrom(node, pod.lastTransitionTime) : undefined;
  return node.status?.rest ?? earlier;
}

/** The rest of a validator whose pod has stopped at this time. */
export const restFrom = (node: ValidatorNode, time: string): Rest =>
  defined({ ranUntil: hasReported(node) ? time : undefined });

const hasReported = ({ status }: ValidatorNode): boolean => status?.backend !== undefined;

/** Whether its volume can have anything of a Model. */
export const hasRun = (node: ValidatorNode): boolean =>
  node.status?.rest === undefined ? hasReported(node) : node.status.rest.ranUntil !== undefined;

/** Whether its fleet sleeps or is suspended. One that is scaled to zero wants no validators, and an orphan has nobody to wake it. */
export const isResting = (node: ValidatorNode): boolean =>
  (isAsleep(node) || isSuspended(node)) && controllerOf(node) !== undefined;

/** Whether it is resting, or has not reported since it was stopped, however long ago it was woken. */
export const isAway = (node: ValidatorNode): boolean => (mustStop(node) ? isResting(node) : restOf(node) !== undefined);

/** Unix ms until which a validator that is away does not count as lost. */
export function dueAt(node: ValidatorNode): number {
  const wokenAt = mustStop(node) ? undefined : node.status?.rest?.wokenAt;
  return wokenAt === undefined ? Number.POSITIVE_INFINITY : Date.parse(wokenAt) + STARTING_MS;
}

/** Unix ms by which a new or woken validator should report; undefined once it has. */
export function startsUntil(node: ValidatorNode): number | undefined {
  const since = node.status?.rest?.wokenAt ?? (hasRun(node) ? undefined : node.metadata.creationTimestamp);
  return since === undefined ? undefined : Date.parse(since) + STARTING_MS;
}

/** Whether it is away, and not overdue. */
export const isAwaited = (node: ValidatorNode, now: number): boolean => isAway(node) && now < dueAt(node);

/** Whether it is about to report what its volume has: it was woken, or is deleted and has to hand that over. */
export const isReturning = (node: ValidatorNode, now: number): boolean =>
  isAwaited(node, now) &&
  restOf(node)?.ranUntil !== undefined &&
  (!mustStop(node) || node.metadata.deletionTimestamp !== undefined);

/** Whether it was deleted while it had no pod, and gets one more to hand its chunks over. */
export const runsToHandOver = (node: ValidatorNode): boolean =>
  node.metadata.deletionTimestamp !== undefined && node.status?.rest?.wokenAt !== undefined;

/** Whether a user or a scale-down wants its chunks elsewhere. Release 0.5.0 also cordons the validators that it only stops. */
export const isCordoned = (node: ValidatorNode): boolean =>
  node.spec.cordon && !(mustStop(node) && node.metadata.annotations?.[CORDONED_BY_FLEET] !== undefined);

/** The end of a message about a validator whose fleet is suspended, or that waits for this other fleet. */
export function resumeText({ metadata: { labels, namespace } }: ValidatorNode, fleet = labels?.[LABELS.fleet]): string {
  return `The fleet ${fleet} is suspended. ${resumeAdvice(`vf ${fleet}`, `-n ${namespace}`)}`;
}
