import type { GraphBuilder, Tensor, Value } from '../../graph/index.ts';

/** Several heads of queries may share one head of keys and values (grouped-query attention). */
export interface Heads {
  readonly queries: number;
  readonly keys: number;
  readonly size: number;
}

/** The layers in which a token sees only the last `window` tokens, itself included. */
export interface Sliding {
  readonly layers: ReadonlySet<number>;
  readonly window: number;
  /** The inverse frequencies of their rotary position embeddings. */
  readonly frequencies: readonly number[];
}

/** Layers with a sliding window have a `mask`, `cos` and `sin` of their own, whose names end with this. */
export const SLIDING = '.sliding';

interface AttentionOptions {
  readonly isCached: boolean;
  readonly isRotary: boolean;
  readonly sliding?: Sliding | undefined;
}

interface LayerInputs {
  readonly mask: Value;
  readonly rotation: readonly [cos: Value, sin: Value] | undefined;
}

/** Added to the score of a key that a token must not see. */
export const HIDDEN = -1e30;

/** The names of a layer's inputs for earlier tokens, and of its outputs for the new ones. */
export const cacheNames = (layer: number) => ({ keys: `keys.${layer}`, values: `values.${layer}` });

/** Causal self-attention for all layers of one graph. It declares the inputs `mask`, `cos` and `sin`, and those of the cache. */
export class Attention {
  /** With a cache: the keys, [1, heads, size, tokens], and the values, [1, heads, tokens, size], of the new tokens. */
  readonly outputs: Record<string, Value> = {};
  readonly #g: GraphBuilder;
  readonly #heads: Heads;
  readonly #isCached: boolean;
  readonly #inputsOf: (layer: number) => LayerInputs;
  readonly #batch: Value | number;

  constructor(g: GraphBuilder, heads: Heads, options: AttentionOptions) {
    this.#g = g;
    this.#heads = heads;
    this.#isCached = options.isCached;
    // Constant shapes spare decoding hundreds of operators for each token.
    this.#batch = options.isCached ? 1 : g.dim(g.input('lengths', 'int32', ['batch']), 0);
    const angles = (name: string): Value => g.input(name, 'float32', ['batch', 'tokens', heads.size / 2]);
    const inputs = (suffix: string): LayerInputs => ({
      mask: g.input(`mask${suffix}`, 'float32', ['queries', 'keys']),
      rotation: options.isRotary ? [angles(`cos${suffix}`), angles(`sin${suffix}`)] : undefined,
    });
    const [full, sliding] = [inputs(''), inputs(SLIDING)];
    this.#inputsOf = (layer) => (options.sliding?.layers.has(layer) ? sliding : full);
  }

  /** All values, and the result, are [batch * tokens, heads * size]. */
  attend(layer: number, query: Value, key: Value, value: Value): Value {
    const g = this.#g;
    const { queries, keys, size } = this.#heads;
    const batch = this.#batch;
    const { mask, rotation } = this.#inputsOf(layer);
    const byHead = (x: Value, heads: number): Value =>
      g.transpose(g.reshape(x, [batch, -1, heads, size]), [0, 2, 1, 3]);
    const rotated = (x: Value): Value => (rotation === undefined ? x : g.rotaryEmbedding(x, ...rotation));
    // The queries of a group become more rows, so that keys and values need not be repeated.
    const q = g.reshape(rotated(byHead(g.mul(query, 1 / Math.sqrt(size)), queries)), [batch, keys, -1, size]);
    const names = cacheNames(layer);
    const k = this.#withEarlier(names.keys, g.transpose(rotated(byHead(key, keys)), [0, 1, 3, 2]), 3);
    const v = this.#withEarlier(names.values, byHead(value, keys), 2);
    const mixed = this.#mix([q, k, v], mask);
    return g.reshape(g.transpose(g.reshape(mixed, [batch, queries, -1, size]), [0, 2, 1, 3]), [-1, queries * size]);
  }

  /** Scores grow with the square of the length. A graph that saves memory has only those of one head of keys at a time. */
  #mix(operands: readonly [q: Value, k: Value, v: Value], mask: Value): Value {
    const g = this.#g;
    const { keys } = this.#heads;
    const mix = ([q, k, v]: typeof operands): Value => g.matMul(g.softmax(g.add(g.matMul(q, k), mask)), v);
    if (!g.isRecomputing || keys === 1) return mix(operands);
    const split = operands.map((x) => g.split(x, keys, 1));
    const heads = Array.from({ length: keys }, (_, at) => split.map((parts) => parts[at]) as [Value, Value, Value]);
    return g.concat(
      heads.map((head) => g.segment(head, () => mix(head))),
      1,
    );
  }

  #withEarlier(name: string, x: Value, axis: number): Value {
    if (!this.#isCached) return x;
    const { keys, size } = this.#heads;
    const shape: readonly (number | string)[] = [1, keys, size, size];
    this.outputs[name] = x;
    return this.#g.concat([this.#g.input(name, 'float32', shape.with(axis, 'slots')), x], axis);
  }
}

/** Each new token sees the slots of the cache that are used, itself, and the new tokens before it, as far as the window reaches. */
export function causalMask(
  { queries, keys }: Heads,
  tokens: number,
  cache = { slots: 0, length: 0 },
  window = Number.POSITIVE_INFINITY,
): Tensor {
  const rows = (queries / keys) * tokens;
  const width = cache.slots + tokens;
  const data = new Float32Array(rows * width);
  for (let row = 0; row < rows; row++) {
    const start = row * width;
    data.fill(HIDDEN, start + cache.length, start + cache.slots);
    data.fill(HIDDEN, start + cache.slots + (row % tokens) + 1, start + width);
    const first = cache.length + (row % tokens) + 1 - window;
    if (first > 0) data.fill(HIDDEN, start, start + first + (first > cache.length ? cache.slots - cache.length : 0));
  }
  return { shape: [rows, width], data };
}
