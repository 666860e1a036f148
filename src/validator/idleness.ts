/**
 * A validator is idle once nothing is trained or requested, and its report has said the same for a minute. Its loops then run less often.
 * The report has all that they act on, such as the charter, peers, versions, chunks and problems. So no service has to say when it is busy.
 */
import { deepEqual } from '../lib/base/index.ts';
import type { Report } from '../network/overlay/index.ts';
import { Wakeup } from './wakeup.ts';
import type { World } from './world.ts';

const IDLE_AFTER_MS = 60_000;
/** The loops of an idle validator run this often, and all at the same moment, which costs less than waking up for each. */
const TICK_MS = 15_000;

export class Idleness {
  readonly #world: Pick<World, 'monotonic' | 'sleep'>;
  readonly #sleepers = new Set<Wakeup>();
  #last: { readonly said: object; readonly since: number } | undefined;
  #isIdle = false;

  constructor(world: Pick<World, 'monotonic' | 'sleep'>) {
    this.#world = world;
  }

  get isIdle(): boolean {
    return this.#isIdle;
  }

  /** The pause of a loop. While the validator is idle, a short one lasts until a tick, and any ends when there is something to do again. */
  readonly sleep: World['sleep'] = (milliseconds, signal) =>
    this.#isIdle ? this.#sleepWhileIdle(milliseconds, signal) : this.#world.sleep(milliseconds, signal);

  /** @param hasDuties whether there is work that can go on for long without changing the report */
  observe(report: Report, hasDuties: boolean): void {
    // These change by themselves.
    const { at: _at, sent: _sent, disk: _disk, reputation: _reputation, ...said } = report;
    const isBusy =
      hasDuties ||
      report.problems.length > 0 ||
      (report.requested ?? []).length > 0 ||
      report.models.some(({ problem, load }) => problem !== undefined || (load?.open ?? 0) > 0);
    const now = this.#world.monotonic();
    if (isBusy || this.#last === undefined || !deepEqual(said, this.#last.said)) this.#last = { said, since: now };
    this.#set(now - this.#last.since >= IDLE_AFTER_MS);
  }

  /** Ends the idle time without waiting for the next report. */
  interrupt(): void {
    this.#last = undefined;
    this.#set(false);
  }

  #set(isIdle: boolean): void {
    this.#isIdle = isIdle;
    if (!isIdle) for (const sleeper of this.#sleepers) sleeper.wake();
  }

  async #sleepWhileIdle(milliseconds: number, signal: AbortSignal): Promise<void> {
    const now = this.#world.monotonic();
    const untilTick = Math.ceil((now + milliseconds) / TICK_MS) * TICK_MS - now;
    const sleeper = new Wakeup(this.#world.sleep);
    this.#sleepers.add(sleeper);
    await sleeper.sleep(milliseconds < TICK_MS ? untilTick : milliseconds, signal);
    this.#sleepers.delete(sleeper);
    signal.throwIfAborted();
  }
}
