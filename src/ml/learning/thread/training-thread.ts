import type { Clock } from '../../../lib/base/index.ts';
import { type CallOptions, Thread, type WorkerHandle } from '../../../lib/threads/index.ts';
import { LEARNING_ERRORS } from '../thread-errors.ts';
import type { Command, Notice } from './protocol.ts';

/** The longest that one model may block others. */
const SHARED_SILENCE_MS = 20_000;

/** A learner, as its thread sees it. */
export interface Tenant {
  readonly id: number;
  readonly name: string;
  onNotice(notice: Notice): void;
  /** The worker has stopped. @param error its message is what happened, such as "crashed: ..." */
  onFailure(error: Error, suspect: Tenant): void;
}

/** One training worker and the learners in it. It ends with the last of them. */
export class TrainingThread {
  /** Whether a model needs it for itself. */
  isTaken = false;
  readonly #thread: Thread<Command, Notice>;
  readonly #tenants = new Map<number, Tenant>();

  constructor(worker: WorkerHandle, clock: Clock) {
    this.#thread = new Thread<Command, Notice>(worker, {
      clock,
      errors: LEARNING_ERRORS,
      stoppedError: (what, options) => new Error(what, options),
      onNotice: (notice) => this.#tenants.get(notice.learner)?.onNotice(notice),
      onFailure: (error, oldest) => {
        // Commands run in their order. Between them, only what the latest start has left behind can run.
        const tenants = [...this.#tenants.values()];
        const suspect = tenants.find(({ id }) => id === oldest?.learner) ?? tenants.at(-1);
        for (const tenant of tenants) tenant.onFailure(error, suspect ?? tenant);
      },
    });
  }

  get size(): number {
    return this.#tenants.size;
  }

  get isOpen(): boolean {
    return !this.isTaken && !this.#thread.isStopped;
  }

  join(tenant: Tenant): void {
    this.#tenants.set(tenant.id, tenant);
  }

  call<Result>(command: Command, options?: CallOptions): Promise<Result> {
    return this.#thread.call(command, { ...options, ...(this.size > 1 && { silenceMs: SHARED_SILENCE_MS }) });
  }

  /** Resolves when the worker no longer uses the memory and the files of this learner. */
  async leave({ id }: Tenant): Promise<void> {
    // The call fails only if the worker has stopped, which frees everything.
    if (this.size > 1) await this.call({ kind: 'close', learner: id }).catch(() => undefined);
    this.#tenants.delete(id);
    if (this.size === 0 || this.#thread.isStopped) await this.#thread.close();
  }
}
