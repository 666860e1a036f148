import { createMemory, instantiate, type WasmMemory } from '../../simd/index.ts';
import { FLOAT_BYTES, type FloatType } from '../stored-tensor.ts';
import { columnKernel, hadamardKernel, int4Kernel, int8Kernel, widenKernel } from './quantize-kernels.ts';

type Kernel = (...parameters: readonly number[]) => void;

/** Quantizes a matrix, some rows at a time. Its results are overwritten by the next call. */
export class RowQuantizer {
  /** A number for each column. `addSquares` adds to them, and `int4` divides by them. */
  readonly columns: Float32Array;
  readonly #memory: WasmMemory;
  readonly #kernels = new Map<string, Kernel>();
  /** Addresses. The rows in float32 are at 0. */
  readonly #at: Readonly<Record<'bytes' | 'scales' | 'zeros', number>>;
  readonly #dtype: FloatType;
  readonly #blockSize: number;
  #length = 0;

  /** @param shape the most rows at a time, and their length, which is a multiple of `blockSize` */
  constructor(dtype: FloatType, [rows, width]: readonly [number, number], blockSize: number) {
    const size = rows * width;
    const memory = createMemory(7 * size + 4 * width);
    if (memory === undefined) throw new RangeError(`rows of ${width} weights are too long to quantize`);
    this.#memory = memory;
    this.#at = { bytes: 4 * size, scales: 6 * size, zeros: 6.5 * size };
    this.columns = this.#floats(7 * size, width);
    this.#dtype = dtype;
    this.#blockSize = blockSize;
  }

  /** Takes the next rows, as they are stored. */
  load(rows: Uint8Array): this {
    const dtype = this.#dtype;
    this.#length = rows.length / FLOAT_BYTES[dtype];
    new Uint8Array(this.#memory.buffer).set(rows, dtype === 'float32' ? 0 : this.#at.bytes);
    if (dtype !== 'float32') this.#kernel(widenKernel, dtype)(this.#at.bytes, 0, this.#length / 4);
    return this;
  }

  /** Multiplies each block by a Hadamard matrix. Doing so twice multiplies by the size of a block. */
  mix(): this {
    this.#kernel(hadamardKernel, this.#blockSize)(0, this.#length / this.#blockSize);
    return this;
  }

  addSquares(): void {
    this.#eachRow('addSquares');
  }

  /** @param length of the numbers that share a scale */
  int8(length: number, type: 'uint8' | 'int8'): { readonly bytes: Uint8Array; readonly scales: Float32Array } {
    const { bytes, scales } = this.#at;
    const blocks = this.#length / length;
    this.#kernel(int8Kernel, length, type)(0, bytes, scales, blocks);
    return { bytes: new Uint8Array(this.#memory.buffer, bytes, this.#length), scales: this.#floats(scales, blocks) };
  }

  /** See `int4Parts`. */
  int4(): { readonly bytes: Uint8Array; readonly scales: Float32Array; readonly zeros: Uint8Array } {
    const { bytes, scales, zeros } = this.#at;
    const blocks = this.#length / this.#blockSize;
    this.#eachRow('divide');
    this.#kernel(int4Kernel, this.#blockSize)(0, bytes, scales, zeros, blocks);
    return {
      bytes: new Uint8Array(this.#memory.buffer, bytes, this.#length / 2),
      scales: this.#floats(scales, blocks),
      zeros: inPairs(this.#floats(zeros, blocks), this.columns.length / this.#blockSize),
    };
  }

  #eachRow(operation: Parameters<typeof columnKernel>[0]): void {
    const { length, byteOffset } = this.columns;
    const run = this.#kernel(columnKernel, operation);
    for (let at = 0; at < this.#length; at += length) run(4 * at, byteOffset, length / 4);
  }

  #floats(address: number, length: number): Float32Array {
    return new Float32Array(this.#memory.buffer, address, length);
  }

  #kernel<Settings extends unknown[]>(program: (...settings: Settings) => Uint8Array, ...settings: Settings): Kernel {
    const key = `${program.name} ${settings}`;
    const kernel = this.#kernels.get(key) ?? (instantiate(program(...settings), this.#memory) as Kernel);
    this.#kernels.set(key, kernel);
    return kernel;
  }
}

/** Two numbers in a byte. Each row starts a new one. */
function inPairs(numbers: Float32Array, width: number): Uint8Array {
  const bytes = new Uint8Array((numbers.length / width) * Math.ceil(width / 2));
  for (let end = width, to = 0; end <= numbers.length; end += width)
    for (let at = end - width; at < end; at += 2)
      bytes[to++] = (numbers[at] ?? 0) | (at + 1 < end ? (numbers[at + 1] ?? 0) << 4 : 0);
  return bytes;
}
