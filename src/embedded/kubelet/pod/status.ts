/** Computes the status of a pod from the states of its containers. */
import { timeText } from '../../json.ts';
import { type Condition, type ContainerStatus, isSidecar, isTrue, type Pod, type PodStatus } from '../../pod.ts';

export interface PodView {
  readonly init: readonly ContainerStatus[];
  readonly main: readonly ContainerStatus[];
  readonly podIp: string | undefined;
  readonly hostIp: string;
  /** Whether the pod has terminated and will not restart. */
  readonly isTerminal: boolean;
  /** Wall clock, ms. */
  readonly now: number;
}

type Phase = NonNullable<PodStatus['phase']>;

const hasSucceeded = ({ state }: ContainerStatus): boolean => state.terminated?.exitCode === 0;

/** Whether an init container lets the next one start. */
const isInitDone = (status: ContainerStatus, sidecars: ReadonlySet<string>): boolean =>
  sidecars.has(status.name) ? status.started || status.state.terminated !== undefined : hasSucceeded(status);

function phaseOf({ init, main, isTerminal }: PodView, isInitialized: boolean): Phase {
  const hasFailed = (status: ContainerStatus): boolean =>
    status.state.terminated !== undefined && !hasSucceeded(status);
  if (isTerminal) return [...init, ...main].some(hasFailed) ? 'Failed' : 'Succeeded';
  const ranBefore = ({ state, lastState }: ContainerStatus): boolean =>
    state.waiting === undefined || lastState.terminated !== undefined;
  return isInitialized && main.every(ranBefore) ? 'Running' : 'Pending';
}

const named = (statuses: readonly ContainerStatus[]): string => `[${statuses.map(({ name }) => name).join(' ')}]`;

export function statusOf(pod: Pod, view: PodView): PodStatus {
  const { init, main, podIp, hostIp, now } = view;
  const before = pod.status ?? {};
  const sidecars = new Set((pod.spec.initContainers ?? []).filter(isSidecar).map(({ name }) => name));
  const incomplete = init.filter((status) => !isInitDone(status, sidecars));
  const phase = phaseOf(view, incomplete.length === 0);
  const sidecarStatuses = init.filter(({ name }) => sidecars.has(name));
  const unready = [...sidecarStatuses, ...main].filter(({ ready }) => !ready);
  const isDone = phase === 'Succeeded';
  const notReady = isDone
    ? { reason: 'PodCompleted' }
    : { reason: 'ContainersNotReady', message: `containers with unready status: ${named(unready)}` };
  const areReady = unready.length === 0 && !view.isTerminal;
  const failingGates = (pod.spec.readinessGates ?? []).filter(
    ({ conditionType }) => !isTrue(before.conditions, conditionType),
  );
  const gates = {
    reason: 'ReadinessGatesNotReady',
    message: `the status of pod readiness gate "${failingGates[0]?.conditionType}" is not "True"`,
  };
  const conditions: readonly Condition[] = [
    conditionOf('PodReadyToStartContainers', podIp !== undefined && !view.isTerminal, {}),
    conditionOf('Initialized', incomplete.length === 0, {
      reason: 'ContainersNotInitialized',
      message: `containers with incomplete status: ${named(incomplete)}`,
    }),
    conditionOf('Ready', areReady && failingGates.length === 0, areReady ? gates : notReady),
    conditionOf('ContainersReady', areReady, notReady),
  ];
  return {
    ...before,
    phase,
    conditions: mergeConditions(before.conditions ?? [], conditions, now),
    hostIP: hostIp,
    hostIPs: [{ ip: hostIp }],
    ...(podIp === undefined ? {} : { podIP: podIp, podIPs: [{ ip: podIp }] }),
    startTime: before.startTime ?? timeText(now),
    ...(init.length === 0 ? {} : { initContainerStatuses: init }),
    containerStatuses: main,
  };
}

const conditionOf = (type: string, holds: boolean, otherwise: Pick<Condition, 'reason' | 'message'>): Condition => ({
  type,
  status: holds ? 'True' : 'False',
  ...(holds ? {} : otherwise),
});

/** Merges conditions: keeps those of other components, and keeps transition times of unchanged ones. */
export function mergeConditions(
  before: readonly Condition[],
  mine: readonly Condition[],
  now: number,
): readonly Condition[] {
  const timed = mine.map((condition) => {
    const known = before.find(({ type }) => type === condition.type);
    const lastTransitionTime = known?.status === condition.status ? known.lastTransitionTime : undefined;
    return { lastProbeTime: null, ...condition, lastTransitionTime: lastTransitionTime ?? timeText(now) };
  });
  const types = new Set(mine.map(({ type }) => type));
  return [...timed, ...before.filter(({ type }) => !types.has(type))];
}
