/**
 * A minimal WebAssembly assembler. Instructions have their names from the specification, and take their operands as arguments, as in
 * the folded text format: `i32.add(local.get(0), i32.const(4))`.
 */

/** Encoded instructions. */
export type Code = readonly number[];

/** The index of a parameter or local variable. */
export type Local = number;

const I32 = 0x7f;
const V128 = 0x7b;
const EMPTY_BLOCK_TYPE = 0x40;
const FUNCTION = 0x60;
const MEMORY = 0x02;
const SIMD_PREFIX = 0xfd;
const LOOP = 0x03;
const IF = 0x04;
const END = 0x0b;
const BR_IF = 0x0d;

const simd = (opcode: number): Code => [SIMD_PREFIX, ...unsigned(opcode)];
/** An alignment of four bytes, and an offset that is added to the address. */
const memarg = (offset: number): Code => [2, ...unsigned(offset)];

export const local = {
  get: (index: Local): Code => [0x20, ...unsigned(index)],
  set: (index: Local, value: Code): Code => [...value, 0x21, ...unsigned(index)],
};

export const i32 = {
  const: (value: number): Code => [0x41, ...signed(value)],
  load: (address: Code, offset: number): Code => [...address, 0x28, ...memarg(offset)],
  add: (a: Code, b: Code): Code => [...a, ...b, 0x6a],
  mul: (a: Code, b: Code): Code => [...a, ...b, 0x6c],
};

export const v128 = {
  /** Sets all 16 bytes to `byte`. */
  const: (byte: number): Code => [...simd(0x0c), ...Array<number>(16).fill(byte)],
  load: (address: Code, offset: number): Code => [...address, ...simd(0x00), ...memarg(offset)],
  load16x4_u: (address: Code): Code => [...address, ...simd(0x04), ...memarg(0)],
  load32_splat: (address: Code, offset: number): Code => [...address, ...simd(0x09), ...memarg(offset)],
  load32_zero: (address: Code): Code => [...address, ...simd(0x5c), ...memarg(0)],
  load64_zero: (address: Code): Code => [...address, ...simd(0x5d), ...memarg(0)],
  store: (address: Code, offset: number, value: Code): Code => [...address, ...value, ...simd(0x0b), ...memarg(offset)],
  /** These two store lane 0. */
  store32_lane: (address: Code, value: Code): Code => [...address, ...value, ...simd(0x5a), ...memarg(0), 0],
  store64_lane: (address: Code, value: Code): Code => [...address, ...value, ...simd(0x5b), ...memarg(0), 0],
  and: (a: Code, b: Code): Code => [...a, ...b, ...simd(0x4e)],
  andnot: (a: Code, b: Code): Code => [...a, ...b, ...simd(0x4f)],
  or: (a: Code, b: Code): Code => [...a, ...b, ...simd(0x50)],
  xor: (a: Code, b: Code): Code => [...a, ...b, ...simd(0x51)],
  /** The bits of `a` where the mask has ones, and else those of `b`. */
  bitselect: (a: Code, b: Code, mask: Code): Code => [...a, ...b, ...mask, ...simd(0x52)],
};

export const i8x16 = {
  /** @param bytes 16 indexes into the 32 bytes of both vectors */
  shuffle: (a: Code, b: Code, bytes: readonly number[]): Code => [...a, ...b, ...simd(0x0d), ...bytes],
  narrow_i16x8_u: (a: Code, b: Code): Code => [...a, ...b, ...simd(0x66)],
};

export const i16x8 = {
  narrow_i32x4_s: (a: Code, b: Code): Code => [...a, ...b, ...simd(0x85)],
};

export const i32x4 = {
  add: (a: Code, b: Code): Code => [...a, ...b, ...simd(0xae)],
  sub: (a: Code, b: Code): Code => [...a, ...b, ...simd(0xb1)],
  shl: (a: Code, bits: number): Code => [...a, ...i32.const(bits), ...simd(0xab)],
  shr_u: (a: Code, bits: number): Code => [...a, ...i32.const(bits), ...simd(0xad)],
  trunc_sat_f32x4_s: (a: Code): Code => [...a, ...simd(0xf8)],
};

