/**
 * Products of 8-bit matrices, with one scale for each output and one for each row of the input. A few large numbers would spoil such
 * scales, so both sides are first multiplied by a Hadamard matrix, which spreads them and cancels in the product. See ADR 0068.
 */
import type { OnnxNode, OnnxTensor } from '../onnx-protobuf.ts';
import { Fragment, MICROSOFT } from './fragment.ts';

/** Of the input. Weights are signed, which is faster on x86 processors. */
export const ZERO = 128;
export const LARGEST = 127;

/** An entry of Sylvester's Hadamard matrix. @param bits those that its row and column have in common */
const signOf = (bits: number): number => (bits === 0 ? 1 : -signOf(bits & (bits - 1)));

/** The names of `hadamardParts` in a model. */
interface Weights extends Readonly<Record<'bytes' | 'scales', string>> {
  readonly inputs: number;
  readonly blockSize: number;
}

/** Returns what replaces a Gemm of one model. Products with the same input quantize it once. */
export function int8Products(constants: Map<string, OnnxTensor>): (gemm: OnnxNode, weights: Weights) => OnnxNode[] {
  const quantized = new Map<string, ReturnType<typeof quantizeInput>>();
  return ({ inputs: [x = '', , bias], outputs }, weights) => {
    const f = new Fragment(`${outputs[0]}`, constants);
    const input = quantized.get(x) ?? quantizeInput(f, x, weights);
    quantized.set(x, input);
    const operands = [input.bytes, weights.bytes, input.largest, weights.scales, input.zero];
    const product = f.op('MatMulIntegerToFloat', operands, {
      domain: MICROSOFT,
      ...(bias === undefined && { outputs }),
    });
    // The kernel would add its own bias before it scales the rows.
    if (bias !== undefined) f.op('Add', [product, bias], { outputs });
    return f.nodes;
  };
}

/** Multiplies each block of a row by the Hadamard matrix, which is symmetric. */
export function mixed(f: Fragment, x: string, { inputs, blockSize }: Pick<Weights, 'inputs' | 'blockSize'>): string {
  const signs = new Float32Array(blockSize ** 2).map((_, at) => signOf(Math.floor(at / blockSize) & at));
  const hadamard = f.constant(`hadamard:${blockSize}`, [blockSize, blockSize], signs);
  const blocks = f.op('Reshape', [x, f.ints(-1, blockSize)]);
  return f.op('Reshape', [f.op('MatMul', [blocks, hadamard]), f.ints(-1, inputs)]);
}

/** Each row has its own scale, so that it does not depend on the others in its batch. */
function quantizeInput(f: Fragment, x: string, weights: Weights) {
  const rows = mixed(f, x, weights);
  const largest = f.op('ReduceMax', [f.op('Abs', [rows]), f.ints(1)]);
  const [step, zero] = [f.float(1 / LARGEST), f.constant(`uint8:${ZERO}`, [], Uint8Array.of(ZERO))];
  // A row of zeros gets arbitrary bytes, and the scale 0.
  return { bytes: f.op('QuantizeLinear', [f.op('Div', [rows, largest]), step, zero]), zero, largest };
}
