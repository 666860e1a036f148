/**
 * The loop of `learning.commonRounds`. See ADR 135.
 * - rules/: the result of a round, the best weights and the end, as pure functions of what the members have signed.
 * - agreement/: how members come to use the same signed offers.
 * - weights/: the files, transfers and sums of the weights that offers name.
 * - collectors/: a quicker way to the sums of large weights.
 * - masked/: the rounds of `learning.secureSum`, in which seats get only sums.
 * - history/: who has counted in which round, for the report of a study.
 * The files beside this one connect those with the learner, the charter and the versions.
 */
import { randomBytes } from 'node:crypto';
import path from 'node:path';
import {
  hasAdaptivePace,
  hasClassScores,
  hasSecureSum,
  isAsynchronous,
  isOverconfident,
  settingsOf,
  skipsAbsentOwners,
} from '../../../../api/index.ts';
import { deepEqual, defined } from '../../../../lib/base/index.ts';
import { bytesOfShapes, streamOf } from '../../../../lib/codec/index.ts';
import { type Disk, readIfThere, replaceFile } from '../../../../lib/disk/index.ts';
import { sha256OfJson } from '../../../../ml/learning/index.ts';
import type { TrainingModel } from '../../../../network/membership/index.ts';
import { withSnapshot } from '../../learner/with-snapshot.ts';
import type { TrainingRun } from '../../run/training-run.ts';
import type { TrainingLoop } from '../training-loop.ts';
import { type Group, NO_CIRCLE, voterOf } from './agreement/group.ts';
import { originSchema } from './agreement/notes.ts';
import {
  decodeRecord,
  digestsInRecord,
  encodeRecord,
  type MemberRecord,
  originOf,
  type StoredRecord,
} from './agreement/record.ts';
import { EDITION } from './protocols.ts';
import { namesWeights, stateOfVersion } from './rules/opening.ts';
import { digestsOfMoments, judges, type State } from './rules/state.ts';
import { Session, type SessionOptions } from './session.ts';
import { type Fleet, groupOf, maskedGroupOf, rulesOf, validationPartOf, waitsOf } from './settings.ts';
import { Site, type SiteOptions } from './site.ts';
import { type StartOptions, startOf } from './start.ts';
import type { CommonRounds } from './types.ts';
import { FewBits } from './weights/few-bits.ts';
import { WeightStore } from './weights/store.ts';
import { shapesOf } from './weights/tensors.ts';

/** The options of a session that the loop works out itself. */
type Derived =
  | ('group' | 'rules' | 'heading' | 'nonce' | 'secret' | 'save' | 'isOutdated' | 'site' | 'store' | 'shapes')
  | ('absentMs' | 'overdueMs' | 'waitMilliseconds' | 'isAdaptive' | 'isAsynchronous' | 'hasOwnRows' | 'fewBits');

export interface CommonLoopOptions
  extends Omit<SessionOptions, Derived>,
    Pick<SiteOptions, 'learner' | 'update' | 'onMeasured'> {
  readonly model: TrainingModel;
  readonly run: TrainingRun;
  readonly fleet: () => Fleet;
  readonly folder: string;
  readonly disk: Disk;
  readonly readVersion: (which: 'newest' | 'best', signal: AbortSignal) => ReturnType<StartOptions['readVersion']>;
  /** The age from which the learner counts the rounds of `code`. */
  readonly firstAge: () => number;
  /** Whether the learner has begun with the approved version, since the run of the newest one was held back. */
  readonly hasGoneBack?: () => boolean;
  /** See {@link rulesOf}. */
  readonly pinsFirst: boolean;
}

/** Keeps the record of a run on the volume, and starts a session for each group that the charters bring. */
export class CommonLoop implements TrainingLoop {
  readonly #options: CommonLoopOptions;
  #session: Session | undefined;
  #record: StoredRecord | undefined;
  #running: Promise<unknown> | undefined;
  #settled: object | undefined;
  /** See StartOptions. */
  #earlier: StoredRecord | undefined;

  constructor(options: CommonLoopOptions) {
    this.#options = options;
  }

  get common(): CommonRounds | undefined {
    return this.#session;
  }

  get settled(): object | undefined {
    return this.#settled;
  }

  hasReached(height: number): boolean {
    return this.#session?.isDue(height) === true;
  }

  run(signal: AbortSignal): Promise<void> {
    const running = this.#run(signal);
    this.#running = Promise.allSettled([running]);
    return running;
  }

  /** The files stay for the next learner, which must not begin while this loop still writes. */
  async close(): Promise<void> {
    await this.#running;
  }

