import { servingPolicyOf } from '../../../api/index.ts';
import { type Clock, deepEqual, errorMessage, type Log } from '../../../lib/base/index.ts';
import type { CharterModel } from '../../../network/membership/index.ts';
import type { ProblemReport } from '../../../network/overlay/index.ts';
import type { BaseUse, Engine, TrainedWeights } from '../../inference/index.ts';
import { type BaseModel, describeModel } from '../../learning/index.ts';
import { servedLora } from '../../pretrained/index.ts';
import { labelOf } from '../answers.ts';
import type { LoadedVersion, StoredWeights } from '../loaded-versions.ts';
import type { ModelWeights } from '../model-weights.ts';
import type { Call, LastWeights, Opened, PretrainedServable, Training, VersionName } from '../types.ts';
import { answersAlone, namesBase } from '../version-names.ts';
import { BaseCheck } from './base-check.ts';
import { existingAdapter } from './existing-adapter.ts';

type Learner = NonNullable<Training['learner']>;

/** A base that requests have named stays loaded for this time beside the served version. */
const BASE_IDLE_MS = 5 * 60_000;

/** How the spec of a model uses its base. */
export function useOf({ uid, spec, pin }: CharterModel, base: BaseModel): BaseUse {
  const { task, data, architecture, pipeline, serving } = spec;
  const { quantize, chatTemplate, lora: trained } = architecture.pretrained ?? {};
  const lora = pin?.adapter === undefined ? trained : servedLora(pin.adapter, trained);
  const output = task === 'generation' ? 'text' : task === 'embedding' || data !== undefined ? 'embeddings' : 'logits';
  return {
    base,
    output,
    quantize,
    lora,
    chatTemplate,
    hasPrefixCache: serving?.prefixCache,
    ...(pipeline && { pipeline: uid }),
  };
}

/** A version has the adapter, the chat template and the tokens that it was trained with. */
export function trainedUse({ architecture, tokenization }: TrainedWeights['description']): Partial<BaseUse> {
  const { lora, chatTemplate } = architecture.pretrained ?? {};
  return { lora, chatTemplate, learned: tokenization ?? 2 };
}

/** A restored Model stands for weights that were trained already, so the bare base never answers in its place. */
const isRestored = ({ spec }: CharterModel): boolean => spec.architecture.from !== undefined;

/** Its optimizer starts again, and the first steps can make it worse. So it answers with its best weights, at first the restored ones. */
const keepsRestored = (model: CharterModel): boolean =>
  isRestored(model) && servingPolicyOf(model.spec).kind !== 'latest';

/** The weights of one model whose base is on this validator: the base alone, with a version, or with a copy of the weights in training. */
export class PretrainedWeights implements ModelWeights {
  readonly #check: BaseCheck;
  readonly #use: BaseUse;
  readonly #engine: Engine;
  readonly #clock: Clock;
  readonly #log: Log;
  /** The last one that was found to fit. */
  #model: CharterModel;
  #baseAskedAt = Number.NEGATIVE_INFINITY;
  #bare: Opened | undefined;
  /** The base with its existing adapter. */
  #alone: Opened | undefined;
  #openingAlone: Promise<Opened> | undefined;
  #copy: (Opened & { readonly learner: Learner }) | undefined;
  #last: (Opened & { readonly weights: LastWeights }) | undefined;
  #copying: { readonly learner: Learner; readonly done: Promise<Opened> } | undefined;

  constructor(model: CharterModel, use: BaseUse, engine: Engine, clock: Clock, log: Log) {
    this.#use = use;
    this.#engine = engine;
    this.#clock = clock;
    this.#log = log;
    this.#model = model;
    this.#check = new BaseCheck(() => engine.predictor(use), clock, log);
  }

  get problem(): ProblemReport | undefined {
    return this.#engine.problem?.(this.#use) ?? this.#check.problem;
  }

  get isUnchecked(): boolean {
    return !this.#check.hasPassed;
  }

