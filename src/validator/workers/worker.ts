import type { WorkerTask } from '../../ml/learning/index.ts';
import type { Speed } from './plan.ts';

/** A worker that misses this many of its last tasks goes to the end of the queue. */
const MISSES = { max: 3, of: 10 } as const;

/** A task that was given to a worker. Times are monotonic milliseconds. */
export interface IssuedTask {
  readonly inputs: WorkerTask;
  readonly startDigest: string;
  readonly rows: number;
  readonly share: number;
  readonly updates: number;
  readonly isProbation: boolean;
  readonly issuedAt: number;
  readonly timeoutMs: number;
  /** Hands the result to its round, or says that none will come. @returns false if the round is over */
  readonly settle: (result?: Uint8Array) => boolean;
}

/** A worker's connection. */
export interface WorkerLink {
  readonly session: string;
  /** Whether it has no task. It need not be asking for one, or it could keep its place by never asking when a round begins. */
  isFree(): boolean;
  give(task: IssuedTask): void;
  /** Gives up its task and its place, until it has loaded the present setup. */
  reset(): void;
  /** Ends what is overdue. */
  check(): void;
  close(): void;
}

/** One invited worker. It outlasts its connections, so that connecting again does not clear its misses. */
export class Worker {
  readonly peer: string;
  link: WorkerLink | undefined;
  speed: Speed | undefined;
  /** When it got its last task. */
  givenAt = 0;
  /** When it got the task that last cost it its place. */
  demotedAt = -1;
  #missed: readonly boolean[] = [];
  #missedInARow = 0;

  constructor(peer: string) {
    this.peer = peer;
  }

  /** Rounds do not wait for a worker that keeps missing them. */
  get isAwaited(): boolean {
    return this.#missedInARow < 2;
  }

  /** Records the end of a task. @returns whether the worker keeps its place */
  ended(isMissed: boolean): boolean {
    this.#missedInARow = isMissed ? this.#missedInARow + 1 : 0;
    const missed = [...this.#missed, isMissed].slice(-MISSES.of);
    const keepsPlace = missed.filter(Boolean).length < MISSES.max;
    this.#missed = keepsPlace ? missed : [];
    if (!keepsPlace) this.demotedAt = this.givenAt;
    return keepsPlace;
  }
}
