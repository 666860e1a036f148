/** Unused time that may be saved up, so that a short peak causes no rest. */
const MAX_CREDIT_MS = 1000;

/** A token bucket for CPU time. A worker rests between tasks and not during them, so its limit makes no result late. Pure. */
export class CpuBudget {
  readonly #cpus: number;
  /** The time at which all that was spent is within the limit. */
  #paidAt: number;

  constructor(cpus: number, now: number) {
    this.#cpus = cpus;
    this.#paidAt = now;
  }

  spend(cpuMs: number): void {
    this.#paidAt += cpuMs / this.#cpus;
  }

  /** How long to rest before more work. */
  restMs(now: number): number {
    this.#paidAt = Math.max(this.#paidAt, now - MAX_CREDIT_MS);
    return Math.max(0, this.#paidAt - now);
  }
}

/** The CPU time of all threads of this process. */
export function processCpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}