  fits(model: CharterModel, base: BaseModel | undefined): boolean {
    if (base === undefined || !deepEqual(base, this.#use.base)) return false;
    // The object is the same until the charter changes.
    if (model === this.#model) return true;
    if (!deepEqual(useOf(model, base), useOf(this.#model, base))) return false;
    if (answersAlone(model) !== answersAlone(this.#model)) return false;
    this.#model = model;
    return true;
  }

  named({ version, cid }: Pick<Call, 'version' | 'cid'>): PretrainedServable | undefined {
    if (version === undefined || !namesBase(version, this.#use.base.cid))
      return cid === this.#use.base.cid ? this.#base() : undefined;
    this.#baseAskedAt = this.#clock.monotonic();
    return this.#base(version === 'base');
  }

  /** What answers before the first version. For generation that is the base, unless the policy asks for the weights in training. */
  servable(training: Training | undefined, model: CharterModel): PretrainedServable | undefined {
    const learner = training?.learner;
    const prefersBase = answersAlone(model) && !isRestored(model) && servingPolicyOf(model.spec).kind !== 'latest';
    if (!prefersBase && learner === undefined && training?.last !== undefined) return this.#ofLast(training.last);
    if (prefersBase || training === undefined || learner?.input === undefined)
      return isRestored(model) ? undefined : this.#base();
    return this.#servable({ training: true, age: training.age }, () =>
      this.#copy?.learner === learner ? this.#copy : this.#copyOf(training, learner),
    );
  }

  /** Versions of pretrained models always have their own. */
  description(): undefined {}

  /** @throws ModelError, BaseUnusableError, or an Error if the version belongs to another base */
  async load({ version, manifest, description, tensors }: StoredWeights): Promise<LoadedVersion> {
    const { cid } = this.#use.base;
    const base = 'base' in manifest ? manifest.base?.toString() : undefined;
    if (base !== cid)
      throw new Error(`it was trained on the base ${base ?? 'of no pretrained model'}, and this model has ${cid}`);
    const opened = this.#opened(version, { description, tensors });
    await opened.predictor.loadAdapter?.().catch((error: unknown) => {
      opened.predictor.unload();
      throw error;
    });
    return { servable: this.#servable(version, () => opened), isLoaded: () => true, unload: opened.predictor.unload };
  }

  check(): void {
    void this.#check.runIfDue();
  }

  async refresh(given: Training | undefined, answering: VersionName | undefined): Promise<void> {
    if (given?.last === undefined) this.#unloadLast();
    const isBaseIdle = this.#clock.monotonic() - this.#baseAskedAt > BASE_IDLE_MS;
    if (isBaseIdle && answering !== undefined && labelOf(answering) !== this.#use.base.cid) this.#unloadBase();
    const training = answering !== undefined && 'training' in answering ? given : undefined;
    if (training?.learner === undefined || training.learner !== this.#copy?.learner)
      return this.#dropCopyOfOthers(training);
    if (training.age === this.#copy.version.age || keepsRestored(this.#model)) return;
    await this.#copyOf(training, training.learner).catch((error: unknown) =>
      this.#log.debug({ reason: errorMessage(error) }, 'could not copy the weights in training'),
    );
  }

  unload(): void {
    this.#dropCopyOfOthers(undefined);
    this.#unloadBase();
    this.#unloadLast();
  }

  #ofLast(weights: LastWeights): PretrainedServable {
    const version = { training: true, age: weights.age } as const;
    return this.#servable(version, () => {
      if (this.#last?.weights !== weights) this.#unloadLast();
      this.#last ??= { ...this.#opened(version, weights), weights };
      return this.#last;
    });
  }

  #unloadLast(): void {
    this.#last?.predictor.unload();
    this.#last = undefined;
  }

  /**
   * The base as version 0; undefined if it cannot answer for this model.
   * @param isBare leaves out the existing adapter, if there is one
   */
  #base(isBare = false): PretrainedServable | undefined {
    if (!answersAlone(this.#model)) return undefined;
    const version = { cid: this.#use.base.cid, age: 0, updates: 0 };
    return this.#servable(version, () => {
      if (this.#use.base.adapter !== undefined && !isBare) return this.#alone ?? this.#withExistingAdapter(version);
      this.#bare ??= { version, predictor: this.#engine.predictor({ ...this.#use, lora: undefined }) };
      return this.#bare;
    });
  }

  #withExistingAdapter(version: VersionName): Promise<Opened> {
    if (this.#openingAlone !== undefined) return this.#openingAlone;
    const done: Promise<Opened> = existingAdapter(this.#model.spec, this.#use)
      .then((adapter) => {
        const opened = { version, predictor: this.#engine.predictor(this.#use, adapter) };
        if (this.#openingAlone === done) this.#alone = opened;
        else opened.predictor.unload();
        return opened;
      })
      .finally(() => {
        if (this.#openingAlone === done) this.#openingAlone = undefined;
      });
    this.#openingAlone = done;
    return done;
  }

  #unloadBase(): void {
    this.#openingAlone = undefined;
    this.#alone?.predictor.unload();
    this.#alone = undefined;
    this.#bare?.predictor.unload();
    this.#bare = undefined;
  }

  #dropCopyOfOthers(training: Training | undefined): void {
    this.#copy?.predictor.unload();
    this.#copy = undefined;
    if (this.#copying?.learner !== training?.learner) this.#copying = undefined;
  }

  #copyOf({ spec }: Training, learner: Learner): Promise<Opened> {
    if (this.#copying?.learner === learner) return this.#copying.done;
    const weights = keepsRestored(this.#model)
      ? learner.best(Number.POSITIVE_INFINITY).then((best) => best ?? learner.snapshot())
      : learner.snapshot();
    const done: Promise<Opened> = weights
      .then(({ age, tensors }) => {
        if (learner.input === undefined) throw new TypeError('the learner is not ready');
        const copy = this.#opened(
          { training: true, age },
          { description: describeModel(spec, learner.input), tensors },
        );
        const isWanted = this.#copying?.done === done;
        // An unloaded predictor still answers the requests that have waited for it.
        (isWanted ? this.#copy : copy)?.predictor.unload();
        if (isWanted) this.#copy = { ...copy, learner };
        return copy;
      })
      .finally(() => {
        if (this.#copying?.done === done) this.#copying = undefined;
      });
    this.#copying = { learner, done };
    return done;
  }

  #opened(version: VersionName, trained: TrainedWeights): Opened {
    const { description } = trained;
    const use = { ...this.#use, ...trainedUse(description) };
    return { version, description, predictor: this.#engine.predictor(use, trained) };
  }

  #servable(version: VersionName, get: () => Opened | Promise<Opened>): PretrainedServable {
    return {
      version,
      open: async () => {
        const opened = await get();
        return { ...opened, info: this.#check.info ?? (await opened.predictor.load()) };
      },
      onUnusable: () => this.#check.doubt(),
    };
  }
}
