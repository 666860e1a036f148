/**
 * A validator is idle once nothing is trained or requested, and its report has said the same for a minute. Its loops then run less often.
 * The report has all that they act on, such as the charter, peers, versions, chunks and problems. So no service has to say when it is busy.
 */
import { deepEqual } from '../../lib/base/index.ts';
import type { Report } from '../../network/overlay/index.ts';

const IDLE_AFTER_MS = 60_000;

export class Idleness {
  readonly #monotonic: () => number;
  readonly #onChange: (isIdle: boolean) => void;
  #last: { readonly said: object; readonly since: number } | undefined;
  #isIdle = false;

  constructor(monotonic: () => number, onChange: (isIdle: boolean) => void) {
    this.#monotonic = monotonic;
    this.#onChange = onChange;
  }

  get isIdle(): boolean {
    return this.#isIdle;
  }

  /** @param hasDuties whether there is work that can go on for long without changing the report */
  observe(report: Report, hasDuties: boolean): void {
    // These change by themselves.
    const { at: _at, sent: _sent, disk: _disk, reputation: _reputation, ...said } = report;
    const isBusy =
      hasDuties ||
      report.problems.length > 0 ||
      (report.requested ?? []).length > 0 ||
      report.models.some(({ problem, load }) => problem !== undefined || (load?.open ?? 0) > 0);
    const now = this.#monotonic();
    if (isBusy || this.#last === undefined || !deepEqual(said, this.#last.said)) this.#last = { said, since: now };
    this.#set(now - this.#last.since >= IDLE_AFTER_MS);
  }

  /** Ends the idle time without waiting for the next report. */
  interrupt(): void {
    this.#last = undefined;
    this.#set(false);
  }

  #set(isIdle: boolean): void {
    if (isIdle === this.#isIdle) return;
    this.#isIdle = isIdle;
    this.#onChange(isIdle);
  }
}
