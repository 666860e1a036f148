/** Computes the status of a pod from the states of its containers. */
import { timeText } from '../../json.ts';
import { type Condition, type ContainerStatus, isSidecar, type Pod, type PodStatus } from '../../pod.ts';

export interface PodView {
  readonly init: readonly ContainerStatus[];
  readonly main: readonly ContainerStatus[];
  readonly podIp: string | undefined;
  readonly hostIp: string;
  /** Whether the pod has ended for good. */
  readonly isOver: boolean;
  /** Wall clock, ms. */
  readonly now: number;
}

type Phase = NonNullable<PodStatus['phase']>;

const hasSucceeded = ({ state }: ContainerStatus): boolean => state.terminated?.exitCode === 0;

/** Whether an init container lets the next one start. */
const isPast = (status: ContainerStatus, sidecars: ReadonlySet<string>): boolean =>
  sidecars.has(status.name) ? status.started || status.state.terminated !== undefined : hasSucceeded(status);

function phaseOf({ init, main, isOver }: PodView, isInitialized: boolean): Phase {
  if (isOver)
    return [...init, ...main].every(
      ({ state }) => state.terminated === undefined || hasSucceeded({ state } as ContainerStatus),
    )
      ? 'Succeeded'
      : 'Failed';
  const ranBefore = ({ state, lastState }: ContainerStatus): boolean =>
    state.waiting === undefined || lastState.terminated !== undefined;
  return isInitialized && main.every(ranBefore) ? 'Running' : 'Pending';
}

const named = (statuses: readonly ContainerStatus[]): string => `[${statuses.map(({ name }) => name).join(' ')}]`;

export function statusOf(pod: Pod, view: PodView): PodStatus {
  const { init, main, podIp, hostIp, now } = view;
  const before = pod.status ?? {};
  const sidecars = new Set((pod.spec.initContainers ?? []).filter(isSidecar).map(({ name }) => name));
  const behind = init.filter((status) => !isPast(status, sidecars));
  const phase = phaseOf(view, behind.length === 0);
  const beside = init.filter(({ name }) => sidecars.has(name));
  const unready = [...beside, ...main].filter(({ ready }) => !ready);
  const isDone = phase === 'Succeeded';
  const notReady = isDone
    ? { reason: 'PodCompleted' }
    : { reason: 'ContainersNotReady', message: `containers with unready status: ${named(unready)}` };
  const areReady = unready.length === 0 && !view.isOver;
  const closed = (pod.spec.readinessGates ?? []).filter(
    ({ conditionType }) => before.conditions?.find(({ type }) => type === conditionType)?.status !== 'True',
  );
  const gates = {
    reason: 'ReadinessGatesNotReady',
    message: `the status of pod readiness gate "${closed[0]?.conditionType}" is not "True"`,
  };
  const conditions: readonly Condition[] = [
    verdict('PodReadyToStartContainers', podIp !== undefined && !view.isOver, {}),
    verdict('Initialized', behind.length === 0, {
      reason: 'ContainersNotInitialized',
      message: `containers with incomplete status: ${named(behind)}`,
    }),
    verdict('Ready', areReady && closed.length === 0, areReady ? gates : notReady),
    verdict('ContainersReady', areReady, notReady),
  ];
  return {
    ...before,
    phase,
    conditions: merged(before.conditions ?? [], conditions, now),
    hostIP: hostIp,
    hostIPs: [{ ip: hostIp }],
    ...(podIp === undefined ? {} : { podIP: podIp, podIPs: [{ ip: podIp }] }),
    startTime: before.startTime ?? timeText(now),
    ...(init.length === 0 ? {} : { initContainerStatuses: init }),
    containerStatuses: main,
  };
}

const verdict = (type: string, holds: boolean, otherwise: Pick<Condition, 'reason' | 'message'>): Condition => ({
  type,
  status: holds ? 'True' : 'False',
  ...(holds ? {} : otherwise),
});

/** Merges conditions: keeps those of other components, and keeps transition times of unchanged ones. */
export function merged(before: readonly Condition[], mine: readonly Condition[], now: number): readonly Condition[] {
  const timed = mine.map((condition) => {
    const known = before.find(({ type }) => type === condition.type);
    const lastTransitionTime = known?.status === condition.status ? known.lastTransitionTime : undefined;
    return { lastProbeTime: null, ...condition, lastTransitionTime: lastTransitionTime ?? timeText(now) };
  });
  const types = new Set(mine.map(({ type }) => type));
  return [...timed, ...before.filter(({ type }) => !types.has(type))];
}
