import type { Dependencies, Log } from './dependencies.ts';
import { Refusal } from './refusal.ts';

/** Interval at which a failed task is repeated, ms. */
const AGAIN_MS = 5_000;

/**
 * Runs tasks of the cluster's components, and repeats those that fail, for example because the disk is full. Tasks read the
 * current state when they run.
 */
export class Retries {
  readonly #clock: Dependencies['clock'];
  readonly #log: Log;
  /** Failed tasks by name, with functions that cancel their next attempt. */
  readonly #failed = new Map<string, () => void>();
  /** Reasons that were logged, since a full disk makes many tasks fail. */
  readonly #told = new Set<string>();
  #isOver = false;

  constructor({ clock, log }: Pick<Dependencies, 'clock' | 'log'>) {
    this.#clock = clock;
    this.#log = log;
  }

  /** Runs a task now. @param name a task replaces a failed one of the same name */
  run(name: string, task: () => void): void {
    this.#failed.get(name)?.();
    try {
      task();
    } catch (err) {
      // A request that is not allowed is not repeated: only a change can help, and that leads to a new task.
      if (!(err instanceof Refusal && err.code < 500)) {
        this.#repeat(name, task, err);
        return;
      }
      this.#log.warn({ err, task: name }, 'a task of the cluster was refused');
    }
    if (!this.#failed.delete(name) || this.#failed.size > 0) return;
    this.#told.clear();
    this.#log.info({}, 'no task of the cluster fails any more');
  }

  end(): void {
    this.#isOver = true;
    for (const cancel of this.#failed.values()) cancel();
  }

  #repeat(name: string, task: () => void, err: unknown): void {
    const reason = String(err);
    if (!this.#told.has(reason)) this.#log.warn({ err, task: name }, 'a task of the cluster failed, and is repeated');
    this.#told.add(reason);
    if (!this.#isOver)
      this.#failed.set(
        name,
        this.#clock.after(AGAIN_MS, () => this.run(name, task)),
      );
  }
}
