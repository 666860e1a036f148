/** Puts load on a server, and accounts for the CPU time of its processes. */
import { readFileSync } from 'node:fs';
import type { Running } from '../../test/scenario/processes.ts';
import { median, quantile } from '../figures.ts';
import { sendLoad, type Target } from './load.ts';

const TICK_MS = 10;

/** Processes by their command lines. The first that matches counts. */
const KINDS = {
  relay: / code relay /,
  Python: /^\S*python/,
  validator: / validator --name /,
  'node port': / cluster --name /,
} as const;

export const CPU_KINDS = [...Object.keys(KINDS), 'clients'];

export interface Measurement {
  readonly perSecond: number;
  readonly medianMs: number;
  readonly p99Ms: number;
  readonly requests: number;
  /** For one request, by kind of process. */
  readonly cpuMs: Readonly<Record<string, number>>;
  readonly responses: readonly Buffer[];
}

export async function measure(
  target: Target,
  processes: readonly Running[],
  clients: number,
  seconds: number,
): Promise<Measurement> {
  // For compilers and caches.
  await sendLoad(target, clients, seconds / 3);
  const before = cpuMsOf(processes);
  const { perSecond, latencies, responses } = await sendLoad(target, clients, seconds);
  const requests = latencies.length;
  const used = Object.entries(cpuMsOf(processes)).map(([kind, ms]) => [kind, (ms - (before[kind] ?? 0)) / requests]);
  const [medianMs, p99Ms] = [median(latencies), quantile(latencies, 0.99)];
  return { perSecond, medianMs, p99Ms, requests, cpuMs: Object.fromEntries(used), responses };
}

function cpuMsOf(processes: readonly Running[]): Readonly<Record<string, number>> {
  const sums: Record<string, number> = { clients: usedMs(process.pid) };
  for (const { pid, words } of processes) {
    const [kind] = Object.entries(KINDS).find(([, pattern]) => pattern.test(words)) ?? [];
    if (kind !== undefined) sums[kind] = (sums[kind] ?? 0) + usedMs(pid);
  }
  return sums;
}

/** 0 for a process that has ended, as the training pod does. */
function usedMs(pid: number): number {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    const [user, system] = stat.slice(stat.lastIndexOf(')')).split(' ').slice(12);
    return (Number(user) + Number(system)) * TICK_MS;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return 0;
    throw error;
  }
}
