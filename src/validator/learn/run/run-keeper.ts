import type { Logger } from 'pino';
import { countsEpochsAnew, type EpochsStart, hasCommonRounds, type TrainedRows } from '../../../api/index.ts';
import { deepEqual, defined } from '../../../lib/base/index.ts';
import { describeModel, type Learner, specSha256Of } from '../../../ml/learning/index.ts';
import type { Manifest } from '../../../network/chunks/index.ts';
import { restoredPointsOf, rollbacksOf, type TrainingModel } from '../../../network/membership/index.ts';
import type { KnownVersion, StoredVersions } from '../../replicas/stored-versions.ts';
import type { Origin } from '../learner/start-learner.ts';
import {
  canGoBack,
  type FirstWeights,
  type FirstWeightsOptions,
  fromApproved,
  fromBest,
  fromNamed,
  fromNewest,
  fromRestored,
} from './first-weights.ts';
import {
  agreedEpochsStart,
  beginsEpochs,
  certifiedRunOf,
  earlierEpochsStart,
  entryOf,
  isSameRun,
  type RunDigests,
  type RunWorld,
  runTagOf,
  stepsInEpochs,
  storedRunOf,
  withRows,
} from './plan-run.ts';
import type { RunFile, RunRecord } from './run-record.ts';
import { digestAfter } from './training-run.ts';

export interface RunKeeperOptions {
  /** As in the newest charter. */
  readonly model: () => TrainingModel;
  readonly file: RunFile;
  readonly stored: FirstWeightsOptions['stored'] & Pick<StoredVersions, 'newest'>;
  /** The newest certified version that is stored here. */
  readonly findNewest: (signal: AbortSignal) => Promise<KnownVersion | undefined>;
  /** The approved version, if later weights were held back or rolled back. It waits until that is known. */
  readonly approvedInstead: (signal: AbortSignal) => Promise<ReturnType<StoredVersions['approved']>>;
  readonly isJoint: () => boolean;
  /** Resolves when the colleagues have had time to notice new rows, so that none of them sends weights that were given up. */
  readonly untilOthersGoBack: (signal: AbortSignal) => Promise<void>;
  readonly log: Logger;
}

/** A learner that has its checkpoint or has caught up, and has not trained yet. */
export interface Entering {
  readonly learner: Pick<Learner, 'input' | 'load' | 'snapshot'>;
  readonly origin: Origin;
  readonly dataSha256: string;
  /** CID of the pretrained model, if there is one. */
  readonly base: string | undefined;
  readonly trained: TrainedRows | undefined;
  /** With own data: the latest age at which a validator of this owner has got new rows. */
  readonly rowsAge?: number | undefined;
}

export interface Entered {
  /** Of the learner's weights. */
  readonly age: number;
  /** The version that says which columns, classes and scaling they were trained with. */
  readonly manifest: Manifest | undefined;
  readonly isReplaced: boolean;
  /** Whether a checkpoint is due at once, so that a restart does not begin the run again. */
  readonly needsCheckpoint: boolean;
}

/** The learner must be started again. */
export class RunOutdatedError extends Error {
  override readonly name = 'RunOutdatedError';
}

/** The rounds of `code` count from where epochs would. */
const countsAnew = ({ code, learning }: TrainingModel['spec']): boolean =>
  code !== undefined || countsEpochsAnew(learning);

const isRedescribed = (
  manifest: Manifest | undefined,
  spec: TrainingModel['spec'],
  { input }: Entering['learner'],
): boolean => manifest?.v === 2 && input !== undefined && !deepEqual(manifest.description, describeModel(spec, input));

/**
 * Knows which run the weights of one task belong to, and gives each learner the weights that the run goes on from. Call `enter` for each
 * learner before it trains, `save` after each checkpoint, and `agree` and `checkRows` now and then.
 */
export class RunKeeper {
  readonly #options: RunKeeperOptions;
  /** Of the present learner. */
  #record: RunRecord | undefined;
  #saved: RunRecord | undefined;
  /** For the report. See FirstWeights.note. */
  note: string | undefined;

  constructor(options: RunKeeperOptions) {
    this.#options = options;
  }

  /** Where `learning.epochs` count from; undefined if that is the first step of the Model. */
  get epochsFrom(): EpochsStart | undefined {
    const from = this.#record?.epochsFrom;
    return from?.rows === undefined || from.age === 0 ? undefined : { age: from.age, rows: from.rows };
  }

  /** Whether this version is of a run that was given up for the present one. It must not stay the best then. */
  hasGivenUp(manifest: Manifest | undefined): boolean {
    return this.#record?.hasGoneBack === true && !isSameRun(certifiedRunOf(manifest), this.#record);
  }

