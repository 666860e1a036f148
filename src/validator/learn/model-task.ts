import type { Logger } from 'pino';
import { type Metrics, REASONS } from '../../api/index.ts';
import { backoffMs } from '../../base/index.ts';
import type { Manifest } from '../../chunks/index.ts';
import { DataError, type DataProgress, ModelError, type OnDataProgress, type PartitionSlot } from '../../data/index.ts';
import { isVolumeFull } from '../../disk/index.ts';
import {
  BackendUnavailableError,
  type CheckpointStore,
  type Learner,
  LearnerStoppedError,
  type Snapshot,
  type TrainingBackend,
  TrainingDivergedError,
} from '../../learning/index.ts';
import type { TrainingModel } from '../../membership/index.ts';
import type { LeaseReport, ProblemReport } from '../../overlay/index.ts';
import { PretrainedError } from '../../pretrained/index.ts';
import type { LastWeights } from '../../serving/index.ts';
import type { Problems } from '../problems.ts';
import { UserRowsFeeder, type UserRowsSource } from '../users/feed-user-rows.ts';
import { NoRoomError } from '../volume/budget.ts';
import { Crashes } from './crashes.ts';
import { type DataWatch, POLL_MS } from './data-watch.ts';
import { Deliveries } from './deliveries.ts';
import type { ExchangeLoop } from './exchange-loop.ts';
import { exchangeLoopOf, type NeighbourOptions } from './exchange-model.ts';
import { followExport } from './follow-export.ts';
import { lastWeightsOf } from './last-weights.ts';
import { progressLogger } from './log-progress.ts';
import { movedDivergence, reportedLoss } from './measurements.ts';
import { OwnData } from './own/own-data.ts';
import type { OwnFiles } from './own/own-files.ts';
import { SameData } from './same-data.ts';
import { CheckpointSaver } from './save-checkpoints.ts';
import { type SplitKeeper, SplitOutdatedError } from './split/split-keeper.ts';
import { chooseStart, type LoadedData, type Origin, type StartLearnerOptions, startLearner } from './start-learner.ts';
import { dataSha256Of, type TrainingRun, trainingRunOf } from './training-run.ts';

const second = 1000;
/** How often the model is evaluated: as often as a report is sent, */
const EVALUATE_MS = 2 * second;
/** but at most for this share of the time, because evaluating on many rows takes long. */
const EVALUATE_SHARE = 0.05;
/** Initial and maximum backoff before data that could not be used are read again. */
const BACKOFF_MS = 2 * second;
const MAX_BACKOFF_MS = 15 * second;
/** How soon a checkpoint that could not be written is written again, if that is sooner than the next. */
const SAVE_RETRY_MS = 15 * second;

/** What a model task needs; shared by all tasks of a validator. */
export interface ModelTaskOptions
  extends Omit<StartLearnerOptions, 'resume' | 'onUnusable' | 'onProgress'>,
    NeighbourOptions {
  /** Where checkpoints of the model are kept; asked for once. */
  readonly checkpoints: (model: TrainingModel) => Pick<CheckpointStore, 'save' | 'load'>;
  readonly loadData: (model: TrainingModel, signal: AbortSignal, onProgress: OnDataProgress) => Promise<LoadedData>;
  /** Notices changes of the data; absent: they are read only at the start. */
  readonly watchData?: (model: TrainingModel) => DataWatch;
  /** The same for the validator's own data. */
  readonly ownFiles?: (model: TrainingModel) => OwnFiles | undefined;
  /** Remembers the held-out rows; absent: rows are split by position. */
  readonly split?: (model: TrainingModel) => SplitKeeper;
  /** The newest certified version that neighbours know, if its age is above `age`. */
  readonly catchUp: (model: TrainingModel, age: number, signal: AbortSignal) => Promise<Snapshot | undefined>;
  /** The manifest of the newest certified version that is stored here. */
  readonly newestManifest?: (uid: string, signal: AbortSignal) => Promise<Manifest | undefined>;
  /** The age has grown; called after every update. */
  readonly aged: (task: ModelTask, isUnclaimed?: boolean) => void;
  /** User rows that the model is trained on too. */
  readonly users?: UserRowsSource;
  readonly problems: Problems;
}

