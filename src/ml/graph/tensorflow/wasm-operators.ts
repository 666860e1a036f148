import type * as Core from '@tensorflow/tfjs-core';
import { numberOf } from '../attributes.ts';
import { epsilonOf, gelu, type Operators } from './operators.ts';
import type { WasmKernels } from './wasm-kernels.ts';

/** The operators that have a faster kernel on wasm. They replace the plain ones. */
export const wasmOperatorsOf = (tf: typeof Core, wasm: WasmKernels): Operators => ({
  Erf: ({ tensor }) => wasm.map('erf', tensor(0)) ?? tf.erf(tensor(0)),
  Gelu: ({ tensor }, node) =>
    (node.attributes.approximate === 'tanh' ? undefined : wasm.map('gelu', tensor(0))) ?? gelu(tf, tensor(0), node),
  Gemm: ({ all, tensor }, node) => {
    const [a, b, bias] = [tensor(0), tensor(1), all.length > 2 ? tensor(2) : undefined];
    const [transA, transB] = [numberOf(node, 'transA') === 1, numberOf(node, 'transB') === 1];
    const packedColumns = numberOf(node, 'packedColumns');
    const strips = packedColumns === undefined ? wasm.pack(b, transB) : b;
    return wasm.multiply(transA ? tf.transpose(a) : a, strips, packedColumns ?? b.shape[transB ? 0 : 1] ?? 0, bias);
  },
  MatMul: ({ tensor }) => wasm.multiply(tensor(0), wasm.pack(tensor(1), false), tensor(1).shape.at(-1) ?? 0),
  LayerNormalization: ({ tensor }, node) => wasm.normalize(tensor(0), epsilonOf(node), tensor(1), tensor(2)),
  RMSNormalization: ({ tensor }, node) => wasm.normalize(tensor(0), epsilonOf(node), tensor(1)),
  RotaryEmbedding: ({ tensor }) => wasm.rotate(tensor(0), tensor(1), tensor(2)),
});
