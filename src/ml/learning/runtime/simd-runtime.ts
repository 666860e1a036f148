import type { Runtime } from './runtime.ts';
import { layersOf } from './simd/layers.ts';
import { simdLossOf } from './simd/losses.ts';
import { SimdTrainer } from './simd/simd-trainer.ts';
import { TensorFlowTrainer } from './tensorflow/tensorflow-trainer.ts';

/**
 * Computes models that have only dense layers, convolutions and pooling with WebAssembly SIMD. It is faster than the WebAssembly backend
 * of TensorFlow.js at all sizes that were measured. It is not used if native TensorFlow is installed,
 * except with DP-SGD, for which TensorFlow.js computes one row at a time.
 */
export const simdRuntime: Runtime = {
  name: 'simd',
  inexact: () => undefined,
  createTrainer(options) {
    const { backend, model, layout, task, isPrivate, isExact } = options;
    const { optimizer, momentum, maxVelocity, weightDecay, rate, batchSize } = options;
    const settings = { optimizer, momentum, maxVelocity, weightDecay, rate, batchSize, isPrivate, isExact };
    const loss = simdLossOf(task, isExact);
    if (loss === undefined || (backend.name.startsWith('tensorflow') && !isPrivate)) return undefined;
    const layers = layersOf(model);
    const trainer = layers && SimdTrainer.create(layers, { ...settings, loss });
    if (trainer === undefined) return undefined;
    // TensorFlow.js has initialized the weights, so they are the same in every runtime.
    const initial = new TensorFlowTrainer(options);
    const weights = new Float32Array(layout.size);
    initial.read(weights);
    initial.dispose();
    trainer.write(weights);
    return trainer;
  },
};
