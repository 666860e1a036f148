import type { Clock } from '../dependencies.ts';
import type { State } from './state.ts';

/** Why a watch wakes up: its table changed, a bookmark is due, it timed out, or the client disconnected. */
export type WakeReason = 'change' | 'idle' | 'timeout' | 'aborted';

export interface WatchTimerOptions {
  readonly state: State;
  readonly table: string;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Idle time after which the reason is `idle`. */
  readonly idleMs: number;
  /** Total time after which the reason is `timeout`. */
  readonly timeoutMs: number | undefined;
}

/**
 * Wakes up a watch that has sent all events. Releases its resources when the signal is aborted or {@link WatchTimer.end} is
 * called.
 */
export class WatchTimer {
  readonly #options: WatchTimerOptions;
  readonly #stops: (() => void)[];
  /** A new watch starts by reading. */
  #reason: WakeReason | undefined = 'change';
  #resolve: ((reason: WakeReason) => void) | undefined;

  constructor(options: WatchTimerOptions) {
    this.#options = options;
    const { state, table, clock, signal, timeoutMs } = options;
    const onAbort = (): void => {
      this.end();
      this.#wake('aborted');
    };
    this.#stops = [
      state.listen(table, () => this.#wake('change')),
      () => signal.removeEventListener('abort', onAbort),
      ...(timeoutMs === undefined ? [] : [clock.after(timeoutMs, () => this.#wake('timeout'))]),
    ];
    signal.addEventListener('abort', onAbort, { once: true });
    if (signal.aborted) onAbort();
  }

  /** Resolves when there is a reason, at once if one occurred since the last call. */
  async next(): Promise<WakeReason> {
    const cancelIdle = this.#options.clock.after(this.#options.idleMs, () => this.#wake('idle'));
    try {
      return this.#reason ?? (await new Promise<WakeReason>((resolve) => (this.#resolve = resolve)));
    } finally {
      cancelIdle();
      this.#resolve = undefined;
      if (this.#reason === 'change' || this.#reason === 'idle') this.#reason = undefined;
    }
  }

  end(): void {
    for (const stop of this.#stops.splice(0)) stop();
  }

  /** Records a reason. `timeout` and `aborted` are final. */
  #wake(reason: WakeReason): void {
    if (this.#reason === 'aborted' || (this.#reason === 'timeout' && reason !== 'aborted')) return;
    if (this.#reason !== 'change' || reason !== 'idle') this.#reason = reason;
    this.#resolve?.(this.#reason);
  }
}
