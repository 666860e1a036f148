import { assemble, type Code, i32, type Local, local, repeat, v128 } from './wasm-code.ts';
import { instantiate, type WasmMemory } from './wasm-engine.ts';

const BYTES = Float32Array.BYTES_PER_ELEMENT;
/** Lanes of a vector. */
export const VECTOR = 4;

/** An elementwise operation on arrays, four elements at a time. */
export interface Elementwise {
  /** Number of arrays, and of scalars that are broadcast to all elements. */
  readonly arrays: number;
  readonly scalars: number;
  /** Number of additional vector locals in the body. */
  readonly variables: number;
  /** @param elements addresses of four elements of each array */
  readonly body: (elements: readonly Code[], scalars: readonly Code[], variables: readonly Local[]) => Code;
}

/**
 * Runs on the arrays that start at these positions. `count` is a multiple of four.
 * @param scalars position of the scalars
 */
export type ElementwiseKernel = (arrays: readonly number[], count: number, scalars?: number) => void;

/** Requires WebAssembly SIMD. */
export function loadElementwise(
  memory: WasmMemory,
  { arrays, scalars, variables, body }: Elementwise,
): ElementwiseKernel {
  const pointers = [...Array(arrays).keys()];
  const [left, fromScalars] = [arrays, arrays + 1];
  const parameters = arrays + 2;
  const vectors = (count: number, first: number): Local[] =>
    Array.from({ length: count }, (_, i) => parameters + first + i);
  const broadcast = vectors(scalars, 0);
  const program = assemble(
    { parameters, integers: 0, vectors: scalars + variables },
    broadcast.flatMap((factor, i) => local.set(factor, v128.load32_splat(local.get(fromScalars), i * BYTES))),
    repeat(
      left,
      body(pointers.map(local.get), broadcast.map(local.get), vectors(variables, scalars)),
      pointers.flatMap((pointer) => local.set(pointer, i32.add(local.get(pointer), i32.const(VECTOR * BYTES)))),
    ),
  );
  const run = instantiate(program, memory) as (...parameters: readonly number[]) => void;
  return (positions, count, at = 0) =>
    run(...positions.map((position) => position * BYTES), count / VECTOR, at * BYTES);
}
