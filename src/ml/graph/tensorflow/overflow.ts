import type * as Core from '@tensorflow/tfjs-core';
import { allFinite } from '../../../lib/codec/index.ts';
import type { Operators } from './operators.ts';
import type { WasmKernels } from './wasm-kernels.ts';

/** Their results are not finite in the same places on every processor. */
const KEEPING = new Set([
  ...['Add', 'Sub', 'Mul', 'Gemm', 'MatMul', 'RotaryEmbedding', 'ReduceSum', 'ReduceMean'],
  ...['Shape', 'Reshape', 'Transpose', 'Concat', 'Split', 'Slice', 'Gather', 'Cast'],
]);

/**
 * Notices numbers that are not finite before an operator can hide them. The kernels of tfjs-backend-wasm turn NaN into -Infinity on x64,
 * but keep it on arm64. After a softmax, one processor would have an ordinary result and the other none.
 */
export class OverflowWatch {
  readonly #kernels: WasmKernels;
  #hasOverflowed = false;

  constructor(kernels: WasmKernels) {
    this.#kernels = kernels;
  }

  watching(operators: Operators): Operators {
    const watched = Object.entries(operators).map(([name, compute]): [string, Operators[string]] => [
      name,
      KEEPING.has(name)
        ? compute
        : (inputs, node) => {
            for (const input of inputs.all) if (!Array.isArray(input)) this.#check(input);
            return compute(inputs, node);
          },
    ]);
    return Object.fromEntries(watched);
  }

  /** After an overflow, or if an output has one, all outputs of a run are NaN. */
  guarded<Outputs extends Readonly<Record<string, { readonly data: Float32Array }>>>(run: () => Outputs): Outputs {
    this.#hasOverflowed = false;
    const outputs = run();
    const all = Object.values(outputs).map(({ data }) => data);
    if (this.#hasOverflowed || !all.every(allFinite)) for (const data of all) data.fill(Number.NaN);
    return outputs;
  }

  #check(tensor: Core.Tensor): void {
    this.#hasOverflowed ||= !allFinite(this.#kernels.view(tensor));
  }
}
