import type { Dependencies } from '../dependencies.ts';
import { Retries } from '../retries.ts';

/** Number of tasks that run before the event loop continues. */
const BATCH_SIZE = 100;

/**
 * A work queue without duplicates. Tasks run after the current event, never inside the change that queued them, so that a client
 * that deletes an owner gets its answer first.
 */
export class WorkQueue {
  readonly #clock: Dependencies['clock'];
  readonly #retries: Retries;
  #tasks = new Map<string, () => void>();
  #cancel: (() => void) | undefined;
  #isStopped = false;

  constructor(dependencies: Pick<Dependencies, 'clock' | 'log'>) {
    this.#clock = dependencies.clock;
    this.#retries = new Retries(dependencies);
  }

  /** @param name waiting tasks with the same name run once */
  add(name: string, task: () => void): void {
    this.#tasks.set(name, task);
    if (!this.#isStopped) this.#cancel ??= this.#clock.after(0, () => this.#run());
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel?.();
    this.#tasks.clear();
    this.#retries.stop();
  }

  #run(): void {
    this.#cancel = undefined;
    let done = 0;
    for (const [name, task] of this.#tasks) {
      this.#tasks.delete(name);
      this.#retries.run(name, task);
      done += 1;
      if (done === BATCH_SIZE) break;
    }
    if (this.#tasks.size > 0 && !this.#isStopped) this.#cancel ??= this.#clock.after(0, () => this.#run());
  }
}
