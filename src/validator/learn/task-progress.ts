import type { Logger } from 'pino';
import { type Metrics, REASONS } from '../../api/index.ts';
import { backoffMs } from '../../lib/base/index.ts';
import { isVolumeFull } from '../../lib/disk/index.ts';
import { DataError, type DataProgress, ModelError } from '../../ml/data/index.ts';
import {
  BackendUnavailableError,
  CodeFailedError,
  LearnerStoppedError,
  type TrainingBackend,
  TrainingDivergedError,
} from '../../ml/learning/index.ts';
import { PretrainedError } from '../../ml/pretrained/index.ts';
import type { ModelReport, ProblemReport } from '../../network/overlay/index.ts';
import { NoRoomError } from '../volume/budget.ts';
import type { OwnData } from './data/own/own-data.ts';
import { SHARED_DATA_COMMAND, withCommand } from './data/shown-problem.ts';
import { Crashes } from './learner/crashes.ts';
import { ResumeError } from './run/first-weights.ts';

/** Initial and maximum backoff before data that could not be used are read again. */
const BACKOFF_MS = 2000;
const MAX_BACKOFF_MS = 15_000;
const MAX_FRUITLESS_STARTS = 3;

/** The progress of a model on this validator; numbers are undefined until they are known. */
export interface ModelProgress {
  readonly age: number;
  readonly loss?: number | undefined;
  readonly accuracy?: number | undefined;
  readonly metrics?: Metrics | undefined;
  /** The metrics of `learning.baseline`. */
  readonly alone?: Metrics | undefined;
  readonly evaluation?: ModelReport['evaluation'] | undefined;
  /** With `code`: its metrics with other names than the known ones, and the number of rounds of the run. */
  readonly otherMetrics?: Readonly<Record<string, number>> | undefined;
  readonly rounds?: number | undefined;
  /** With `code`: the age of the weights that these figures are of. */
  readonly measuredAge?: number | undefined;
  readonly divergence?: number | undefined;
  readonly problem?: ProblemReport | undefined;
  readonly backend?: TrainingBackend | undefined;
  /** How far the data are read, until the model can be trained. */
  readonly data?: DataProgress | undefined;
}

/** What a task shows of its model over all its learners: the measurements, and the problem until it is over. */
export class TaskProgress {
  readonly #crashes: Crashes;
  readonly #ownData: OwnData | undefined;
  readonly #log: Logger;
  #progress: ModelProgress = { age: 0 };
  /** Learners in a row that failed. */
  #failures = 0;
  /** The age at which training has diverged, or the code has failed. The problem is shown until another attempt gets further, or needs no more training. */
  #divergedAt: number | undefined;
  /** Whether the problem arose after the data were read. Reading them again does not end it. */
  #cannotResume = false;
  /** Learners that have started since the last update. */
  #fruitlessStarts = 0;

  constructor(monotonic: () => number, ownData: OwnData | undefined, log: Logger) {
    this.#crashes = new Crashes(monotonic);
    this.#ownData = ownData;
    this.#log = log;
  }

  get current(): ModelProgress {
    return { ...this.#progress, problem: this.#progress.problem ?? this.#crashes.problem };
  }

  /** A training pod that is killed in each round, as for lack of memory, leaves no problem here. It only starts again and again. */
  get isFailing(): boolean {
    return this.current.problem !== undefined || this.#fruitlessStarts > MAX_FRUITLESS_STARTS;
  }

  set(changes: Partial<ModelProgress>): void {
    this.#progress = { ...this.#progress, ...changes };
  }

  /** A learner has read the data. */
  loaded({ age, backend }: Pick<ModelProgress, 'age' | 'backend'>): void {
    this.set({ data: undefined, age, backend });
    if (this.#divergedAt === undefined && !this.#cannotResume) this.#clearProblem();
  }

  /** A learner begins to train. */
  started(): void {
    this.#crashes.started();
    this.#fruitlessStarts++;
    if (this.#cannotResume) this.#clearProblem();
    if (this.#divergedAt === undefined && this.#crashes.problem === undefined) this.#failures = 0;
  }

  updated(age: number): void {
    this.set({ age });
    this.trained(age);
  }

  /** The own training has reached an age. In common rounds, the model has that age only once the round is decided. */
  trained(age: number): void {
    this.#fruitlessStarts = 0;
    if (this.#divergedAt !== undefined && age > this.#divergedAt) this.#clearProblem();
  }

  evaluated(measured: Partial<ModelProgress>, needsTraining: () => boolean): void {
    this.#crashes.survived();
    this.set(measured);
    if (this.#divergedAt !== undefined && !needsTraining()) this.#clearProblem();
  }

  /** A learner has ended with an error. @returns the milliseconds to wait before the next one starts */
  failed(error: unknown): number {
    if (!this.report(error)) {
      this.#clearProblem();
      this.#crashes.crashed(error, this.#ownData !== undefined);
    }
    return backoffMs(this.#failures++, BACKOFF_MS, MAX_BACKOFF_MS);
  }

  /** @returns whether the error has a known cause, which is now the problem of the model */
  report(error: unknown): boolean {
    if (error instanceof DataError && this.#ownData !== undefined) {
      this.#setProblem(this.#ownData.conceal(error));
    } else if (error instanceof DataError || error instanceof PretrainedError) {
      this.#setProblem({ reason: error.reason, message: withCommand(error.message, SHARED_DATA_COMMAND) });
    } else if (error instanceof ResumeError) {
      this.#setProblem(error);
      this.#cannotResume = true;
    } else if (isVolumeFull(error) || error instanceof NoRoomError) {
      this.#setProblem({ reason: REASONS.VolumeFull, message: error.message });
    } else if (error instanceof ModelError) {
      this.#setProblem({
        reason: REASONS.ArchitectureInvalid,
        message: withCommand(error.message, SHARED_DATA_COMMAND),
      });
    } else if (error instanceof TrainingDivergedError || error instanceof CodeFailedError) {
      this.#setProblem({ reason: error.reason, message: error.message });
      this.#divergedAt = this.#progress.age;
    } else if (error instanceof BackendUnavailableError) {
      this.#setProblem({ reason: REASONS.Stuck, message: error.message });
    } else if (error instanceof LearnerStoppedError) {
      this.#log.error({ err: error }, 'the training worker ended; restarting it from the last checkpoint');
      return false;
    } else {
      this.#log.error({ err: error }, 'learning stopped; trying again');
      return false;
    }
    return true;
  }

  #clearProblem(): void {
    this.#cannotResume = false;
    this.#divergedAt = undefined;
    this.set({ problem: undefined });
  }

  #setProblem({ reason, message }: ProblemReport): void {
    this.#cannotResume = false;
    this.#divergedAt = undefined;
    if (this.#progress.problem?.message !== message) this.#log.error({ reason }, message);
    this.set({ data: undefined, problem: { reason, message: message.slice(0, 500) } });
  }
}
