import { availableParallelism } from 'node:os';
import { median, quantile } from '../figures.ts';
import type { SwarmOutcome, Used } from './run-swarm.ts';

/** What one process used. */
export interface Side {
  /** CPU time relative to the size of the file. s/GB */
  readonly cpuSPerGb: number;
  readonly maxRssMb: number;
  /** Increase of its memory during the transfer. MB */
  readonly aboveIdleMb: number;
}

/** The results of one run. */
export interface Measures {
  /** Download times of the peers with the full rate, unsorted. ms */
  readonly times: readonly number[];
  /** Payload sent by the seed, relative to the size of the file. */
  readonly seedEgress: number;
  /** Duplicate and wrong data, relative to the received files. % */
  readonly wastedPct: number;
  /** CPU time of all processes, relative to the received files. ms/MB */
  readonly cpuMsPerMb: number;
  readonly maxRssMb: number;
  readonly seed: Side;
  /** The first peer after the seed. */
  readonly receiver: Side;
  /** Largest increase of memory in any process. MB */
  readonly aboveIdleMb: number;
  /** 99th percentile and maximum of the event loop's delay, of the worst peer; null if there is none. ms */
  readonly loopMs: { readonly p99: number; readonly max: number } | null;
  /** Traffic of all uplinks including headers and lost packets, relative to the received files. */
  readonly wire: number;
  /** CPU usage of other programs. If it is high, the results are unreliable. % */
  readonly othersPct: number;
}

/** @param fullRate Mbit/s; undefined if links are not limited */
export function measure(outcome: SwarmOutcome, fullRate: number | undefined): Measures {
  const { peers, seed, bytes, cpuMs, machineCpuMs, wallMs } = outcome;
  const everyone = [seed, ...peers];
  const arrived = peers.filter(({ ms }) => ms !== undefined);
  const delivered = arrived.length * bytes;
  const total = (of: (peer: (typeof everyone)[number]) => number): number =>
    everyone.reduce((sum, peer) => sum + of(peer), 0);
  const maxRssMb = Math.max(...everyone.map((peer) => peer.maxRssMb));
  const loops = everyone.flatMap(({ loopMs }) => loopMs ?? []);
  const side = (used: Used): Side => ({
    cpuSPerGb: used.cpuMs / (bytes / 1e6),
    maxRssMb: used.maxRssMb,
    aboveIdleMb: used.maxRssMb - used.idleRssMb,
  });
  return {
    times: arrived.flatMap(({ ms, part }) => (ms === undefined || part.rate !== fullRate ? [] : [ms])),
    seedEgress: seed.bytesOut / bytes,
    wastedPct: (100 * total(({ wastedBytes }) => wastedBytes)) / delivered,
    cpuMsPerMb: cpuMs / (delivered / 1e6),
    maxRssMb,
    seed: side(seed),
    receiver: side(peers[0] ?? seed),
    aboveIdleMb: maxRssMb - median(peers.map(({ idleRssMb }) => idleRssMb)),
    loopMs:
      loops.length === 0
        ? null
        : { p99: Math.max(...loops.map(({ p99 }) => p99)), max: Math.max(...loops.map(({ max }) => max)) },
    wire: total(({ wire }) => wire.sent) / delivered,
    othersPct: Math.max(0, (100 * (machineCpuMs - cpuMs)) / (wallMs * availableParallelism())),
  };
}

export const slowest = (times: readonly number[]): number => Math.max(...times);

/** Formats the results as one line. @param bestMs the minimum time, if known */
export function formatMeasures(measures: Measures, bestMs: number | undefined): string {
  const { times, seedEgress, wastedPct, cpuMsPerMb, maxRssMb, aboveIdleMb, loopMs, wire, othersPct } = measures;
  const time = (ms: number): string =>
    `${(ms / 1000).toFixed(2)} s${bestMs === undefined ? '' : ` (${(bestMs / ms).toFixed(3)})`}`;
  return [
    `fastest ${time(quantile(times, 0))}, median ${time(median(times))}, slowest ${time(slowest(times))}`,
    `seed sent ${seedEgress.toFixed(3)} F`,
    `wasted ${wastedPct.toFixed(2)} %`,
    `${cpuMsPerMb.toFixed(1)} ms CPU/MB`,
    `on the wire ${wire.toFixed(3)}`,
    `RSS ${maxRssMb.toFixed(0)} MB (${aboveIdleMb.toFixed(0)} above idle)`,
    ...(loopMs === null ? [] : [`event loop late p99 ${loopMs.p99.toFixed(0)} ms, max ${loopMs.max.toFixed(0)} ms`]),
    `others used ${othersPct.toFixed(0)} % of the machine`,
  ].join(', ');
}
