import { deepEqual } from '../../../lib/base/index.ts';
import { toWire } from '../../../lib/threads/index.ts';
import { type Backend, InferenceModel, insideWasm } from '../../learning/compute.ts';
import type { ModelDescription } from '../../learning/index.ts';
import type { InferenceRequest, InferenceResult, Weights } from './protocol.ts';

/** Unloaded models are kept for the next version with the same layers, since building them takes much longer than writing weights. */
const MAX_SPARES = 4;
const MAX_SPARE_BYTES = 8 * 1024 * 1024;

type Predict = Extract<InferenceRequest, { kind: 'predict' }>;
type Answer = readonly [Predict, InferenceResult];

interface Loaded {
  readonly name: string;
  readonly model: InferenceModel;
  /** The same with exact arithmetic, from the first request for that on. */
  copy?: InferenceModel;
}

/** Runs the requests of the inference worker. Predictions for the same weights and arithmetic are computed as one batch. */
export class InferenceEngine {
  readonly #backend: Backend;
  readonly #models = new Map<number, Loaded>();
  readonly #spares: InferenceModel[] = [];

  constructor(backend: Backend) {
    this.#backend = backend;
  }

  /** Never rejects: a request that fails has an error as its result. */
  async run(requests: readonly InferenceRequest[]): Promise<InferenceResult[]> {
    const results = new Map<InferenceRequest, InferenceResult>();
    // Predictions come first: their weights were loaded by an earlier list, and this one may unload them.
    const predicts = requests.filter((request) => request.kind === 'predict');
    for (const batch of Map.groupBy(predicts, ({ id, isExact }) => `${id} ${isExact === true}`).values()) {
      try {
        for (const [request, result] of await this.#predict(batch)) results.set(request, result);
      } catch (error) {
        for (const request of batch) results.set(request, { error: toWire(error) });
      }
    }
    for (const request of requests) {
      try {
        if (request.kind === 'load') this.#models.set(request.id, await this.#load(request));
        else if (request.kind === 'unload') this.#unload(request.id);
      } catch (error) {
        results.set(request, { error: toWire(error) });
      }
    }
    return requests.map((request) => results.get(request) ?? {});
  }

  async #predict(batch: readonly Predict[]): Promise<readonly Answer[]> {
    const { id, isExact } = batch[0] as Predict;
    const loaded = this.#models.get(id);
    if (loaded === undefined) throw new Error(`No weights with the id ${id} are loaded.`);
    const { name, model } = loaded;
    if (!model.isExact && isExact !== true) return answers(model, batch);
    if (!model.isExact)
      loaded.copy ??= await this.#create(name, model.description, true, (copy) => copy.copyFrom(model));
    const exact = loaded.copy ?? model;
    if (exact.areRowsIndependent) return answers(exact, batch);
    return insideWasm(this.#backend, () => batch.flatMap((request) => answers(exact, [request])));
  }

  async #load({ name, description, tensors, isExact = false }: Weights): Promise<Loaded> {
    return { name, model: await this.#create(name, description, isExact, (model) => model.write(tensors)) };
  }

  /** @param fill writes the weights */
  #create(
    name: string,
    description: ModelDescription,
    isExact: boolean,
    fill: (model: InferenceModel) => void,
  ): Promise<InferenceModel> {
    const create = async (backend: Backend): Promise<InferenceModel> => {
      const at = this.#spares.findIndex((one) => one.isExact === isExact && deepEqual(one.description, description));
      const [spare] = at === -1 ? [] : this.#spares.splice(at, 1);
      const model = spare ?? (await InferenceModel.create(backend, name, description, isExact));
      try {
        fill(model);
        return model;
      } catch (error) {
        this.#retire(model);
        throw error;
      }
    };
    return isExact ? insideWasm(this.#backend, create) : create(this.#backend);
  }

  #unload(id: number): void {
    const loaded = this.#models.get(id);
    this.#models.delete(id);
    for (const model of [loaded?.model, loaded?.copy]) if (model !== undefined) this.#retire(model);
  }

  #retire(model: InferenceModel): void {
    if (model.weightBytes > MAX_SPARE_BYTES) model.dispose();
    else if (this.#spares.push(model) > MAX_SPARES) this.#spares.shift()?.dispose();
  }
}

function answers(model: InferenceModel, batch: readonly Predict[]): readonly Answer[] {
  const all = model.predict(concatenated(batch.map(({ features }) => features)));
  let next = 0;
  return batch.map((request) => {
    const start = next;
    next += request.features.length / model.description.columns;
    return [request, { predictions: all.slice(start, next) }];
  });
}

function concatenated(parts: readonly Float32Array[]): Float32Array {
  if (parts.length === 1) return parts[0] as Float32Array;
  const all = new Float32Array(parts.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const part of parts) {
    all.set(part, at);
    at += part.length;
  }
  return all;
}
