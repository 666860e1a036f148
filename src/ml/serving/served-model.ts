import { servingPolicyOf } from '../../api/index.ts';
import { type Clock, deepEqual, type Log } from '../../lib/base/index.ts';
import { type CharterModel, hasData } from '../../network/membership/index.ts';
import type { ProblemReport } from '../../network/overlay/index.ts';
import type { ModelCache } from '../inference/index.ts';
import type { BaseModel, ModelDescription } from '../learning/index.ts';
import { type CodePods, CodeWeights } from './code/code-weights.ts';
import { LoadedVersions } from './loaded-versions.ts';
import type { ModelWeights } from './model-weights.ts';
import { PretrainedWeights, useOf } from './pretrained/pretrained-weights.ts';
import type { PretrainedOptions } from './pretrained/types.ts';
import type { Sign } from './receipts/answer-twice.ts';
import { exactLayers } from './receipts/exact-layers.ts';
import { TwinWeights } from './receipts/twin-weights.ts';
import { type Selection, type Unavailable, withoutBase } from './selection.ts';
import { ServedVersion } from './served-version.ts';
import { TrainingWeights } from './training-weights.ts';
import type { Call, Training, VersionId, VersionStore } from './types.ts';
import { noSuchVersion, numberIn } from './version-names.ts';

/** Weights that have not answered for this time are unloaded. */
const IDLE_MS = 5 * 60_000;
/** Requests for other versions than the served one wait while this many versions of the model are being loaded. */
const MAX_LOADING = 2;
/** For this time after a learner begins to load, it or a neighbour is expected to answer soon. Later, requests are refused at once. */
const STARTING_MS = 20_000;
/** Requests wait for this time for the served version to become known, as after a rollback or a start with an empty volume. */
const FINDING_MS = 10_000;

export interface ServedModelOptions {
  readonly store: VersionStore;
  /** Why the answers of a model must not be computed here. */
  readonly whyElsewhere?: (model: CharterModel, needsReceipt: boolean) => string | undefined;
  readonly training: (uid: string) => Training | undefined;
  readonly cache: Pick<ModelCache, 'load'>;
  readonly pretrained: PretrainedOptions;
  /** Absent: no model with code answers. */
  readonly codePods?: CodePods;
  readonly sign: Sign;
  /** Called when an attempt to load a version is over. */
  readonly onLoaded?: () => void;
  readonly clock: Clock;
  readonly log: Log;
}

const columnsOf = ({ columns, shape, schema }: ModelDescription): unknown => [
  columns,
  shape,
  schema?.columns.map(({ name, kind }) => [name, kind]),
];

const seeStatus = ({ name }: CharterModel): string =>
  `No other weights answer in its place. Try again later, or see what to do with: kubectl describe mdl ${name}`;

/** Decides which weights of one model answer. */
export class ServedModel {
  readonly #options: ServedModelOptions;
  readonly #versions: LoadedVersions;
  readonly #weights: ModelWeights;
  readonly #served: ServedVersion;
  readonly #hasBase: boolean;
  #askedAt = Number.NEGATIVE_INFINITY;
  /** When a version was last seen being loaded in advance. */
  #preparedAt = Number.NEGATIVE_INFINITY;
  /** Since when a version should answer, but none is known. */
  #missingSince: number | undefined;
  /** When the learner was last seen loaded, or else when the model was first seen. */
  #learnerSeenAt: number;

