import type { GraphBuilder, Value } from '../../../graph/index.ts';
import { HIDDEN, SLIDING } from '../attention.ts';
import type { Architecture, Feeds } from '../family.ts';
import { type CacheType, PAGE_TOKENS } from './page-pool.ts';
import type { PagedCache } from './paged-cache.ts';

/** The numbers that describe a sequence to GraphBuilder.pagedAttention. */
const SPAN = 6;
/** A turn of the loop over sequences costs about as much as attending to this many tokens. */
const LOOP_TOKENS = 64;
/** Sequences that attend together are copied together. This limits the memory for that. */
const MAX_PADDED_TOKENS = 4096;

interface Piece {
  readonly cache: PagedCache;
  readonly tokens: ArrayLike<number>;
}

/** With the number of earlier tokens that it sees. */
type Seeing = Piece & { readonly seen: number };

/** Causal self-attention for the rows of several sequences. Its inputs are `pool`, `cos`, `sin` and those of `pageFeeds`. */
export function pagedAttention(g: GraphBuilder, { heads, frequencies, sliding }: Architecture, type: CacheType) {
  const { queries, keys, size } = heads;
  const pool = g.input('pool', type, ['pool', size]);
  const inputs = (suffix: string) => ({
    slots: g.input(`slots${suffix}`, 'int32', [`lists${suffix}`, 1, `slots${suffix}`]),
    padding: g.input(`padding${suffix}`, 'float32', [`padded${suffix}`, 1, 1, `scores${suffix}`]),
    spans: g.input(`spans${suffix}`, 'int32', [`spans${suffix}`, SPAN]),
    cos: g.input(`cos${suffix}`, 'float32', ['rows', 1, size / 2]),
    sin: g.input(`sin${suffix}`, 'float32', ['rows', 1, size / 2]),
  });
  const [full, local] = [inputs(''), inputs(SLIDING)];
  const added: Value[] = [];
  return {
    /** As Attention.attend. */
    attend(layer: number, query: Value, key: Value, value: Value): Value {
      const isLocal = sliding?.layers.has(layer) === true;
      const { cos, sin, ...places } = isLocal ? local : full;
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
      return g.pagedAttention({ query: rotated(byHead(query, queries)), ...own, pool, ...places }, settings);
    },
    /** `added` has a row for each new token, as PagePool.write takes it. */
    get outputs(): Readonly<Record<string, Value>> {
      return { added: g.reshape(g.concat(added, 1), [-1, added.length * keys * size]) };
    },
  };
}

/** The inputs `slots`, `spans` and `padding`. */
export function pageFeeds(pieces: readonly Piece[], { sliding }: Architecture): Feeds {
  const feeds = (suffix: string, window: number): Feeds => {
    const all = pieces.map(({ cache, tokens }) => ({ cache, tokens, seen: Math.min(cache.length, window - 1) }));
    const total = all.reduce((sum, { seen }) => sum + seen, 0);
    const longest = Math.max(...all.map(({ seen }) => seen));
    const isPadded =
      all.every(({ tokens, seen }) => tokens.length === 1 && seen > 0) &&
      all.length * longest <= Math.min(total + all.length * LOOP_TOKENS, MAX_PADDED_TOKENS);
    const chosen = isPadded ? paddedFeeds(all, longest) : loopFeeds(all, total);
    return Object.fromEntries(Object.entries(chosen).map(([name, feed]) => [name + suffix, feed]));
  };
  return { ...feeds('', Number.POSITIVE_INFINITY), ...(sliding && feeds(SLIDING, sliding.window)) };
}

function paddedFeeds(all: readonly Seeing[], longest: number): Feeds {
  const slots = new Int32Array(all.length * longest);
  const padding = new Float32Array(all.length * (longest + 1));
  for (const [row, { cache, seen }] of all.entries()) {
    const own = slots.subarray(row * longest, (row + 1) * longest);
    cache.writeSlots(own.subarray(0, seen));
    // No mask would hide a NaN of another sequence.
    own.fill(own[0] ?? 0, seen);
    padding.subarray(row * (longest + 1)).fill(HIDDEN, seen, longest);
  }
  return {
    slots: { shape: [all.length, 1, longest], data: slots },
    spans: { shape: [0, SPAN], data: new Int32Array(0) },
    padding: { shape: [all.length, 1, 1, longest + 1], data: padding },
  };
}

function loopFeeds(all: readonly Seeing[], total: number): Feeds {
  const slots = new Int32Array(total);
  const spans = new Int32Array(all.length * SPAN);
  let [row, slot] = [0, 0];
  for (const [index, { cache, tokens, seen }] of all.entries()) {
    cache.writeSlots(slots.subarray(slot, slot + seen));
    spans.set([row, row + tokens.length, slot, slot + seen, tokens.length, tokens.length + seen], index * SPAN);
    row += tokens.length;
    slot += seen;
  }
  return {
    slots: { shape: [1, 1, total], data: slots },
    spans: { shape: [all.length, SPAN], data: spans },
    padding: { shape: [0, 1, 1, 0], data: new Float32Array(0) },
  };
}
