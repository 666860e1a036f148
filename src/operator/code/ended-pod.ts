/** How a training pod has ended, and when its successor is due. The pod itself says so, so the backoff outlasts the operator. Pure. */
import { backoffMs } from '../../lib/base/index.ts';
import type { Pod } from '../../lib/kube/index.ts';
import { isPodTerminal } from '../objects/pod.ts';

/** Annotation on a training pod: how many of its predecessors have ended in a row. */
export const FAILURES = 'murmuration.dev/earlier-failures';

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
}

/** Undefined while the pod has not ended. */
export function endOf(pod: Pod): EndedPod | undefined {
  if (!isPodTerminal(pod)) return undefined;
  const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  const exits = [...initContainerStatuses, ...containerStatuses].flatMap(({ name, state }) =>
    state?.terminated === undefined ? [] : [{ ...state.terminated, name }],
  );
  const last = exits.find(({ exitCode }) => exitCode !== 0) ?? exits.at(-1);
  const createdAt = timeOf(pod.metadata.creationTimestamp) ?? 0;
  const endedAt = timeOf(last?.finishedAt) ?? createdAt;
  const hasWorked = endedAt - (timeOf(last?.startedAt) ?? endedAt) >= BACKOFF_RESET_MS;
  const earlier = hasWorked ? 0 : earlierFailures(pod);
  return {
    failures: earlier + 1,
    replaceAt: endedAt + backoffMs(earlier, BASE_BACKOFF_MS, MAX_BACKOFF_MS),
    ...(last && { exit: { container: last.name, code: last.exitCode, isOutOfMemory: last.reason === 'OOMKilled' } }),
  };
}

/** A container that could not be started has the time zero, or none. */
const timeOf = (time: unknown): number | undefined => Date.parse(String(time)) || undefined;
