import type * as Core from '@tensorflow/tfjs-core';
import { COLUMNS, type ElementwiseKernel, loadElementwise, VECTOR, type WasmMemory } from '../../simd/index.ts';
import { elementsOf, readFloats, type StoredTensor } from '../stored-tensor.ts';
import { erfOf, geluOf } from './erf.ts';
import { loadMultiplyByStrips, type MultiplyByStrips, packRows } from './strips.ts';

/** The part of tfjs-backend-wasm that is used here. */
interface WasmBackend {
  readonly wasm: { readonly asm: { readonly memory: WasmMemory } };
  makeOutput(shape: number[], dtype: 'float32'): Core.TensorInfo;
  typedArrayFromHeap(tensor: Core.TensorInfo): Float32Array;
}

/** Numbers of a stored matrix that are read at a time. */
const PIECE = 16_384;

/**
 * Replaces what is slow in tfjs-backend-wasm, and works in its memory. Its own product of matrices has no fused multiply-add, keeps a
 * second copy of each weight, and is ten times slower for batches. Each of its operators costs as much as thousands of multiplications,
 * which counts in decoding.
 */
export class WasmKernels {
  readonly #tf: typeof Core;
  readonly #backend: WasmBackend;
  readonly #multiply: MultiplyByStrips;
  readonly #isExact: boolean;
  readonly #maps: Readonly<Record<'erf' | 'gelu', ElementwiseKernel>>;

  /**
   * Undefined if the processor lacks WebAssembly SIMD. The backend in use must be wasm.
   * @param isExact multiplies and adds separately, also on processors that can fuse both
   */
  static load(tf: typeof Core, isExact: boolean): WasmKernels | undefined {
    const backend = tf.backend() as unknown as WasmBackend;
    const multiply = loadMultiplyByStrips(backend.wasm.asm.memory, isExact);
    return multiply && new WasmKernels(tf, backend, multiply, isExact);
  }

  private constructor(tf: typeof Core, backend: WasmBackend, multiply: MultiplyByStrips, isExact: boolean) {
    this.#tf = tf;
    this.#backend = backend;
    this.#multiply = multiply;
    this.#isExact = isExact;
    const { memory } = backend.wasm.asm;
    this.#maps = { erf: loadElementwise(memory, erfOf(isExact)), gelu: loadElementwise(memory, geluOf(isExact)) };
  }

  /** Packs a stored matrix, or its transpose. */
  read(tensor: StoredTensor, isTransposed: boolean): Core.Tensor {
    const [height = 0, width = 0] = tensor.shape;
    const strips = this.#strips(tensor.shape, isTransposed);
    const count = Math.ceil(PIECE / width);
    for (let first = 0; first < height; first += count) {
      const rows = readFloats(tensor, first * width, Math.min(first + count, height) * width);
      packRows(rows, first, tensor.shape, isTransposed, this.view(strips));
    }
    return strips;
  }

  /** Packs the matrices in the last two axes, or their transposes. */
  pack(b: Core.Tensor, isTransposed: boolean): Core.Tensor {
    const strips = this.#strips(b.shape, isTransposed);
    const [from, into, sides] = [this.view(b), this.view(strips), b.shape.slice(-2)];
    const [size, packedSize] = [elementsOf(sides), elementsOf(strips.shape.slice(1))];
    for (let at = 0; at * size < from.length; at++)
      packRows(from.subarray(at * size, (at + 1) * size), 0, sides, isTransposed, into.subarray(at * packedSize));
    return strips;
  }

