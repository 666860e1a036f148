import type { GraphBuilder, Value } from '../../../graph/index.ts';
import { SLIDING } from '../attention.ts';
import type { Architecture, Feeds } from '../family.ts';
import { PAGE_TOKENS } from './page-pool.ts';
import type { PagedCache } from './paged-cache.ts';

/** The numbers that describe a sequence to GraphBuilder.pagedAttention. */
const SPAN = 6;

/** Causal self-attention for the rows of several sequences. It declares the inputs `pool`, `slots`, `spans`, `cos` and `sin`. */
export function pagedAttention(g: GraphBuilder, { heads, frequencies, sliding }: Architecture) {
  const { queries, keys, size } = heads;
  const pool = g.input('pool', 'float32', ['pool', size]);
  const inputs = (suffix: string) => ({
    slots: g.input(`slots${suffix}`, 'int32', [`slots${suffix}`]),
    spans: g.input(`spans${suffix}`, 'int32', ['sequences', SPAN]),
    cos: g.input(`cos${suffix}`, 'float32', ['rows', 1, size / 2]),
    sin: g.input(`sin${suffix}`, 'float32', ['rows', 1, size / 2]),
  });
  const [full, local] = [inputs(''), inputs(SLIDING)];
  const added: Value[] = [];
  return {
    /** As Attention.attend. */
    attend(layer: number, query: Value, key: Value, value: Value): Value {
      const isLocal = sliding?.layers.has(layer) === true;
      const { slots, spans, cos, sin } = isLocal ? local : full;
      const byHead = (x: Value, count: number): Value => g.reshape(x, [-1, count, 1, size]);
      const rotated = (x: Value): Value => (frequencies ? g.rotaryEmbedding(x, cos, sin) : x);
      const settings = {
        ...heads,
        firstHead: added.length * keys,
        stride: PAGE_TOKENS,
        ...(isLocal && { window: sliding.window }),
      };
      const own = { key: rotated(byHead(key, keys)), value: byHead(value, keys) };
      added.push(own.key, own.value);
      return g.pagedAttention({ query: rotated(byHead(query, queries)), ...own, pool, slots, spans }, settings);
    },
    /** `added` has a row for each new token, as PagePool.write takes it. */
    get outputs(): Readonly<Record<string, Value>> {
      return { added: g.reshape(g.concat(added, 1), [-1, added.length * keys * size]) };
    },
  };
}

/** The inputs `slots` and `spans`. */
export function pageFeeds(
  pieces: readonly { readonly cache: PagedCache; readonly tokens: ArrayLike<number> }[],
  { sliding }: Architecture,
): Feeds {
  const feeds = (suffix: string, window: number): Feeds => {
    const seenIn = ({ length }: PagedCache): number => Math.min(length, window - 1);
    const slots = new Int32Array(pieces.reduce((sum, { cache }) => sum + seenIn(cache), 0));
    const spans = new Int32Array(pieces.length * SPAN);
    let [row, slot] = [0, 0];
    for (const [index, { cache, tokens }] of pieces.entries()) {
      const [rows, seen] = [tokens.length, seenIn(cache)];
      cache.writeSlots(slots.subarray(slot, slot + seen));
      spans.set([row, row + rows, slot, slot + seen, rows, rows + seen], index * SPAN);
      row += rows;
      slot += seen;
    }
    return {
      [`slots${suffix}`]: { shape: [slots.length], data: slots },
      [`spans${suffix}`]: { shape: [pieces.length, SPAN], data: spans },
    };
  };
  return { ...feeds('', Number.POSITIVE_INFINITY), ...(sliding && feeds(SLIDING, sliding.window)) };
}
