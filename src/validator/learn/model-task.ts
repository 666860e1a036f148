import type { Logger } from 'pino';
import { hasCommonRounds, trainsAlike } from '../../api/index.ts';
import { deepEqual, errorMessage, oneAtATime } from '../../lib/base/index.ts';
import { widenHeap } from '../../lib/threads/index.ts';
import {
  type AloneResult,
  CodeFailedError,
  CodeGoneError,
  type Learner,
  type LearnerInit,
  LearnerMovedError,
  LearnerStoppedError,
  type Snapshot,
  TrainingDivergedError,
  type TrainingSlot,
} from '../../ml/learning/index.ts';
import type { LastWeights } from '../../ml/serving/index.ts';
import { rollbacksOf, type TrainingModel } from '../../network/membership/index.ts';
import { endsByVersions } from '../training-gate.ts';
import { Wakeup } from '../wakeup.ts';
import { POLL_MS } from './data/data-watch.ts';
import { followExport } from './data/follow-export.ts';
import { progressLogger } from './data/log-progress.ts';
import { OwnData } from './data/own/own-data.ts';
import { SameData } from './data/same-data.ts';
import { type SplitKeeper, SplitOutdatedError } from './data/split/split-keeper.ts';
import { type Vetting, VettingOutdatedError } from './data/vetting.ts';
import { lastWeightsOf } from './learner/last-weights.ts';
import { CheckpointSaver } from './learner/save-checkpoints.ts';
import { AgeOutdatedError, ageToSkipTo, skipLostAges } from './learner/skip-lost-ages.ts';
import { chooseStart, type Origin, startLearner } from './learner/start-learner.ts';
import { buildLoop } from './loops/build-loop.ts';
import { Deliveries } from './loops/deliveries.ts';
import type { TrainingLoop } from './loops/training-loop.ts';
import { EVALUATE_MS, pauseAfter } from './measuring/evaluation-turns.ts';
import { movedDivergence, reportedLoss } from './measuring/measurements.ts';
import { canShareEvaluations, SharedEvaluation } from './measuring/shared-evaluation.ts';
import { type RunKeeper, RunOutdatedError } from './run/run-keeper.ts';
import { dataSha256Of, runOfLearner, type TrainingRun, withAdopted, withRollbacks } from './run/training-run.ts';
import type { ModelTaskOptions } from './task-options.ts';
import { type ModelProgress, TaskProgress } from './task-progress.ts';

const second = 1000;
/** How often a validator without figures looks for those of a colleague. The Model is not ready until it has some. */
const FIRST_FIGURES_MS = 250;
/** How soon a checkpoint that could not be written is written again, if that is sooner than the next. */
const SAVE_RETRY_MS = 15 * second;
/** After these, the next learner starts at once. */
const OUTDATED = [SplitOutdatedError, AgeOutdatedError, VettingOutdatedError, RunOutdatedError];
const UNMEASURED = {
  loss: undefined,
  accuracy: undefined,
  metrics: undefined,
  alone: undefined,
  otherMetrics: undefined,
  evaluation: undefined,
};

/**
 * One model on this validator, from its data to its checkpoints: loads the data, starts a learner, catches up and learns.
 * When the training worker dies it starts another one from the last checkpoint; when the data cannot be used it reads them
 * again after a while.
 */
export class ModelTask {
  /** The generation that it was started with. Later ones have changed nothing that training reads. */
  readonly firstGeneration: number;
  readonly sameData: SameData;
  /** Present with `data.partition: own`. */
  readonly ownData: OwnData | undefined;
  readonly split: SplitKeeper | undefined;
  readonly runs: RunKeeper | undefined;
  readonly #options: ModelTaskOptions;
  readonly #log: Logger;
  /** One for all learners: saves of the one that ends and of the next must not overlap. */
  readonly #checkpoints: CheckpointSaver;
  readonly #vetting: Vetting | undefined;
  readonly #deliveries: Deliveries;
  readonly #progress: TaskProgress;
  readonly #stop = new AbortController();
  /** Woken when common rounds have ended. */
  readonly #final: Wakeup;
  #model: TrainingModel;
  /** The CID that the version of `architecture.from` had in its former Model. */
  #pulledVersion: string | undefined;
  #partition: TrainingSlot;
  #origin: Origin | undefined;
  /** Whether the checkpoint did not fit the model as its spec and data are now. */
  hasDiscardedWeights = false;
  /** The weights of a learner that moves to another thread, if no checkpoint could be written. */
  #unsaved: Snapshot | undefined;
  #learner: Learner | undefined;
  #last: LastWeights | undefined;
  /** False once it was stopped for good. */
  #keepsWeights = true;
  #run: TrainingRun | undefined;
  #loop: TrainingLoop | undefined;
  #shared: SharedEvaluation | undefined;
  /** The revision of the learner that the shown figures were measured for. */
  #evaluatedRevision: Learner['revision'];
  /** See {@link ModelTask.alone}. */
  #alone: AloneResult | 'none' | undefined;
  #running: Promise<void> = Promise.resolve();

