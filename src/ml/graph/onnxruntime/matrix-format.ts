/** How each matrix is quantized. That follows from its name and shape, so sizes are known before a download. See ADR 0078. */
import type { Quantization } from '../graph.ts';
import type { StoredTensor } from '../stored-tensor.ts';

export interface MatrixFormat {
  readonly bits: 4 | 8;
  /** Consecutive inputs that share a scale, or that a Hadamard matrix mixes. */
  readonly blockSize: number;
  readonly outputs: number;
  readonly inputs: number;
}

/** Larger blocks are faster and need less memory, but round worse. */
const BLOCK_SIZES = [128, 64, 32] as const;
const MAX_INT8_BLOCK = 64;
/** Small models suffer more from rounding, so a row of 4-bit weights has this many blocks if it can. */
const MIN_INT4_BLOCKS = 32;
/** Matrices that compute logits. */
const HEAD = /lm_head|embed|wte/;
/** Narrowing matrices, such as those of keys, of values and at the end of an MLP, keep 8 bits up to this many weights, */
const MAX_NARROWING_WEIGHTS = 2 ** 24;
/** and in these layers, where a few of their inputs are huge. */
const FIRST_LAYERS = /\.[0-2]\./;

/**
 * Undefined if the matrix stays in float32.
 * @param isTransposed whether the stored matrix has one row for each input
 */
export function formatOf(
  { name, shape }: Pick<StoredTensor, 'name' | 'shape'>,
  isTransposed: boolean,
  quantize: Quantization | undefined,
): MatrixFormat | undefined {
  const [outputs = 0, inputs = 0] = isTransposed ? shape.toReversed() : shape;
  if (quantize === undefined || shape.length !== 2) return undefined;
  const isSensitive = outputs < inputs && (outputs * inputs <= MAX_NARROWING_WEIGHTS || FIRST_LAYERS.test(name));
  const bits = quantize === 'int8' || isSensitive || HEAD.test(name) ? 8 : 4;
  const largest = bits === 8 ? MAX_INT8_BLOCK : inputs / MIN_INT4_BLOCKS;
  const sizes = BLOCK_SIZES.filter((size) => inputs % size === 0);
  const blockSize = sizes.find((size) => size <= largest) ?? sizes.at(-1);
  return blockSize === undefined ? undefined : { bits, blockSize, outputs, inputs };
}

/** A tensor in the file of a quantized matrix. Positions are in bytes. */
export interface MatrixPart {
  readonly type: 'uint8' | 'int8' | 'float32';
  readonly shape: readonly number[];
  readonly offset: number;
  readonly length: number;
}

const endOf = ({ offset, length }: MatrixPart): number => offset + length;

function part(type: MatrixPart['type'], shape: readonly number[], after?: MatrixPart): MatrixPart {
  const length = shape.reduce((a, b) => a * b, type === 'float32' ? 4 : 1);
  return { type, shape, offset: after === undefined ? 0 : endOf(after), length };
}

type Parts<More extends string = never> = Readonly<Record<'bytes' | 'scales' | More, MatrixPart>>;

/** A weight is its byte minus 128, times the scale of its block. */
export function int8Parts(outputs: number, inputs: number, blockSize: number): Parts {
  const bytes = part('uint8', [outputs, inputs / blockSize, blockSize]);
  return { bytes, scales: part('float32', [outputs, inputs / blockSize], bytes) };
}

/** A sum of integers is multiplied by the scale of its output, and by the largest number of its input. See hadamard-int8.ts. */
export function hadamardParts(outputs: number, inputs: number): Parts {
  const bytes = part('int8', [inputs, outputs]);
  return { bytes, scales: part('float32', [outputs], bytes) };
}

/**
 * A weight is its 4 bits minus the zero point of its block, times the scale of its block, times the factor of its column.
 * `bytes` and `zeros` have the first of two numbers in the lower half of a byte.
 */
export function int4Parts(outputs: number, inputs: number, blockSize: number): Parts<'columns' | 'zeros'> {
  const blocks = inputs / blockSize;
  const bytes = part('uint8', [outputs, blocks, blockSize / 2]);
  const scales = part('float32', [outputs, blocks], bytes);
  const columns = part('float32', [inputs], scales);
  return { bytes, scales, columns, zeros: part('uint8', [outputs, Math.ceil(blocks / 2)], columns) };
}

/** The most that its file takes. */
export const fileBytesOf = ({ bits, outputs, inputs, blockSize }: MatrixFormat): number =>
  endOf(bits === 4 ? int4Parts(outputs, inputs, blockSize).zeros : int8Parts(outputs, inputs, blockSize).scales);

/** What it takes once onnxruntime has packed it, with a scale and a sum for each block. See LoadOptions.isGenerating. */
export function memoryBytesOf({ bits, outputs, inputs, blockSize }: MatrixFormat, isGenerating = false): number {
  const blocks = bits === 8 && isGenerating ? 1 : inputs / blockSize;
  return outputs * ((inputs * bits) / 8 + 8 * blocks);
}
