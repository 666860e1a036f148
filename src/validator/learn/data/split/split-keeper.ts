import type { Logger } from 'pino';
import {
  gravestLeak,
  type HeldOutHistory,
  type HeldOutReport,
  hasOwnProbe,
  type Leak,
  type SplitRecord,
  splitWayOf,
} from '../../../../api/index.ts';
import { deepEqual } from '../../../../lib/base/index.ts';
import type { SplitBasis, SplitSummary } from '../../../../ml/data/index.ts';
import { validationSha256Of } from '../../../../ml/learning/index.ts';
import type { Provenance } from '../../../../network/chunks/index.ts';
import type { TrainingModel } from '../../../../network/membership/index.ts';
import type { ModelReport } from '../../../../network/overlay/index.ts';
import { type TrainingRun, withHeldOut } from '../../run/training-run.ts';
import { basisOf, isWithin, leadsTo, leaksAfter, type SplitVoter } from './agree-split.ts';
import type { HistoryFile, StoredHistory } from './history-file.ts';

/** The fleet holds out other rows than the learner, which must be started again. */
export class SplitOutdatedError extends Error {
  override readonly name = 'SplitOutdatedError';
}

/** What the manifest of a certified version says about its rows. */
export interface CertifiedRows extends Pick<Provenance, 'sha256'> {
  readonly age: number;
  readonly heldOut: HeldOutHistory | undefined;
}

export interface SplitKeeperOptions {
  readonly file: HistoryFile;
  /** The newest certified version that can be found. */
  readonly certified: () => Promise<CertifiedRows | undefined>;
  /** See FleetSplits. */
  readonly knowSplits: () => boolean;
  /** @param own stands for this validator, and for voters that do not report */
  readonly voters: (own: SplitRecord | undefined) => readonly SplitVoter[];
  readonly log: Logger;
}

type Model = Pick<TrainingModel, 'spec' | 'generation'>;

/** One start of a learner. */
interface Start {
  readonly model: Model;
  readonly dataSha256: string;
  /** The age of its checkpoint. */
  resumed?: number | undefined;
  basis?: SplitBasis;
  /** Present once it trains: its split, and the certified age at that time. */
  training?: { readonly summary: SplitSummary; readonly since: number };
}

/**
 * Remembers which rows the weights of one model have never seen, across new data, specs and restarts. For each learner, call `begin`,
 * `basis` and `adopt` in this order, and then `check` now and then.
 */
export class SplitKeeper {
  readonly #options: SplitKeeperOptions;
  #history: HeldOutHistory | undefined;
  /** See StoredHistory.age. */
  #age = 0;
  #saved: StoredHistory | undefined;
  #isDamaged = false;
  #certified: CertifiedRows | undefined;
  #start: Start | undefined;

  constructor(options: SplitKeeperOptions) {
    this.#options = options;
  }