  constructor(model: TrainingModel, partition: TrainingSlot, options: ModelTaskOptions) {
    const { metrics, problems, monotonic } = options;
    this.#model = model;
    this.firstGeneration = model.generation;
    const readsRows = model.spec.code === undefined;
    this.sameData = new SameData(
      () => this.#model,
      options.reports,
      readsRows ? options.watchData?.(model) : undefined,
    );
    this.#partition = partition;
    this.split = readsRows ? options.split?.(model) : undefined;
    this.#vetting = readsRows ? options.vetting?.() : undefined;
    this.runs = options.runs?.(() => this.#model);
    this.#options = options;
    this.#final = new Wakeup(options.sleep);
    this.#log = options.log.child({ model: model.name });
    if (readsRows && model.spec.data.partition === 'own')
      this.ownData = new OwnData({ ...options, files: options.ownFiles?.(model), log: this.#log });
    this.#checkpoints = new CheckpointSaver(model, {
      store: options.checkpoints(model),
      before: (age) => this.split?.save(age),
      after: () => this.runs?.save(),
      metrics,
      problems,
      log: this.#log,
    });
    this.#progress = new TaskProgress(monotonic, this.ownData, this.#log);
    this.#deliveries = new Deliveries({ model, problems, monotonic });
  }

  /** As in the newest charter. It is another object after each, so keep state by the task instead. */
  get model(): TrainingModel {
    return this.#model;
  }

  get progress(): ModelProgress {
    return this.#progress.current;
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

  /** Whether the weights are being loaded, or have had no update since, neither here nor by a merge. */
  get isResuming(): boolean {
    return this.#learner === undefined || this.progress.age === this.#origin?.age;
  }

  /** Present while validators may take turns with the evaluations of the loaded model. */
  get sharedEvaluation(): SharedEvaluation | undefined {
    return this.#learner && this.#options.sharesEvaluations?.() ? this.#shared : undefined;
  }

  /** Present while the model is loaded. */
  get loop(): Omit<TrainingLoop, 'run' | 'close'> | undefined {
    return this.#loop;
  }

  /** The result of `learning.baseline` in common rounds. The copy is finished when they have ended, however early that is. */
  get alone(): AloneResult | 'unfinished' | 'none' {
    const { spec } = this.#model;
    return spec.learning.baseline === true && hasCommonRounds(spec) ? (this.#alone ?? 'unfinished') : 'none';
  }

  /** With own data: the latest age at which this validator or a colleague has got new rows. */
  get rowsAge(): number | undefined {
    if (this.ownData === undefined) return undefined;
    const ages = this.#options.reports(this.#model.uid).map(({ ownDataAge = 0 }) => ownDataAge);
    return Math.max(this.ownData.findings.age ?? 0, ...ages);
  }

  get origin(): Origin | undefined {
    return this.#origin;
  }

  get partition(): TrainingSlot {
    return this.#partition;
  }

  /** @param last those of the task for the previous spec */
  start(last?: LastWeights): void {
    this.#last = last;
    this.#running = this.#keepLearning(this.#stop.signal);
  }

  /** Takes the model of a newer charter. @returns false if that needs a new task; nothing has changed then */
  follow(model: TrainingModel): boolean {
    if (!trainsAlike(model.spec, this.#model.spec) || this.#pinsPulled(model) !== this.#pinsPulled(this.#model))
      return false;
    if (rollbacksOf(model) !== rollbacksOf(this.#model)) return false;
    this.#model = model;
    return true;
  }

  /** Takes another part of the data, because the network has other validators now. Never rejects. */
  async repartition(partition: TrainingSlot): Promise<void> {
    if (deepEqual(partition, this.#partition)) return;
    this.#partition = partition;
    await this.#applyPartition();
  }

  /** Changes the learner, if the model is loaded. Never rejects: an error is reported as the problem of the model. */
  async withLearner(change: (learner: Learner) => Promise<void> | undefined): Promise<void> {
    try {
      if (this.#learner !== undefined) await change(this.#learner);
    } catch (error) {
      // After a crash the next learner starts with the change.
      if (!(error instanceof LearnerStoppedError)) this.#progress.report(error);
    }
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
        if (OUTDATED.some((kind) => error instanceof kind)) this.#log.info(errorMessage(error));
        else if (error instanceof LearnerMovedError || error instanceof CodeGoneError) this.#log.warn(error.message);
        else await this.#options.sleep(this.#progress.failed(error), signal).catch(() => undefined);
      }
    }
    this.#checkpoints.clearProblem();
    this.#deliveries.clearProblem();
  }

  /** From the start of one learner to its end; rejects when the data or the worker fail. */
  async #learn(signal: AbortSignal): Promise<void> {
    const options = this.#options;
    const onProgress = progressLogger(this.#log, options.monotonic, (data) => this.#progress.set({ data }));
    await this.sameData.begin(signal);
    await this.ownData?.begin();
    const loaded = await options.loadData(this.#model, signal, onProgress);
    this.#pulledVersion =
      loaded.start !== undefined && 'description' in loaded.start ? loaded.start.version : undefined;
    const { model } = this;
    await this.sameData.take(loaded);
    const ofData = dataSha256Of(model.spec, loaded);
    await this.split?.begin(model, ofData);
    const isPublic = await this.#vetting?.begin(model, signal);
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
        createLearner: (init) => this.#createLearner({ ...init, isPublic, split: this.split?.basis(init.resume?.age) }),
        resume: async () =>
          structuredClone(this.#unsaved) ??
          ((await this.runs?.isCheckpointWithdrawn()) ? undefined : checkpoints.load()),
        onUnusable: (error) => checkpoints.reportUnusable(error),
      },
      signal,
    );
    const { learner, resumed, isDiscarded = false } = await starting.finally(() => loaded.release?.());
    this.hasDiscardedWeights = isDiscarded;
    let isSound = true;
    let loop: TrainingLoop | undefined;
    const ended = new AbortController();
    const end = AbortSignal.any([signal, ended.signal]);
    try {
      const backend = learner.code === undefined ? learner.backend : undefined;
      const from = { age: resumed ?? 0, backend, part: `${slot.index + 1} of ${slot.of}` };
      this.#progress.loaded(from);
      this.#log.info(from, resumed === undefined ? 'starts to learn' : 'resumes learning from its checkpoint');
      const certified = await options.catchUp(model, from.age, end);
      // A learner takes over the memory of weights, even of those that it refuses.
      const kept = (learner.input?.encoding ?? learner.input?.schema) && structuredClone(certified);
      this.#origin = await chooseStart(learner, resumed, certified, this.#log);
      const { age: trainedAge } = this.#origin;
      this.#origin = await skipLostAges(learner, this.#origin, this.#ageToSkipTo(trainedAge), this.#log);
      const base = loaded.base?.cid;
      const dataSha256 = withAdopted(ofData, learner);
      const entering = {
        learner,
        origin: this.#origin,
        dataSha256,
        base,
        trained: slot.trained,
        rowsAge: this.rowsAge,
      };
      const {
        age = this.#origin.age,
        manifest,
        isReplaced,
        needsCheckpoint,
      } = (await this.runs?.enter(entering, end)) ?? {};
      this.#origin = { ...this.#origin, age };
      const isConverted = await followExport(learner, model.spec, manifest, this.#log, isReplaced ? undefined : kept);
      if (isReplaced || (isConverted && kept !== undefined)) {
        this.hasDiscardedWeights = false;
        if (manifest !== undefined && this.#origin.from === 'scratch') this.#origin = { from: 'certified', age };
      }
      this.#progress.set({ age: this.#origin.age });
      await this.ownData?.take(loaded, learner.misfits ?? [], this.#origin.age);
      this.sameData.check();
      const ofSpec = runOfLearner(model.spec, learner, dataSha256, base);
      const run = ofSpec && withRollbacks(ofSpec, rollbacksOf(model));
      this.#run = (run && learner.split && (await this.split?.adopt(learner.split, trainedAge, run))) ?? run;
      loop = hasCommonRounds(model.spec) ? this.#buildCommonLoop(learner) : this.#buildLoop(learner);
      if (needsCheckpoint) await checkpoints.save(learner);
      this.#shared = this.#sharedEvaluationFrom(this.#origin.age);
      this.#learner = learner;
      this.#loop = loop;
      this.#last = undefined;
      this.#unsaved = undefined;
      this.#progress.started();
      for (const hooks of options.hooks ?? []) await this.withLearner(() => hooks.loaded?.(model, learner));
      // The fleet has changed while it was loaded, or the epochs begin later than at the first step.
      if (!deepEqual(slot, this.#slot())) await this.#applyPartition();
      await this.#work(learner, loop, end);
    } catch (error) {
      isSound = !(error instanceof TrainingDivergedError);
      const isOfCode = error instanceof CodeGoneError || error instanceof CodeFailedError;
      if (isOfCode && this.#learner !== undefined) await checkpoints.save(learner).catch(() => undefined);
      // This fails if its thread has stopped. The last checkpoint is used then.
      if (error instanceof LearnerMovedError && !(await checkpoints.save(learner).catch(() => true)))
        this.#unsaved = await learner.snapshot();
      throw error;
    } finally {
      ended.abort();
      // Before that there is nothing new to save, and no record of the split to save it with.
      const hasBegun = this.#learner !== undefined;
      this.#loop = undefined;
      if (hasBegun && isSound && this.#keepsWeights) this.#last = await lastWeightsOf(model, learner, this.#log);
      this.#learner = undefined;
      this.#alone = undefined;
      // A loss tells the operator that the model works, and these may be about other data than the next learner reads.
      if (!signal.aborted) this.#progress.set(UNMEASURED);
      else if (hasBegun) await checkpoints.save(learner).catch((error: unknown) => this.#progress.report(error));
      await learner.close();
      await loop?.close?.();
    }
  }

  /** Trains, exchanges, evaluates and saves until `end` or new own data; rejects when one of these fails. */
  async #work(learner: Learner, loop: TrainingLoop, end: AbortSignal): Promise<void> {
    const saveEvery = this.model.spec.learning.checkpointSeconds * second;
    const inTurn = oneAtATime();
    const save = () => inTurn(() => this.#checkpoints.saveIfChanged(learner, loop.settled ?? learner.revision));
    await Promise.race([
      loop.run(end).catch(async (error: unknown) => {
        for (const hooks of this.#options.hooks ?? []) await hooks.failed?.(this.model, error);
        throw error;
      }),
      this.#every(EVALUATE_MS, end, () => this.#evaluate(learner)),
      ...(this.ownData ? [this.#followRows(learner, end)] : []),
      ...(endsByVersions(this.model.spec) ? [this.#keepEnd(save, end)] : []),
      ...(this.alone === 'unfinished'
        ? [this.#every(EVALUATE_MS, end, () => this.#finishAlone(learner), this.#final)]
        : []),
      ...(this.sameData.mayChange ? [this.#every(POLL_MS, end, () => this.sameData.poll(end))] : []),
      ...(this.ownData
        ? [this.ownData.untilReplaced(end).then(() => end.aborted || this.#checkpoints.save(learner))]
        : []),
      this.#every(saveEvery, end, async () => ((await save()) ? saveEvery : Math.min(saveEvery, SAVE_RETRY_MS))),
    ]);
  }

  /**
   * Saves the weights as soon as training stops, since a crash would repeat the steps since the last checkpoint. The last models of
   * neighbours are merged after that, so it saves again when the age stands still.
   */
  #keepEnd(save: () => Promise<boolean>, end: AbortSignal): Promise<void> {
    let pausedAt: number | undefined;
    let savedAt: number | undefined;
    return this.#every(EVALUATE_MS, end, async () => {
      const { uid, spec, certified, isLost } = this.model;
      const state = this.#options.gate?.state(uid) ?? 'train';
      // This validator has started while the others were away. If they rest too, no gossip will bring their weights.
      if (state !== 'train' && this.progress.age === 0 && certified !== undefined && !isLost && !spec.suspend)
        throw new AgeOutdatedError('training may have ended; asking for the newest version again');
      const { age } = this.progress;
      const isDue = pausedAt === undefined || (age === pausedAt && age !== savedAt);
      pausedAt = state === 'paused' ? age : undefined;
      if (pausedAt !== undefined && isDue) {
        savedAt = age;
        await save();
      }
      return EVALUATE_MS;
    });
  }

  #followRows(learner: Learner, end: AbortSignal): Promise<void> {
    return this.#every(0, end, async () => {
      try {
        await this.runs?.checkRows(this.rowsAge ?? 0, end);
      } catch (error) {
        // The next learner must have the present age.
        await this.#checkpoints.save(learner);
        throw error;
      }
      return EVALUATE_MS;
    });
  }

  async #finishAlone(learner: Learner): Promise<number> {
    const { uid, spec } = this.model;
    if (this.#alone !== undefined || spec.suspend || this.#options.gate?.state(uid) !== 'paused') return EVALUATE_MS;
    for (let result = await learner.trainAlone(); learner === this.#learner; result = await learner.trainAlone()) {
      if (result === 'unfinished') continue;
      if (result !== 'none') this.#progress.set({ alone: result.metrics });
      this.#alone = result;
      this.#options.onFinished?.();
      break;
    }
    return EVALUATE_MS;
  }

  #createLearner(init: LearnerInit, [first, ...rest] = this.#options.hooks ?? []): Learner {
    if (first === undefined) return this.#options.createLearner(init);
    const next = (changed: LearnerInit): Learner => this.#createLearner(changed, rest);
    return first.create?.(init, next, this.#stop.signal) ?? next(init);
  }

  #slot(): TrainingSlot {
    const epochsFrom = this.runs?.epochsFrom;
    return { ...this.#partition, ...(epochsFrom && { epochsFrom }) };
  }

  #applyPartition(): Promise<void> {
    return this.withLearner(async (learner) => {
      const slot = this.#slot();
      await learner.repartition(slot);
      this.#log.info({ ...slot }, 'trains on another part of the data');
    });
  }

  #buildLoop(learner: Learner): TrainingLoop {
    const updated = (age: number): void => {
      widenHeap();
      this.#progress.updated(age);
      this.#options.aged(this);
    };
    return buildLoop(this.model, learner, this.#options, {
      deliveries: this.#deliveries,
      log: this.#log,
      merged: ({ age, distance }) =>
        this.#progress.set({ age, divergence: movedDivergence(this.progress.divergence, distance) }),
      updated,
    });
  }

  #buildCommonLoop(learner: Learner): TrainingLoop {
    const [{ commonLoop }, run] = [this.#options, this.#run];
    if (commonLoop === undefined || run === undefined) throw new RangeError('This task cannot train in common rounds.');
    return commonLoop({
      ...{ model: this.model, learner, run, log: this.#log, pinsFirst: this.#pinsPulled(this.model) },
      firstAge: () => this.runs?.epochsFrom?.age ?? 0,
      countFrom: async (age) => {
        if (learner.code === undefined) return;
        this.runs?.countFrom(age);
        await learner.repartition(this.#slot());
      },
      hasGivenUp: (manifest) => this.runs?.hasGivenUp(manifest) === true,
      rowsAge: () => this.ownData?.findings.age ?? 0,
      isFailing: () => this.#progress.isFailing,
      onTaken: (taken) => {
        this.#progress.set({ ...taken, divergence: 0 });
        // The run may end before the next evaluation. An error of the learner ends the rounds too.
        const isLast = taken.age - (this.runs?.epochsFrom?.age ?? 0) === taken.rounds;
        if (isLast) this.#evaluate(learner).catch(() => undefined);
      },
      onFinal: () => (this.alone === 'unfinished' ? this.#final.wake() : this.#options.onFinished?.()),
      onTrained: ({ age }) => {
        widenHeap();
        this.#progress.trained(age);
      },
    });
  }

  /** While restored weights are pinned by their former CID, they stay the best ones. */
  #pinsPulled({ spec }: TrainingModel): boolean {
    return spec.serving?.version === (this.#pulledVersion ?? null);
  }

  /** Calls `act` after each wait; the first wait is given, and each call returns the next. `wakeup` ends one early. */
  async #every(
    first: number,
    signal: AbortSignal,
    act: () => Promise<number>,
    wakeup = new Wakeup(this.#options.sleep),
  ): Promise<void> {
    let wait = first;
    while (!signal.aborted) {
      await wakeup.sleep(wait, signal);
      if (!signal.aborted) wait = await act();
    }
  }

  #ageToSkipTo(age: number): number | undefined {
    return ageToSkipTo(this.model.spec, age, this.#options.startAge?.(this.model.uid) ?? 0);
  }

  async #evaluate(learner: Learner): Promise<number> {
    this.sameData.check();
    await this.split?.check();
    if (this.#vetting?.isOutdated() === true) {
      await this.#checkpoints.save(learner);
      throw new VettingOutdatedError('the release of other validators has changed; reading the data again');
    }
    // The age of common rounds is agreed, so no member can skip any.
    if (!hasCommonRounds(this.model.spec) && this.#ageToSkipTo(this.progress.age) !== undefined) {
      await this.#checkpoints.save(learner);
      throw new AgeOutdatedError('the versions are lost; starting the learner again at an age above theirs');
    }
    if (this.runs?.agree()) await this.#applyPartition();
    const { revision } = learner;
    const shared = this.sharedEvaluation;
    const dueInMs = shared?.dueInMs() ?? 0;
    if (dueInMs > 0) {
      const borrowed = shared?.toBorrow();
      if (borrowed !== undefined) {
        this.#evaluatedRevision = undefined;
        this.#show(borrowed);
      }
      return Math.min(dueInMs, this.progress.evaluation === undefined ? FIRST_FIGURES_MS : EVALUATE_MS);
    }
    // The weights of code are in its pod, and an evaluation is what notices a missing stage of a pipeline.
    const isComputedHere = learner.code === undefined && this.model.spec.pipeline === undefined;
    if (isComputedHere && revision !== undefined && revision === this.#evaluatedRevision) {
      this.#show({});
      return EVALUATE_MS;
    }
    const { age } = this.progress;
    const { loss, accuracy, metrics, alone, otherMetrics, milliseconds } = await learner.evaluate();
    if (learner !== this.#learner) return EVALUATE_MS;
    const figures = { loss: reportedLoss(loss), accuracy, metrics, alone, otherMetrics };
    this.#evaluatedRevision = revision;
    shared?.evaluated(figures, age, milliseconds);
    // Code is asked after the calls that are under way, which may have ended a round.
    const ofCode = learner.code && { measuredAge: this.progress.age };
    this.#show({ ...figures, ...ofCode, evaluation: shared && { age, milliseconds: Math.round(milliseconds) } });
    return shared === undefined ? pauseAfter(milliseconds) : EVALUATE_MS;
  }

  #show(figures: Partial<ModelProgress>): void {
    const isFirst = this.progress.loss === undefined && figures.loss !== undefined;
    this.#progress.evaluated(figures, () => this.#options.gate?.state(this.model.uid) !== 'paused');
    if (isFirst) this.#options.onFirstFigures?.();
  }

  #sharedEvaluationFrom(age: number): SharedEvaluation | undefined {
    if (!canShareEvaluations(this.model)) return undefined;
    return new SharedEvaluation({
      ...this.#options,
      model: () => this.#model,
      progress: () => this.progress,
      // A colleague that still reads its data has no digest yet, and keeps its turn.
      isAlike: ({ generation = 0, data, loss }) =>
        generation >= this.firstGeneration && (loss === null || data?.digest === this.sameData.digest),
      isFresh: age === 0 && this.progress.problem === undefined,
    });
  }
}
