/**
 * The loops of quantization, in WebAssembly SIMD. They give the same bits on every processor, so that all validators have the same
 * weights. Parameters are addresses in bytes, and counts above 0.
 */
import {
  assemble,
  type Code,
  f32x4,
  i8x16,
  i16x8,
  i32,
  i32x4,
  type Local,
  local,
  repeat,
  v128,
} from '../../simd/index.ts';

const { get, set } = local;
const { add, sub, mul, div, pmin, pmax, nearest } = f32x4;
const VECTOR_BYTES = 16;
/** Keeps the scale of zeros from being zero. */
const TINY = 1e-20;
/** Steps that the range of a 4-bit block may be divided into. More than 15 clip its ends, and round the rest better. */
const INT4_STEPS = [14.7, 15.3, 15.9, 16.6] as const;

const range = (length: number): number[] => [...Array(length).keys()];
const advance = (pointer: Local, bytes: number): Code => set(pointer, i32.add(get(pointer), i32.const(bytes)));
const load = (pointer: Local, vector = 0): Code => v128.load(get(pointer), vector * VECTOR_BYTES);
const store = (pointer: Local, value: Code, vector = 0): Code => v128.store(get(pointer), vector * VECTOR_BYTES, value);
const clamp = (value: Code, low: Code, high: Code): Code => pmin(pmax(value, low), high);

/** Exchanges the lanes that are this far apart. */
function swapped(vector: Local, distance: number): Code {
  const bytes = range(VECTOR_BYTES).map((byte) => byte ^ (4 * distance));
  return i8x16.shuffle(get(vector), get(vector), bytes);
}

/** Sets each lane to the combination of all four. */
const reduceLanes = (vector: Local, combine: typeof add): Code =>
  [1, 2].flatMap((distance) => set(vector, combine(get(vector), swapped(vector, distance))));

/** The bytes of four vectors of floats from 0 to 255, rounded down. */
function bytesOf(vectorAt: (index: number) => Code): Code {
  const half = (at: number): Code =>
    i16x8.narrow_i32x4_s(i32x4.trunc_sat_f32x4_s(vectorAt(at)), i32x4.trunc_sat_f32x4_s(vectorAt(at + 1)));
  return i8x16.narrow_i16x8_u(half(0), half(2));
}

/** (from, to, vectors): converts to float32. */
export function widenKernel(dtype: 'float16' | 'bfloat16'): Uint8Array {
  const [from, to, vectors, upper, size] = [0, 1, 2, 3, 4];
  // The product corrects the bias of the exponent, also for subnormals. The largest exponent must stay the largest.
  const float16 = [
    ...set(size, mul(i32x4.shr_u(f32x4.abs(get(upper)), 3), f32x4.const(2 ** 112))),
    ...v128.or(
      v128.or(get(size), v128.and(get(upper), f32x4.const(-0))),
      v128.and(f32x4.gt(get(size), f32x4.const(65_504)), f32x4.const(Number.POSITIVE_INFINITY)),
    ),
  ];
  return assemble(
    { parameters: 3, integers: 0, vectors: 2 },
    repeat(
      vectors,
      set(upper, i32x4.shl(v128.load16x4_u(get(from)), 16)),
      store(to, dtype === 'bfloat16' ? get(upper) : float16),
      advance(from, VECTOR_BYTES / 2),
      advance(to, VECTOR_BYTES),
    ),
  );
}

/** (values, blocks): the fast Walsh-Hadamard transform of each block, in place. */
export function hadamardKernel(blockSize: number): Uint8Array {
  const [values, blocks, sum, first] = [0, 1, 2, 3];
  const vectors = range(blockSize / 4);
  const within = (vector: Local, distance: number): Code => {
    const signs = f32x4.lanes(range(4).map((lane) => (lane & distance ? -1 : 1)));
    return set(vector, add(swapped(vector, distance), mul(get(vector), signs)));
  };
  const between = (a: Local, b: Local): Code =>
    [set(sum, add(get(a), get(b))), set(b, sub(get(a), get(b))), set(a, get(sum))].flat();
  return assemble(
    { parameters: 2, integers: 0, vectors: 1 + vectors.length },
    repeat(
      blocks,
      ...vectors.flatMap((at) => [set(first + at, load(values, at)), within(first + at, 1), within(first + at, 2)]),
      ...range(Math.log2(vectors.length)).map((bit) =>
        vectors.flatMap((at) => (at & (1 << bit) ? [] : between(first + at, first + at + (1 << bit)))),
      ),
      ...vectors.map((at) => store(values, get(first + at), at)),
      advance(values, 4 * blockSize),
    ),
  );
}

/**
 * (values, bytes, scales, blocks): rounds symmetrically to bytes. Unsigned ones have 128 for zero. Signed ones are scaled so that each
 * pair adds up to at most ±128: x86 processors without VNNI add its products with two unsigned bytes in 16 bits, which must not saturate.
 * @param blockSize a multiple of 16
 */
