import {
  type Computed,
  MIN_PREFIX_TOKENS,
  type PrefixCache,
  type ScopedTokens,
  sharedTokens,
  supersedes,
} from './prefix-cache.ts';

/** More generations at once would only make each slower. */
const MAX_RUNNING = 16;
/** Tokens of prompts in one step. Large pieces are faster, but streams wait for them. */
const PROMPT_BUDGET = { alone: 256, besideStreams: 32 } as const;
/** Attention needs memory for each pair of a new and an earlier token, so pieces shrink late in a long prompt. */
const MAX_ATTENTION_PAIRS = 2 ** 19;
/** A request starts only if all can grow by this many tokens, so that it is not preempted at once. */
const HEADROOM_TOKENS = 32;

export interface Cache<C> extends Computed {
  truncate(length: number): void;
  /** A copy of the first tokens. */
  fork(length: number): C;
}

/** Its owner appends to `tokens` what it generates. */
export interface Request<C> extends ScopedTokens {
  /** The requests of one decoder are computed together. */
  readonly decoder: { newCache(): C; cacheBytes(tokens: number): number };
  /** With this, it is computed alone: the prompt in pieces of this size, and then token by token. Its bits then do not depend on the load. */
  readonly fixedPiece?: number | undefined;
  /** Its next token is being chosen. Steps go on without it. */
  readonly isPaused?: boolean;
}

/** Tokens that a step adds to the cache of a request. */
export interface Piece<T, C> {
  readonly request: T;
  readonly cache: C;
  readonly tokens: readonly number[];
}

/**
 * Continuous batching: a step has one token of each stream, and pieces of prompts. Memory is taken as sequences grow. When it runs out,
 * cached prefixes go first. Then the youngest request waits, and is computed again later. The oldest always goes on, so all end.
 */
export class GenerationScheduler<T extends Request<C>, C extends Cache<C>> {
  readonly #prefixes: PrefixCache<C>;
  /** Both are in the order of arrival, and all that run came before all that wait. */
  #running: T[] = [];
  #waiting: T[] = [];
  readonly #caches = new Map<T, C>();
  /** For each batch: when it had its last step, and how many it has had. */
  readonly #turns = new WeakMap<object, { readonly last: number; readonly count: number }>();
  #steps = 0;

  constructor(prefixes: PrefixCache<C>) {
    this.#prefixes = prefixes;
  }

  get requests(): readonly T[] {
    return [...this.#running, ...this.#waiting];
  }

  get waiting(): number {
    return this.#waiting.length;
  }

  /** What the running requests need for the tokens that they have. */
  get neededBytes(): number {
    return this.#bytesOf(this.#running);
  }

  /** What all caches take now, including the prefixes. */
  get allocatedBytes(): number {
    return [...this.#caches.values()].reduce((sum, { bytes }) => sum + bytes, this.#prefixes.bytes);
  }

  add(request: T): void {
    this.#waiting.push(request);
  }

  /** The cache of a request that has `ended` becomes a prefix. One that has `failed` may be half written. */
  remove(request: T, outcome: 'ended' | 'failed'): void {
    this.#running = this.#running.filter((one) => one !== request);
    this.#waiting = this.#waiting.filter((one) => one !== request);
    const cache = this.#caches.get(request);
    this.#caches.delete(request);
    if (cache !== undefined && outcome === 'ended') this.#prefixes.add(request, cache);
    else cache?.free();
  }

  /** The next step, which is for one decoder. @param maxBytes for all caches together */
  schedule(maxBytes: number): readonly Piece<T, C>[] {
    const room = (): number => maxBytes - this.neededBytes;
    this.#admit(maxBytes);
    for (const request of this.#running)
      if (!this.#caches.has(request) && !this.#awaitsPrefix(request))
        this.#caches.set(request, this.#cacheFor(request, room));
    this.#prefixes.shrink(room);
    for (const youngest of this.#running.slice(1).reverse()) {
      if (room() >= 0) break;
      this.remove(youngest, 'ended');
      this.#waiting.unshift(youngest);
      this.#prefixes.shrink(room);
    }
    return this.#pieces();
  }

  #bytesOf(requests: readonly T[], growth = 0): number {
    return requests.reduce((sum, request) => {
      const { decoder, tokens } = request;
      const { bytes = 0, length = 0 } = this.#caches.get(request) ?? {};
      return sum + bytes + decoder.cacheBytes(tokens.length + growth) - decoder.cacheBytes(length);
    }, 0);
  }

  /** In the order of arrival, so that a large request is not overtaken for ever. */
  #admit(maxBytes: number): void {
    for (const request of this.#waiting.slice(0, MAX_RUNNING - this.#running.length)) {
      if (this.#running.length > 0 && this.#bytesOf([...this.#running, request], HEADROOM_TOKENS) > maxBytes) return;
      this.#waiting.shift();
      this.#running.push(request);
    }
  }

  /** Whether an older request is still computing tokens that this one can then copy. */
  #awaitsPrefix(request: T): boolean {
    return this.#running
      .slice(0, this.#running.indexOf(request))
      .some(
        (older) => sharedTokens(request, older) >= (this.#caches.get(older)?.length ?? Infinity) + MIN_PREFIX_TOKENS,
      );
  }

  /** @param room the bytes that are left for prefixes */
  #cacheFor(request: T, room: () => number): C {
    const running = Array.from(this.#caches, ([other, cache]) => ({ ...other, cache }));
    const found = this.#prefixes.find(request, running);
    if (found === undefined) return request.decoder.newCache();
    const { prefix, length } = found;
    if ((supersedes(request, prefix) || prefix.cache.bytes > room()) && this.#prefixes.take(prefix)) {
      prefix.cache.truncate(length);
      return prefix.cache;
    }
    this.#prefixes.shrink(room, prefix);
    return prefix.cache.fork(length);
  }

  #pieces(): readonly Piece<T, C>[] {
    const begun = Array.from(this.#caches, ([request, cache]) => ({
      request,
      cache,
      unread: request.tokens.length - cache.length,
    }));
    const ready = begun.filter(({ request }) => request.isPaused !== true);
    const batches = Map.groupBy(ready, ({ request }): object =>
      request.fixedPiece === undefined ? request.decoder : request,
    );
    const turnOf = (key: object) => this.#turns.get(key) ?? { last: 0, count: 0 };
    const [next] = [...batches].sort(([a], [b]) => turnOf(a).last - turnOf(b).last);
    if (next === undefined) return [];
    const [key, batch] = next;
    const count = turnOf(key).count + 1;
    this.#turns.set(key, { last: ++this.#steps, count });
    // The oldest and the shortest prompt go first in turn, so that neither waits for the end of the other.
    if (count % 2 === 0) batch.sort((a, b) => a.unread - b.unread);
    let budget: number = PROMPT_BUDGET[begun.some(({ unread }) => unread <= 1) ? 'besideStreams' : 'alone'];
    return batch.flatMap(({ request, cache, unread }) => {
      const size = unread === 1 ? 1 : Math.min(unread, pieceLimit(request, cache.length, budget));
      if (unread > 1) budget -= size;
      return size === 0 ? [] : [{ request, cache, tokens: request.tokens.slice(cache.length, cache.length + size) }];
    });
  }
}

function pieceLimit({ fixedPiece, promptTokens }: Request<unknown>, position: number, budget: number): number {
  if (fixedPiece !== undefined) return Math.max(1, Math.min(fixedPiece, promptTokens - position));
  return Math.min(budget, Math.max(PROMPT_BUDGET.besideStreams, Math.floor(MAX_ATTENTION_PAIRS / (position + 1))));
}
