import type { CID } from 'multiformats/cid';
import { type Clock, RateLimiter } from '../../lib/base/index.ts';
import { startWorker, Thread } from '../../lib/threads/index.ts';
import { isBlockCid, matches } from './cid.ts';
import { MAX_BASE_CHUNK_BYTES, MAX_CHUNK_BYTES } from './manifest.ts';

/** A smaller block is hashed in less time than it takes to ask a thread. */
const MIN_BYTES = 64 * 1024;
/** Blocks that the thread has at a time, so that it does not wait for the event loop. */
const SLOTS = 4;
/** The thread takes about 10 MB of memory, so it ends when it had no work for this long. */
const IDLE_MS = 2000;
const WORD_BYTES = 8;

interface Job {
  readonly cid: CID;
  readonly bytes: Uint8Array;
  readonly resolve: (isMatch: boolean) => void;
}

/**
 * Checks blocks against their CIDs. Up to a rate it does so at once. Above it a thread is started, since hashing takes longer than everything
 * else in a transfer. (WebCrypto needs a third more CPU time, and shares its threads with slow calls of fsync.)
 */
export class Hasher {
  readonly #clock: Pick<Clock, 'monotonic' | 'after'>;
  /** Bytes that may be hashed on the event loop. */
  readonly #inline: RateLimiter;
  readonly #waiting: Job[] = [];
  readonly #running = new Set<Job>();
  /** Shared memory, into which blocks are copied for the thread. */
  readonly #slots: Uint8Array[] = [];
  #thread: Thread<Uint8Array> | undefined;
  #mayStart = true;
  #cancelIdle: (() => void) | undefined;

  constructor(clock: Pick<Clock, 'monotonic' | 'after'>, inlineBytesPerSecond: number) {
    this.#clock = clock;
    this.#inline = new RateLimiter({ tokens: inlineBytesPerSecond, periodMs: 1000, refill: 'window' }, () =>
      clock.monotonic(),
    );
  }

  /** Whether bytes hash to the CID. They must not be changed until the answer is there. */
  matches(cid: CID, bytes: Uint8Array): boolean | Promise<boolean> {
    const fits = bytes.byteLength >= MIN_BYTES && bytes.byteLength <= MAX_BASE_CHUNK_BYTES && isBlockCid(cid);
    const thread = fits ? (this.#thread ?? this.#startIfBusy(bytes.byteLength)) : undefined;
    if (thread === undefined) return matches(cid, bytes);
    return new Promise((resolve) => {
      this.#waiting.push({ cid, bytes, resolve });
      this.#feed(thread);
    });
  }

  /** Answers all open checks and ends the thread. Later checks are done at once. */
  async close(): Promise<void> {
    this.#mayStart = false;
    await this.#end();
  }

  #startIfBusy(bytes: number): Thread<Uint8Array> | undefined {
    this.#inline.spend(bytes);
    if (!this.#mayStart || this.#inline.balance() >= 0) return undefined;
    // If the system has no thread to give, hashing is slower but still works.
    try {
      const worker = startWorker(new URL('./hash-worker.ts', import.meta.url), { name: 'hash', heapMb: 64 });
      this.#thread = new Thread(worker, { clock: this.#clock, stoppedError: (what) => new Error(what) });
    } catch {
      this.#mayStart = false;
    }
    return this.#thread;
  }

  #feed(thread: Thread<Uint8Array>): void {
    for (const job of this.#waiting.splice(0, SLOTS - this.#running.size)) void this.#hash(thread, job);
    this.#cancelIdle?.();
    this.#cancelIdle = this.#running.size > 0 ? undefined : this.#clock.after(IDLE_MS, () => void this.#end());
  }

  async #hash(thread: Thread<Uint8Array>, job: Job): Promise<void> {
    const [spare, size] = [this.#slots.pop(), Math.max(MAX_CHUNK_BYTES, job.bytes.byteLength) + WORD_BYTES];
    const slot = spare !== undefined && spare.length >= size ? spare : new Uint8Array(new SharedArrayBuffer(size));
    // V8 copies into shared memory byte by byte, four times slower, unless both arrays are aligned alike.
    const from = job.bytes.byteOffset % WORD_BYTES;
    slot.set(job.bytes, from);
    this.#running.add(job);
    const digest = await thread
      .call<string>(slot.subarray(from, from + job.bytes.byteLength))
      .catch(() => this.close());
    // If the thread has ended, the job was answered then.
    if (digest === undefined || !this.#running.delete(job)) return;
    this.#slots.push(slot);
    job.resolve(Buffer.from(digest, 'hex').equals(job.cid.multihash.digest));
    this.#feed(thread);
  }

  async #end(): Promise<void> {
    const thread = this.#thread;
    this.#thread = undefined;
    this.#cancelIdle?.();
    this.#slots.length = 0;
    for (const { cid, bytes, resolve } of [...this.#running, ...this.#waiting.splice(0)]) resolve(matches(cid, bytes));
    this.#running.clear();
    await thread?.close();
  }
}
