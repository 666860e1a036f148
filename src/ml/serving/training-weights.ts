import { errorMessage, type Log } from '../../lib/base/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import { BadInputError } from '../data/index.ts';
import type { ModelCache, Predictor } from '../inference/index.ts';
import { type BaseModel, describeModel, type ModelDescription } from '../learning/index.ts';
import type { LoadedVersion, StoredWeights } from './loaded-versions.ts';
import type { ModelWeights } from './model-weights.ts';
import type { LastWeights, LayersServable, Training, VersionName } from './types.ts';

/** Larger weights are not copied every second: that would cost too much time and memory. The training worker answers with them. */
const MAX_COPIED_BYTES = 8 * 1024 * 1024;

type Learner = NonNullable<Training['learner']>;

/** Answers with the weights in training. A recent copy in the inference worker answers if there is one, so that a training step does not block. */
export class TrainingWeights implements ModelWeights {
  readonly #name: string;
  readonly #cache: Pick<ModelCache, 'load'>;
  readonly #log: Log;
  readonly #descriptions = new WeakMap<Learner, ModelDescription>();
  #copy: { readonly learner: Learner; readonly age: number; readonly predictor: Predictor } | undefined;
  /** The learner whose weights are being copied. */
  #copying: Learner | undefined;
  #last: { readonly weights: LastWeights; readonly predictor: Promise<Predictor> } | undefined;

  constructor(name: string, cache: Pick<ModelCache, 'load'>, log: Log) {
    this.#name = name;
    this.#cache = cache;
    this.#log = log;
  }

  fits(_model: CharterModel, base: BaseModel | undefined): boolean {
    return base === undefined;
  }

  description(training: Training | undefined): ModelDescription | undefined {
    return this.servable(training)?.description;
  }

  servable(training: Training | undefined): LayersServable | undefined {
    const learner = training?.learner;
    if (training === undefined || learner?.input === undefined) return training?.last && this.#ofLast(training.last);
    const description = this.#descriptions.get(learner) ?? describeModel(training.spec, learner.input);
    this.#descriptions.set(learner, description);
    const copy = this.#copy;
    if (copy?.learner !== learner || !copy.predictor.isLoaded) {
      return { version: { training: true, age: training.age }, description, predict: (rows) => learner.predict(rows) };
    }
    return {
      version: { training: true, age: copy.age },
      description,
      // Only the learner can tell whether an overflow comes from the instance or from diverged training.
      predict: (rows) =>
        copy.predictor.predict(rows).catch((error: unknown) => {
          if (error instanceof BadInputError) return learner.predict(rows);
          throw error;
        }),
    };
  }

  /** Loads a version into the same worker. @throws ModelError, InferenceUnavailableError */
  async load({ version, description, tensors }: StoredWeights): Promise<LoadedVersion> {
    const predictor = await this.#cache.load({ name: this.#name, description, tensors });
    return {
      servable: { version, description, predict: (rows) => predictor.predict(rows) },
      isLoaded: () => predictor.isLoaded,
      unload: () => predictor.unload(),
    };
  }

  async refresh(training: Training | undefined, answering: VersionName | undefined): Promise<void> {
    if (answering === undefined || 'cid' in answering) return this.unload();
    const learner = training?.learner;
    if (learner === undefined && training?.last !== undefined) return;
    const description = this.description(training);
    if (learner === undefined || description === undefined || learner.maxMessageBytes > MAX_COPIED_BYTES) {
      return this.unload();
    }
    if (this.#copying === learner) return;
    this.#copying = learner;
    try {
      const { age, tensors } = await learner.snapshot();
      const predictor = await this.#cache.load({ name: this.#name, description, tensors });
      if (this.#copying !== learner) return predictor.unload();
      this.unload();
      this.#copy = { learner, age, predictor };
    } catch (error) {
      this.#log.debug(
        { reason: errorMessage(error) },
        'could not copy the weights in training; the training worker answers',
      );
      if (this.#copying === learner) this.unload();
    }
  }

  unload(): void {
    this.#copy?.predictor.unload();
    this.#copy = undefined;
    this.#copying = undefined;
    this.#unloadLast();
  }

  #ofLast(weights: LastWeights): LayersServable {
    const { age, description, tensors } = weights;
    const predict: LayersServable['predict'] = async (rows) => {
      if (this.#last?.weights !== weights) this.#unloadLast();
      // Tensors are moved to the worker, and these are needed again after an eviction.
      this.#last ??= {
        weights,
        predictor: this.#cache.load({ name: this.#name, description, tensors: structuredClone(tensors) }),
      };
      const last = this.#last;
      try {
        return await (await last.predictor).predict(rows);
      } catch (error) {
        if (this.#last === last && !(error instanceof BadInputError)) this.#unloadLast();
        throw error;
      }
    };
    return { version: { training: true, age }, description, predict };
  }

  #unloadLast(): void {
    // A failure to load has gone to the request that waited for it.
    this.#last?.predictor.then(
      (predictor) => predictor.unload(),
      () => undefined,
    );
    this.#last = undefined;
  }
}
