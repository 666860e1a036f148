import { loadElementwise, VECTOR } from './elementwise.ts';
import { get, load4, multiplyAdd4, number, set, store4 } from './wasm-code.ts';
import type { WasmMemory } from './wasm-engine.ts';

/** Fewer numbers are added sooner than a program is called. */
const FEW = 64;

/** The sum of the squares of `count` numbers from a position on. */
export type SumOfSquares = (position: number, count: number) => number;

/** @param scratch position of four numbers that may be overwritten */
export function loadSumOfSquares(memory: WasmMemory, scratch: number): SumOfSquares {
  const numbers = new Float32Array(memory.buffer);
  const sums = numbers.subarray(scratch, scratch + VECTOR);
  const addSquares = loadElementwise(memory, {
    arrays: 1,
    factors: 0,
    variables: 1,
    body: ([values = []], _, [sum = 0]) => [
      ...set(sum, multiplyAdd4(load4(values, 0), load4(values, 0), get(sum))),
      ...store4(number(0), sums.byteOffset, get(sum)),
    ],
  });
  return (position, count) => {
    const inVectors = count < FEW ? 0 : count - (count % VECTOR);
    let sum = 0;
    if (inVectors > 0) {
      addSquares([position], inVectors);
      for (const part of sums) sum += part;
    }
    for (let at = position + inVectors; at < position + count; at++) {
      const value = numbers[at] as number;
      sum += value * value;
    }
    return sum;
  };
}
