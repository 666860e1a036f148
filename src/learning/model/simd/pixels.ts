import { type Code, f32x4, i32, type Local, local, programOf, repeat, v128 } from './wasm-code.ts';
import { loadProgram, type WasmMemory } from './wasm-engine.ts';

const BYTES = Float32Array.BYTES_PER_ELEMENT;
export const PAIR = 3;

/**
 * Pairs of pixels in memory, in PAIR int32 numbers each: distances in bytes from the positions that a program is called with, and how many
 * pixels follow each other there.
 */
export interface Pairs {
  readonly at: number;
  readonly count: number;
}

/** Positions of two images. */
export interface Positions {
  readonly from: number;
  readonly into: number;
}

/** Does something with so many numbers of each pair of pixels. @param gradients of the images, if the program uses them */
export type PixelProgram = (pairs: Pairs, images: Positions, channels: number, gradients?: Positions) => void;

/** Programs that compute with each number of two pixels, `from` and `into`. */
export interface PixelPrograms {
  readonly copy: PixelProgram;
  /** Adds `into` to `from`. */
  readonly addBack: PixelProgram;
  /** Keeps the greater number in `into`. */
  readonly raise: PixelProgram;
  /** Adds the gradient of `into` to that of `from` if the numbers are equal. Then it becomes 0, so that it is added only once. */
  readonly passBack: PixelProgram;
}

const [PAIRS, COUNT, FROM, INTO, STEPS, TO_FROM_GRADIENT, TO_INTO_GRADIENT] = [0, 1, 2, 3, 4, 5, 6] as const;
const PARAMETERS = 7;
const [A, B, LEFT, ARE_EQUAL, MOVED] = [7, 8, 9, 10, 11] as const;
const VARIABLES = { parameters: PARAMETERS, numbers: 3, vectors: 2 };

/** How many numbers are computed at once. */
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

const BODIES: Readonly<Record<keyof PixelPrograms, (lanes: Lanes) => Code>> = {
  copy: ({ load, store }) => store(b, load(a)),
  addBack: ({ load, store }) => store(a, f32x4.add(load(a), load(b))),
  raise: ({ load, store }) => store(b, f32x4.max(load(b), load(a))),
  passBack: ({ load, store }) => [
    ...local.set(ARE_EQUAL, f32x4.eq(load(a), load(b))),
    ...local.set(MOVED, load(intoGradient)),
    ...store(fromGradient, f32x4.add(load(fromGradient), v128.and(local.get(MOVED), local.get(ARE_EQUAL)))),
    ...store(intoGradient, v128.andnot(local.get(MOVED), local.get(ARE_EQUAL))),
  ],
};

const move = (pointer: Local, bytes: number): Code => local.set(pointer, i32.add(local.get(pointer), i32.const(bytes)));

const program = (body: Code, lanes: number): Uint8Array<ArrayBuffer> =>
  programOf(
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

/** The processor must have vector instructions. */
export function loadPixelPrograms(memory: WasmMemory): PixelPrograms {
  const load = (name: keyof PixelPrograms): PixelProgram => {
    const [one, four] = [ONE, FOUR].map((lanes) => loadProgram(program(BODIES[name](lanes), lanes.count), memory));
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
    addBack: load('addBack'),
    raise: load('raise'),
    passBack: load('passBack'),
  };
}