export function int8Kernel(blockSize: number, type: 'uint8' | 'int8'): Uint8Array {
  const [values, bytes, scales, blocks, left, largest, steps, zero, value] = [0, 1, 2, 3, 4, 5, 6, 7, 8];
  const overBlock = (...body: readonly Code[]): Code =>
    [set(left, i32.const(blockSize / 16)), repeat(left, ...body, advance(values, 4 * VECTOR_BYTES))].flat();
  const sizeAt = (at: number): Code =>
    type === 'uint8'
      ? f32x4.abs(load(values, at))
      : [
          ...set(value, load(values, at)),
          ...pmax(f32x4.abs(get(value)), f32x4.abs(add(get(value), swapped(value, 1)))),
        ];
  const larger = (at: number): Code => pmax(sizeAt(at), sizeAt(at + 1));
  const rounded = bytesOf((at) => add(div(mul(load(values, at), get(steps)), get(largest)), get(zero)));
  return assemble(
    { parameters: 4, integers: 1, vectors: 4 },
    set(steps, f32x4.const(127)),
    set(zero, f32x4.const(128.5)),
    repeat(
      blocks,
      set(largest, f32x4.const(TINY)),
      overBlock(set(largest, pmax(get(largest), pmax(larger(0), larger(2))))),
      reduceLanes(largest, pmax),
      v128.store32_lane(get(scales), div(get(largest), get(steps))),
      advance(scales, 4),
      advance(values, -4 * blockSize),
      overBlock(
        store(bytes, type === 'uint8' ? rounded : v128.xor(rounded, v128.const(128))),
        advance(bytes, VECTOR_BYTES),
      ),
    ),
  );
}

/** (row, columns, vectors): adds the squares of a row to `columns`, or divides the row by them. */
export function columnKernel(operation: 'addSquares' | 'divide'): Uint8Array {
  const [row, columns, vectors] = [0, 1, 2];
  const body =
    operation === 'divide'
      ? store(row, div(load(row), load(columns)))
      : store(columns, add(load(columns), mul(load(row), load(row))));
  return assemble(
    { parameters: 3, integers: 0, vectors: 0 },
    repeat(vectors, body, advance(row, VECTOR_BYTES), advance(columns, VECTOR_BYTES)),
  );
}

/**
 * (values, bytes, scales, zeros, blocks): rounds to 4 bits, the first of two in the lower half of a byte. Zero points are written as floats.
 * Each lane tries one of INT4_STEPS, and fits its scale by least squares. The lane with the least error wins.
 * @param blockSize a multiple of 32
 */
export function int4Kernel(blockSize: number): Uint8Array {
  const [values, bytes, scales, zeros, blocks, left] = [0, 1, 2, 3, 4, 5];
  const [low, high, factor, zero, value, level, products, squares] = [6, 7, 8, 9, 10, 11, 12, 13];
  const [scale, gain, isBetter] = [14, 15, 16];
  const overBlock = (floats: number, ...body: readonly Code[]): Code => [
    ...set(left, i32.const(blockSize / floats)),
    ...repeat(left, ...body, advance(values, 4 * floats)),
    ...advance(values, -4 * blockSize),
  ];
  const limits = [...set(low, sub(v128.const(0), get(zero))), ...set(high, sub(f32x4.const(15), get(zero)))];
  const levelOf = (x: Code): Code => nearest(clamp(mul(x, get(factor)), get(low), get(high)));
  const attempt = (at: number): Code => [
    ...set(value, v128.load32_splat(get(values), 4 * at)),
    ...set(level, levelOf(get(value))),
    ...set(products, add(get(products), mul(get(level), get(value)))),
    ...set(squares, add(get(squares), mul(get(level), get(level)))),
  ];
  const keepBetter = (distance: number): Code => [
    ...set(isBetter, f32x4.gt(swapped(gain, distance), get(gain))),
    ...[gain, factor, zero, scale].flatMap((it) =>
      set(it, v128.bitselect(swapped(it, distance), get(it), get(isBetter))),
    ),
  ];
  const firstLane = range(VECTOR_BYTES).map((byte) => byte % 4);
  const evenBytes = range(VECTOR_BYTES).map((byte) => 2 * byte);
  const pairs = (first: number): Code => [
    ...set(
      level,
      bytesOf((at) => add(levelOf(load(values, first + at)), get(zero))),
    ),
    ...v128.or(get(level), i32x4.shr_u(get(level), 4)),
  ];
  return assemble(
    { parameters: 5, integers: 1, vectors: 11 },
    repeat(
      blocks,
      set(low, v128.const(0)),
      set(high, f32x4.const(TINY)),
      overBlock(
        8,
        set(low, pmin(get(low), pmin(load(values), load(values, 1)))),
        set(high, pmax(get(high), pmax(load(values), load(values, 1)))),
      ),
      reduceLanes(low, pmin),
      reduceLanes(high, pmax),
      set(factor, div(f32x4.lanes(INT4_STEPS), sub(get(high), get(low)))),
      set(zero, mul(sub(f32x4.const(15), mul(add(get(high), get(low)), get(factor))), f32x4.const(0.5))),
      set(zero, nearest(clamp(get(zero), v128.const(0), f32x4.const(15)))),
      limits,
      set(products, v128.const(0)),
      set(squares, f32x4.const(TINY)),
      overBlock(4, ...range(4).map(attempt)),
      set(scale, div(get(products), get(squares))),
      set(gain, mul(get(products), get(scale))),
      ...[1, 2].map(keepBetter),
      // After a tie, the lanes have different winners.
      ...[factor, zero].map((it) => set(it, i8x16.shuffle(get(it), get(it), firstLane))),
      limits,
      overBlock(32, store(bytes, i8x16.shuffle(pairs(0), pairs(4), evenBytes)), advance(bytes, VECTOR_BYTES)),
      v128.store32_lane(get(scales), get(scale)),
      v128.store32_lane(get(zeros), get(zero)),
      advance(values, 4 * blockSize),
      advance(scales, 4),
      advance(zeros, 4),
    ),
  );
}