export const f32x4 = {
  /** `v128.const` with `value` in each lane. */
  const: (value: number): Code => [...simd(0x0c), ...new Uint8Array(new Float32Array(4).fill(value).buffer)],
  /** `v128.const` with these four numbers. */
  lanes: (values: readonly number[]): Code => [...simd(0x0c), ...new Uint8Array(Float32Array.from(values).buffer)],
  demote_f64x2_zero: (a: Code): Code => [...a, ...simd(0x5e)],
  nearest: (a: Code): Code => [...a, ...simd(0x6a)],
  eq: (a: Code, b: Code): Code => [...a, ...b, ...simd(0x41)],
  gt: (a: Code, b: Code): Code => [...a, ...b, ...simd(0x44)],
  abs: (a: Code): Code => [...a, ...simd(0xe0)],
  sqrt: (a: Code): Code => [...a, ...simd(0xe3)],
  add: (a: Code, b: Code): Code => [...a, ...b, ...simd(0xe4)],
  sub: (a: Code, b: Code): Code => [...a, ...b, ...simd(0xe5)],
  mul: (a: Code, b: Code): Code => [...a, ...b, ...simd(0xe6)],
  div: (a: Code, b: Code): Code => [...a, ...b, ...simd(0xe7)],
  max: (a: Code, b: Code): Code => [...a, ...b, ...simd(0xe9)],
  /** These two are single instructions on x64. They return `a` if an operand is NaN. */
  pmin: (a: Code, b: Code): Code => [...a, ...b, ...simd(0xea)],
  pmax: (a: Code, b: Code): Code => [...a, ...b, ...simd(0xeb)],
  /** a * b + c, fused or not, depending on the processor. */
  relaxed_madd: (a: Code, b: Code, c: Code): Code => [...a, ...b, ...c, ...simd(0x105)],
};

export const f64x2 = {
  promote_low_f32x4: (a: Code): Code => [...a, ...simd(0x5f)],
  add: (a: Code, b: Code): Code => [...a, ...b, ...simd(0xf0)],
  sub: (a: Code, b: Code): Code => [...a, ...b, ...simd(0xf1)],
  mul: (a: Code, b: Code): Code => [...a, ...b, ...simd(0xf2)],
};

/** a * b + c. */
export type Madd = (a: Code, b: Code, c: Code) => Code;

/** The exact form rounds the product on every processor. The other one is faster where it is fused. */
export const maddOf = (isExact: boolean): Madd =>
  isExact ? (a, b, c) => f32x4.add(f32x4.mul(a, b), c) : f32x4.relaxed_madd;

/** A do-while loop that counts `counter` down to 0. The counter must start above 0. */
export const repeat = (counter: Local, ...body: readonly Code[]): Code => [
  ...[LOOP, EMPTY_BLOCK_TYPE],
  ...body.flat(),
  ...local.set(counter, i32.add(local.get(counter), i32.const(-1))),
  ...local.get(counter),
  ...[BR_IF, 0],
  END,
];

/** Runs the body if `condition` is not 0. */
export const ifNonZero = (condition: Local, ...body: readonly Code[]): Code => [
  ...local.get(condition),
  ...[IF, EMPTY_BLOCK_TYPE],
  ...body.flat(),
  END,
];

/**
 * Zeroes the lanes whose magnitude is at most `threshold`. Decaying values would otherwise become subnormal and stay so, and arithmetic
 * on subnormals is about a hundred times slower.
 */
export const flushToZero = (value: Local, threshold: Code): Code =>
  v128.and(local.get(value), f32x4.gt(f32x4.abs(local.get(value)), threshold));

/** The parameters and locals of a function. */
export interface Locals {
  /** Number of i32 parameters. */
  readonly parameters: number;
  /** Number of i32 locals. Their indices follow those of the parameters. */
  readonly integers: number;
  /** Number of v128 locals. Their indices come last. */
  readonly vectors: number;
}

/** Assembles a module with one function, `run`, which returns nothing and works on the memory `env.memory`. */
export function assemble({ parameters, integers, vectors }: Locals, ...body: readonly Code[]): Uint8Array<ArrayBuffer> {
  const locals = list([
    [...unsigned(integers), I32],
    [...unsigned(vectors), V128],
  ]);
  const code = [...locals, ...body.flat(), END];
  const type = [FUNCTION, ...list(Array<Code>(parameters).fill([I32])), 0];
  return Uint8Array.from([
    ...[0, ...text('asm').slice(1), 1, 0, 0, 0],
    ...section(1, [type]),
    ...section(2, [[...text('env'), ...text('memory'), MEMORY, 0, 1]]),
    ...section(3, [[0]]),
    ...section(7, [[...text('run'), 0, 0]]),
    ...section(10, [[...unsigned(code.length), ...code]]),
  ]);
}

function section(id: number, items: readonly Code[]): Code {
  const content = list(items);
  return [id, ...unsigned(content.length), ...content];
}

const list = (items: readonly Code[]): Code => [...unsigned(items.length), ...items.flat()];

const text = (ascii: string): Code => [ascii.length, ...Buffer.from(ascii)];

/** LEB128: seven bits in each byte, the lowest first. */
function unsigned(value: number): Code {
  return value < 128 ? [value] : [(value & 127) | 128, ...unsigned(value >>> 7)];
}

function signed(value: number): Code {
  const isLast = value >= -64 && value < 64;
  return isLast ? [value & 127] : [(value & 127) | 128, ...signed(value >> 7)];
}
