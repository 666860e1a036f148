import { backoffMs, type Clock, type Random } from '../../base/index.ts';

/** `high`: after a change. `low`: for the reconcile of all objects at the start, which must not delay changes by users. */
export type Priority = 'high' | 'low';

export interface AddOptions {
  /** Earliest time, in ms from now. Default 0. */
  readonly afterMs?: number | undefined;
  /** Default `high`. */
  readonly priority?: Priority | undefined;
}

/** Metrics of the queue. */
export interface QueueMetrics {
  added(): void;
  retried(): void;
  depth(priority: Priority, depth: number): void;
  /** Seconds that a key has waited after it was due. */
  waited(seconds: number): void;
  worked(seconds: number): void;
}

export interface WorkQueueOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly meter?: QueueMetrics | undefined;
  /** First delay of a failing key. ms, default 5. */
  readonly backoffBaseMs?: number | undefined;
  /** Maximum delay of a failing key, before jitter. ms, default 16 min. */
  readonly backoffMaxMs?: number | undefined;
  /** If keys of both priorities wait, every n-th one taken has low priority, so that these do not starve. Default 16. */
  readonly lowEvery?: number | undefined;
}

interface Entry {
  priority: Priority;
  /** When it is due. Monotonic ms. */
  due: number;
  /** Since when it is due; undefined if it is not yet. */
  readySince: number | undefined;
}

/**
 * A rate-limited priority queue of keys to reconcile, like the workqueue of client-go.
 *
 * Guarantees: a key is processed by one worker at a time. A key that is added meanwhile is processed once more afterwards.
 * Each key is in the queue at most once, with the earliest time and the highest priority that were asked for. A failing key
 * is requeued after 5 ms, 10 ms, ... 16 min, each with jitter, until `forget` is called.
 */
export class WorkQueue {
  readonly #options: WorkQueueOptions;
  readonly #waiting = new Map<string, Entry>();
  readonly #ready: Readonly<Record<Priority, Set<string>>> = { high: new Set(), low: new Set() };
  readonly #delayed = new Heap();
  readonly #processing = new Map<string, number>();
  readonly #failures = new Map<string, number>();
  readonly #getters: ((key: string | undefined) => void)[] = [];
  #cancelTimer: (() => void) | undefined;
  #timerAt = Number.POSITIVE_INFINITY;
  #highInARow = 0;
  #shuttingDown = false;

  constructor(options: WorkQueueOptions) {
    this.#options = options;
  }

  /** Number of keys that are due. */
  get depth(): number {
    return this.#ready.high.size + this.#ready.low.size;
  }

  /** For the keys that are being processed: the longest time in seconds, and the sum of all times. */
  unfinished(): { readonly longest: number; readonly total: number } {
    const now = this.#options.clock.monotonic();
    let longest = 0;
    let total = 0;
    for (const since of this.#processing.values()) {
      longest = Math.max(longest, (now - since) / 1000);
      total += (now - since) / 1000;
    }
    return { longest, total };
  }

