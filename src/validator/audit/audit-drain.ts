import type { World } from '../world.ts';

/** Auditors draw within this time after a report. */
const DRAW_MS = 1000;
/** A pod has 20 s to stop, of which serving may take 13. */
export const MAX_DRAIN_MS = 4000;
const POLL_MS = 50;

/** Lets a validator finish its audits before it stops. Its auditors cannot tell a restart from the silence of a cheater. */
export class AuditDrain {
  readonly #world: Pick<World, 'monotonic' | 'sleep'>;
  #open = 0;
  #committedAt = Number.NEGATIVE_INFINITY;
  #isDraining = false;

  constructor(world: Pick<World, 'monotonic' | 'sleep'>) {
    this.#world = world;
  }

  get isDraining(): boolean {
    return this.#isDraining;
  }

  /** A commitment is being sent, so draws may follow. */
  committed(): void {
    this.#committedAt = this.#world.monotonic();
  }

  /** Has `run` wait for an answer or an audit. */
  track<T>(work: Promise<T>): Promise<T> {
    this.#open += 1;
    return work.finally(() => {
      this.#open -= 1;
    });
  }

  /** Call it after the last report, while the learners and the overlay still run. */
  async run(): Promise<void> {
    const { monotonic, sleep } = this.#world;
    const { signal } = new AbortController();
    this.#isDraining = true;
    const end = monotonic() + MAX_DRAIN_MS;
    while (monotonic() < end && (this.#open > 0 || monotonic() < this.#committedAt + DRAW_MS))
      await sleep(POLL_MS, signal);
  }
}