/** The progress of a model on this validator; numbers are undefined until they are known. */
export interface ModelProgress {
  readonly age: number;
  readonly loss?: number | undefined;
  readonly accuracy?: number | undefined;
  readonly metrics?: Metrics | undefined;
  /** The metrics of `learning.baseline`. */
  readonly alone?: Metrics | undefined;
  readonly divergence?: number | undefined;
  readonly problem?: ProblemReport | undefined;
  readonly backend?: TrainingBackend | undefined;
  /** How far the data are read, until the model can be trained. */
  readonly data?: DataProgress | undefined;
}

/**
 * One model on this validator, from its data to its checkpoints: loads the data, starts a learner, catches up and learns.
 * When the training worker dies it starts another one from the last checkpoint; when the data cannot be used it reads them
 * again after a while.
 */
export class ModelTask {
  readonly model: TrainingModel;
  readonly sameData: SameData;
  /** Present with `data.partition: own`. */
  readonly ownData: OwnData | undefined;
  readonly split: SplitKeeper | undefined;
  readonly #options: ModelTaskOptions;
  readonly #log: Logger;
  /** One for all learners: saves of the one that ends and of the next must not overlap. */
  readonly #checkpoints: CheckpointSaver;
  readonly #deliveries: Deliveries;
  readonly #userRows: UserRowsFeeder;
  readonly #crashes: Crashes;
  readonly #stop = new AbortController();
  #partition: PartitionSlot;
  #origin: Origin | undefined;
  /** Whether the checkpoint did not fit the model as its spec and data are now. */
  hasDiscardedWeights = false;
  #learner: Learner | undefined;
  #last: LastWeights | undefined;
  /** False once it was stopped for good. */
  #keepsWeights = true;
  #run: TrainingRun | undefined;
  #loop: ExchangeLoop | undefined;
  #progress: ModelProgress = { age: 0 };
  /** Learners in a row that failed. */
  #failures = 0;
  /** The age at which training has diverged. The problem is shown until another attempt gets further, or needs no more training. */
  #divergedAt: number | undefined;
  #running: Promise<void> = Promise.resolve();

  constructor(model: TrainingModel, partition: PartitionSlot, options: ModelTaskOptions) {
    const { metrics, problems, monotonic } = options;
    this.model = model;
    this.sameData = new SameData(model, options.reports, options.watchData?.(model));
    this.#partition = partition;
    this.split = options.split?.(model);
    this.#options = options;
    this.#log = options.log.child({ model: model.name });
    if (model.spec.data.partition === 'own')
      this.ownData = new OwnData({ ...options, files: options.ownFiles?.(model), log: this.#log });
    this.#checkpoints = new CheckpointSaver(model, {
      store: options.checkpoints(model),
      before: (age) => this.split?.save(age),
      metrics,
      problems,
      log: this.#log,
    });
    this.#crashes = new Crashes(monotonic);
    this.#deliveries = new Deliveries({ model, problems, monotonic });
    this.#userRows = new UserRowsFeeder(model.uid, options.users, this.#log);
  }