  /** Multiplies each matrix in the last two axes of `a` by one that is packed and has this number of columns. */
  multiply(a: Core.Tensor, packed: Core.Tensor, columns: number, bias?: Core.Tensor): Core.Tensor {
    const [count = 0, strips = 0, inner = 0] = packed.shape;
    const [rows, width] = [a.shape.at(-2) ?? 0, strips * COLUMNS];
    // The kernels would read other tensors.
    if (a.shape.at(-1) !== inner || a.size !== count * rows * inner)
      throw new RangeError(`[${a.shape}] cannot be multiplied by [${count},${inner},${columns}]`);
    const c = this.#zeros(a.shape.with(-1, width));
    if (bias !== undefined) {
      const [from, into] = [this.view(bias), this.view(c)];
      for (let at = 0; at < into.length; at += width) into.set(from, at);
    }
    const [atA, atB, atC] = [this.#position(a), this.#position(packed), this.#position(c)];
    for (let at = 0; at < count; at++)
      this.#multiply(atC + at * rows * width, atA + at * rows * inner, atB + at * width * inner, rows, inner, strips);
    return width === columns ? c : this.#tf.slice(c, 0, c.shape.with(-1, columns));
  }

  /** Undefined for fewer numbers than a vector has, unless it is exact: then a number must not depend on the size of its batch. */
  map(name: 'erf' | 'gelu', x: Core.Tensor): Core.Tensor | undefined {
    if (x.size < VECTOR) {
      const tf = this.#tf;
      const padded = this.#isExact ? this.map(name, tf.pad(tf.reshape(x, [-1]), [[0, VECTOR]])) : undefined;
      return padded && tf.reshape(tf.slice(padded, 0, x.size), x.shape);
    }
    const y = this.#empty(x.shape);
    const [from, into, last] = [this.#position(x), this.#position(y), x.size - VECTOR];
    this.#maps[name]([from, into], x.size - (x.size % VECTOR));
    this.#maps[name]([from + last, into + last], VECTOR);
    return y;
  }

  /** RMSNormalization, or with a bias LayerNormalization. */
  normalize(x: Core.Tensor, epsilon: number, scale: Core.Tensor, bias?: Core.Tensor): Core.Tensor {
    const y = this.#empty(x.shape);
    const [from, into, scales] = [this.view(x), this.view(y), this.view(scale)];
    const biases = bias === undefined ? new Float32Array(scale.size) : this.view(bias);
    for (let start = 0; start < from.length; start += scale.size)
      normalizeRow(from, into, start, scales, biases, bias !== undefined, epsilon);
    return y;
  }

  /** RotaryEmbedding. */
  rotate(x: Core.Tensor, cos: Core.Tensor, sin: Core.Tensor): Core.Tensor {
    const y = this.#empty(x.shape);
    const [from, into, cosines, sines] = [this.view(x), this.view(y), this.view(cos), this.view(sin)];
    const [, heads = 0, tokens = 0, size = 0] = x.shape;
    for (let row = 0, half = size / 2; row * size < from.length; row++) {
      let angle = (Math.floor(row / (heads * tokens)) * tokens + (row % tokens)) * half;
      for (let at = row * size; at < row * size + half; at++, angle++) {
        const [c, s] = [cosines[angle] as number, sines[angle] as number];
        into[at] = (from[at] as number) * c - (from[at + half] as number) * s;
        into[at + half] = (from[at + half] as number) * c + (from[at] as number) * s;
      }
    }
    return y;
  }

  /** Room for packed matrices, [matrices, strips, rows, COLUMNS]. Zeros fill the last strip. */
  #strips(shape: readonly number[], isTransposed: boolean): Core.Tensor {
    const [rows = 0, columns = 0] = isTransposed ? shape.slice(-2).reverse() : shape.slice(-2);
    return this.#zeros([elementsOf(shape.slice(0, -2)), Math.ceil(columns / COLUMNS), rows, COLUMNS]);
  }

  #empty(shape: number[]): Core.Tensor {
    return this.#tf.engine().makeTensorFromTensorInfo(this.#backend.makeOutput(shape, 'float32'));
  }

  #zeros(shape: number[]): Core.Tensor {
    const tensor = this.#empty(shape);
    this.view(tensor).fill(0);
    return tensor;
  }

  /** It is valid only until the next tensor is made, because the memory may grow. */
  view(tensor: Core.Tensor): Float32Array {
    return this.#backend.typedArrayFromHeap(tensor);
  }

  #position(tensor: Core.Tensor): number {
    return this.view(tensor).byteOffset / Float32Array.BYTES_PER_ELEMENT;
  }
}

function normalizeRow(
  from: Float32Array,
  into: Float32Array,
  start: number,
  scales: Float32Array,
  biases: Float32Array,
  isCentred: boolean,
  epsilon: number,
): void {
  const width = scales.length;
  // In float64, one pass is exact enough.
  let sum = 0;
  let squares = 0;
  for (let at = start; at < start + width; at++) {
    const x = from[at] as number;
    sum += x;
    squares += x * x;
  }
  const mean = isCentred ? sum / width : 0;
  const factor = 1 / Math.sqrt(Math.max(0, squares / width - mean * mean) + epsilon);
  for (let at = 0; at < width; at++)
    into[start + at] = ((from[start + at] as number) - mean) * factor * (scales[at] as number) + (biases[at] as number);
}
