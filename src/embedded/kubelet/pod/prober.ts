/** Runs the startup, liveness and readiness probes of a container. */

import { pause } from '../../../lib/base/index.ts';
import type { Clock } from '../../dependencies.ts';
import type { Container, Probe } from '../../pod.ts';
import type { ProbeFailure } from './probe.ts';

export interface ProberOptions {
  readonly clock: Clock;
  readonly runProbe: (probe: Probe) => Promise<ProbeFailure>;
  readonly onStarted: () => void;
  readonly onReady: (isReady: boolean) => void;
  /** Called when the container has to be restarted. */
  readonly onUnhealthy: (probe: 'startup' | 'liveness') => void;
  readonly onFailure: (probe: string, failure: string) => void;
}

/** Runs until the signal is aborted. */
export async function runProbes(
  { startupProbe, readinessProbe, livenessProbe }: Container,
  options: ProberOptions,
  signal: AbortSignal,
): Promise<void> {
  const { onStarted, onReady, onUnhealthy } = options;
  if (startupProbe !== undefined) {
    const isUp = await firstResult('Startup', startupProbe, options, signal);
    if (signal.aborted) return;
    if (!isUp) return onUnhealthy('startup');
  }
  onStarted();
  if (readinessProbe === undefined) onReady(true);
  await Promise.all([
    readinessProbe && probeLoop('Readiness', readinessProbe, options, signal, onReady),
    livenessProbe &&
      probeLoop('Liveness', livenessProbe, options, signal, (isHealthy) => {
        if (!isHealthy) onUnhealthy('liveness');
        return isHealthy;
      }),
  ]);
}

async function firstResult(name: string, probe: Probe, options: ProberOptions, signal: AbortSignal): Promise<boolean> {
  let is = false;
  await probeLoop(name, probe, options, signal, (isHealthy) => {
    is = isHealthy;
    return false;
  });
  return is;
}

/** Calls `onResult` when a threshold is reached, until that returns false. */
async function probeLoop(
  name: string,
  probe: Probe,
  { clock, runProbe, onFailure }: ProberOptions,
  signal: AbortSignal,
  onResult: (isHealthy: boolean) => unknown,
): Promise<void> {
  const { initialDelaySeconds = 0, periodSeconds = 10, successThreshold = 1, failureThreshold = 3 } = probe;
  let successes = 0;
  let failures = 0;
  await pause(clock, initialDelaySeconds * 1000, signal);
  while (!signal.aborted) {
    const failure = await runProbe(probe);
    if (signal.aborted) return;
    successes = failure === undefined ? successes + 1 : 0;
    failures = failure === undefined ? 0 : failures + 1;
    if (failure !== undefined) onFailure(name, failure);
    const isSettled = successes >= successThreshold || failures >= failureThreshold;
    if (isSettled && onResult(failure === undefined) === false) return;
    await pause(clock, periodSeconds * 1000, signal);
  }
}
