import { type Clock, deadline, untilAborted } from '../../lib/base/index.ts';
import type { Replay, WorkerTask } from '../../ml/learning/index.ts';
import type { IssuedTask } from './worker.ts';

/** Sampled results go first, since they are merged already. After this time, one on probation has its turn all the same. */
const PROBATION_DELAY_MS = 10_000;
/** A replay may take this many times the limit of its task. */
const PATIENCE = 4;

/** Computes tasks again, beside training. */
export interface Replayer {
  replay(task: WorkerTask, result: Uint8Array): Promise<Replay>;
  close(): Promise<unknown>;
}

export interface DueReplay {
  readonly peer: string;
  readonly task: IssuedTask;
  readonly result: Uint8Array;
  /** Called when it leaves the queue; without a verdict if it was not replayed. */
  readonly onEnd?: ((verdict?: Replay['verdict']) => void) | undefined;
}

export interface ReplaysOptions {
  readonly clock: Clock;
  /** Called once for each result. `replay` is undefined if the queue was closed first. */
  readonly onVerdict: (due: DueReplay, replay: Replay | undefined) => void;
  /** The replayer cannot be used any more. */
  readonly onError: (error: unknown) => void;
}

/** The queue of one replayer. The planner of rounds keeps it short. */
export class Replays {
  readonly #replayer: Replayer;
  readonly #options: ReplaysOptions;
  readonly #closed = new AbortController();
  #waiting: (DueReplay & { readonly at: number })[] = [];
  #current: DueReplay | undefined;

  constructor(replayer: Replayer, options: ReplaysOptions) {
    this.#replayer = replayer;
    this.#options = options;
  }

  /** How long the oldest sampled result has waited for its turn. */
  get lagMs(): number {
    const oldest = this.#waiting.find(({ task }) => !task.isProbation);
    return oldest === undefined ? 0 : this.#options.clock.monotonic() - oldest.at;
  }

  /** Those without a verdict. */
  get pending(): readonly DueReplay[] {
    return this.#current === undefined ? this.#waiting : [this.#current, ...this.#waiting];
  }

  add(due: DueReplay): void {
    const at = this.#options.clock.monotonic() + (due.task.isProbation ? PROBATION_DELAY_MS : 0);
    this.#waiting = [...this.#waiting, { ...due, at }].sort((a, b) => a.at - b.at);
    if (this.#current === undefined)
      this.#run().catch((error: unknown) => this.#closed.signal.aborted || this.#options.onError(error));
  }

  /** Spares the replays of a worker that is dropped. */
  forget(peer: string): void {
    for (const due of this.#waiting) if (due.peer === peer) due.onEnd?.();
    this.#waiting = this.#waiting.filter((due) => due.peer !== peer);
  }

  async close(): Promise<void> {
    this.#closed.abort();
    for (const due of this.pending) {
      due.onEnd?.();
      this.#options.onVerdict(due, undefined);
    }
    await this.#replayer.close();
  }

  async #run(): Promise<void> {
    const { clock, onVerdict } = this.#options;
    for (this.#current = this.#waiting.shift(); this.#current !== undefined; this.#current = this.#waiting.shift()) {
      const { task, result } = this.#current;
      const { signal, done } = deadline(clock, [this.#closed.signal], PATIENCE * task.timeoutMs);
      const replay = await untilAborted(this.#replayer.replay(task.inputs, result), signal).finally(done);
      this.#closed.signal.throwIfAborted();
      this.#current.onEnd?.(replay.verdict);
      onVerdict(this.#current, replay);
    }
  }
}
