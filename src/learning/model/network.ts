import type { LayersModel } from '@tensorflow/tfjs-layers';
import { stepSizeOf } from '../../api/index.ts';
import type { LearnableModelSpec } from '../spec.ts';
import type { Backend } from './backend.ts';
import { rateAt } from './learning-rate.ts';
import { followedShare } from './momentum.ts';
import { layersOf } from './simd/layers.ts';
import { SimdTrainer } from './simd/simd-trainer.ts';
import { TensorFlowTrainer } from './tensorflow-trainer.ts';
import type { Trainer } from './trainer.ts';
import { type Layout, layoutOf } from './weight-layout.ts';

/**
 * The model of a validator: its weights, training steps and logits. Models that have only fully connected layers, convolutions and
 * pooling are computed by SimdTrainer, which is faster than the WebAssembly backend of TensorFlow.js at all sizes that were measured.
 * Everything else is computed by TensorFlow.js, and so is everything if native TensorFlow is installed.
 */
export class Network implements Omit<Trainer, 'follow'> {
  readonly layout: Layout;
  /** Whether the model has convolutions. */
  readonly isConvolutional: boolean;
  readonly #trainer: Trainer;
  readonly #followed: number;

  /** @param model belongs to the network from now on */
  constructor(
    backend: Backend,
    model: LayersModel,
    spec: Pick<LearnableModelSpec, 'architecture' | 'learning'>,
    columns: number,
    classes: number,
  ) {
    this.layout = layoutOf(
      model.layers.flatMap((layer) =>
        layer.weights.map((weight) => ({
          name: `${layer.name}/${weight.originalName.split('/').at(-1)}`,
          shape: weight.shape.map((side) => side ?? 1),
        })),
      ),
    );
    this.isConvolutional = model.layers.some((layer) => layer.getClassName().includes('Conv'));
    this.#trainer = this.#trainerOf(backend, model, spec, columns, classes);
    this.#followed = followedShare(stepSizeOf(spec.learning.optimizer).momentum, spec.learning.localSteps);
  }

  write(flat: Float32Array): void {
    this.#trainer.write(flat);
  }

  blend(flat: Float32Array, share: number): void {
    this.#trainer.blend(flat, share);
  }

  /** See Trainee.followMerge. */
  followMerge(weights: Float32Array, received: Float32Array, share: number, age: number): void {
    this.#trainer.follow(weights, received, this.#followed * share, age);
  }

  read(into: Float32Array): boolean {
    return this.#trainer.read(into);
  }

  step(features: Float32Array, labels: Int32Array, age: number): number {
    return this.#trainer.step(features, labels, age);
  }

  logits(features: Float32Array): Float32Array {
    return this.#trainer.logits(features);
  }

  dispose(): void {
    this.#trainer.dispose();
  }

  #trainerOf(
    backend: Backend,
    model: LayersModel,
    { architecture, learning }: Pick<LearnableModelSpec, 'architecture' | 'learning'>,
    columns: number,
    classes: number,
  ): Trainer {
    const { batchSize } = learning;
    const { name, decaySteps } = learning.optimizer;
    const { learningRate, momentum, maxVelocity } = stepSizeOf(learning.optimizer);
    const rate = (age: number): number => rateAt(learningRate, decaySteps, age - 1);
    const terms = { momentum, maxVelocity, rate };
    const isPegasos = architecture.preset === 'pegasos';
    const optimizer = isPegasos ? { lambda: architecture.lambda } : name;
    const tensorFlow = new TensorFlowTrainer(backend, model, this.layout, { optimizer, ...terms, columns, classes });
    const isNative = backend.name.startsWith('tensorflow');
    const layers = isPegasos || isNative ? undefined : layersOf(model);
    const simd = layers && SimdTrainer.create(layers, { optimizer: name, ...terms, batchSize });
    if (simd === undefined) return tensorFlow;
    const start = new Float32Array(this.layout.size);
    tensorFlow.read(start);
    tensorFlow.dispose();
    simd.write(start);
    return simd;
  }
}
