import { servingPolicyOf } from '../../api/index.ts';
import { type Clock, deepEqual, type Log } from '../../lib/base/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import type { ProblemReport } from '../../network/overlay/index.ts';
import type { ModelCache } from '../inference/index.ts';
import type { BaseModel, ModelDescription } from '../learning/index.ts';
import { LoadedVersions } from './loaded-versions.ts';
import type { ModelWeights } from './model-weights.ts';
import { PretrainedWeights, useOf } from './pretrained/pretrained-weights.ts';
import type { PretrainedOptions } from './pretrained/types.ts';
import type { Sign } from './receipts/answer-twice.ts';
import { exactLayers } from './receipts/exact-layers.ts';
import { TwinWeights } from './receipts/twin-weights.ts';
import { TrainingWeights } from './training-weights.ts';
import type { Call, Servable, Training, VersionId, VersionStore } from './types.ts';

/** Weights that have not answered for this time are unloaded. */
const IDLE_MS = 5 * 60_000;
/** Requests for other versions than the served one wait while this many versions of the model are being loaded. */
const MAX_LOADING = 2;
/** For this time after a learner begins to load, it or a neighbour is expected to answer soon. Later, requests are refused at once. */
const STARTING_MS = 20_000;

export interface ServedModelOptions {
  readonly store: VersionStore;
  /** Why the answers of a model must not be computed here. */
  readonly whyElsewhere?: (model: CharterModel, needsReceipt: boolean) => string | undefined;
  readonly training: (uid: string) => Training | undefined;
  readonly cache: Pick<ModelCache, 'load'>;
  readonly pretrained: PretrainedOptions;
  readonly sign: Sign;
  readonly clock: Clock;
  readonly log: Log;
}

/** This validator cannot answer now. */
export interface Unavailable {
  readonly kind: 'unavailable';
  readonly status: 404 | 503;
  readonly message: string;
  /** Whether waiting for a few seconds may help. */
  readonly isTransient: boolean;
  /** Set if no other version may answer. */
  readonly cid?: string | undefined;
  /** Resolves when the attempt to load the version is over. */
  readonly loading?: Promise<void> | undefined;
  /** What answers if no validator has the selected version. */
  readonly fallback?: Servable | undefined;
}

/** The base of a pretrained model is missing, or cannot be loaded. */
export const withoutBase = (message: string, cid?: string): Unavailable => ({
  kind: 'unavailable',
  status: 503,
  message,
  isTransient: false,
  cid,
});

/** What answers a call. */
export type Selection =
  | { readonly kind: 'ready'; readonly servable: Servable }
  | {
      readonly kind: 'unloaded';
      readonly version: VersionId;
      /** Resolves when the attempt is over; undefined if other versions are loaded first. */
      readonly load: () => Promise<void> | undefined;
      readonly meanwhile: Unavailable;
    }
  | Unavailable;

const columnsOf = ({ columns, shape, schema }: ModelDescription): unknown => [
  columns,
  shape,
  schema?.columns.map(({ name, kind }) => [name, kind]),
];

