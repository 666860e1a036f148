/**
 * Products with quantized matrices in training. A matrix stays in its mapped file, and only a strip of it is in float32 at a time.
 * Gradients are never rounded: most of those of the logits would become zero. See ADR 0079.
 */
import { ONNX_TYPES } from '../onnx-protobuf.ts';
import { unfoldable } from './after.ts';
import { type Fragment, MICROSOFT } from './fragment.ts';
import { LARGEST, mixed, ZERO } from './hadamard-int8.ts';
import { hadamardParts, int4Parts, int8Parts, type MatrixFormat, type MatrixPart } from './matrix-format.ts';

const STRIP_WEIGHTS = 2 ** 23;
/** A strip has a multiple of this many rows, so that it is aligned. */
const STRIP_ROWS = 64;

export interface QuantizedMatrix extends MatrixFormat {
  /** Adds a tensor in its file to the model, and returns the name. */
  readonly declare: (part: MatrixPart) => string;
}

interface Strip {
  readonly first: number;
  readonly rows: number;
  /** The name of these rows of a part. */
  of(part: MatrixPart): string;
}

function stripsOf({ declare, inputs, outputs }: QuantizedMatrix, height: number): readonly Strip[] {
  const most = STRIP_ROWS * Math.ceil((STRIP_WEIGHTS * height) / (inputs * outputs * STRIP_ROWS));
  return Array.from({ length: Math.ceil(height / most) }, (_, at) => {
    const [first, rows] = [at * most, Math.min(most, height - at * most)];
    const of = ({ type, shape, offset, length }: MatrixPart): string =>
      declare({
        type,
        shape: shape.with(0, rows),
        offset: offset + first * (length / height),
        length: rows * (length / height),
      });
    return { first, rows, of };
  });
}

const concat = (f: Fragment, parts: readonly string[], axis: number): string =>
  parts.length === 1 ? `${parts[0]}` : f.op('Concat', parts, { attributes: { axis } });
const reshape = (f: Fragment, x: string, ...shape: readonly number[]): string => f.op('Reshape', [x, f.ints(...shape)]);
const columns = (f: Fragment, x: string, from: number, to: number): string =>
  f.op('Slice', [x, f.ints(from), f.ints(to), f.ints(1)]);

/** Gives `(bytes - zero) * scale`. That depends on `d`, or onnxruntime would compute it when it loads the model, and keep it. */
function dequantizer(f: Fragment, d: string, scale: number, zero?: number): (bytes: string) => string {
  const minusOne = f.op('Cast', [unfoldable(f, d, -1)], { attributes: { to: ONNX_TYPES.float32 } });
  const operands = [f.op('Mul', [minusOne, f.float(-scale)])];
  if (zero !== undefined) operands.push(f.constant(`uint8:[${zero}]`, [1], Uint8Array.of(zero)));
  return (bytes) => f.op('DequantizeLinear', [bytes, ...operands]);
}

/** The gradient by the input of `int8Products`. @param d that by its result */
export function hadamardGradient(f: Fragment, d: string, matrix: QuantizedMatrix): string {
  const { bytes, scales } = hadamardParts(matrix.outputs, matrix.inputs);
  const scaled = f.op('Mul', [d, matrix.declare(scales)]);
  const dequantize = dequantizer(f, d, LARGEST);
  const parts = stripsOf(matrix, matrix.inputs).map(({ of }) =>
    f.op('Gemm', [scaled, dequantize(of(bytes))], { attributes: { transB: 1 } }),
  );
  return mixed(f, concat(f, parts, 1), matrix);
}

/** The product with a matrix that has a scale for each block. */
export function blockProduct(f: Fragment, x: string, matrix: QuantizedMatrix): string {
  const { bits, outputs, inputs, blockSize } = matrix;
  const int4 = bits === 4 ? int4Parts(outputs, inputs, blockSize) : undefined;
  const { bytes, scales } = int4 ?? int8Parts(outputs, inputs, blockSize);
  const input = int4 ? f.op('Mul', [x, matrix.declare(int4.columns)]) : x;
  const parts = stripsOf(matrix, outputs).map(({ of, rows }) =>
    f.op('MatMulNBits', [input, of(bytes), of(scales), ...(int4 ? [of(int4.zeros)] : [])], {
      domain: MICROSOFT,
      attributes: { K: inputs, N: rows, bits, block_size: blockSize },
    }),
  );
  return concat(f, parts, 1);
}

/** The gradient by the input of `blockProduct`. @param d that by its result */
export function blockGradient(f: Fragment, d: string, matrix: QuantizedMatrix): string {
  const { bits, outputs, inputs, blockSize } = matrix;
  const blocks = inputs / blockSize;
  const timesWeights = (scales: MatrixPart, integersOf: (strip: Strip) => string): string =>
    stripsOf(matrix, outputs)
      .map((strip) => {
        const { first, rows } = strip;
        const weights = f.op('Mul', [integersOf(strip), reshape(f, strip.of(scales), rows, blocks, 1)]);
        return f.op('Gemm', [columns(f, d, first, first + rows), reshape(f, weights, rows, inputs)]);
      })
      .reduce((sum, product) => f.op('Add', [sum, product]));
  if (bits === 8) {
    const { bytes, scales } = int8Parts(outputs, inputs, blockSize);
    const dequantize = dequantizer(f, d, 1, ZERO);
    return timesWeights(scales, ({ of }) => dequantize(of(bytes)));
  }
  const parts = int4Parts(outputs, inputs, blockSize);
  const sixteenths = dequantizer(f, d, 1 / 16, 0);
  /** The lower halves of the bytes of each block, and then the upper ones. */
  const unpack = (x: string): string => {
    const upper = f.op('Floor', [x]);
    return concat(f, [f.op('Mul', [f.op('Sub', [x, upper]), f.float(16)]), upper], 2);
  };
  const unordered = timesWeights(parts.scales, ({ of, rows }) => {
    const zeros = reshape(f, unpack(reshape(f, sixteenths(of(parts.zeros)), rows, -1, 1)), rows, -1, 1);
    return f.op('Sub', [unpack(sixteenths(of(parts.bytes))), columns(f, zeros, 0, blocks)]);
  });
  // The result is smaller than the matrix, and so cheaper to put in order.
  const ordered = f.op('Transpose', [reshape(f, unordered, -1, 2, blockSize / 2)], {
    attributes: { perm: { ints: [0, 2, 1] } },
  });
  return f.op('Mul', [reshape(f, ordered, -1, inputs), matrix.declare(parts.columns)]);
}
