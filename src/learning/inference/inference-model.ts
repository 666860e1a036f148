import { ModelSpec } from '../../api/index.ts';
import { applyScaling, givenScaling, ModelError, originsOf, type Scaling } from '../../data/index.ts';
import type { ModelDescription } from '../model/description.ts';
import { allFinite, fromTensors } from '../model/weight-layout.ts';
import { CompiledModel } from '../runtime/compiled-model.ts';
import type { Backend } from '../runtime/tensorflow/backend.ts';
import { buildModel } from '../runtime/tensorflow/build-model.ts';
import { taskOf } from '../task/tasks.ts';
import type { NamedTensor } from '../types.ts';

/** Rows that are computed at once. It bounds the memory of activations. */
const BATCH_ROWS = 128;

/** Predicts from a description and weights alone, on this thread. It needs no data. */
export class InferenceModel {
  readonly description: ModelDescription;
  /** Whether predictions have the same bits on every processor. */
  readonly isExact: boolean;
  readonly #compiled: CompiledModel;
  readonly #scaling: Scaling;

  private constructor(description: ModelDescription, compiled: CompiledModel, scaling: Scaling, isExact: boolean) {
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
    const { architecture, columns, shape, schema } = description;
    const scaling = givenScaling(description.scaling, columns, name, originsOf(schema));
    const task = taskOf(description);
    const model = await buildModel(backend, architecture, { columns, ...(shape && { shape }) }, task, 0);
    // Plain SGD has no state, so the runtime reserves memory for the weights only.
    const learning = ModelSpec.shape.learning.parse({ optimizer: { name: 'sgd', momentum: '0' } });
    const compiled = new CompiledModel(backend, model, { architecture, learning }, columns, task, isExact);
    if (compiled.inexact === undefined) return new InferenceModel(description, compiled, scaling, isExact);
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

  /** One prediction for each row; undefined for a row that overflows float32. The features are scaled in place. */
  predict(features: Float32Array): (number[] | undefined)[] {
    const { columns } = this.description;
    const { task } = this.#compiled;
    const { units } = task.output;
    applyScaling(features, this.#scaling);
    const predictions: (number[] | undefined)[] = [];
    for (let start = 0; start < features.length; start += BATCH_ROWS * columns) {
      const batch = features.subarray(start, start + BATCH_ROWS * columns);
      const logits = this.#compiled.logits(batch);
      for (let row = 0; row < batch.length / columns; row++) {
        const outputs = logits.subarray(row * units, (row + 1) * units);
        // The features are checked too, since an activation can turn infinity into a finite number.
        const areFinite = allFinite(outputs) && allFinite(batch.subarray(row * columns, (row + 1) * columns));
        predictions.push(areFinite ? task.predict(outputs, this.isExact) : undefined);
      }
    }
    return predictions;
  }

  dispose(): void {
    this.#compiled.dispose();
  }
}
