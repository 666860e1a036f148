import type { Clock } from '../dependencies.ts';
import type { State } from './state.ts';

/** Why a watch wakes up: its table changed, a bookmark is due, its time is over, or the client disconnected. */
export type Reason = 'news' | 'time' | 'over' | 'aborted';

export interface WakingOptions {
  readonly state: State;
  readonly table: string;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Idle time after which the reason is `time`. ms */
  readonly quietMs: number;
  /** Total time after which the reason is `over`. ms */
  readonly lifeMs: number | undefined;
}

/**
 * Wakes up a watch that has sent all events. Releases its resources when the signal is aborted or {@link Waking.end} is
 * called.
 */
export class Waking {
  readonly #options: WakingOptions;
  readonly #stops: (() => void)[];
  /** A new watch starts by reading. */
  #reason: Reason | undefined = 'news';
  #resolve: ((reason: Reason) => void) | undefined;

  constructor(options: WakingOptions) {
    this.#options = options;
    const { state, table, clock, signal, lifeMs } = options;
    const onAbort = (): void => {
      this.end();
      this.#wake('aborted');
    };
    this.#stops = [
      state.listen(table, () => this.#wake('news')),
      () => signal.removeEventListener('abort', onAbort),
      ...(lifeMs === undefined ? [] : [clock.after(lifeMs, () => this.#wake('over'))]),
    ];
    signal.addEventListener('abort', onAbort, { once: true });
    if (signal.aborted) onAbort();
  }

  /** Resolves when there is a reason, at once if one occurred since the last call. */
  async next(): Promise<Reason> {
    const quiet = this.#options.clock.after(this.#options.quietMs, () => this.#wake('time'));
    try {
      return this.#reason ?? (await new Promise<Reason>((resolve) => (this.#resolve = resolve)));
    } finally {
      quiet();
      this.#resolve = undefined;
      if (this.#reason === 'news' || this.#reason === 'time') this.#reason = undefined;
    }
  }

  end(): void {
    for (const stop of this.#stops.splice(0)) stop();
  }

  /** Records a reason. `over` and `aborted` are final. */
  #wake(reason: Reason): void {
    if (this.#reason === 'aborted' || (this.#reason === 'over' && reason !== 'aborted')) return;
    if (this.#reason !== 'news' || reason !== 'time') this.#reason = reason;
    this.#resolve?.(this.#reason);
  }
}
