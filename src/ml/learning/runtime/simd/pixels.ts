import {
  assemble,
  type Code,
  f32x4,
  i32,
  instantiate,
  type Local,
  local,
  repeat,
  v128,
  type WasmMemory,
} from '../../../simd/index.ts';

const BYTES = Float32Array.BYTES_PER_ELEMENT;
export const PAIR = 3;

/** A table of pixel pairs. An entry has PAIR int32 values: two byte offsets from the kernel's base positions, and a run length. */
export interface Pairs {
  readonly at: number;
  readonly count: number;
}

/** Positions of two images. */
export interface Positions {
  readonly from: number;
  readonly into: number;
}

/** Runs a kernel over `count` channels of each pair of pixels. @param gradients of the images, if the kernel uses them */
export type PixelKernel = (pairs: Pairs, images: Positions, count: number, gradients?: Positions) => void;

/** Kernels that work on each channel of two pixels, `from` and `into`. */
export interface PixelKernels {
  readonly copy: PixelKernel;
  /** Adds `into` to `from`. */
  readonly accumulate: PixelKernel;
  /** Stores the maximum of both in `into`. */
  readonly max: PixelKernel;
  /** Adds the gradient of `into` to that of `from` if their values are equal, and then zeroes it, so that it is added only once. */
  readonly maxBackward: PixelKernel;
}

const [PAIRS, COUNT, FROM, INTO, STEPS, TO_FROM_GRADIENT, TO_INTO_GRADIENT] = [0, 1, 2, 3, 4, 5, 6] as const;
const PARAMETERS = 7;
const [A, B, LEFT, ARE_EQUAL, MOVED] = [7, 8, 9, 10, 11] as const;
const VARIABLES = { parameters: PARAMETERS, integers: 3, vectors: 2 };

/** Number of lanes that are computed at once. */
interface Lanes {
  readonly count: number;
  readonly load: (address: Code) => Code;
  readonly store: (address: Code, value: Code) => Code;
}

const ONE: Lanes = { count: 1, load: v128.load32_zero, store: v128.store32_lane };
const FOUR: Lanes = {
  count: 4,
  load: (address) => v128.load(address, 0),
  store: (address, value) => v128.store(address, 0, value),
};

const [a, b] = [local.get(A), local.get(B)];
const [fromGradient, intoGradient] = [i32.add(a, local.get(TO_FROM_GRADIENT)), i32.add(b, local.get(TO_INTO_GRADIENT))];

const BODIES: Readonly<Record<keyof PixelKernels, (lanes: Lanes) => Code>> = {
  copy: ({ load, store }) => store(b, load(a)),
  accumulate: ({ load, store }) => store(a, f32x4.add(load(a), load(b))),
  max: ({ load, store }) => store(b, f32x4.max(load(b), load(a))),
  maxBackward: ({ load, store }) => [
    ...local.set(ARE_EQUAL, f32x4.eq(load(a), load(b))),
    ...local.set(MOVED, load(intoGradient)),
    ...store(fromGradient, f32x4.add(load(fromGradient), v128.and(local.get(MOVED), local.get(ARE_EQUAL)))),
    ...store(intoGradient, v128.andnot(local.get(MOVED), local.get(ARE_EQUAL))),
  ],
};

const move = (pointer: Local, bytes: number): Code => local.set(pointer, i32.add(local.get(pointer), i32.const(bytes)));

const program = (body: Code, lanes: number): Uint8Array<ArrayBuffer> =>
  assemble(
    VARIABLES,
    repeat(
      COUNT,
      local.set(A, i32.add(local.get(FROM), i32.load(local.get(PAIRS), 0))),
      local.set(B, i32.add(local.get(INTO), i32.load(local.get(PAIRS), BYTES))),
      local.set(LEFT, i32.mul(local.get(STEPS), i32.load(local.get(PAIRS), 2 * BYTES))),
      move(PAIRS, PAIR * BYTES),
      repeat(LEFT, body, move(A, lanes * BYTES), move(B, lanes * BYTES)),
    ),
  );

/** Requires WebAssembly SIMD. */
export function loadPixelKernels(memory: WasmMemory): PixelKernels {
  const load = (name: keyof PixelKernels): PixelKernel => {
    const [one, four] = [ONE, FOUR].map((lanes) => instantiate(program(BODIES[name](lanes), lanes.count), memory));
    return ({ at, count }, { from, into }, channels, gradients = { from, into }) => {
      const [run, steps] = channels % FOUR.count === 0 ? [four, channels / FOUR.count] : [one, channels];
      const distances = [(gradients.from - from) * BYTES, (gradients.into - into) * BYTES] as const;
      (run as (...parameters: readonly number[]) => void)(
        at * BYTES,
        count,
        from * BYTES,
        into * BYTES,
        steps,
        ...distances,
      );
    };
  };
  return {
    copy: load('copy'),
    accumulate: load('accumulate'),
    max: load('max'),
    maxBackward: load('maxBackward'),
  };
}
