/** How a training pod has ended, and when its successor is due. The pod itself says so, so the backoff outlasts the operator. Pure. */
import { backoffMs } from '../../lib/base/index.ts';
import { keyOf, Pod } from '../../lib/kube/index.ts';
import { isPodTerminal } from '../objects/pod.ts';
import type { Action } from '../reconcile/action.ts';

/** Annotation on a training pod: how many of its predecessors have ended in a row. */
export const FAILURES = 'murmuration.dev/earlier-failures';

/** Annotation on a training pod whose deadline is that of {@link planSidecarStop}, and not one of its template. */
const CODE_ENDED = 'murmuration.dev/code-ended';

export const earlierFailures = ({ metadata }: Pod): number => Number(metadata.annotations?.[FAILURES]) || 0;

/** Even the first pod stays this long, so that its log can be read. The time doubles with each further one. */
const BASE_BACKOFF_MS = 10_000;
const MAX_BACKOFF_MS = 300_000;
/** A container that has run this long has worked, so its failure does not count with earlier ones. */
const BACKOFF_RESET_MS = 600_000;

export interface EndedPod {
  /** Number of pods in a row that have ended, with this one. */
  readonly failures: number;
  /** When its successor is due. Unix ms. */
  readonly replaceAt: number;
  /** The container that has ended the pod. Absent if none has run. */
  readonly exit?: { readonly container: string; readonly code: number; readonly isOutOfMemory: boolean };
  /** Why the kubelet has stopped the pod, for example to evict it. */
  readonly stopMessage: string | undefined;
}

/** Undefined while the pod has not ended. It ends with its code, although a sidecar may keep it in the phase Running. */
export function endOf(pod: Pod): EndedPod | undefined {
  const { initContainerStatuses = [], containerStatuses = [], message } = pod.status ?? {};
  const exits = [...initContainerStatuses, ...containerStatuses].flatMap(({ name, state }) =>
    state?.terminated === undefined ? [] : [{ ...state.terminated, name }],
  );
  const code = exits.find(({ name }) => name === 'code');
  if (code === undefined && !isPodTerminal(pod)) return undefined;
  // Init containers start in order. Those with an error before the last are sidecars, which were stopped because of it.
  const last = code ?? exits.findLast(({ exitCode }) => exitCode !== 0) ?? exits.at(-1);
  const createdAt = timeOf(pod.metadata.creationTimestamp) ?? 0;
  const endedAt = timeOf(last?.finishedAt) ?? createdAt;
  const hasWorked = endedAt - (timeOf(last?.startedAt) ?? endedAt) >= BACKOFF_RESET_MS;
  const earlier = hasWorked ? 0 : earlierFailures(pod);
  return {
    failures: earlier + 1,
    replaceAt: endedAt + backoffMs(earlier, BASE_BACKOFF_MS, MAX_BACKOFF_MS),
    stopMessage: hasOwnDeadline(pod) && message?.includes('deadline') ? undefined : message,
    ...(last && { exit: { container: last.name, code: last.exitCode, isOutOfMemory: last.reason === 'OOMKilled' } }),
  };
}

export function hasCodeSucceeded(pod: Pod): boolean {
  const exit = endOf(pod)?.exit;
  return exit?.container === 'code' && exit.code === 0;
}

const hasOwnDeadline = ({ metadata }: Pod): boolean => metadata.annotations?.[CODE_ENDED] !== undefined;

/**
 * Sidecars that outlive the code hold its GPU. A deadline that has passed makes the kubelet stop them. Unlike a deletion, it keeps the
 * log of the code and the number of failures.
 */
export function planSidecarStop(pod: Pod): readonly Action[] {
  if (isPodTerminal(pod) || hasOwnDeadline(pod) || endOf(pod) === undefined) return [];
  const metadata = { resourceVersion: pod.metadata.resourceVersion, annotations: { [CODE_ENDED]: 'true' } };
  return [{ do: 'patch', kind: Pod, key: keyOf(pod), patch: { metadata, spec: { activeDeadlineSeconds: 1 } } }];
}

/** A container that could not be started has the time zero, or none. */
const timeOf = (time: unknown): number | undefined => Date.parse(String(time)) || undefined;
