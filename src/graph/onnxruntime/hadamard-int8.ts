/**
 * Products of 8-bit matrices, with one scale for each output and one for each row of the input. A few large numbers would spoil such
 * scales, so both sides are first multiplied by a Hadamard matrix, which spreads them and cancels in the product. See ADR 0068.
 */
import type { OnnxNode, OnnxTensor } from '../onnx-protobuf.ts';
import { Fragment, MICROSOFT } from './fragment.ts';

/** Both sides are unsigned. With signed weights, sums saturate on x86 processors without VNNI. */
const ZERO = 128;
const LARGEST = 127;
/** Keeps the scale of zeros from being zero. */
const TINY = 1e-20;

/** The fast Walsh-Hadamard transform of each block, in place. Applying it twice multiplies by `blockSize`. */
function mix(values: Float32Array, blockSize: number): Float32Array {
  for (let half = 1; half < blockSize; half *= 2) {
    for (let at = 0; at < values.length; at = (at + half + 1) & ~half) {
      const a = values[at] ?? 0;
      const b = values[at + half] ?? 0;
      values[at] = a + b;
      values[at + half] = a - b;
    }
  }
  return values;
}

export interface Int8Matrix {
  /** [inputs, outputs] */
  readonly bytes: Uint8Array;
  /** [outputs]. A sum of integers is multiplied by this, and by the largest number of its input. */
  readonly scales: Float32Array;
}

/** Writes some outputs of a matrix, from `first` on. @param rows their weights, [outputs, inputs], which are overwritten */
export function quantizeRows(
  rows: Float32Array,
  first: number,
  { bytes, scales }: Int8Matrix,
  blockSize: number,
): void {
  const inputs = bytes.length / scales.length;
  const factors = new Float64Array(rows.length / inputs).map((_, index) => {
    const row = mix(rows.subarray(index * inputs, (index + 1) * inputs), blockSize);
    let largest = TINY;
    for (let at = 0; at < inputs; at++) largest = Math.max(largest, Math.abs(row[at] ?? 0));
    scales[first + index] = largest / LARGEST ** 2 / blockSize;
    return LARGEST / largest;
  });
  for (let at = 0; at < inputs; at++) {
    const start = at * scales.length + first;
    for (let index = 0; index < factors.length; index++)
      bytes[start + index] = (rows[index * inputs + at] ?? 0) * (factors[index] ?? 0) + ZERO + 0.5;
  }
}

/** An Int8Matrix in a model. */
interface Weights extends Readonly<Record<keyof Int8Matrix, string>> {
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
    const operands = [input.bytes, weights.bytes, input.largest, weights.scales, input.zero, input.zero];
    const product = f.op('MatMulIntegerToFloat', operands, {
      domain: MICROSOFT,
      ...(bias === undefined && { outputs }),
    });
    // The kernel would add its own bias before it scales the rows.
    if (bias !== undefined) f.op('Add', [product, bias], { outputs });
    return f.nodes;
  };
}

/** Each row has its own scale, so that it does not depend on the others in its batch. */
function quantizeInput(f: Fragment, x: string, { inputs, blockSize }: Weights) {
  const identity = new Float32Array(blockSize ** 2).map((_, at) => +(at % (blockSize + 1) === 0));
  const hadamard = f.constant(`hadamard:${blockSize}`, [blockSize, blockSize], mix(identity, blockSize));
  const blocks = f.op('Reshape', [x, f.ints(-1, blockSize)]);
  const mixed = f.op('Reshape', [f.op('MatMul', [blocks, hadamard]), f.ints(-1, inputs)]);
  const largest = f.op('ReduceMax', [f.op('Abs', [mixed]), f.ints(1)]);
  const [step, zero] = [f.float(1 / LARGEST), f.constant(`uint8:${ZERO}`, [], Uint8Array.of(ZERO))];
  // A row of zeros gets arbitrary bytes, and the scale 0.
  return { bytes: f.op('QuantizeLinear', [f.op('Div', [mixed, largest]), step, zero]), zero, largest };
}
