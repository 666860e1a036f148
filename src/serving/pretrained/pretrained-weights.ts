import { servingPolicyOf } from '../../api/index.ts';
import { type Clock, errorMessage, type Log } from '../../base/index.ts';
import { type BaseModel, type BaseUse, describeModel, type TrainedWeights } from '../../learning/index.ts';
import type { CharterModel } from '../../membership/index.ts';
import type { LoadedVersion, StoredWeights } from '../loaded-versions.ts';
import type { Opened, PretrainedServable, Training, VersionName } from '../types.ts';
import { BaseCheck } from './base-check.ts';
import type { PretrainedOptions } from './types.ts';

type Learner = NonNullable<Training['learner']>;

/** How the spec of a model uses its base. */
export function useOf({ spec: { task, data, architecture } }: CharterModel, base: BaseModel): BaseUse {
  const { quantize, lora } = architecture.pretrained ?? {};
  const output = task === 'generation' ? 'text' : task === 'embedding' || data !== undefined ? 'embeddings' : 'logits';
  return { base, output, quantize, lora };
}

/** The weights of one model whose base is on this validator: the base alone, with a version, or with a copy of the weights in training. */
export class PretrainedWeights {
  readonly check: BaseCheck;
  readonly #use: BaseUse;
  readonly #cache: PretrainedOptions['cache'];
  readonly #log: Log;
  /** A classifier that is trained means nothing without its head. */
  readonly #answersAlone: boolean;
  #alone: Opened | undefined;
  #copy: (Opened & { readonly learner: Learner }) | undefined;
  #copying: { readonly learner: Learner; readonly done: Promise<Opened> } | undefined;

  constructor(model: CharterModel, base: BaseModel, cache: PretrainedOptions['cache'], clock: Clock, log: Log) {
    this.#use = useOf(model, base);
    this.#cache = cache;
    this.#log = log;
    this.#answersAlone = model.spec.data === undefined || model.spec.task === 'generation';
    this.check = new BaseCheck(() => cache.predictor(this.#use), clock, log);
  }

  get baseCid(): string {
    return this.#use.base.cid;
  }

  /** The base alone, as version 0; undefined if it cannot answer for this model. */
  get base(): PretrainedServable | undefined {
    if (!this.#answersAlone) return undefined;
    const version = { cid: this.#use.base.cid, age: 0, updates: 0 };
    return this.#servable(version, () => {
      this.#alone ??= { version, predictor: this.#cache.predictor({ ...this.#use, lora: undefined }) };
      return this.#alone;
    });
  }

  /** What answers while no version does. For generation that is the base, unless the policy asks for the weights in training. */
  servable(training: Training | undefined, model: CharterModel): PretrainedServable | undefined {
    const learner = training?.learner;
    const prefersBase = this.#answersAlone && servingPolicyOf(model.spec).kind !== 'latest';
    if (prefersBase || training === undefined || learner?.input === undefined) return this.base;
    return this.#servable({ training: true, age: training.age }, () =>
      this.#copy?.learner === learner ? this.#copy : this.#copyOf(training, learner),
    );
  }

  /** @throws ModelError, or an Error if the version belongs to another base */
  load({ version, manifest, description, tensors }: StoredWeights): LoadedVersion {
    const { cid } = this.#use.base;
    const base = 'base' in manifest ? manifest.base?.toString() : undefined;
    if (base !== cid)
      throw new Error(`it was trained on the base ${base ?? 'of no pretrained model'}, and this model has ${cid}`);
    const opened = this.#opened(version, { description, tensors });
    return { servable: this.#servable(version, () => opened), isLoaded: () => true, unload: opened.predictor.unload };
  }

  /** Replaces the copy of the weights in training, if there is one and it is old. Never rejects. */
  async refresh(training: Training | undefined): Promise<void> {
    if (training?.learner === undefined || training.learner !== this.#copy?.learner)
      return this.#dropCopyOfOthers(training);
    if (training.age === this.#copy.version.age) return;
    await this.#copyOf(training, training.learner).catch((error: unknown) =>
      this.#log.debug({ reason: errorMessage(error) }, 'could not copy the weights in training'),
    );
  }

  /** Unloads the copy of the weights in training. */
  unload(): void {
    this.#dropCopyOfOthers(undefined);
  }

  unloadBase(): void {
    this.#alone?.predictor.unload();
    this.#alone = undefined;
  }

  #dropCopyOfOthers(training: Training | undefined): void {
    this.#copy?.predictor.unload();
    this.#copy = undefined;
    if (this.#copying?.learner !== training?.learner) this.#copying = undefined;
  }

  #copyOf({ spec }: Training, learner: Learner): Promise<Opened> {
    if (this.#copying?.learner === learner) return this.#copying.done;
    const done: Promise<Opened> = learner
      .snapshot()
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
    // A version has the adapter of the spec that it was trained with.
    const use = { ...this.#use, lora: description.architecture.pretrained?.lora };
    return { version, description, predictor: this.#cache.predictor(use, trained) };
  }

  #servable(version: VersionName, get: () => Opened | Promise<Opened>): PretrainedServable {
    return {
      version,
      open: async () => {
        const opened = await get();
        return { ...opened, info: this.check.info ?? (await opened.predictor.load()) };
      },
      onUnusable: () => this.check.doubt(),
    };
  }
}
