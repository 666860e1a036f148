import type { Logger } from 'pino';
import type { Clock, Random } from '../../lib/base/index.ts';
import { isFiniteResult, LearnerStoppedError, type Replay, type RoundHost } from '../../ml/learning/index.ts';
import type { DropReason, WorkerBook } from './book.ts';
import type { WorkerMetrics } from './metrics.ts';
import { type PlannedRound, PROBATION_TASKS, planRound } from './plan.ts';
import { type DueReplay, type Replayer, Replays } from './replays.ts';
import { Rounds } from './rounds.ts';
import type { Setup } from './session.ts';
import type { IssuedTask, Worker } from './worker.ts';

const REPLAY_PROBABILITY = 0.1;
/** An unstable task proves nothing, and shorter ones are more stable. These factors change the longest round after a replay. */
const LENGTH = { unstable: 0.5, passed: 1.1 } as const;

/** A learner that is ready for workers. */
export interface Prepared {
  readonly learner: Omit<RoundHost, 'taskSetup'>;
  readonly setup: Setup;
  readonly replayer: Replayer;
  readonly stepsPerUpdate: number;
  readonly batchSize: number;
}

type Placed = { readonly worker: Worker };

export interface HostedTrainingOptions extends Prepared {
  /** The name of the Model. */
  readonly model: string;
  readonly maxGapMs: number;
  readonly book: WorkerBook;
  /** The workers that have a place, in order. */
  readonly placed: () => readonly Worker[];
  readonly isAdmitted: (worker: Worker) => boolean;
  /** Shrinks or removes the tasks that could not be paid. */
  readonly fit: (round: PlannedRound<Placed>) => PlannedRound<Placed>;
  /** The results of a round were merged, and the workers of malformed ones dropped. */
  readonly onMerged: () => void;
  readonly drop: (peer: string, reason: DropReason, details?: object) => void;
  /** Rounds or replays have failed. The caller closes the training. */
  readonly onError: (error: unknown) => void;
  /** Workers must not be able to predict it. */
  readonly secret: Random;
  readonly clock: Clock;
  readonly metrics: WorkerMetrics;
  readonly log: Logger;
}

/** The rounds of one learner, and the replays that check them. */
export class HostedTraining {
  readonly setup: Setup;
  readonly batchSize: number;
  readonly rounds: Rounds;
  readonly #options: HostedTrainingOptions;
  readonly #replays: Replays;
  readonly #closed = new AbortController();
  #maxUpdates = Number.POSITIVE_INFINITY;

  constructor(options: HostedTrainingOptions) {
    const { model, placed, drop, metrics } = options;
    this.#options = options;
    this.setup = options.setup;
    this.batchSize = options.batchSize;
    this.#replays = new Replays(options.replayer, { ...options, onVerdict: (due, replay) => this.#judge(due, replay) });
    this.rounds = new Rounds({
      ...options,
      signal: this.#closed.signal,
      plan: (updateMs) => this.#plan(updateMs),
      isFree: (worker) => worker.link?.isFree() === true && placed().includes(worker),
      onWaited: (ms) => metrics.waitSeconds.inc({ model }, ms / 1000),
      onMerged(isApplied, malformed) {
        metrics.rounds.inc({ model, outcome: isApplied ? 'applied' : 'discarded' });
        for (const { peer } of malformed) drop(peer, 'malformed');
        options.onMerged();
      },
    });
  }

  get hasReplays(): boolean {
    return this.#replays.pending.length > 0;
  }

  isReplaying(task: IssuedTask): boolean {
    return this.#replays.pending.some((due) => due.task === task);
  }

  /** Decides whether a result is replayed. That is drawn only now, when the worker can no longer change it. */
  sample(due: DueReplay, keep: (setup: Setup) => DueReplay['onEnd']): void {
    if (!isFiniteResult(due.result)) {
      // No honest worker signs it, so it is evidence without a draw.
      keep(this.setup)?.('forged');
      this.#options.drop(due.peer, 'malformed');
    } else if (due.task.isProbation || this.#options.secret() < REPLAY_PROBABILITY)
      this.#replays.add({ ...due, onEnd: keep(this.setup) });
  }

  dropped(peer: string): void {
    const { book, learner, onError } = this.#options;
    this.#replays.forget(peer);
    if (book.of(peer).tasks > 0)
      learner.clearMomentum().catch((error: unknown) => error instanceof LearnerStoppedError || onError(error));
  }

  close(): Promise<void> {
    this.#closed.abort();
    return this.#replays.close();
  }

  #plan(updateMs: number): PlannedRound<Placed> | undefined {
    const { placed, book, stepsPerUpdate, log } = this.#options;
    const probation = this.#replays.pending.filter(({ task }) => task.isProbation);
    const candidates = placed()
      .filter(({ link }) => link?.isFree())
      .sort((a, b) => a.givenAt - b.givenAt)
      .map((worker) => ({
        worker,
        speed: worker.speed,
        passed: book.of(worker.peer).passed,
        pending: probation.filter(({ peer }) => peer === worker.peer).length,
      }));
    const wanted = planRound({
      candidates,
      updateMs,
      stepsPerUpdate,
      maxUpdates: this.#maxUpdates,
      replayLagMs: this.#replays.lagMs,
      probationReplays: probation.length,
    });
    const planned = this.#options.fit(wanted);
    if (planned.tasks.length === 0) return undefined;
    const tasks = planned.tasks.map(({ share, candidate }) => ({ share, ...candidate.worker.speed }));
    log.debug({ updates: planned.updates, updateMs, tasks }, 'planned a round');
    return planned;
  }

  #judge({ peer, task }: DueReplay, replay: Replay | undefined): void {
    const { model, book, drop, metrics, log } = this.#options;
    metrics.replays.inc({ model, verdict: replay?.verdict ?? 'cancelled' });
    const { passed } = book.of(peer);
    if (replay === undefined) {
      // The worker owes this replay, and makes up for it with a task on probation.
      if (!task.isProbation) book.set(peer, { passed: Math.min(passed, PROBATION_TASKS - 1) });
      return;
    }
    book.add(peer, 'replays');
    log.debug({ peer, ...replay, rows: task.rows }, 'replayed a task');
    if (replay.verdict === 'passed') {
      book.set(peer, { passed: passed + 1 });
      this.#maxUpdates *= LENGTH.passed;
    } else if (replay.verdict === 'unstable') this.#maxUpdates = Math.max(1, task.updates * LENGTH.unstable);
    else drop(peer, 'replay', { distance: replay.distance });
  }
}
