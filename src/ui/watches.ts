/** Keeps one feed for each token and namespace while it has viewers, and limits their number. */
import { type Clock, errorMessage, type Log, pause } from '../lib/base/index.ts';
import type { Feed } from './feed.ts';

type Watched = Pick<Feed, 'run' | 'size' | 'states' | 'curves'>;

export interface WatchesOptions {
  /** @param end to be called when the token is rejected */
  readonly makeFeed: (token: string, namespace: string, signal: AbortSignal, end: () => void) => Watched;
  readonly clock: Clock;
  readonly log: Log;
}

/** A viewer's subscription to a feed. */
export interface Subscription {
  readonly feed: Watched;
  /** Aborted when the feed ends. */
  readonly signal: AbortSignal;
  leave(): void;
}

interface Watch {
  readonly token: string;
  readonly feed: Watched;
  readonly ending: AbortController;
  readonly running: Promise<void>;
  viewers: number;
}

const MAX_VIEWERS = 64;
const MAX_FEEDS = 16;
const MAX_FEEDS_PER_TOKEN = 4;
/** Maximum number of cached objects. Beyond it, no further feed is started. */
const MAX_OBJECTS = 30_000;
/** How long a feed without viewers is kept, so that a reloaded page has its data at once. ms */
const IDLE_TIMEOUT_MS = 30_000;

export class Watches {
  readonly #options: WatchesOptions;
  readonly #watches = new Map<string, Watch>();

  constructor(options: WatchesOptions) {
    this.#options = options;
  }

  /** Undefined if too much is being watched already. */
  join(token: string, namespace: string): Subscription | undefined {
    const viewers = [...this.#watches.values()].reduce((sum, watch) => sum + watch.viewers, 0);
    if (viewers >= MAX_VIEWERS) return undefined;
    const key = `${namespace} ${token}`;
    const watch = this.#watches.get(key) ?? this.#begin(key, token, namespace);
    if (watch === undefined) return undefined;
    watch.viewers += 1;
    const leave = (): void => {
      watch.viewers -= 1;
      if (watch.viewers === 0) void this.#endIfIdle(key, watch);
    };
    return { feed: watch.feed, signal: watch.ending.signal, leave };
  }

  /** Ends all feeds of a token. Pages that still have the right to them ask again. */
  end(token: string): void {
    for (const [key, watch] of this.#watches) if (watch.token === token) this.#end(key, watch);
  }

  async close(): Promise<void> {
    const watches = [...this.#watches];
    for (const [key, watch] of watches) this.#end(key, watch);
    await Promise.all(watches.map(([, { running }]) => running));
  }

  #begin(key: string, token: string, namespace: string): Watch | undefined {
    const isFull = (): boolean => {
      const all = [...this.#watches.values()];
      const objects = all.reduce((sum, { feed }) => sum + feed.size, 0);
      const ofToken = all.filter((watch) => watch.token === token);
      return all.length >= MAX_FEEDS || ofToken.length >= MAX_FEEDS_PER_TOKEN || objects >= MAX_OBJECTS;
    };
    for (const [other, watch] of this.#watches) if (watch.viewers === 0 && isFull()) this.#end(other, watch);
    if (isFull()) return undefined;
    const ending = new AbortController();
    const feed = this.#options.makeFeed(token, namespace, ending.signal, () => this.end(token));
    const running = feed.run().catch((error: unknown) => {
      // One page must not end the process, which others need.
      this.#options.log.warn({ namespace, err: errorMessage(error) }, 'the web page cannot show this namespace');
      this.#end(key, watch);
    });
    const watch: Watch = { token, feed, ending, running, viewers: 0 };
    this.#watches.set(key, watch);
    return watch;
  }

  async #endIfIdle(key: string, watch: Watch): Promise<void> {
    await pause(this.#options.clock, IDLE_TIMEOUT_MS, watch.ending.signal);
    if (watch.viewers === 0) this.#end(key, watch);
  }

  #end(key: string, watch: Watch): void {
    if (this.#watches.get(key) === watch) this.#watches.delete(key);
    watch.ending.abort();
  }
}