  /**
   * @param base of a pretrained model
   * @param isSigning whether its answers get receipts
   */
  constructor(model: CharterModel, options: ServedModelOptions, base: BaseModel | undefined, isSigning: boolean) {
    const { name, uid } = model;
    const { cache, pretrained, clock } = options;
    const log = options.log.child({ model: name });
    this.#options = options;
    this.#learnerSeenAt = clock.monotonic();
    const weightsOf = (copy?: number): ModelWeights => {
      if (model.spec.code !== undefined && options.codePods) return new CodeWeights(uid, options.codePods);
      if (base === undefined) return new TrainingWeights(name, isSigning ? exactLayers(cache) : cache, log);
      const use = { ...useOf(model, base), isExact: isSigning, copy };
      return new PretrainedWeights(model, use, pretrained.engineOf(model), clock, log);
    };
    const onMismatch = (): void => {
      log.error(
        {},
        'two copies of a version gave different answers and are loaded again; check the memory of this machine',
      );
      this.unload();
    };
    this.#weights = isSigning ? new TwinWeights(weightsOf, onMismatch) : weightsOf();
    this.#versions = new LoadedVersions({
      ...options,
      name,
      load: (stored) => this.#weights.load(stored),
      loadInPod: this.#weights.loadInPod,
      presentDescription: () => this.#weights.description(options.training(uid)),
      log,
    });
    this.#served = new ServedVersion(this.#versions);
    this.#hasBase = base !== undefined;
  }

  /** Why its base cannot be loaded, or that no version answers since its memory or engine cannot take one. */
  get problem(): ProblemReport | undefined {
    const { current, next } = this.#served;
    const failure = current === undefined && next !== undefined ? this.#versions.failure(next.cid) : undefined;
    const ofVersion = failure?.reason === undefined ? undefined : { reason: failure.reason, message: failure.message };
    return this.#weights.problem ?? ofVersion;
  }

  /** Why the version that is to answer cannot be loaded, also while an earlier one answers. */
  get whyNotLoaded(): string | undefined {
    const { next } = this.#served;
    return next && this.#versions.failure(next.cid)?.message;
  }

  /** Whether its base has never been loaded. */
  get isUnchecked(): boolean {
    return this.#weights.isUnchecked === true;
  }

  get isIdle(): boolean {
    return this.#options.clock.monotonic() - this.#askedAt > IDLE_MS;
  }

  /** Whether its weights need not stay loaded. A version that was loaded in advance stays for a while, unless it would hold a base. */
  get isResting(): boolean {
    return this.isIdle && (this.#hasBase || this.#options.clock.monotonic() - this.#preparedAt > IDLE_MS);
  }

  /** Whether the next version is being loaded for the first time. Later attempts do not count, since a lost version would hold up others. */
  get isPreparing(): boolean {
    const { next } = this.#served;
    return next !== undefined && this.#versions.isLoading(next.cid) && this.#versions.failure(next.cid) === undefined;
  }

  /** False if it must be replaced, since the model has another base or uses it in another way. */
  fits(model: CharterModel, base: BaseModel | undefined): boolean {
    return this.#weights.fits(model, base);
  }

  /** Keeps the served weights loaded and up to date for a while. */
  markAsked(): void {
    this.#askedAt = this.#options.clock.monotonic();
  }

  /** @param call with the `cid` of its version, if that is stored */
  select(model: CharterModel, { version, cid }: Pick<Call, 'version' | 'cid'> = {}): Selection {
    const { store, training } = this.#options;
    if (this.#weights.problem !== undefined) return withoutBase(this.#weights.problem.message, cid);
    if (version === undefined && cid === undefined) return this.#byPolicy(model);
    const servable = this.#weights.named?.({ version, cid });
    if (servable !== undefined) return { kind: 'ready', servable };
    const stored = store.list(model.uid);
    if (cid !== undefined) {
      const exact = [...stored, ...(store.retired?.(model.uid) ?? [])].find((one) => one.cid === cid);
      return exact === undefined ? this.#unknown(model, cid) : this.#loaded(model, exact, { cid });
    }
    const age = numberIn(version ?? '');
    const newest = Math.max(training(model.uid)?.age ?? 0, ...stored.map((one) => one.age));
    // Clients of TensorFlow Serving often have a fixed number in their path. The answer gets a warning.
    if (age !== undefined && age <= newest) return this.#byPolicy(model);
    const message = noSuchVersion(model.name, version ?? '', stored);
    return { kind: 'unavailable', status: 404, message, isTransient: age !== undefined && this.#isStarting(model) };
  }

  /** Whether the data in training have other columns than a version: it is from before a change of the data. */
  hasOtherColumns({ uid }: CharterModel, version: ModelDescription): boolean {
    const present = this.#weights.description(this.#options.training(uid));
    return present !== undefined && !deepEqual(columnsOf(present), columnsOf(version));
  }

  /**
   * Loads what the policy selects now, and unloads what is no longer used. Call it about once a second.
   * @param mayPrepare whether the next version may be loaded although the model has no requests
   */
  refresh(model: CharterModel, mayPrepare: boolean): void {
    const { training, clock } = this.#options;
    if (training(model.uid)?.learner !== undefined) this.#learnerSeenAt = clock.monotonic();
    this.#weights.check?.();
    // The successor of a pod must get the version again, and prove that it can take it.
    if (this.#weights.loadInPod !== undefined)
      this.#versions.dropEvicted((cid) => this.#served.withdraw((one) => one.cid === cid));
    const selection = this.#byPolicy(model);
    const { next } = this.#served;
    const isBaseUsable = !this.isUnchecked && this.#weights.problem === undefined;
    // An evicted version is loaded again only by a request: models that do not fit into the cache together would evict each other.
    if (next !== undefined && ((mayPrepare && isBaseUsable) || !this.isIdle)) void this.#versions.load(next);
    if (this.isPreparing) this.#preparedAt = clock.monotonic();
    // A pod of code has its model in memory anyway.
    const kept = [next?.cid, this.#weights.loadInPod && this.#served.current?.cid];
    this.#versions.drop((cid, idleMs) => !kept.includes(cid) && (this.isResting || idleMs > IDLE_MS));
    const answering = selection.kind === 'ready' ? selection.servable.version : undefined;
    if (this.isIdle) this.#weights.unload();
    else void this.#weights.refresh(training(model.uid), answering);
  }

  unload(): void {
    this.#served.forget();
    this.#versions.drop(() => true);
    this.#weights.unload();
  }

  #byPolicy(model: CharterModel): Selection {
    const { store } = this.#options;
    const policy = servingPolicyOf(model.spec);
    const isStored = (cid: string): boolean => store.list(model.uid).some((one) => one.cid === cid);
    if (policy.kind === 'best' && model.rollback !== undefined)
      this.#served.withdraw((version) => store.isWithdrawn?.(model.uid, version) === true);
    const before = this.#served.next?.cid;
    this.#served.follow(policy.kind, store.served(model), isStored);
    const next = this.#served.next?.cid;
    // A request for it may have failed only since its code did not run, which now starts.
    if (this.#weights.loadInPod !== undefined && next !== before)
      this.#versions.drop((cid) => cid === next && this.#versions.failure(cid) !== undefined);
    if (policy.kind === 'best') this.#served.withdraw((version) => store.isOutdated?.(model, version) === true);
    const pin = policy.kind === 'pinned' ? policy.cid : undefined;
    const base = pin === undefined ? undefined : this.#weights.named?.({ cid: pin });
    const version = this.#served.current ?? this.#served.next;
    const needsVersion = (): boolean =>
      pin !== undefined || (policy.kind === 'best' && hasData(model) && store.hasHadVersion(model) !== false);
    if (base === undefined && version === undefined && needsVersion()) return this.#missing(model, pin);
    this.#missingSince = undefined;
    if (base !== undefined) return { kind: 'ready', servable: base };
    return version === undefined ? this.#inTraining(model) : this.#loaded(model, version, { cid: pin });
  }

  #loaded(model: CharterModel, version: VersionId, { cid }: Pick<Unavailable, 'cid'>): Selection {
    const versions = this.#versions;
    const servable = versions.get(version.cid);
    if (servable !== undefined) return { kind: 'ready', servable };
    const isAnnounced = version.cid === this.#served.current?.cid;
    const isServed = isAnnounced || version.cid === this.#served.next?.cid;
    const isLoading = versions.isLoading(version.cid);
    const load = () => (isServed || isLoading || versions.loading < MAX_LOADING ? versions.load(version) : undefined);
    const unavailable = { kind: 'unavailable', status: 503, isTransient: true, cid } as const;
    const failure = versions.failure(version.cid);
    if (failure === undefined) {
      const message = `Version ${version.age} of model "${model.name}" is being loaded. Try again later.`;
      const meanwhile = { ...unavailable, message, isPending: true };
      return { kind: 'unloaded', version, isAnnounced, isLoading, load, meanwhile };
    }
    // Requests do not wait for an attempt that may fail again.
    if (!this.isIdle) void load();
    return { ...unavailable, message: isServed ? `${failure.message} ${seeStatus(model)}` : failure.message };
  }

  /** A version must answer, but this validator knows none. Neither the weights in training nor the base take its place. */
  #missing(model: CharterModel, pin: string | undefined): Unavailable {
    const now = this.#options.clock.monotonic();
    this.#missingSince ??= now;
    const isPending = now - this.#missingSince < FINDING_MS;
    if (pin !== undefined) return { ...this.#unknown(model, pin), isPending };
    const message = `The certified version that is to answer for model "${model.name}" has not reached this validator, or is lost. ${seeStatus(model)}`;
    return { kind: 'unavailable', status: 503, message, isTransient: false, isPending };
  }

  #inTraining(model: CharterModel): Selection {
    const training = this.#options.training(model.uid);
    const servable = this.#weights.servable(training, model);
    if (servable !== undefined) return { kind: 'ready', servable };
    const { problem, progress } = training ?? {};
    const message =
      this.#weights.whyNone?.(model) ??
      problem ??
      `The model is being loaded${progress === undefined ? '' : `: ${progress}`}. Try again later.`;
    return { kind: 'unavailable', status: 503, message, isTransient: this.#isStarting(model) };
  }

  #unknown(model: CharterModel, cid: string): Unavailable {
    const message = `This validator knows no certified version ${cid} of model "${model.name}". Set serving.version to the CID of a stored version, or to best.`;
    return { kind: 'unavailable', status: 503, message, isTransient: this.#isStarting(model), cid };
  }

  #isStarting({ uid }: CharterModel): boolean {
    const { learner, problem } = this.#options.training(uid) ?? {};
    const isLoading = learner === undefined && problem === undefined;
    return isLoading && this.#options.clock.monotonic() - this.#learnerSeenAt < STARTING_MS;
  }
}
