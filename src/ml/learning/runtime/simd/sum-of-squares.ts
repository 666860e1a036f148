import type { WasmMemory } from '../../../simd/index.ts';
import { i32, loadElementwise, local, type Madd, VECTOR, v128 } from '../../../simd/index.ts';

/** For fewer values, a plain loop is faster than calling the kernel. */
const MIN_VECTORIZED = 64;

/** The sum of the squares of `count` floats, starting at a position. */
export type SumOfSquares = (position: number, count: number) => number;

/** @param scratch position of four floats that may be overwritten */
export function loadSumOfSquares(memory: WasmMemory, scratch: number, madd: Madd): SumOfSquares {
  const heap = new Float32Array(memory.buffer);
  const sums = heap.subarray(scratch, scratch + VECTOR);
  const addSquares = loadElementwise(memory, {
    arrays: 1,
    scalars: 0,
    variables: 1,
    body: ([values = []], _, [sum = 0]) => [
      ...local.set(sum, madd(v128.load(values, 0), v128.load(values, 0), local.get(sum))),
      ...v128.store(i32.const(0), sums.byteOffset, local.get(sum)),
    ],
  });
  return (position, count) => {
    const inVectors = count < MIN_VECTORIZED ? 0 : count - (count % VECTOR);
    let sum = 0;
    if (inVectors > 0) {
      addSquares([position], inVectors);
      for (const part of sums) sum += part;
    }
    for (let at = position + inVectors; at < position + count; at++) {
      const value = heap[at] as number;
      sum += value * value;
    }
    return sum;
  };
}
