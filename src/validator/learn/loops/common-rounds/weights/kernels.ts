/**
 * Loops over a block of weights in WebAssembly SIMD. They compute with 64 bits and fuse nothing, so all processors get the same bits.
 * A process has one memory for them. What is in it lasts only until the caller awaits something.
 */
import type { StoredFile } from '../../../../../lib/disk/index.ts';
import {
  assemble,
  type Code,
  createMemory,
  f32x4,
  f64x2,
  i32,
  i32x4,
  instantiate,
  local,
  repeat,
  v128,
  type WasmMemory,
} from '../../../../../ml/simd/index.ts';

/** The number of weights in a block. With their sums, they fit into the cache of a core. */
const BLOCK = 32 * 1024;
const BLOCK_BYTES = 4 * BLOCK;

/** The addresses of two blocks of float32, and of two of float64. */
const [BASE, OTHER, SUMS, FACTORS] = [0, BLOCK_BYTES, 2 * BLOCK_BYTES, 4 * BLOCK_BYTES];
/** The bytes of two numbers. */
const [FLOATS, DOUBLES] = [8, 16];
/** The bytes of four integers. */
const WORDS = 16;

export type Readable = Pick<StoredFile, 'read'>;

export interface Kernels {
  readonly sums: Float64Array;
  readonly factors: Float64Array;
  /** These two fill the blocks `base` and `other`, and set the number of weights for the loops. */
  readBase(file: Readable, offset: number, bytes: number): void;
  readOther(file: Readable, offset: number, bytes: number): void;
  /** sums = base */
  beginSums(): void;
  /** sums += factor (other - base) */
  addChange(factor: number): void;
  /** sums += (other - base)² */
  addSquares(): void;
  /** sums += factors other, for so many weights from these three indexes on */
  addProducts(count: number, ofSums: number, ofFactors: number, ofOther: number): void;
  /** The sums as the bytes of float32. They take the place of `other`. */
  rounded(): Uint8Array;
  /** into += sign from, modulo 2³², for arrays of any length. It overwrites `base` and `other`. */
  addWords(into: Int32Array, from: Int32Array, sign: 1 | -1): void;
}

let loaded: Kernels | undefined;

/** @throws RangeError on a processor without SIMD */
export function kernels(): Kernels {
  loaded ??= load(createMemory(6 * BLOCK_BYTES) as WasmMemory);
  return loaded;
}

function load(memory: WasmMemory): Kernels {
  const floats = (address: Code): Code => f64x2.promote_low_f32x4(v128.load64_zero(address));
  const doubles = (address: Code): Code => v128.load(address, 0);
  const addTo = (sums: Code, a: Code, b: Code): Code => v128.store(sums, 0, f64x2.add(doubles(sums), f64x2.mul(a, b)));
  const [first, second, third] = [local.get(0), local.get(1), local.get(2)];
  const change = f64x2.sub(floats(second), floats(third));
  const widen = loop(memory, [DOUBLES, FLOATS], v128.store(first, 0, floats(second)));
  const narrow = loop(memory, [FLOATS, DOUBLES], v128.store64_lane(first, f32x4.demote_f64x2_zero(doubles(second))));
  const addChange = loop(memory, [DOUBLES, FLOATS, FLOATS], addTo(first, doubles(i32.const(FACTORS)), change));
  const addSquares = loop(memory, [DOUBLES, FLOATS, FLOATS], addTo(first, change, change));
  const addProducts = loop(memory, [DOUBLES, DOUBLES, FLOATS], addTo(first, doubles(second), floats(third)));
  const ofWords = (operation: (a: Code, b: Code) => Code) =>
    loop(memory, [WORDS, WORDS], v128.store(first, 0, operation(v128.load(first, 0), v128.load(second, 0))));
  const [plus, minus] = [ofWords(i32x4.add), ofWords(i32x4.sub)];

  const all = new Uint8Array(memory.buffer);
  const words = new Int32Array(memory.buffer, BASE, 2 * BLOCK);
  const factors = new Float64Array(memory.buffer, FACTORS, BLOCK);
  let count = 0;
  const reader = (address: number) => (file: Readable, offset: number, bytes: number) => {
    file.read(offset, all.subarray(address, address + bytes));
    count = bytes / 4;
    if (count % 2 === 1) all.fill(0, address + bytes, address + bytes + 4);
  };
  const pairs = (numbers = count): number => Math.ceil(numbers / 2);
  return {
    sums: new Float64Array(memory.buffer, SUMS, BLOCK),
    factors,
    readBase: reader(BASE),
    readOther: reader(OTHER),
    beginSums: () => widen(SUMS, BASE, pairs()),
    addChange(factor) {
      factors.fill(factor, 0, 2);
      addChange(SUMS, OTHER, BASE, pairs());
    },
    addSquares: () => addSquares(SUMS, OTHER, BASE, pairs()),
    addProducts: (numbers, ofSums, ofFactors, ofOther) =>
      addProducts(SUMS + 8 * ofSums, FACTORS + 8 * ofFactors, OTHER + 4 * ofOther, pairs(numbers)),
    rounded() {
      narrow(OTHER, SUMS, pairs());
      return all.subarray(OTHER, OTHER + 4 * count);
    },
    addWords(into, from, sign) {
      for (let at = 0; at < into.length; at += BLOCK) {
        const block = into.subarray(at, at + BLOCK);
        words.set(block);
        words.set(from.subarray(at, at + BLOCK), BLOCK);
        (sign === 1 ? plus : minus)(BASE, OTHER, Math.ceil(block.length / 4));
        block.set(words.subarray(0, block.length));
      }
    },
  };
}

/** Returns a function of addresses and a number of steps above 0. @param strides by how much each address grows after a step */
function loop(memory: WasmMemory, strides: readonly number[], step: Code): (...given: readonly number[]) => void {
  const onwards = strides.map((stride, at) => local.set(at, i32.add(local.get(at), i32.const(stride))));
  const locals = { parameters: strides.length + 1, integers: 0, vectors: 0 };
  const run = instantiate(assemble(locals, repeat(strides.length, step, ...onwards)), memory);
  if (run === undefined) throw new RangeError('Common rounds need a processor with WebAssembly SIMD.');
  return run as (...given: readonly number[]) => void;
}

/** The blocks of so many bytes. */
export function* blocksOf(bytes: number): Iterable<{ readonly at: number; readonly size: number }> {
  for (let at = 0; at < bytes; at += BLOCK_BYTES) yield { at, size: Math.min(BLOCK_BYTES, bytes - at) };
}
