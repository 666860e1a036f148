import { MIN_DEPOSIT_PRICES, payFor, ROWS_PER_PRICE } from '../../api/index.ts';
import { MAX_TASK_SHARE } from '../../ml/learning/index.ts';
import type { CharterWorker } from '../../network/membership/index.ts';
import type { Payroll, Release } from './payroll.ts';
import type { PlannedRound } from './plan.ts';
import type { Prepared } from './training.ts';
import type { IssuedTask, Worker } from './worker.ts';

type Planned = PlannedRound<{ readonly worker: Worker }>;
type Sizes = Pick<Prepared, 'batchSize' | 'stepsPerUpdate'>;

export interface PaidTasksOptions {
  /** The uid of the Model. */
  readonly model: string;
  readonly payroll: Payroll;
  readonly depositOf: (peer: string) => CharterWorker['deposit'];
  readonly isDropped: (peer: string) => boolean;
  readonly isReplaying: (task: IssuedTask) => boolean;
}

interface OpenTask {
  readonly peer: string;
  readonly release: Release;
  /** The numbers of an `accepted` result are checked when its round ends. */
  stage: 'given' | 'accepted' | 'merged';
}

/**
 * The tasks of one Model's enlisted workers. The pay of each is reserved before it is given, and earned once no check is left.
 * None pays more than a hundredth of the deposit, or forging it could be worth the risk.
 */
export class PaidTasks {
  readonly #options: PaidTasksOptions;
  readonly #open = new Map<IssuedTask, OpenTask>();

  constructor(options: PaidTasksOptions) {
    this.#options = options;
  }

  /** Whether the smallest task of a worker can be paid. */
  affords(peer: string, batchSize: number, planned = 0): boolean {
    return this.#maxRows(peer, planned) >= Math.ceil(batchSize / MAX_TASK_SHARE);
  }

  /** Makes tasks as small as their pay has to be. */
  fit(round: Planned, sizes: Sizes): Planned {
    const { updates, tasks } = round;
    const hostRows = updates * sizes.stepsPerUpdate * sizes.batchSize;
    let planned = 0;
    const fitting = tasks.flatMap((task) => {
      const { peer } = task.candidate.worker;
      if (this.#options.depositOf(peer) === undefined) return task;
      if (!this.affords(peer, sizes.batchSize, planned)) return [];
      const share = Math.min(task.share, this.#maxRows(peer, planned) / hostRows);
      if (!task.isProbation) planned += Math.round(share * hostRows);
      return { ...task, share };
    });
    return { ...round, tasks: fitting };
  }

  /** @returns false if the task must not be given. The allowance may have fallen since it was planned. */
  reserve(peer: string, task: IssuedTask): boolean {
    const { model, payroll, depositOf } = this.#options;
    const key = depositOf(peer)?.key;
    if (key === undefined || task.isProbation) return true;
    const terms = payroll.termsOf(model, key);
    if (terms === undefined || task.rows > this.#maxRows(peer, 0)) return false;
    this.#open.set(task, { peer, stage: 'given', release: payroll.reserve(key, payFor(task.rows, terms.price)) });
    return true;
  }

  ended(task: IssuedTask, isAccepted: boolean): void {
    const open = this.#open.get(task);
    if (open !== undefined && isAccepted) open.stage = 'accepted';
    else this.#release(task, false);
  }

  /** @param peer only for this worker, which has left its round */
  roundEnded(peer?: string): void {
    for (const open of this.#open.values())
      if (open.stage === 'accepted' && open.peer === (peer ?? open.peer)) open.stage = 'merged';
    this.credit();
  }

  /** Call it before the replays are cancelled. A result that was drawn for one is not paid without it. */
  trainingEnds(): void {
    this.roundEnded();
    for (const task of this.#open.keys()) this.#release(task, false);
  }

  /** Call it now and then, since replays end at any time. */
  credit(): void {
    const { isDropped, isReplaying } = this.#options;
    for (const [task, { peer, stage }] of this.#open) {
      if (isDropped(peer)) this.#release(task, false);
      else if (stage === 'merged' && !isReplaying(task)) this.#release(task, true);
    }
  }

  #release(task: IssuedTask, isEarned: boolean): void {
    this.#open.get(task)?.release(isEarned);
    this.#open.delete(task);
  }

  /** @param planned paid rows of other workers that are not reserved yet */
  #maxRows(peer: string, planned: number): number {
    const { model, payroll, depositOf } = this.#options;
    const deposit = depositOf(peer);
    if (deposit === undefined) return Number.POSITIVE_INFINITY;
    const terms = payroll.termsOf(model, deposit.key);
    if (terms === undefined) return 0;
    const rowsFor = (amount: bigint): number => Number((amount * BigInt(ROWS_PER_PRICE)) / terms.price);
    return Math.min(rowsFor(BigInt(deposit.amount) / MIN_DEPOSIT_PRICES), rowsFor(terms.left) - planned);
  }
}
