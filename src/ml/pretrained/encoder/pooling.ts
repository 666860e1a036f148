import type { GraphBuilder, Tensor, Value } from '../../graph/index.ts';

/** The weight of the token `at` in a sequence, for each way to pool that is a weighted sum. */
const WEIGHTS = {
  cls: (at: number) => (at === 0 ? 1 : 0),
  mean: (_at: number, length: number) => 1 / length,
  mean_sqrt_len_tokens: (_at: number, length: number) => 1 / Math.sqrt(length),
  patches: (at: number, length: number) => (at === 0 ? 0 : 1 / (length - 1)),
} as const;

export type PoolingMode = keyof typeof WEIGHTS | 'max';

/** One vector for each sequence, [batch, size]. */
export type Pool = (mode: PoolingMode) => Value;

/**
 * Pools by a product with weights that are inputs of the graph, because that has a gradient.
 * @param hidden [batch, tokens, size]
 * @param mask [batch, 1, 1, tokens], if there is padding
 */
export function poolOf(g: GraphBuilder, hidden: Value, size: number, mask?: Value): Pool {
  const pooled = new Map<PoolingMode, Value>();
  const pool: Pool = (mode) => {
    if (mode !== 'max') return g.matMul(g.input(`pool:${mode}`, 'float32', ['batch', 1, 'tokens']), hidden);
    const masked = mask === undefined ? hidden : g.add(hidden, g.reshape(mask, [g.dim(hidden, 0), -1, 1]));
    return g.reduce('ReduceMax', masked, 1);
  };
  return (mode) => {
    const value = pooled.get(mode) ?? g.reshape(pool(mode), [-1, size]);
    pooled.set(mode, value);
    return value;
  };
}

/** The inputs that {@link poolOf} needs, for sequences of these lengths. */
export function poolingFeeds(lengths: readonly number[]): Readonly<Record<string, Tensor>> {
  const tokens = Math.max(...lengths);
  const feeds = Object.entries(WEIGHTS).map(([mode, weightOf]) => {
    const data = new Float32Array(lengths.length * tokens);
    for (const [row, length] of lengths.entries())
      for (let at = 0; at < length; at++) data[row * tokens + at] = weightOf(at, length);
    return [`pool:${mode}`, { shape: [lengths.length, 1, tokens], data }] as const;
  });
  return Object.fromEntries(feeds);
}
