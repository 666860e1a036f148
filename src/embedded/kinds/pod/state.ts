import { type ContainerStatus, isSidecar, isTrue, type Pod, type PodStatus, type Terminated } from '../../pod.ts';

/** What `kubectl get pods` shows of a pod. */
export interface PodState {
  readonly status: string;
  readonly ready: number;
  readonly containers: number;
  readonly restarts: number;
  /** Time of the last container restart, RFC 3339, or empty. */
  readonly lastRestart: string;
}

type Counted = Pick<PodState, 'ready' | 'restarts' | 'lastRestart'>;

const NONE: Counted = { ready: 0, restarts: 0, lastRestart: '' };

const count = (statuses: readonly ContainerStatus[], from: Counted = NONE): Counted =>
  statuses.reduce(
    ({ ready, restarts, lastRestart }, status) => ({
      ready: ready + (status.ready && status.state?.terminated === undefined ? 1 : 0),
      restarts: restarts + status.restartCount,
      lastRestart: [lastRestart, status.lastState?.terminated?.finishedAt ?? ''].sort().at(-1) ?? '',
    }),
    from,
  );

/** Summarises a pod as Kubernetes does: status, ready containers and restarts. */
export function stateOf({ metadata, spec, status = {} }: Pod): PodState {
  const sidecars = new Set((spec.initContainers ?? []).filter(isSidecar).map(({ name }) => name));
  const inits = status.initContainerStatuses ?? [];
  const isSidecarStatus = ({ name }: ContainerStatus): boolean => sidecars.has(name);
  const sidecarCounts = count(inits.filter(isSidecarStatus));
  const waiting = inits.findIndex((one) => !isInitDone(one, isSidecarStatus(one)));
  const isStarting = waiting >= 0 && !isTrue(status.conditions, 'Initialized');
  const counted = isStarting
    ? { ...count(inits), ready: count(inits.slice(0, waiting).filter(isSidecarStatus)).ready }
    : count(status.containerStatuses ?? [], sidecarCounts);
  const initText = waiting < 0 ? undefined : initReason(inits[waiting], waiting, spec.initContainers?.length ?? 0);
  const phase = status.phase ?? '';
  const gated = status.conditions?.some(({ type, reason }) => type === 'PodScheduled' && reason === 'SchedulingGated');
  const reason = gated === true ? 'SchedulingGated' : (status.reason ?? phase);
  return {
    ...counted,
    containers: spec.containers.length + sidecars.size,
    status:
      deletionStatus(metadata.deletionTimestamp, status) ??
      (isStarting ? initText : runReason(status, initText ?? reason)) ??
      reason,
  };
}

/** The status of a pod that is being deleted or has no node. */
function deletionStatus(deleted: string | undefined, { phase, reason }: PodStatus): string | undefined {
  if (deleted === undefined) return undefined;
  if (reason === 'NodeLost') return 'Unknown';
  return phase === 'Succeeded' || phase === 'Failed' ? undefined : 'Terminating';
}

const isInitDone = ({ state, started }: ContainerStatus, sidecar: boolean): boolean =>
  state?.terminated?.exitCode === 0 || (sidecar && started === true);

function initReason(status: ContainerStatus | undefined, index: number, all: number): string {
  const { terminated, waiting } = status?.state ?? {};
  if (terminated !== undefined) return `Init:${endReason(terminated)}`;
  const why = waiting?.reason ?? '';
  return why === '' || why === 'PodInitializing' ? `Init:${index}/${all}` : `Init:${why}`;
}

const endReason = ({ reason = '', signal = 0, exitCode }: Terminated): string =>
  reason !== '' ? reason : signal !== 0 ? `Signal:${signal}` : `ExitCode:${exitCode}`;

/** The status from the first container that is not running normally. */
function runReason({ containerStatuses = [], conditions }: PodStatus, otherwise: string): string {
  let [reason, failure] = [otherwise, ''];
  for (const { state } of containerStatuses.toReversed()) {
    const why = state?.waiting?.reason ?? '';
    if (why !== '') reason = why;
    else if (state?.terminated !== undefined) {
      reason = endReason(state.terminated);
      if (state.terminated.exitCode !== 0) failure = reason;
    }
  }
  if (reason !== 'Completed') return reason;
  const isRunning = containerStatuses.some(({ ready, state }) => ready && state?.running !== undefined);
  if (isRunning && isTrue(conditions, 'Ready')) return 'Running';
  if (failure !== '') return failure;
  return isRunning ? 'NotReady' : reason;
}