  get progress(): ModelProgress {
    return { ...this.#progress, problem: this.#progress.problem ?? this.#crashes.problem };
  }

  /** The weights of the previous learner, until the next one is loaded. */
  get last(): LastWeights | undefined {
    return this.#last;
  }

  /** The learner while the model is loaded. */
  get learner(): Learner | undefined {
    return this.#learner;
  }

  /** What the learner trains, while the model is loaded. */
  get run(): TrainingRun | undefined {
    return this.#learner && this.#run;
  }

  /** The steps that it has, while a model with `learning.privacy` is loaded. */
  get lease(): LeaseReport | undefined {
    const { uid, spec } = this.model;
    return this.#learner && spec.learning.privacy && this.#options.privacy?.lease(uid).report;
  }

  get origin(): Origin | undefined {
    return this.#origin;
  }

  get partition(): PartitionSlot {
    return this.#partition;
  }

  /** @param last those of the task for the previous spec */
  start(last?: LastWeights): void {
    this.#last = last;
    this.#running = this.#keepLearning(this.#stop.signal);
  }

  /** Takes another part of the data, because the network has other validators now. Never rejects. */
  async repartition(partition: PartitionSlot): Promise<void> {
    if (isSame(partition, this.#partition)) return;
    this.#partition = partition;
    if (this.#learner !== undefined) await this.#applyPartition(this.#learner);
  }

  /** Has the learner train on the user rows as they are now. Never rejects. */
  async reloadUserRows(): Promise<void> {
    if (this.#learner !== undefined) await this.#addUserRows(this.#learner);
  }

  /** Takes a neighbour's model, which is merged in the next round. */
  receive(from: string, message: Uint8Array): void {
    this.#loop?.receive(from, message);
  }

  /** Stops learning and saves what was learned. With `keepsWeights`, they stay in {@link ModelTask.last}. */
  async stop({ keepsWeights = false } = {}): Promise<void> {
    this.#keepsWeights = keepsWeights;
    this.#stop.abort();
    await this.#running;
  }

  async #keepLearning(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        await this.#learn(signal);
      } catch (error) {
        if (signal.aborted) break;
        if (error instanceof SplitOutdatedError) {
          this.#log.info(error.message);
          continue;
        }
        if (!this.#report(error)) {
          this.#clearProblem();
          this.#crashes.crashed(error, this.ownData !== undefined);
        }
        const wait = backoffMs(this.#failures, BACKOFF_MS, MAX_BACKOFF_MS);
        this.#failures += 1;
        await this.#options.sleep(wait, signal).catch(() => undefined);
      }
    }
    this.#checkpoints.clearProblem();
    this.#deliveries.clearProblem();
  }

  /** From the start of one learner to its end; rejects when the data or the worker fail. */
  async #learn(signal: AbortSignal): Promise<void> {
    const { model } = this;
    const options = this.#options;
    const onProgress = progressLogger(this.#log, options.monotonic, (data) => {
      this.#progress = { ...this.#progress, data };
    });
    await this.sameData.begin();
    await this.ownData?.begin();
    const loaded = await options.loadData(model, signal, onProgress);
    await this.sameData.take(loaded);
    const dataSha256 = dataSha256Of(model.spec, loaded);
    await this.split?.begin(model, dataSha256);
    const slot = this.#partition;
    const checkpoints = this.#checkpoints;
    const starting = startLearner(
      model,
      slot,
      loaded,
      {
        ...options,
        log: this.#log,
        onProgress,
        createLearner: (init) => options.createLearner({ ...init, split: this.split?.basis(init.resume?.age) }),
        resume: () => checkpoints.load(),
        onUnusable: (error) => checkpoints.reportUnusable(error),
      },
      signal,
    );
    const { learner, resumed, isDiscarded = false } = await starting.finally(() => loaded.release?.());
    this.hasDiscardedWeights = isDiscarded;
    let isSound = true;
    const ended = new AbortController();
    const end = AbortSignal.any([signal, ended.signal]);
    try {
      const from = { age: resumed ?? 0, backend: learner.backend, part: `${slot.index + 1} of ${slot.of}` };
      const { age, backend } = from;
      this.#progress = { ...this.#progress, data: undefined, age, backend };
      if (this.#divergedAt === undefined) this.#clearProblem();
      this.#log.info(from, resumed === undefined ? 'starts to learn' : 'resumes learning from its checkpoint');
      this.#origin = await chooseStart(learner, resumed, await options.catchUp(model, age, end), this.#log);
      await followExport(learner, model.spec, await options.newestManifest?.(model.uid, end), this.#log);
      this.#progress = { ...this.#progress, age: this.#origin.age };
      await this.ownData?.take(loaded, learner.misfits ?? [], this.#origin.age);
      this.sameData.check();
      const loop = this.#exchangeLoop(learner);
      const run = learner.input && trainingRunOf(model.spec, learner.input, dataSha256, loaded.base?.cid);
      this.#run = (run && learner.split && (await this.split?.adopt(learner.split, this.#origin.age, run))) ?? run;
      this.#learner = learner;
      this.#loop = loop;
      this.#last = undefined;
      this.#crashes.started();
      if (this.#divergedAt === undefined && this.#crashes.problem === undefined) this.#failures = 0;
      if (this.#userRows.hasRows) await this.#addUserRows(learner);
      if (!isSame(slot, this.#partition)) await this.#applyPartition(learner); // the fleet changed while it was loaded
      await this.#work(learner, loop, end);
    } catch (error) {
      isSound = !(error instanceof TrainingDivergedError);
      throw error;
    } finally {
      ended.abort();
      // Before that there is nothing new to save, and no record of the split to save it with.
      const hasBegun = this.#learner !== undefined;
      this.#loop = undefined;
      if (hasBegun && isSound && this.#keepsWeights) this.#last = await lastWeightsOf(model, learner, this.#log);
      this.#learner = undefined;
      // A loss tells the operator that the model works, and these may be about other data than the next learner reads.
      const { loss, accuracy, metrics, alone, ...unmeasured } = this.#progress;
      if (!signal.aborted) this.#progress = unmeasured;
      if (signal.aborted && hasBegun) await checkpoints.save(learner).catch((error: unknown) => this.#report(error));
      await learner.close();
    }
  }

  /** Trains, exchanges, evaluates and saves until `end` or new own data; rejects when one of these fails. */
  async #work(learner: Learner, loop: ExchangeLoop, end: AbortSignal): Promise<void> {
    const saveEvery = this.model.spec.learning.checkpointSeconds * second;
    await Promise.race([
      loop.run(end).catch(async (error: unknown) => {
        await this.#userRows.deleteIfDiverged(error);
        throw error;
      }),
      this.#every(EVALUATE_MS, end, () => this.#evaluate(learner)),
      ...(this.sameData.mayChange ? [this.#every(POLL_MS, end, () => this.sameData.poll(end))] : []),
      ...(this.ownData
        ? [this.ownData.untilReplaced(end).then(() => end.aborted || this.#checkpoints.save(learner))]
        : []),
      this.#every(saveEvery, end, async () =>
        (await this.#checkpoints.save(learner)) ? saveEvery : Math.min(saveEvery, SAVE_RETRY_MS),
      ),
    ]);
  }

  async #addUserRows(learner: Learner): Promise<void> {
    await this.#userRows.feed(learner).catch((error: unknown) => this.#report(error));
  }

  async #applyPartition(learner: Learner): Promise<void> {
    try {
      await learner.repartition(this.#partition);
      this.#log.info({ ...this.#partition }, 'trains on another part of the data');
    } catch (error) {
      // After a crash the next learner starts with the new part.
      if (!(error instanceof LearnerStoppedError)) this.#report(error);
    }
  }

  #exchangeLoop(learner: Learner): ExchangeLoop {
    return exchangeLoopOf(this.model, learner, this.#options, {
      deliveries: this.#deliveries,
      log: this.#log,
      merged: ({ age, distance }) => {
        const divergence = movedDivergence(this.#progress.divergence, distance);
        this.#progress = { ...this.#progress, age, divergence };
      },
      updated: (age, isUnclaimed) => {
        this.#progress = { ...this.#progress, age };
        if (this.#divergedAt !== undefined && age > this.#divergedAt) this.#clearProblem();
        this.#options.aged(this, isUnclaimed);
      },
    });
  }

  /** Calls `act` after each wait; the first wait is given, and each call returns the next. */
  async #every(first: number, signal: AbortSignal, act: () => Promise<number>): Promise<void> {
    let wait = first;
    while (!signal.aborted) {
      await this.#options.sleep(wait, signal).catch(() => undefined);
      if (!signal.aborted) wait = await act();
    }
  }

  async #evaluate(learner: Learner): Promise<number> {
    this.sameData.check();
    await this.split?.check();
    const { loss, accuracy, metrics, alone, milliseconds } = await learner.evaluate();
    if (learner !== this.#learner) return EVALUATE_MS;
    this.#crashes.survived();
    this.#progress = { ...this.#progress, loss: reportedLoss(loss), accuracy, metrics, alone };
    if (this.#divergedAt !== undefined && this.#options.isPaused?.(this.model.uid) === true) this.#clearProblem();
    return Math.max(EVALUATE_MS, milliseconds / EVALUATE_SHARE - milliseconds);
  }

  /** @returns whether the error has a known cause, which is now the problem of the model */
  #report(error: unknown): boolean {
    if (error instanceof DataError && this.ownData !== undefined) {
      this.#setProblem(this.ownData.conceal(error));
    } else if (error instanceof DataError || error instanceof PretrainedError) {
      this.#setProblem({ reason: error.reason, message: error.message });
    } else if (isVolumeFull(error) || error instanceof NoRoomError) {
      this.#setProblem({ reason: REASONS.VolumeFull, message: error.message });
    } else if (error instanceof ModelError) {
      this.#setProblem({ reason: REASONS.ArchitectureInvalid, message: error.message });
    } else if (error instanceof TrainingDivergedError) {
      this.#setProblem({ reason: REASONS.TrainingDiverged, message: error.message });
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
    this.#divergedAt = undefined;
    this.#progress = { ...this.#progress, problem: undefined };
  }

  #setProblem({ reason, message }: ProblemReport): void {
    this.#divergedAt = undefined;
    if (this.#progress.problem?.message !== message) this.#log.error({ reason }, message);
    this.#progress = { ...this.#progress, data: undefined, problem: { reason, message: message.slice(0, 500) } };
  }
}

const isSame = (a: PartitionSlot, b: PartitionSlot): boolean => a.index === b.index && a.of === b.of;
