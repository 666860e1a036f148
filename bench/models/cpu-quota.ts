import { readFileSync } from 'node:fs';

const PERIOD_MS = 20;
/** Linux counts CPU time in ticks of this length. */
const TICK_MS = 10;
/** Unused time is kept up to this much. It is the quota of one period of a container with one core. */
const MAX_CREDIT_MS = 100;

/** The CPU time that a process may still use. It is stopped while this is negative. */
export const creditAfter = (credit: number, share: number, elapsedMs: number, usedMs: number): number =>
  Math.min(MAX_CREDIT_MS, credit + share * elapsedMs - usedMs);

/**
 * Limits processes to a share of a core each, counting all their threads, as the CPU limit of a container does. Stopping them at fixed
 * times would not do: the share would depend on how many of them run at the same moment.
 */
export class CpuQuota implements Disposable {
  readonly #processes: { readonly pid: number; readonly first: number; used: number; credit: number }[];
  readonly #started = performance.now();
  readonly #timer: NodeJS.Timeout;
  #last = this.#started;

  /** @param exemptMs the CPU time since the start that does not count, of a single process */
  constructor(processes: readonly { readonly pid?: number | undefined }[], share: number, exemptMs = (): number => 0) {
    this.#processes = processes.flatMap(({ pid }) => {
      const used = pid === undefined ? undefined : cpuMsOf(pid);
      return pid === undefined || used === undefined ? [] : [{ pid, first: used, used, credit: 0 }];
    });
    this.#timer = setInterval(() => this.#enforce(share, exemptMs()), PERIOD_MS);
    process.once('exit', this.#release);
  }

  /** The mean share of a core that a process has used. */
  get usedShare(): number {
    const total = this.#processes.reduce((sum, { first, used }) => sum + used - first, 0);
    return total / this.#processes.length / (this.#last - this.#started);
  }

  [Symbol.dispose](): void {
    process.off('exit', this.#release);
    this.#release();
  }

  readonly #release = (): void => {
    clearInterval(this.#timer);
    for (const { pid, credit } of this.#processes)
      if (credit < 0 && cpuMsOf(pid) !== undefined) process.kill(pid, 'SIGCONT');
  };

  #enforce(share: number, exemptMs: number): void {
    const now = performance.now();
    for (const one of this.#processes) {
      const all = cpuMsOf(one.pid);
      if (all === undefined) continue;
      const used = all - exemptMs;
      const credit = creditAfter(one.credit, share, now - this.#last, used - one.used);
      if (credit < 0 !== one.credit < 0) process.kill(one.pid, credit < 0 ? 'SIGSTOP' : 'SIGCONT');
      Object.assign(one, { used, credit });
    }
    this.#last = now;
  }
}

/** User and system time of a child of this process; undefined if it has ended. */
function cpuMsOf(pid: number): number | undefined {
  try {
    const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1)?.split(' ') ?? [];
    return Number(fields[1]) === process.pid ? TICK_MS * (Number(fields[11]) + Number(fields[12])) : undefined;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}
