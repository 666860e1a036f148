/** A shorter prefix saves too little. */
export const MIN_PREFIX_TOKENS = 16;
/** Each search compares all of them. */
const MAX_PREFIXES = 256;
/** A conversation that pauses for longer is computed again. */
export const PREFIX_IDLE_MS = 600_000;

/** Only requests with equal scopes share prefixes, since the time of an answer shows what was cached. */
export interface Scope {
  /** Identifies one version of one Model. */
  readonly weights: number;
  readonly salt: string | undefined;
}

export interface ScopedTokens {
  /** Without one, nothing is shared. */
  readonly scope: Scope | undefined;
  /** The prompt, and what was generated so far. */
  readonly tokens: readonly number[];
  readonly promptTokens: number;
}

/** What was computed for the first `length` tokens of a sequence. */
export interface Computed {
  readonly length: number;
  /** Memory that several share is divided among them, so this can grow when another is freed. */
  readonly bytes: number;
  free(): void;
}

export interface Prefix<C> extends ScopedTokens {
  readonly cache: C;
}

/** How many tokens `wanted` can take from `other`. Its last one is always computed, for the logits. */
export function sharedTokens(wanted: ScopedTokens, other: ScopedTokens): number {
  const { scope, tokens } = wanted;
  if (scope === undefined || scope.weights !== other.scope?.weights || scope.salt !== other.scope.salt) return 0;
  let count = 0;
  while (count < tokens.length - 1 && tokens[count] === other.tokens[count]) count++;
  return count;
}

/** Whether `next` repeats the prompt of `earlier`, as the next turn of a conversation does. */
export const supersedes = (next: ScopedTokens, earlier: ScopedTokens): boolean =>
  sharedTokens(next, earlier) >= Math.max(MIN_PREFIX_TOKENS, earlier.promptTokens - 1);

/** The caches of sequences that have ended, for later ones that begin with the same tokens. */
export class PrefixCache<C extends Computed> {
  readonly #now: () => number;
  /** With the time when each was added, oldest first. */
  readonly #kept = new Map<Prefix<C>, number>();

  /** @param now monotonic milliseconds */
  constructor(now: () => number) {
    this.#now = now;
  }

  get bytes(): number {
    return [...this.#kept.keys()].reduce((sum, { cache }) => sum + cache.bytes, 0);
  }

  /** Takes over a cache, and frees it when it is not worth keeping. */
  add({ scope, tokens, promptTokens }: ScopedTokens, cache: C): void {
    if (scope === undefined || cache.length < MIN_PREFIX_TOKENS) {
      cache.free();
      return;
    }
    const added = { scope, tokens: tokens.slice(0, cache.length + 1), promptTokens, cache };
    this.#drop((prefix) => supersedes(added, prefix));
    this.#drop(() => this.#kept.size >= MAX_PREFIXES);
    this.#kept.set(added, this.#now());
  }

  /** The longest prefix of `wanted`, among those that are kept and those of `running` sequences. */
  find(wanted: ScopedTokens, running: readonly Prefix<C>[] = []): { prefix: Prefix<C>; length: number } | undefined {
    let best: ReturnType<typeof this.find>;
    for (const prefix of [...running, ...this.#kept.keys()]) {
      const length = Math.min(prefix.cache.length, sharedTokens(wanted, prefix));
      if (length >= (best?.length ?? MIN_PREFIX_TOKENS)) best = { prefix, length };
    }
    return best;
  }

  /** Hands a cache over to the caller. @returns false if it is not kept here */
  take(prefix: Prefix<C>): boolean {
    return this.#kept.delete(prefix);
  }

  /** Frees the oldest, except `spared`, until the rest fits. */
  shrink(maxBytes: () => number, spared?: Prefix<C>): void {
    for (const prefix of this.#kept.keys()) {
      if (this.bytes <= maxBytes()) return;
      if (prefix !== spared && this.take(prefix)) prefix.cache.free();
    }
  }

  clear(): void {
    this.#drop(() => true);
  }

  /** Frees those that are old, or whose weights are not `held`. */
  expire(held: ReadonlySet<number>): void {
    const oldest = this.#now() - PREFIX_IDLE_MS;
    this.#drop(({ scope }, addedAt) => addedAt < oldest || scope === undefined || !held.has(scope.weights));
  }

  #drop(isDropped: (prefix: Prefix<C>, addedAt: number) => boolean): void {
    for (const [prefix, addedAt] of this.#kept) {
      if (!isDropped(prefix, addedAt)) continue;
      this.#kept.delete(prefix);
      prefix.cache.free();
    }
  }
}
