import { RateLimiter } from '../lib/base/index.ts';

/** Unused time that may be saved up, so that a short peak causes no rest. */
const MAX_CREDIT_MS = 1000;

/** Limits CPU time. A worker rests between tasks and not during them, so its limit makes no result late. */
export class CpuBudget {
  readonly #cpuMs: RateLimiter;
  readonly #monotonic: () => number;
  /** When the work that is being counted began. */
  #since: number;

  constructor(cpus: number, monotonic: () => number) {
    // A limiter has room while it holds one token, so that one is no credit.
    const credit = cpus * MAX_CREDIT_MS;
    this.#cpuMs = new RateLimiter({ tokens: cpus, periodMs: 1, refill: { burst: credit + 1 } }, monotonic);
    this.#monotonic = monotonic;
    this.#since = monotonic();
    // A worker starts without credit.
    this.spend(credit);
  }

  spend(cpuMs: number): void {
    this.#cpuMs.spend(cpuMs, { since: this.#since });
  }

  /** How long to rest before more work. */
  restMs(): number {
    this.#since = this.#monotonic();
    return this.#cpuMs.waitMs();
  }
}

/** The CPU time of all threads of this process. */
export function processCpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}
