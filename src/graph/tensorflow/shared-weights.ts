import type * as Core from '@tensorflow/tfjs-core';
import { readFloats, readTransposed, type StoredTensor } from '../stored-tensor.ts';

/** A stored tensor, or its transpose. */
export interface WeightForm {
  readonly tensor: StoredTensor;
  readonly isTransposed: boolean;
}

const keyOf = ({ tensor: { file, offset }, isTransposed }: WeightForm): string => `${isTransposed} ${offset} ${file}`;

/** The weights that the sessions of one thread use. Each is loaded once. */
export class SharedWeights {
  readonly #tf: typeof Core;
  readonly #loaded = new Map<string, { readonly value: Core.Tensor; users: number }>();

  constructor(tf: typeof Core) {
    this.#tf = tf;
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

  #read({ tensor, isTransposed }: WeightForm): Core.Tensor {
    if (isTransposed) return this.#tf.tensor(readTransposed(tensor), tensor.shape.toReversed());
    return this.#tf.tensor(readFloats(tensor), [...tensor.shape]);
  }
}