  async #run(signal: AbortSignal): Promise<void> {
    const options = this.#options;
    const { learner, model, folder, disk, fleet } = options;
    const { spec } = model;
    const shapes = await withSnapshot(learner, (snapshot) => shapesOf(streamOf(snapshot).shapes));
    const store = new WeightStore(path.join(folder, 'weights'), disk, bytesOfShapes(shapes));
    const { bits } = settingsOf(spec);
    const fewBits = bits === 32 ? undefined : new FewBits(store, shapes, bits);
    const trains = {
      spec: sha256OfJson(options.run.sha256),
      tensors: sha256OfJson([shapes, learner.code?.frozen ?? '', learner.code?.method ?? {}]),
    };
    // Adopted tensors change the digest of the data. Members must still see that they have the same spec.
    const ofCode = learner.code && {
      spec: sha256OfJson({ ...options.run.sha256, data: '' }),
      ...defined({ adopted: learner.code.method?.adopted }),
    };
    const run = sha256OfJson([model.uid, trains]);
    const subject = { uid: model.uid, run };
    const groupNow = (): Group =>
      hasSecureSum(spec)
        ? maskedGroupOf(fleet(), subject, skipsAbsentOwners(spec))
        : groupOf(fleet(), subject, spec.versions.quorum);
    await this.#restore(run, store);
    while (!signal.aborted) {
      const group = groupNow();
      const ofLearner = { server: learner.code?.method?.server, recalls: learner.code === undefined };
      const rules = { ...rulesOf(spec, fleet(), options.pinsFirst), ...ofLearner };
      const part = validationPartOf(spec, fleet(), group, options.keys.self);
      const ranksOnly = learner.code !== undefined || isOverconfident(spec);
      const name = voterOf(group, options.keys.self)?.name ?? '';
      const hasScores = spec.code === undefined ? hasClassScores(spec) : learner.code?.hasScores === true;
      const site = new Site({ ...options, store, shapes, part, ranksOnly, name, hasScores });
      const record = await this.#recordFor(group, { site, store, steps: rules.steps }, signal);
      const ofSession: SessionOptions = {
        ...{ ...options, ...waitsOf(spec), group, rules, site, store, shapes, fewBits },
        heading: { ...trains, ...ofCode, group: group.id, edition: EDITION },
        // A judge needs the change of each owner, which collectors would spare it.
        ...(hasScores && judges(rules) && { maxBytesToAll: Number.POSITIVE_INFINITY }),
        nonce: randomBytes(8).toString('hex'),
        secret: randomBytes(32),
        waitMilliseconds: spec.learning.waitMilliseconds,
        isAdaptive: hasAdaptivePace(spec.learning),
        isAsynchronous: isAsynchronous(spec),
        hasOwnRows: spec.data.partition === 'own',
        save: (next) => this.#save({ ...next, run, group: group.id, circle: group.circle }),
        isOutdated: (state) => this.#hasMissedEnd(state) || !deepEqual(groupNow(), group),
        onTaken: (taken) => {
          // The record has each result. Code needs a checkpoint only to begin another run, and gets one when it stops.
          if (learner.code === undefined || this.#settled === undefined) this.#settled = taken;
          options.onTaken(taken);
        },
      };
      this.#session = new Session(ofSession, record);
      await this.#session.run(signal);
    }
  }

  /** A record that is damaged, or lacks weights, counts as lost. */
  async #restore(run: string, store: WeightStore): Promise<void> {
    const bytes = await readIfThere(this.#options.disk, this.#file);
    const stored = bytes && decodeRecord(bytes);
    const needed = stored?.run === run ? digestsInRecord(stored) : digestsOfMoments(stored?.state.moments);
    await store.restore(needed);
    this.#earlier = stored?.run === run ? undefined : stored;
    if (stored?.run === run && needed.every((digest) => store.has(digest))) this.#record = stored;
  }

  async #recordFor(
    group: Group,
    parts: Pick<StartOptions, 'site' | 'store' | 'steps'>,
    signal: AbortSignal,
  ): Promise<MemberRecord> {
    const { learner, model, newest, readVersion, firstAge } = this.#options;
    const record = this.#record;
    if (record !== undefined && !this.#hasMissedEnd(record.state))
      return record.group === group.id && !this.#session?.isSuperseded
        ? record
        : { state: record.state, isSure: false, ...defined({ isOwn: record.isOwn, origin: originOf(record) }) };
    const [certified, earlier] = [newest(), this.#earlier];
    const state = await startOf({
      ...{ ...parts, learner, newest: certified, earlier: earlier?.state },
      readVersion: (which) => readVersion(which, signal),
      firstAge: learner.code && firstAge(),
      isMasked: hasSecureSum(model.spec),
      isRestored: learner.code === undefined && model.spec.architecture.from !== undefined,
    });
    if (this.#options.hasGoneBack?.()) return { state: { ...state, hasGoneBack: true }, isSure: false };
    const settled = [certified?.weights, certified?.state.best, earlier?.isOwn ? undefined : earlier?.state.result];
    const isOwn = !settled.some((one) => one?.digest === state.result.digest);
    const origins = [
      earlier && originOf(earlier),
      originSchema.safeParse({ run: group.run, circle: NO_CIRCLE, ...certified }).data,
    ];
    const origin = (certified?.isSameRun ? origins.slice(1) : origins).find(
      (one) => one && namesWeights(one.state, state),
    );
    return { state, isSure: false, ...(isOwn && { isOwn }), ...(origin && { origin }) };
  }

  /** Those who have finished a run of code have no loop any more, so only their last version can tell of it. */
  #hasMissedEnd({ isOver }: State): boolean {
    const newest = this.#options.newest();
    return isOver === undefined && newest?.isSameRun === true && stateOfVersion(newest).isOver === true;
  }

  async #save(record: StoredRecord): Promise<void> {
    await replaceFile(this.#options.disk, this.#file, encodeRecord(record));
    this.#record = record;
  }

  get #file(): string {
    return path.join(this.#options.folder, 'record');
  }
}
