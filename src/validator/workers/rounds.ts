import { type Clock, pause, sleep } from '../../lib/base/index.ts';
import { LearnerStoppedError, type RoundHost, type Updated } from '../../ml/learning/index.ts';
import { workDigest } from '../../network/overlay/index.ts';
import { Wakeup } from '../wakeup.ts';
import { graceMs, type PlannedRound } from './plan.ts';
import type { Worker } from './worker.ts';

/** A task is given up after this long. Until then, a late result still tells the worker's speed. */
const TIMEOUT = { minMs: 60_000, rounds: 8 } as const;
const MIN_UPDATE_MS = 0.1;

export interface RoundsOptions {
  readonly learner: Pick<RoundHost, 'openRound' | 'closeRound'>;
  /** A longer time between two updates is a pause, and says nothing about the host's speed. */
  readonly maxGapMs: number;
  /** Undefined if no worker gets a task. */
  readonly plan: (updateMs: number) => PlannedRound<{ readonly worker: Worker }> | undefined;
  /** Whether a worker can still take the task that was planned for it. */
  readonly isFree: (worker: Worker) => boolean;
  /** Whether its result may still be merged. */
  readonly isAdmitted: (worker: Worker) => boolean;
  readonly onWaited: (ms: number) => void;
  readonly onMerged: (isApplied: boolean, malformed: readonly Worker[]) => void;
  readonly onError: (error: unknown) => void;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

interface Slot {
  readonly worker: Worker;
  readonly task: number;
  readonly share: number;
  isAwaited: boolean;
  result?: Uint8Array | undefined;
}

interface OpenRound {
  readonly slots: Slot[];
  updatesLeft: number;
  ownMs: number;
  /** How long results may take after the host's own task before they count as slow. */
  owedMs: number;
}

/**
 * Groups the updates of one learner into rounds, in which workers compute beside it.
 *
 * Guarantees: a round takes at most twice the host's own time. A round that fails does not end training. Without free workers, an update is
 * passed on at once.
 */
export class Rounds {
  readonly #options: RoundsOptions;
  readonly #wakeup: Wakeup;
  #round: OpenRound | undefined;
  #updateMs: number | undefined;
  #updates = 0;
  #roundUpdates = 2;
  #endedAt: number | undefined;
  #delaysUpdate = false;

  constructor(options: RoundsOptions) {
    this.#options = options;
    this.#wakeup = new Wakeup((ms, signal) => sleep(options.clock, ms, signal));
  }

  /** Whether the running update opens or closes a round. Later calls of the learner would overtake it. */
  get delaysUpdate(): boolean {
    return this.#delaysUpdate;
  }

  async update(own: () => Promise<Updated>): Promise<Updated> {
    const { clock, maxGapMs, plan, signal } = this.#options;
    const gapMs = this.#endedAt === undefined ? 0 : Math.min(maxGapMs, clock.monotonic() - this.#endedAt);
    const planned = this.#round === undefined && this.#updateMs !== undefined ? plan(this.#updateMs) : undefined;
    this.#delaysUpdate = planned !== undefined || this.#round?.updatesLeft === 1;
    if (planned !== undefined) await this.#open(planned).catch(this.#failed);
    const startedAt = clock.monotonic();
    // This thread sends the tasks first. On a host with one core, training would otherwise keep all workers waiting twice as long.
    if (planned !== undefined) await pause(clock, 0, signal);
    const updated = await own();
    const ms = Math.max(MIN_UPDATE_MS, gapMs + clock.monotonic() - startedAt);
    // The mean of about two rounds, since evaluations and votes delay single updates.
    const weight = 1 / Math.min(++this.#updates, 2 * this.#roundUpdates);
    this.#updateMs = weight * ms + (1 - weight) * (this.#updateMs ?? ms);
    const round = this.#round;
    if (round !== undefined) {
      round.ownMs += ms;
      round.updatesLeft -= 1;
      // The wait before the first update is no time in which workers could compute, so it is made up for.
      if (planned !== undefined) round.owedMs = gapMs + planned.returnMs;
      if (round.updatesLeft <= 0 || updated.end !== undefined) await this.#close(round).catch(this.#failed);
    }
    this.#endedAt = clock.monotonic();
    return updated;
  }

  /** The next update reports a learner that has stopped. */
  readonly #failed = (error: unknown): void => {
    if (!(error instanceof LearnerStoppedError || this.#options.signal.aborted)) this.#options.onError(error);
  };

  async #open(planned: PlannedRound<{ readonly worker: Worker }>): Promise<void> {
    const { learner, isFree, clock, signal } = this.#options;
    const opened = await learner.openRound({
      updates: planned.updates,
      shares: planned.tasks.map(({ share }) => share),
    });
    if (opened === undefined || signal.aborted) return;
    const { updates } = opened;
    const round: OpenRound = { slots: [], updatesLeft: updates, ownMs: 0, owedMs: 0 };
    const timeoutMs = Math.ceil(Math.max(TIMEOUT.minMs, TIMEOUT.rounds * updates * (this.#updateMs ?? 0)));
    this.#round = round;
    this.#roundUpdates = updates;
    let startDigest: string | undefined;
    for (const [task, { candidate, isProbation }] of planned.tasks.entries()) {
      const [{ worker }, drawn] = [candidate, opened.tasks[task]];
      if (drawn === undefined || !isFree(worker)) continue;
      const { start, batches, rows, share } = drawn;
      startDigest ??= workDigest(start);
      const slot: Slot = { worker, task, share, isAwaited: worker.isAwaited };
      if (!isProbation) round.slots.push(slot);
      const settle = (result?: Uint8Array): boolean => {
        if (this.#round !== round) return false;
        slot.isAwaited = false;
        slot.result = result;
        this.#wakeup.wake();
        return true;
      };
      worker.link?.give({
        inputs: { start, batches },
        startDigest,
        rows,
        share,
        updates,
        isProbation,
        issuedAt: clock.monotonic(),
        timeoutMs,
        settle,
      });
    }
  }

  async #close({ slots, ownMs, owedMs }: OpenRound): Promise<void> {
    const { learner, isAdmitted, onWaited, onMerged, clock, signal } = this.#options;
    const since = clock.monotonic();
    const shares = (counts: (slot: Slot) => unknown): number =>
      slots.filter(counts).reduce((sum, { share }) => sum + share, 0);
    while (!signal.aborted && slots.some(({ isAwaited }) => isAwaited)) {
      const grace = graceMs(
        ownMs,
        shares(({ result }) => result),
        shares(({ isAwaited }) => isAwaited),
      );
      const left = since + Math.min(ownMs, owedMs + grace) - clock.monotonic();
      if (left <= 0 || !(await this.#wakeup.sleep(left, signal))) break;
    }
    this.#round = undefined;
    // Emptied, since a task that waits for its replay would keep all results of its round in memory.
    const ended = slots.splice(0);
    onWaited(clock.monotonic() - since);
    const results = ended.flatMap(({ worker, task, result }) =>
      result && !signal.aborted && isAdmitted(worker) ? { task, result } : [],
    );
    const { isApplied, refused } = await learner.closeRound(results);
    const malformed = ended.filter((slot) => refused.some(({ task }) => task === slot.task));
    if (results.length > 0)
      onMerged(
        isApplied,
        malformed.map(({ worker }) => worker),
      );
  }
}
