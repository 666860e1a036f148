import type * as Core from '@tensorflow/tfjs-core';
import type { DeviceTensor } from '../graph.ts';

/** A tensor that stays in native TensorFlow between runs, and so on its GPU. */
export class KeptTensor implements DeviceTensor {
  readonly value: Core.Tensor;
  readonly #tf: typeof Core;
  readonly #backend: string;

  /** @param value of the backend that is in use now */
  constructor(tf: typeof Core, value: Core.Tensor) {
    this.value = value;
    this.#tf = tf;
    this.#backend = tf.getBackend();
  }

  get shape(): readonly number[] {
    return this.value.shape;
  }

  get data(): Float32Array {
    return new Float32Array(this.value.dataSync());
  }

  prefix(axis: number, length: number): KeptTensor {
    const tf = this.#tf;
    // See onOwnBackend.
    if (tf.getBackend() !== this.#backend) void tf.setBackend(this.#backend);
    return new KeptTensor(tf, tf.slice(this.value, 0, this.shape.with(axis, length)));
  }

  free(): void {
    this.value.dispose();
  }
}
