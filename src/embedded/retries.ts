import type { Dependencies, Log } from './dependencies.ts';
import { StatusError } from './status-error.ts';

/** Interval at which a failed task is retried. */
const RETRY_MS = 5_000;

/**
 * Runs tasks of the cluster's components, and retries those that fail, for example because the disk is full. Tasks read the
 * current state when they run.
 */
export class Retries {
  readonly #clock: Dependencies['clock'];
  readonly #log: Log;
  /** Failed tasks by name, with functions that cancel their next attempt. */
  readonly #failed = new Map<string, () => void>();
  /** Reasons that were logged, since a full disk makes many tasks fail. */
  readonly #loggedReasons = new Set<string>();
  #isStopped = false;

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
      // A rejected request is not retried: only a change can help, and that leads to a new task.
      if (!(err instanceof StatusError && err.code < 500)) {
        this.#retry(name, task, err);
        return;
      }
      this.#log.warn({ err, task: name }, 'the API server rejected a cluster task');
    }
    if (!this.#failed.delete(name) || this.#failed.size > 0) return;
    this.#loggedReasons.clear();
    this.#log.info({}, 'all failed cluster tasks have succeeded');
  }

  stop(): void {
    this.#isStopped = true;
    for (const cancel of this.#failed.values()) cancel();
  }

  #retry(name: string, task: () => void, err: unknown): void {
    const reason = String(err);
    if (!this.#loggedReasons.has(reason))
      this.#log.warn({ err, task: name }, 'a cluster task failed and will be retried');
    this.#loggedReasons.add(reason);
    if (!this.#isStopped)
      this.#failed.set(
        name,
        this.#clock.after(RETRY_MS, () => this.run(name, task)),
      );
  }
}