/** Decides which weights of one model answer. Nothing is loaded before the first request. */
export class ServedModel {
  readonly #options: ServedModelOptions;
  readonly #versions: LoadedVersions;
  readonly #weights: ModelWeights;
  /** CID of the version that has last answered requests without a version. It answers until the next one is loaded. */
  #current: string | undefined;
  #askedAt = Number.NEGATIVE_INFINITY;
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
      presentDescription: () => this.#weights.description(options.training(uid)),
      log,
    });
  }

  /** Why its base cannot be loaded. */
  get problem(): ProblemReport | undefined {
    return this.#weights.problem;
  }

  /** Whether its base has never been loaded. */
  get isUnchecked(): boolean {
    return this.#weights.isUnchecked === true;
  }

  get isIdle(): boolean {
    return this.#options.clock.monotonic() - this.#askedAt > IDLE_MS;
  }

  /** False if it must be replaced, since the model has another base or uses it in another way. */
  fits(model: CharterModel, base: BaseModel | undefined): boolean {
    return this.#weights.fits(model, base);
  }

  /** Keeps the served weights loaded and up to date for a while. */
  markAsked(): void {
    this.#askedAt = this.#options.clock.monotonic();
  }

  select(model: CharterModel, { version, cid }: Pick<Call, 'version' | 'cid'> = {}): Selection {
    if (this.problem !== undefined) return withoutBase(this.problem.message, cid);
    const servable = this.#weights.named?.(model, { version, cid });
    if (servable !== undefined) return { kind: 'ready', servable };
    if (version === undefined && cid === undefined) return this.#byPolicy(model);
    const stored = this.#options.store.list(model.uid);
    if (cid !== undefined) {
      const exact = [...stored, ...(this.#options.store.retired?.(model.uid) ?? [])].find((one) => one.cid === cid);
      return exact === undefined ? this.#unknown(model, cid) : this.#exactly(model, exact);
    }
    const age = /^\d{1,15}$/.test(version ?? '') ? Number(version) : Number.NaN;
    const exact = stored.find((one) => one.age === age);
    if (exact !== undefined) return this.#exactly(model, exact);
    const training = this.#options.training(model.uid);
    const newest = Math.max(training?.age ?? 0, ...stored.map((one) => one.age));
    if (age <= newest) return this.#byPolicy(model);
    const message = `Model "${model.name}" has no version "${version?.slice(0, 40)}": the newest is ${newest}, its number of training updates.`;
    return { kind: 'unavailable', status: 404, message, isTransient: age >= 0 && this.#isStarting(model) };
  }

  /** The weights in training, if they take other columns than the best version: it is from before a change of the data. */
  withOtherColumns(model: CharterModel, served: Servable): Servable | undefined {
    if (servingPolicyOf(model.spec).kind !== 'best' || !('description' in served)) return undefined;
    const next = this.#weights.servable(this.#options.training(model.uid), model);
    if (next === undefined || !('description' in next)) return undefined;
    return deepEqual(columnsOf(next.description), columnsOf(served.description)) ? undefined : next;
  }

  /** Loads what the policy selects now, and unloads what is no longer used. Call it about once a second. */
  refresh(model: CharterModel): void {
    const { store, training, clock } = this.#options;
    if (training(model.uid)?.learner !== undefined) this.#learnerSeenAt = clock.monotonic();
    this.#weights.check?.();
    if (this.isIdle) {
      this.unload();
      return;
    }
    const wanted = store.served(model);
    // An evicted version is loaded again only by a request: models that do not fit into the cache together would evict each other.
    const isNew = wanted !== undefined && wanted.cid !== this.#current;
    if (isNew && this.#versions.loading < MAX_LOADING) void this.#versions.load(wanted);
    const selection = this.#byPolicy(model);
    void this.#weights.refresh(
      training(model.uid),
      selection.kind === 'ready' ? selection.servable.version : undefined,
    );
    this.#versions.drop((_cid, idleMs) => idleMs > IDLE_MS);
  }

  unload(): void {
    this.#current = undefined;
    this.#versions.drop(() => true);
    this.#weights.unload();
  }

  #byPolicy(model: CharterModel): Selection {
    const policy = servingPolicyOf(model.spec);
    const wanted = this.#options.store.served(model);
    if (policy.kind === 'latest') {
      this.#switchTo(undefined);
      return this.#inTraining(model);
    }
    if (wanted !== undefined && this.#versions.get(wanted.cid) !== undefined) this.#switchTo(wanted.cid);
    // A pinned version is a rollback: the version that it replaces must not answer any longer.
    if (policy.kind === 'pinned') {
      return wanted === undefined ? this.#unknown(model, policy.cid) : this.#exactly(model, wanted);
    }
    const current = this.#current === undefined ? undefined : this.#versions.get(this.#current);
    if (current !== undefined) return { kind: 'ready', servable: current };
    const fallback = this.#weights.servable(this.#options.training(model.uid), model);
    if (wanted !== undefined) return this.#notLoaded(model, wanted, { fallback });
    if (fallback === undefined || this.#options.store.list(model.uid).length === 0) return this.#inTraining(model);
    const message = `The manifest of the newest version of model "${model.name}" has not arrived yet. Try again later.`;
    return { kind: 'unavailable', status: 503, message, isTransient: false, fallback };
  }

  #switchTo(cid: string | undefined): void {
    const previous = this.#current;
    this.#current = cid;
    if (previous !== cid) this.#versions.drop((one) => one === previous);
  }

  #exactly(model: CharterModel, version: VersionId): Selection {
    const servable = this.#versions.get(version.cid);
    return servable === undefined ? this.#notLoaded(model, version, { cid: version.cid }) : { kind: 'ready', servable };
  }

  #notLoaded(model: CharterModel, version: VersionId, more: Pick<Unavailable, 'cid' | 'fallback'>): Selection {
    const versions = this.#versions;
    const load = () =>
      versions.loading < MAX_LOADING || versions.isLoading(version.cid) ? versions.load(version) : undefined;
    const failure = versions.failure(version.cid);
    const message = failure ?? `Version ${version.age} of model "${model.name}" is being loaded. Try again later.`;
    const isTransient = failure === undefined || more.fallback === undefined;
    const meanwhile = { kind: 'unavailable', status: 503, message, isTransient, ...more } as const;
    if (failure === undefined) return { kind: 'unloaded', version, load, meanwhile };
    // Requests do not wait for an attempt that may fail again.
    if (!this.isIdle) void load();
    return meanwhile;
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