  /** The split of an own probe stays here, since it is derived from private rows. */
  get report(): Pick<ModelReport, 'split' | 'heldOut'> {
    const [history, start] = [this.#history, this.#start];
    if (history === undefined || start === undefined) return {};
    const { data } = start.model.spec;
    return {
      ...(!hasOwnProbe(data) && { split: history.split }),
      ...(start.training && { heldOut: reportOf(start.training.summary, history, data.split.seed) }),
    };
  }

  async begin(model: Model, dataSha256: string): Promise<void> {
    this.#start = { model, dataSha256 };
    if (this.#history === undefined) await this.#read();
    await this.#findCertified();
  }

  /** What the learner is to continue. @param resumed the age of its checkpoint */
  basis(resumed: number | undefined): SplitBasis {
    const start = this.#started();
    start.resumed = resumed;
    start.basis = this.#agreed();
    return start.basis;
  }

  /**
   * Records the split of a learner before it trains.
   * @param age of the weights that it starts from
   * @returns the run with what its versions say about their rows
   * @throws SplitOutdatedError
   */
  async adopt(summary: SplitSummary, age: number, run: TrainingRun): Promise<TrainingRun> {
    await this.#checkBasis(summary);
    const start = this.#started();
    const { architecture, data } = start.model.spec;
    const [own, certified] = [this.#history, this.#certified?.heldOut];
    // The history of shared data is also known to the other validators.
    const isOnlyHere = hasOwnProbe(data) || (this.#isDamaged && certified === undefined);
    const isUnrecorded = isOnlyHere && own === undefined && age > 0 && !this.#isInherited();
    const leak = gravestLeak([
      ...leaksAfter(own, summary),
      ...leaksAfter(certified, summary),
      this.#inheritedLeak(summary),
      isUnrecorded && 'NoRecord',
      summary.hasRepeats && 'RepeatedRows',
      (architecture.from ?? architecture.pretrained?.adapter) !== undefined && 'StartModel',
    ]);
    const hasOtherRows = (data.partition === 'own' && !hasOwnProbe(data)) || data.users !== undefined;
    const compared = hasOtherRows ? summary.rows : (own?.compared ?? certified?.compared);
    const history = { split: summary.record, ...(leak && { leak }), ...(compared && { compared }) };
    this.#history =
      own && isWithin(own.split, summary.record)
        ? { ...history, split: { ...summary.record, limit: own.split.limit } }
        : history;
    start.training = { summary, since: this.#certified?.age ?? 0 };
    await this.save(start.resumed ?? 0).catch((error: unknown) =>
      this.#options.log.warn(
        { err: error },
        'could not record the held-out rows; trying again with the next checkpoint',
      ),
    );
    return hasOwnProbe(data) ? run : withHeldOut(run, history, summary.isByPosition);
  }

  /** Follows the fleet while the learner trains. @throws SplitOutdatedError */
  async check(): Promise<void> {
    const [{ training }, history] = [this.#started(), this.#history];
    if (training === undefined || history === undefined) return;
    await this.#checkBasis(training.summary);
    const { age = 0, heldOut } = this.#certified ?? {};
    // The fleet has certified a split with rows that this validator has trained on.
    const isOutvoted = age > training.since && !isWithin(training.summary.record, history.split);
    const leak = gravestLeak([history.leak, ...leaksAfter(heldOut, training.summary), isOutvoted && 'SplitChanged']);
    if (leak !== undefined) this.#history = { ...history, leak };
  }

  /** To be called before a checkpoint of this age is saved. @throws VolumeFullError, or the disk's error */
  async save(age: number): Promise<void> {
    if (this.#history === undefined) return;
    this.#age = Math.max(this.#age, age);
    const stored = { history: this.#history, age: this.#age };
    if (deepEqual(stored, this.#saved)) return;
    await this.#options.file.write(stored);
    this.#saved = stored;
  }

  async #read(): Promise<void> {
    try {
      const stored = await this.#options.file.read();
      this.#history = stored?.history;
      this.#age = stored?.age ?? 0;
    } catch (error) {
      this.#isDamaged = true;
      this.#options.log.warn({ err: error }, 'the record of held-out rows cannot be read; using that of the fleet');
    }
  }

  async #findCertified(): Promise<void> {
    const { data } = this.#started().model.spec;
    this.#certified = hasOwnProbe(data) ? undefined : ((await this.#options.certified()) ?? this.#certified);
  }

  async #checkBasis(summary: SplitSummary): Promise<void> {
    await this.#findCertified();
    const basis = this.#agreed();
    if (!deepEqual(basis, this.#started().basis) && !leadsTo(basis, summary))
      throw new SplitOutdatedError('the other validators hold out other rows; splitting the data again');
  }

  #agreed(): SplitBasis {
    const { knowSplits, voters } = this.#options;
    const { data } = this.#started().model.spec;
    // Releases that split by position refuse a Model with another way to split, so there is nothing to keep for them.
    const hasWay = splitWayOf(data.split) !== undefined;
    const [own, isInherited] = [this.#history?.split, !hasWay && this.#isInherited()];
    if (hasOwnProbe(data)) return own ?? (isInherited ? 'position' : 'none');
    const certified = this.#certified?.heldOut?.split;
    return basisOf({ knowSplits: hasWay || knowSplits(), certified, isInherited, voters: voters(own) });
  }

  /** See FleetSplits. */
  #isInherited(): boolean {
    const { model, dataSha256 } = this.#started();
    if (this.#certified === undefined) return this.#history === undefined && this.#hasEarlierCheckpoint();
    const { heldOut, sha256 } = this.#certified;
    if (heldOut !== undefined || sha256.data !== dataSha256) return false;
    // learning.resumeFrom is in that digest only so that losses are compared anew. It holds out no other rows.
    const { resumeFrom: _resumeFrom, ...learning } = model.spec.learning;
    const digests = [model.spec, { ...model.spec, learning }].map(validationSha256Of);
    return digests.includes(sha256.validation);
  }

  #hasEarlierCheckpoint(): boolean {
    return !this.#isDamaged && (this.#started().resumed ?? 0) > this.#age;
  }

  /** What follows from training by an earlier release, which splits by position and keeps no record. */
  #inheritedLeak({ isByPosition }: SplitSummary): Leak | undefined {
    const { spec, generation } = this.#started().model;
    const isEarlierVersion = this.#history === undefined && this.#certified && this.#certified.heldOut === undefined;
    if (!isEarlierVersion && !this.#hasEarlierCheckpoint()) return undefined;
    if (!isByPosition || (isEarlierVersion && !this.#isInherited())) return 'SplitChanged';
    const { source, partition, users } = spec.data;
    const isUnchanged = generation === 1 && source.builtin !== undefined && partition !== 'own' && users === undefined;
    return isUnchanged ? undefined : 'EarlierRelease';
  }

  #started(): Start {
    if (this.#start === undefined) throw new RangeError('SplitKeeper.begin was not called.');
    return this.#start;
  }
}

function reportOf(summary: SplitSummary, history: HeldOutHistory, seed: number): HeldOutReport {
  const { record, testRows, validationRows, isShort } = summary;
  const leak = isWithin(record, history.split) ? history.leak : 'SplitChanged';
  return {
    ...{ testRows, validationRows, ...summary.columns },
    ...(leak && { leak }),
    ...(isShort && { isShort }),
    ...(record.seed !== seed && { keptSeed: record.seed }),
  };
}
