import type * as Core from '@tensorflow/tfjs-core';
import { readFloats, type StoredTensor } from '../stored-tensor.ts';
import type { WasmKernels } from './wasm-kernels.ts';

/** A stored tensor, or a matrix that is packed for {@link WasmKernels}. */
export interface WeightForm {
  readonly tensor: StoredTensor;
  readonly packed?: { readonly isTransposed: boolean };
}

const keyOf = ({ tensor: { file, offset }, packed }: WeightForm): string => `${packed?.isTransposed} ${offset} ${file}`;

/** The weights that the sessions of one thread use. Each is loaded once. */
export class SharedWeights {
  readonly #tf: typeof Core;
  readonly #kernels: WasmKernels | undefined;
  readonly #loaded = new Map<string, { readonly value: Core.Tensor; users: number }>();

  constructor(tf: typeof Core, kernels?: WasmKernels) {
    this.#tf = tf;
    this.#kernels = kernels;
  }

  has(form: WeightForm): boolean {
    return this.#loaded.has(keyOf(form));
  }

  acquire(form: WeightForm): Core.Tensor {
    const entry = this.#loaded.get(keyOf(form)) ?? { value: this.#read(form), users: 0 };
    entry.users += 1;
    this.#loaded.set(keyOf(form), entry);
    return entry.value;
  }

  release(form: WeightForm): void {
    const entry = this.#loaded.get(keyOf(form));
    if (entry === undefined) return;
    entry.users -= 1;
    if (entry.users > 0) return;
    entry.value.dispose();
    this.#loaded.delete(keyOf(form));
  }

  #read({ tensor, packed }: WeightForm): Core.Tensor {
    if (packed && this.#kernels) return this.#kernels.read(tensor, packed.isTransposed);
    return this.#tf.tensor(readFloats(tensor), [...tensor.shape]);
  }
}
