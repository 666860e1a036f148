/** Runs the startup, liveness and readiness probes of a container. */
import type { Clock } from '../../dependencies.ts';
import type { Container, Probe } from '../../pod.ts';
import { pause } from '../wait.ts';
import type { Finding } from './probe.ts';

export interface ProberOptions {
  readonly clock: Clock;
  readonly look: (probe: Probe) => Promise<Finding>;
  readonly onStarted: () => void;
  readonly onReady: (isReady: boolean) => void;
  /** Called when the container has to be restarted. */
  readonly onDead: (probe: 'startup' | 'liveness', settings: Probe) => void;
  readonly onFinding: (probe: string, finding: string) => void;
}

/** Runs until the signal is aborted. */
export async function watchOver(
  { startupProbe, readinessProbe, livenessProbe }: Container,
  options: ProberOptions,
  signal: AbortSignal,
): Promise<void> {
  const { onStarted, onReady, onDead } = options;
  if (startupProbe !== undefined) {
    const isUp = await untilSettled('Startup', startupProbe, options, signal);
    if (signal.aborted) return;
    if (!isUp) return onDead('startup', startupProbe);
  }
  onStarted();
  if (readinessProbe === undefined) onReady(true);
  await Promise.all([
    readinessProbe && judge('Readiness', readinessProbe, options, signal, (isWell) => onReady(isWell)),
    livenessProbe &&
      judge('Liveness', livenessProbe, options, signal, (isWell) => {
        if (!isWell) onDead('liveness', livenessProbe);
        return isWell;
      }),
  ]);
}

async function untilSettled(name: string, probe: Probe, options: ProberOptions, signal: AbortSignal): Promise<boolean> {
  let is = false;
  await judge(name, probe, options, signal, (isWell) => {
    is = isWell;
    return false;
  });
  return is;
}

/** Calls `onVerdict` when a threshold is reached, until that returns false. */
async function judge(
  name: string,
  probe: Probe,
  { clock, look, onFinding }: ProberOptions,
  signal: AbortSignal,
  onVerdict: (isWell: boolean) => unknown,
): Promise<void> {
  const { initialDelaySeconds = 0, periodSeconds = 10, successThreshold = 1, failureThreshold = 3 } = probe;
  let successes = 0;
  let failures = 0;
  await pause(clock, initialDelaySeconds * 1000, signal);
  while (!signal.aborted) {
    const finding = await look(probe);
    if (signal.aborted) return;
    successes = finding === undefined ? successes + 1 : 0;
    failures = finding === undefined ? 0 : failures + 1;
    if (finding !== undefined) onFinding(name, finding);
    const isSettled = successes >= successThreshold || failures >= failureThreshold;
    if (isSettled && onVerdict(finding === undefined) === false) return;
    await pause(clock, periodSeconds * 1000, signal);
  }
}
