/**
 * Bytes that may be sent and not acknowledged, over all peers. The minimum keeps an uplink busy; more would mean that chunks are chosen
 * earlier than necessary.
 */
const MIN_WINDOW_BYTES = 768 * 1024;
/** The window holds at least this many chunks. With one, the uplink would be idle until it is acknowledged. */
const MIN_WINDOW_CHUNKS = 2;
const MAX_WINDOW_BYTES = 8 * 1024 * 1024;
/** The window is as large as what was acknowledged in this time. */
const WINDOW_MS = 200;
/** Maximum number of queued requests of one peer. */
export const MAX_WANTED = 128;

/** A chunk that a peer requested. */
export interface Wanted {
  readonly version: string;
  /** The requester's number of the version. */
  readonly n: number;
  readonly index: number;
}

interface Requester {
  wanted: Wanted[];
  /** Chunks that were sent and are not acknowledged, by `n/index`, oldest first. */
  readonly sent: Map<string, { readonly bytes: number; readonly at: number }>;
  sentBytes: number;
  /** Bytes that it was sent, divided by its weight. The peer with the least is next. */
  served: number;
  /** Its connection has no room for more. */
  isFull: boolean;
}

/**
 * Decides which peer is sent which chunk next. A chunk counts as in flight until the receiver acknowledges it, because local buffers
 * do not show how slow a link is. It sends nothing itself.
 */
export class UploadQueue {
  readonly #now: () => number;
  readonly #weight: (peer: string) => number;
  readonly #requesters = new Map<string, Requester>();
  #sentBytes = 0;
  /** Bytes that were acknowledged since `#ackedSince`. */
  #ackedBytes = 0;
  #ackedSince: number;
  /** Bytes that were acknowledged in the last full period of {@link WINDOW_MS}. */
  #recentBytes = 0;
  /** Size of the chunk that was sent last. */
  #chunkBytes = 0;
  /** Initial `served` of a new peer: that of the peer that was sent the last chunk. */
  #floor = 0;

  /**
   * @param now monotonic time in milliseconds
   * @param weight a peer's share against others', above 0
   */
  constructor(now: () => number, weight: (peer: string) => number) {
    this.#now = now;
    this.#weight = weight;
    this.#ackedSince = now();
  }

  get #window(): number {
    const least = Math.max(MIN_WINDOW_BYTES, MIN_WINDOW_CHUNKS * this.#chunkBytes);
    return Math.min(MAX_WINDOW_BYTES, Math.max(least, this.#recentBytes, this.#ackedBytes));
  }

  /** Whether no request waits, and less than half of the window is in flight. */
  get isIdle(): boolean {
    if (this.#sentBytes * 2 > this.#window) return false;
    for (const { wanted } of this.#requesters.values()) if (wanted.length > 0) return false;
    return true;
  }

  /** Queue a request of a peer. @returns false when too many of its requests wait already */
  want(peer: string, wanted: Wanted): boolean {
    const requester = this.#requester(peer);
    if (requester.wanted.length >= MAX_WANTED) return false;
    if (!requester.wanted.some(({ n, index }) => n === wanted.n && index === wanted.index))
      requester.wanted.push(wanted);
    return true;
  }

  /** Drop requests of a peer for a version. */
  cancel(peer: string, n: number, matches: (index: number) => boolean): void {
    const requester = this.#requesters.get(peer);
    if (requester !== undefined)
      requester.wanted = requester.wanted.filter((one) => one.n !== n || !matches(one.index));
  }

  /**
   * The next chunk to send, if there is room: to the peer that was sent least, and of its requests the chunk that was sent least
   * often. The chunk counts as in flight from now on.
   * @param bytes size of a chunk
   * @param times how often a chunk was sent
   */
  next(
    bytes: (wanted: Wanted) => number,
    times: (wanted: Wanted) => number,
  ): { readonly peer: string; readonly wanted: Wanted } | undefined {
    if (this.#sentBytes >= this.#window) return undefined;
    let weights = 0;
    for (const [id, { wanted, sentBytes }] of this.#requesters)
      if (wanted.length > 0 || sentBytes > 0) weights += this.#weightOf(id);
    let peer: string | undefined;
    let requester: Requester | undefined;
    for (const [id, one] of this.#requesters) {
      if (one.wanted.length === 0 || one.isFull) continue;
      // Each peer has its share of the window, and may always have one chunk in flight.
      if (one.sentBytes > 0 && one.sentBytes >= (this.#window * this.#weightOf(id)) / weights) continue;
      if (requester === undefined || one.served < requester.served) [peer, requester] = [id, one];
    }
    if (peer === undefined || requester === undefined) return undefined;
    let at = 0;
    for (let i = 1; i < requester.wanted.length; i++)
      if (times(requester.wanted[i] as Wanted) < times(requester.wanted[at] as Wanted)) at = i;
    const [wanted] = requester.wanted.splice(at, 1);
    if (wanted === undefined) return undefined;
    const size = bytes(wanted);
    requester.sent.set(keyOf(wanted), { bytes: size, at: this.#now() });
    this.#chunkBytes = size;
    requester.sentBytes += size;
    this.#sentBytes += size;
    this.#floor = requester.served;
    requester.served += size / this.#weightOf(peer);
    return { peer, wanted };
  }

  /** A chunk arrived, or could not be sent. @returns whether it was in flight */
  done(peer: string, n: number, index: number, arrived: boolean): boolean {
    const requester = this.#requesters.get(peer);
    const key = keyOf({ n, index });
    const size = requester?.sent.get(key)?.bytes;
    if (requester === undefined || size === undefined) return false;
    requester.sent.delete(key);
    requester.sentBytes -= size;
    this.#sentBytes -= size;
    if (arrived) this.#measure(size);
    return true;
  }

  /** Whether any chunk is in flight. */
  get isBusy(): boolean {
    return this.#sentBytes > 0;
  }

  /** Peers with a chunk that was sent longer ago than this and is not acknowledged. */
  stuck(timeoutMs: number): readonly string[] {
    const before = this.#now() - timeoutMs;
    return [...this.#requesters].flatMap(([peer, { sent }]) => {
      const [oldest] = sent.values();
      return oldest !== undefined && oldest.at < before ? [peer] : [];
    });
  }

  /** Whether the connection to a peer has no room for more. */
  setFull(peer: string, isFull: boolean): void {
    const requester = this.#requesters.get(peer);
    if (requester !== undefined) requester.isFull = isFull;
  }

  /** A peer is gone. */
  forget(peer: string): void {
    this.#sentBytes -= this.#requesters.get(peer)?.sentBytes ?? 0;
    this.#requesters.delete(peer);
  }

  #weightOf(peer: string): number {
    return Math.max(0.01, this.#weight(peer));
  }

  #measure(bytes: number): void {
    this.#ackedBytes += bytes;
    const ms = this.#now() - this.#ackedSince;
    if (ms < WINDOW_MS) return;
    this.#recentBytes = (this.#ackedBytes * WINDOW_MS) / ms;
    this.#ackedBytes = 0;
    this.#ackedSince = this.#now();
  }

  #requester(peer: string): Requester {
    const known = this.#requesters.get(peer);
    if (known !== undefined) return known;
    const requester = { wanted: [], sent: new Map(), sentBytes: 0, served: this.#floor, isFull: false };
    this.#requesters.set(peer, requester);
    return requester;
  }
}

const keyOf = ({ n, index }: Pick<Wanted, 'n' | 'index'>): string => `${n}/${index}`;
