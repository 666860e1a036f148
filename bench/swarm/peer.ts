/**
 * Runs one of our peers, controlled by the messages in messages.ts:
 *
 *     node bench/swarm/peer.ts CONFIG
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import type { PeerCommand, PeerConfig, PeerEvent } from './messages.ts';
import { startOurs } from './murmuration-peer.ts';

const LOOP_RESOLUTION_MS = 20;

if (import.meta.main) await run(process.argv[2] ?? '');

async function run(path: string): Promise<void> {
  const config = JSON.parse(readFileSync(path, 'utf8')) as PeerConfig;
  const commands = createInterface({ input: process.stdin });
  commands.once('close', () => process.exit(0));
  const loop = monitorEventLoopDelay({ resolution: LOOP_RESOLUTION_MS });
  const peer = await startOurs(config);

  const go = async (at: number): Promise<void> => {
    await sleep(Math.max(0, at - monotonicMs()));
    loop.reset();
    resetPeakRss();
    if (config.role !== 'receiver') return peer.publish();
    await peer.fetch(config.version ?? '');
    emit({ event: 'done', ms: monotonicMs() - at });
  };
  const execute = async (command: PeerCommand): Promise<void> => {
    switch (command.do) {
      case 'meet':
        await peer.meet();
        loop.enable();
        return emit({ event: 'ready' });
      case 'go':
        return go(command.at);
      case 'stats': {
        const { user, system } = process.cpuUsage();
        const late = (ns: number): number => Math.max(0, ns / 1e6 - LOOP_RESOLUTION_MS);
        return emit({
          event: 'stats',
          ...peer.stats(),
          cpuMs: (user + system) / 1000,
          rssMb: residentMb('VmRSS'),
          maxRssMb: residentMb('VmHWM'),
          loopMs: { p50: late(loop.percentile(50)), p99: late(loop.percentile(99)), max: late(loop.max) },
        });
      }
      case 'leave':
        return process.exit(0);
    }
  };
  commands.on('line', (line) => {
    execute(JSON.parse(line) as PeerCommand).catch((error: unknown) => {
      emit({ event: 'failed', why: error instanceof Error ? (error.stack ?? error.message) : String(error) });
    });
  });
  emit({ event: 'up', ...(peer.version === undefined ? {} : { version: peer.version }) });
}

/** Resident memory of this process. MB (10^6 bytes) */
function residentMb(what: 'VmRSS' | 'VmHWM'): number {
  const [, kib = '0'] =
    new RegExp(`^${what}:\\s+(\\d+) kB$`, 'm').exec(readFileSync('/proc/self/status', 'utf8')) ?? [];
  return (Number(kib) * 1024) / 1e6;
}

/** Resets the peak memory VmHWM (proc(5), clear_refs). */
const resetPeakRss = (): void => writeFileSync('/proc/self/clear_refs', '5');

const monotonicMs = (): number => Number(process.hrtime.bigint()) / 1e6;

function emit(event: PeerEvent): void {
  process.stdout.write(`${JSON.stringify(event)}\n`);
}
