import { type Code, i32, type Local, local, programOf, repeat, v128 } from './wasm-code.ts';
import { loadProgram, type WasmMemory } from './wasm-engine.ts';

const BYTES = Float32Array.BYTES_PER_ELEMENT;
/** Numbers in a vector. */
export const VECTOR = 4;

/** What a program computes with each number of some arrays, for four of them at once. */
export interface Elementwise {
  /** How many arrays there are, and how many numbers that are the same for all elements (factors). */
  readonly arrays: number;
  readonly factors: number;
  /** How many variables the body uses besides. */
  readonly variables: number;
  /** @param elements addresses of four elements of each array */
  readonly body: (elements: readonly Code[], factors: readonly Code[], variables: readonly Local[]) => Code;
}

/**
 * Computes with arrays that start at these positions. `count` is a multiple of four.
 * @param factors position of the factors
 */
export type ElementwiseProgram = (arrays: readonly number[], count: number, factors?: number) => void;

/** The processor must have vector instructions. */
export function loadElementwise(
  memory: WasmMemory,
  { arrays, factors, variables, body }: Elementwise,
): ElementwiseProgram {
  const pointers = [...Array(arrays).keys()];
  const [left, fromFactors] = [arrays, arrays + 1];
  const parameters = arrays + 2;
  const vectors = (count: number, first: number): Local[] =>
    Array.from({ length: count }, (_, i) => parameters + first + i);
  const same = vectors(factors, 0);
  const program = programOf(
    { parameters, numbers: 0, vectors: factors + variables },
    same.flatMap((factor, i) => local.set(factor, v128.load32_splat(local.get(fromFactors), i * BYTES))),
    repeat(
      left,
      body(pointers.map(local.get), same.map(local.get), vectors(variables, factors)),
      pointers.flatMap((pointer) => local.set(pointer, i32.add(local.get(pointer), i32.const(VECTOR * BYTES)))),
    ),
  );
  const run = loadProgram(program, memory) as (...parameters: readonly number[]) => void;
  return (positions, count, at = 0) =>
    run(...positions.map((position) => position * BYTES), count / VECTOR, at * BYTES);
}
