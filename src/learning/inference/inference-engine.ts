import { deepEqual } from '../../base/index.ts';
import type { Backend } from '../runtime/tensorflow/backend.ts';
import { toWire } from '../worker/protocol.ts';
import { InferenceModel } from './inference-model.ts';
import type { InferenceRequest, InferenceResult, Weights } from './protocol.ts';

/** Unloaded models are kept for the next version with the same layers, since building them takes much longer than writing weights. */
const MAX_SPARES = 4;
const MAX_SPARE_BYTES = 8 * 1024 * 1024;

type Predict = Extract<InferenceRequest, { kind: 'predict' }>;

/** Runs the requests of the inference worker. Predictions for the same weights are computed as one batch. */
export class InferenceEngine {
  readonly #backend: Backend;
  readonly #models = new Map<number, InferenceModel>();
  readonly #spares: InferenceModel[] = [];

  constructor(backend: Backend) {
    this.#backend = backend;
  }

  /** Never rejects: a request that fails has an error as its result. */
  async run(requests: readonly InferenceRequest[]): Promise<InferenceResult[]> {
    const results = new Map<InferenceRequest, InferenceResult>();
    // Predictions come first: their weights were loaded by an earlier list, and this one may unload them.
    const predicts = requests.filter((request) => request.kind === 'predict');
    for (const [id, batch] of Map.groupBy(predicts, (request) => request.id)) {
      try {
        for (const [request, result] of this.#predict(id, batch)) results.set(request, result);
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

  #predict(id: number, batch: readonly Predict[]): readonly (readonly [Predict, InferenceResult])[] {
    const model = this.#models.get(id);
    if (model === undefined) throw new Error(`No weights with the id ${id} are loaded.`);
    const all = model.predict(concatenated(batch.map(({ features }) => features)));
    let next = 0;
    return batch.map((request) => {
      const start = next;
      next += request.features.length / model.description.columns;
      return [request, { predictions: all.slice(start, next) }];
    });
  }

  async #load({ name, description, tensors }: Weights): Promise<InferenceModel> {
    const at = this.#spares.findIndex((spare) => deepEqual(spare.description, description));
    const [spare] = at === -1 ? [] : this.#spares.splice(at, 1);
    const model = spare ?? (await InferenceModel.create(this.#backend, name, description));
    try {
      model.write(tensors);
      return model;
    } catch (error) {
      this.#retire(model);
      throw error;
    }
  }

  #unload(id: number): void {
    const model = this.#models.get(id);
    this.#models.delete(id);
    if (model !== undefined) this.#retire(model);
  }

  #retire(model: InferenceModel): void {
    if (model.weightBytes > MAX_SPARE_BYTES) model.dispose();
    else if (this.#spares.push(model) > MAX_SPARES) this.#spares.shift()?.dispose();
  }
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