  /**
   * Whether the weights of a neighbour may be merged. One that has not noticed the change yet would bring back weights that were given up,
   * and one that has would use up the epochs of the others with its age.
   * @param tag see {@link runTagOf}. Releases up to 0.4.0 send none
   */
  admits(tag: string | undefined): boolean {
    if (this.#record === undefined || tag === runTagOf(this.#record)) return true;
    const { learning, code } = this.#options.model().spec;
    return !this.#mayGiveUp() && (tag === undefined || (learning.epochs ?? code) === undefined);
  }

  /** Whether the checkpoint may have results of a convicted worker. The learner must start without it then. */
  async isCheckpointWithdrawn(): Promise<boolean> {
    const rollbacks = rollbacksOf(this.#options.model());
    return rollbacks > 0 && ((await this.#read())?.rollbacks ?? 0) < rollbacks;
  }

  /** @throws ResumeError, VolumeFullError, LearnerStoppedError */
  async enter(entering: Entering, signal: AbortSignal): Promise<Entered> {
    const { model, stored, findNewest, approvedInstead, untilOthersGoBack } = this.#options;
    const { learner, origin, dataSha256, trained, rowsAge = 0 } = entering;
    const { spec } = model();
    const rollbacks = rollbacksOf(model());
    const run = { spec: digestAfter(rollbacks, specSha256Of(spec)), data: dataSha256 };
    const record = await this.#read();
    const worldOf = (newest: KnownVersion | undefined): RunWorld => ({
      ...{ run, origin, record },
      // Fresh weights begin a run of their own if those of the last version are lost.
      newest: origin.from === 'scratch' ? storedRunOf(newest, stored) : certifiedRunOf(newest?.manifest),
    });
    let newest = await findNewest(signal);
    const isResumed = newest?.manifest.v === 2 && (newest.manifest.rollbacks ?? 0) >= rollbacks;
    const isGoingBack = rollbacks > 0 && !isResumed && model().rollback?.done.at(-1)?.resumedAt === undefined;
    if (isGoingBack && origin.from !== 'checkpoint') return this.#goBack(entering, run, newest, signal);
    const asksGate = this.#isGated() && spec.learning.resumeFrom === undefined && entryOf(worldOf(newest)) === 'begins';
    const hasNewRows = this.#followsRows() && rowsAge > (record?.rowsAge ?? rowsAge);
    const approved = asksGate || hasNewRows ? await approvedInstead(signal) : undefined;
    // The others may have certified a version of the run during that wait.
    if (asksGate) newest = await findNewest(signal);
    const world = worldOf(newest);
    const first = await this.#firstWeights(entering, { world, newest, approved }, signal);
    this.note = first.note;
    if (hasNewRows && first.hasGoneBack) await untilOthersGoBack(signal);

    const isAnew = beginsEpochs(world, first.hasGoneBack === true);
    const counts = countsAnew(spec);
    // The last version of a finished run is above its steps, and is the one age that all validators know.
    const firstAge = counts ? Math.max(origin.age, world.newest?.age ?? 0) : origin.age;
    if (isAnew && firstAge > origin.age && (origin.age > 0 || first.manifest !== undefined))
      await learner.load({ ...(await learner.snapshot()), age: firstAge });
    const from = isAnew ? { age: firstAge } : earlierEpochsStart(world);
    this.#record = {
      ...run,
      ...(rollbacks > 0 && { rollbacks }),
      ...defined({ rowsAge: hasNewRows ? rowsAge : record?.rowsAge }),
      hasGoneBack: first.hasGoneBack ?? (entryOf(world) === 'continues' && record?.hasGoneBack === true),
      epochsFrom: counts ? agreedEpochsStart(withRows(from, trained), run, world.newest) : { age: from.age },
    };
    const isReplaced = first.manifest !== undefined;
    const isMoved = isAnew && counts && firstAge > 0;
    const age = isReplaced || isMoved ? (await learner.snapshot()).age : origin.age;
    return { age, manifest: first.manifest ?? newest?.manifest, isReplaced, needsCheckpoint: isReplaced || isMoved };
  }

  /** Follows the start of the epochs that certified versions name. @returns whether it has changed */
  agree(): boolean {
    const { model, stored } = this.#options;
    const record = this.#record;
    if (record === undefined || !countsAnew(model().spec) || hasCommonRounds(model().spec)) return false;
    const own = withRows(record.epochsFrom, undefined);
    const epochsFrom = agreedEpochsStart(own, record, storedRunOf(stored.newest(model().uid), stored));
    if (deepEqual(epochsFrom, own)) return false;
    this.#record = { ...record, epochsFrom };
    return true;
  }

  /**
   * New own rows begin no run, since no digest shows them. If they come while a version is held back, they are taken for its repair.
   * For example, a site sends shuffled labels at age 500, and the gate holds version 700 back. When any site sends another file at age 900,
   * all go on from the version that answers.
   * @param rowsAge see {@link Entering}
   * @throws RunOutdatedError if the next learner has to do that
   */
  async checkRows(rowsAge: number, signal: AbortSignal): Promise<void> {
    const record = this.#record;
    if (record === undefined || !this.#followsRows() || rowsAge <= (record.rowsAge ?? -1)) return;
    if (record.rowsAge !== undefined && (await this.#options.approvedInstead(signal)) !== undefined)
      throw new RunOutdatedError('a validator has new rows, so training goes back to the version that answers');
    this.#record = { ...record, rowsAge };
  }

  /** Takes the start that common rounds have agreed on. */
  countFrom(age: number): void {
    if (this.#record !== undefined) this.#record = { ...this.#record, epochsFrom: { age, rows: 0 } };
  }

  /** To be called after a checkpoint is saved: the record must never claim older weights. @throws VolumeFullError, or the disk's error */
  async save(): Promise<void> {
    const record = this.#record;
    if (record === undefined || deepEqual(record, this.#saved)) return;
    await this.#options.file.write(record);
    this.#saved = record;
  }

  /** Begins the run after a conviction. Only the steps that were discarded are repeated, and not all epochs. */
  async #goBack(
    { learner, origin, base, trained }: Entering,
    run: RunDigests,
    newest: KnownVersion | undefined,
    signal: AbortSignal,
  ): Promise<Entered> {
    const { stored, log } = this.#options;
    const model = this.#options.model();
    const { uid, spec, rollback } = model;
    const age = Math.max(origin.age, newest?.manifest.age ?? 0, rollback?.done.at(-1)?.from ?? 0);
    const options: FirstWeightsOptions = { learner, uid, spec, base, age, stored, signal, log };
    const { manifest, note } = await fromRestored(restoredPointsOf(model), options);
    if (manifest === undefined) await learner.load({ ...(await learner.snapshot()), age });
    const from = { age: Math.max(0, age - stepsInEpochs(manifest, run)) };
    const epochsFrom = countsAnew(spec) ? withRows(from, trained) : from;
    this.note = note;
    this.#record = { ...run, rollbacks: rollbacksOf(model), hasGoneBack: true, epochsFrom };
    return { age, manifest, isReplaced: true, needsCheckpoint: true };
  }

  async #firstWeights(
    { learner, origin, base }: Entering,
    known: {
      readonly world: RunWorld;
      readonly newest: KnownVersion | undefined;
      readonly approved: ReturnType<StoredVersions['approved']>;
    },
    signal: AbortSignal,
  ): Promise<FirstWeights> {
    const { world, newest, approved } = known;
    const { stored, log } = this.#options;
    const model = this.#options.model();
    const { uid, spec } = model;
    const entry = entryOf(world);
    if (!canGoBack(model)) return {};
    const options: FirstWeightsOptions = { learner, uid, spec, base, age: origin.age, stored, signal, log };
    // Only a change of the release describes a run in another way. Losses are then compared anew, and the last weights may have overfitted.
    if (isSameRun(world.newest, world.run) && isRedescribed(newest?.manifest, spec, learner)) return fromBest(options);
    if (entry === 'continues') return approved === undefined ? {} : fromApproved(approved, options);
    const { resumeFrom, earlyStopping } = spec.learning;
    if (entry === 'joins') {
      const joined = newest !== undefined && this.#mayGiveUp() ? await fromNewest(newest, origin, options) : {};
      const hasWeightsOfRun = joined.manifest !== undefined || origin.from === 'certified';
      if (hasWeightsOfRun || resumeFrom === undefined) return joined;
    }
    if (resumeFrom !== undefined) return fromNamed(resumeFrom, options);
    if (approved !== undefined) return fromApproved(approved, options);
    const hasNewData = world.newest !== undefined && world.newest.data !== world.run.data;
    return earlyStopping !== undefined && hasNewData ? fromBest(options) : {};
  }

  /** The gate of one owner cannot undo what a joint network has trained. In common rounds of code it is a vote on the start: see openingState. */
  #isGated(): boolean {
    const model = this.#options.model();
    const { spec } = model;
    const hasSay = !this.#options.isJoint() || spec.code !== undefined;
    return spec.serving?.gate !== undefined && canGoBack(model) && hasSay;
  }

  /** In common rounds, the rows choose among earlier weights instead: see recall.ts. */
  #followsRows(): boolean {
    return this.#isGated() && !hasCommonRounds(this.#options.model().spec);
  }

  #mayGiveUp(): boolean {
    const { spec, rollback } = this.#options.model();
    return (spec.learning.resumeFrom ?? rollback) !== undefined || this.#isGated();
  }

  async #read(): Promise<RunRecord | undefined> {
    try {
      this.#saved = await this.#options.file.read();
    } catch (error) {
      this.#options.log.warn({ err: error }, 'the record of the run cannot be read; using that of the newest version');
      this.#saved = undefined;
    }
    return this.#saved;
  }
}
