import type { GraphBuilder, Value } from '../../graph/index.ts';
import type { Rope } from '../checkpoint/rope.ts';

/** Attention rotates whole heads, with an amplitude of 1. This expresses any other rotation in those terms. */
export interface RotaryHeads {
  /** One for each two numbers of a head. */
  readonly frequencies: readonly number[];
  /** Prepares queries or keys, [rows, heads * size], for that rotation. */
  prepare(g: GraphBuilder, x: Value, heads: number): Value;
}

/** @param size of a head */
export function rotaryHeads({ frequencies, amplitude }: Rope, size: number): RotaryHeads {
  const [pairs, half] = [frequencies.length, size / 2];
  if (pairs === half) return { frequencies, prepare: (g, x) => (amplitude === 1 ? x : g.mul(x, amplitude)) };
  // Number i turns with number i + pairs, which must therefore move to i + half. The numbers that do not turn fill the gaps, and get
  // the frequency 0. Scores do not depend on the order, as long as queries and keys have the same.
  const range = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, at) => from + at);
  const order = [range(0, pairs), range(2 * pairs, pairs + half), range(pairs, 2 * pairs), range(pairs + half, size)];
  const data = new Float32Array(size * size);
  for (const [to, from] of order.flat().entries()) data[from * size + to] = from < 2 * pairs ? amplitude : 1;
  return {
    frequencies: range(0, half).map((at) => frequencies[at] ?? 0),
    prepare: (g, x, heads) =>
      g.reshape(g.gemm(g.reshape(x, [-1, size]), g.constant({ shape: [size, size], data })), [-1, heads * size]),
  };
}
