import { ModelSpec } from '../../../api/index.ts';
import { allFinite } from '../../../lib/codec/index.ts';
import { applyScaling, givenScaling, ModelError, originsOf, type Scaling } from '../../data/index.ts';
import type { ModelDescription } from '../model/description.ts';
import { fromTensors } from '../model/weight-layout.ts';
import { taskOf } from '../task/tasks.ts';
import type { NamedTensor } from '../types.ts';
import { CompiledModel } from './compiled-model.ts';
import type { Backend } from './tensorflow/backend.ts';
import { buildModel } from './tensorflow/build-model.ts';
import { withinRange } from './tensorflow/range-guard.ts';

/** Rows that are computed at once. It bounds the memory of activations. */
const BATCH_ROWS = 128;

/** Predicts from a description and weights alone, on this thread. It needs no data. */
export class InferenceModel {
  readonly description: ModelDescription;
  /** Whether predictions have the same bits on every processor. */
  readonly isExact: boolean;
  readonly #backend: Backend;
  readonly #compiled: CompiledModel;
  readonly #scaling: Scaling;

  private constructor(
    backend: Backend,
    description: ModelDescription,
    compiled: CompiledModel,
    scaling: Scaling,
    isExact: boolean,
  ) {
    this.#backend = backend;
    this.isExact = isExact;
    this.description = description;
    this.#compiled = compiled;
    this.#scaling = scaling;
  }

  /**
   * Builds the layers. Call `write` before `predict`.
   * @param isExact needs the backend `wasm`; see `insideWasm`
   * @throws ModelError
   */
  static async create(
    backend: Backend,
    name: string,
    description: ModelDescription,
    isExact = false,
  ): Promise<InferenceModel> {
    const { architecture, columns, schema } = description;
    const scaling = givenScaling(description.scaling, columns, name, originsOf(schema));
    const task = taskOf(description);
    const model = await buildModel(backend, architecture, description, task, 0);
    // Plain SGD has no state, so the runtime reserves memory for the weights only.
    const learning = ModelSpec.shape.learning.parse({ optimizer: { name: 'sgd', momentum: '0' } });
    const compiled = new CompiledModel(backend, model, { architecture, learning }, columns, task, isExact);
    if (compiled.inexact === undefined) return new InferenceModel(backend, description, compiled, scaling, isExact);
    compiled.dispose();
    throw new ModelError(compiled.inexact);
  }

  get weightBytes(): number {
    return this.#compiled.layout.size * Float32Array.BYTES_PER_ELEMENT;
  }

  /** Whether the bits of a prediction never depend on the other rows. TensorFlow.js chooses its kernels by the size of the batch. */
  get areRowsIndependent(): boolean {
    return this.#compiled.runtime === 'simd';
  }

  /** Takes the weights of a model with the same description. */
  copyFrom(other: InferenceModel): void {
    const flat = new Float32Array(this.#compiled.layout.size);
    other.#compiled.read(flat);
    this.#compiled.write(flat);
  }

  /** @throws ModelError if the tensors belong to another model, or are not finite */
  write(tensors: readonly NamedTensor[]): void {
    this.#compiled.write(fromTensors(tensors, this.#compiled.layout));
  }

  /**
   * One prediction for each row; undefined for a row that overflows float32. With exact arithmetic, that may also be all rows after it.
   * The features are scaled in place.
   */
  predict(features: Float32Array): (number[] | undefined)[] {
    const { columns } = this.description;
    const { task } = this.#compiled;
    const { units } = task.output;
    applyScaling(features, this.#scaling);
    const predictions = new Array<number[] | undefined>(features.length / columns).fill(undefined);
    for (let start = 0; start < features.length; start += BATCH_ROWS * columns) {
      const batch = features.subarray(start, start + BATCH_ROWS * columns);
      const logits = this.#logits(batch);
      for (let row = 0; row < logits.length / units; row++) {
        const outputs = logits.subarray(row * units, (row + 1) * units);
        // The features are checked too, since an activation can turn infinity into a finite number.
        const areFinite = allFinite(outputs) && allFinite(batch.subarray(row * columns, (row + 1) * columns));
        if (areFinite) predictions[start / columns + row] = task.predict(outputs, this.isExact);
      }
      if (logits.length / units < batch.length / columns) break;
    }
    return predictions;
  }

  dispose(): void {
    this.#compiled.dispose();
  }

  /** The logits of all rows, or of those before the first one that leaves the range of exact arithmetic. */
  #logits(batch: Float32Array): Float32Array {
    if (!this.isExact || this.#compiled.runtime === 'simd') return this.#compiled.logits(batch);
    const { columns } = this.description;
    const checked = (rows: Float32Array) => withinRange(this.#backend, () => this.#compiled.logits(rows));
    const all = checked(batch);
    if (all !== undefined) return all;
    const before: number[] = [];
    for (let at = 0; at < batch.length; at += columns) {
      const one = checked(batch.subarray(at, at + columns));
      if (one === undefined) break;
      for (const logit of one) before.push(logit);
    }
    return Float32Array.from(before);
  }
}