  add(key: string, options: AddOptions = {}): void {
    if (this.#shuttingDown) return;
    const { afterMs = 0, priority = 'high' } = options;
    const now = this.#options.clock.monotonic();
    const due = now + Math.max(0, afterMs);
    const entry = this.#waiting.get(key);
    if (entry === undefined) {
      const fresh: Entry = { priority, due, readySince: undefined };
      this.#waiting.set(key, fresh);
      this.#options.meter?.added();
      this.#place(key, fresh, now);
    } else {
      const sooner = due < entry.due;
      const higher = priority === 'high' && entry.priority === 'low';
      if (!sooner && !higher) return;
      if (entry.readySince !== undefined) {
        if (!higher) return;
        this.#ready.low.delete(key);
        this.#reportDepth('low');
      }
      // Keep the earlier time and the higher priority of the two.
      if (higher) entry.priority = 'high';
      if (sooner) entry.due = due;
      this.#place(key, entry, now);
    }
    this.#dispatch();
  }

  /** Waits for the next key; `undefined` once the queue is shut down. */
  get(): Promise<string | undefined> {
    if (this.#shuttingDown) return Promise.resolve(undefined);
    const key = this.#next();
    if (key !== undefined) return Promise.resolve(key);
    return new Promise((resolve) => this.#getters.push(resolve));
  }

  /** To call when `key` has been processed. */
  done(key: string): void {
    const since = this.#processing.get(key);
    if (since === undefined) return;
    const now = this.#options.clock.monotonic();
    this.#processing.delete(key);
    this.#options.meter?.worked((now - since) / 1000);
    const entry = this.#waiting.get(key);
    if (entry !== undefined) this.#place(key, entry, now);
    this.#dispatch();
  }

  /** Adds `key` with its backoff delay, at most `maxMs`. @returns the delay in ms */
  addRateLimited(key: string, priority: Priority = 'high', maxMs = Number.POSITIVE_INFINITY): number {
    const { backoffBaseMs = 5, backoffMaxMs = 16 * 60_000, random } = this.#options;
    const failures = this.#failures.get(key) ?? 0;
    this.#failures.set(key, failures + 1);
    const afterMs =
      backoffMs(Math.min(failures, 40), backoffBaseMs, Math.min(maxMs, backoffMaxMs)) * (1 + 0.5 * random());
    this.#options.meter?.retried();
    this.add(key, { afterMs, priority });
    return afterMs;
  }

  /** To call when `key` has succeeded: resets its backoff. */
  forget(key: string): void {
    this.#failures.delete(key);
  }

  /** How many times in a row `key` has failed. */
  numRequeues(key: string): number {
    return this.#failures.get(key) ?? 0;
  }

  /** Shuts the queue down: every pending `get` gets `undefined`. */
  shutDown(): void {
    this.#shuttingDown = true;
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    this.#waiting.clear();
    for (const priority of ['high', 'low'] as const) {
      this.#ready[priority].clear();
      this.#reportDepth(priority);
    }
    for (const taker of this.#getters.splice(0)) taker(undefined);
  }

  /** Puts an entry among the due or the delayed ones, or nowhere while its key is being processed. */
  #place(key: string, entry: Entry, now: number): void {
    if (this.#processing.has(key)) return;
    if (entry.due <= now) {
      entry.readySince ??= now;
      this.#ready[entry.priority].add(key);
      this.#reportDepth(entry.priority);
    } else {
      this.#delayed.push({ key, due: entry.due });
      this.#scheduleTimer(now);
    }
  }

  /** Moves entries that are due now. Outdated items of the heap are skipped. */
  #promoteDue(): void {
    const now = this.#options.clock.monotonic();
    for (let top = this.#delayed.peek(); top !== undefined && top.due <= now; top = this.#delayed.peek()) {
      this.#delayed.pop();
      const entry = this.#waiting.get(top.key);
      if (entry !== undefined && entry.readySince === undefined && entry.due <= now) this.#place(top.key, entry, now);
    }
    this.#scheduleTimer(now);
    this.#dispatch();
  }

  #scheduleTimer(now: number): void {
    const due = this.#delayed.peek()?.due ?? Number.POSITIVE_INFINITY;
    if (due === this.#timerAt) return;
    this.#cancelTimer?.();
    this.#timerAt = due;
    this.#cancelTimer =
      due === Number.POSITIVE_INFINITY
        ? undefined
        : this.#options.clock.after(Math.max(0, due - now), () => {
            this.#timerAt = Number.POSITIVE_INFINITY;
            this.#cancelTimer = undefined;
            this.#promoteDue();
          });
  }

  #dispatch(): void {
    while (this.#getters.length > 0) {
      const key = this.#next();
      if (key === undefined) return;
      this.#getters.shift()?.(key);
    }
  }

  #next(): string | undefined {
    const { high, low } = this.#ready;
    const takeLow = low.size > 0 && (high.size === 0 || this.#highInARow >= (this.#options.lowEvery ?? 16) - 1);
    const priority: Priority = takeLow ? 'low' : 'high';
    const [key] = this.#ready[priority];
    if (key === undefined) return undefined;
    this.#highInARow = takeLow ? 0 : this.#highInARow + 1;
    this.#ready[priority].delete(key);
    this.#reportDepth(priority);
    const now = this.#options.clock.monotonic();
    const since = this.#waiting.get(key)?.readySince ?? now;
    this.#waiting.delete(key);
    this.#processing.set(key, now);
    this.#options.meter?.waited((now - since) / 1000);
    return key;
  }

  #reportDepth(priority: Priority): void {
    this.#options.meter?.depth(priority, this.#ready[priority].size);
  }
}

interface DelayedKey {
  readonly key: string;
  readonly due: number;
}

/** A binary heap with the earliest time first. */
class Heap {
  readonly #items: DelayedKey[] = [];

  peek(): DelayedKey | undefined {
    return this.#items[0];
  }

  push(item: DelayedKey): void {
    const items = this.#items;
    let at = items.push(item) - 1;
    while (at > 0) {
      const up = (at - 1) >> 1;
      const parent = items[up];
      if (parent === undefined || parent.due <= item.due) break;
      items[at] = parent;
      at = up;
    }
    items[at] = item;
  }

  pop(): void {
    const items = this.#items;
    const last = items.pop();
    if (last === undefined || items.length === 0) return;
    let at = 0;
    for (;;) {
      let down = 2 * at + 1;
      const left = items[down];
      const right = items[down + 1];
      if (left === undefined) break;
      let child = left;
      if (right !== undefined && right.due < left.due) {
        down += 1;
        child = right;
      }
      if (child.due >= last.due) break;
      items[at] = child;
      at = down;
    }
    items[at] = last;
  }
}
