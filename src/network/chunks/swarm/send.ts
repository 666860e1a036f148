import type { CID } from 'multiformats/cid';
import type { Clock } from '../../../lib/base/index.ts';
import { chunkLength, type Manifest } from '../manifest.ts';
import type { ChunkStore } from '../store.ts';
import type { BufferPool } from './buffer-pool.ts';
import type { Link, Links, PeerVersion } from './links.ts';
import { encodeBlock, MAX_HOLDERS, type RefusalReason } from './messages.ts';
import type { Outbox } from './outbox.ts';
import { UploadQueue, type Wanted } from './upload-queue.ts';
import type { FollowedVersion, Versions } from './versions.ts';

/** A peer that acknowledges nothing for this long is disconnected. A chunk of 1 MiB takes less at 0.3 Mbit/s. */
const ACK_TIMEOUT_MS = 30_000;
/** No further chunk is read from the disk while this many bytes are. A channel that becomes full meanwhile still has to take them. */
const MAX_READING_BYTES = 2 * 1024 * 1024;

export interface SenderOptions {
  readonly store: Pick<ChunkStore, 'getInto'>;
  readonly buffers: BufferPool;
  readonly clock: Clock;
  readonly links: Links;
  readonly versions: Pick<Versions, 'get'>;
  readonly outbox: Pick<Outbox, 'enqueue'>;
  /** Sends a frame. @returns whether there is room for more */
  readonly send: (peer: string, frame: readonly Uint8Array[], onWritten: () => void) => boolean;
  /** A peer's share of our uplink against others', above 0. */
  readonly weight: (peer: string) => number;
  /** Whether a peer may have a chunk of a version. */
  readonly allowed: (peer: string, cid: CID, version: Manifest) => boolean;
  readonly isOutsider: (peer: string) => boolean;
}

/** Sends the chunks that peers request. */
export class Sender {
  readonly #options: SenderOptions;
  readonly #queue: UploadQueue;
  /** How often each chunk of a version was sent. */
  readonly #timesSent = new WeakMap<FollowedVersion, Uint16Array>();
  #sentBytes = 0;
  #readingBytes = 0;
  #isSending = false;

  constructor(options: SenderOptions) {
    this.#options = options;
    this.#queue = new UploadQueue(() => options.clock.monotonic(), options.weight);
  }

  get sentBytes(): number {
    return this.#sentBytes;
  }

  /** Whether chunks were sent that are not acknowledged yet. */
  get isBusy(): boolean {
    return this.#queue.isBusy;
  }

  /** Whether our uplink has nothing to do. */
  get isIdle(): boolean {
    return this.#queue.isIdle;
  }

  /** Peers that have not acknowledged a chunk for too long. They take up room that others could use. */
  stuck(): readonly string[] {
    return this.#queue.stuck(ACK_TIMEOUT_MS);
  }

  /** A peer requests chunks. Those that it cannot have are refused at once. */
  onWant(link: Link, theirs: PeerVersion, at: readonly number[]): void {
    const version = this.#options.versions.get(theirs.key);
    for (const index of at) {
      const cid = version?.manifest.chunks[index];
      if (version === undefined || cid === undefined || !version.map.has(index))
        this.#refuse(link, theirs, index, 'not-here');
      else if (!this.#options.allowed(link.peer, cid, version.manifest))
        this.#refuse(link, theirs, index, 'not-allowed');
      else if (!this.#queue.want(link.peer, { version: theirs.key, n: theirs.n, index }))
        this.#refuse(link, theirs, index, 'busy');
    }
  }

  /** A peer no longer wants chunks. @param at undefined: all of the version */
  cancel({ peer }: Link, n: number, at?: readonly number[]): void {
    const indexes = at && new Set(at);
    this.#queue.cancel(peer, n, (index) => indexes === undefined || indexes.has(index));
  }

  /** A peer received chunks. */
  onGot({ peer }: Link, n: number, at: readonly number[]): void {
    for (const index of at) this.#queue.done(peer, n, index, true);
  }

  /** There is room for more frames to a peer. */
  onDrain(peer: string): void {
    this.#queue.setFull(peer, false);
  }

  /** A peer is gone. */
  forget(peer: string): void {
    this.#queue.forget(peer);
  }

  /** Send as many of the requested chunks as there is room for. */
  send(): void {
    if (this.#isSending) return;
    this.#isSending = true;
    try {
      for (let next = this.#next(); next !== undefined; next = this.#next())
        void this.#sendChunk(next.peer, next.wanted);
    } finally {
      this.#isSending = false;
    }
  }

  #next(): { readonly peer: string; readonly wanted: Wanted } | undefined {
    const { versions } = this.#options;
    if (this.#readingBytes >= MAX_READING_BYTES) return undefined;
    return this.#queue.next(
      ({ version: key, index }) => {
        const version = versions.get(key);
        return version === undefined ? 0 : chunkLength(version.manifest, index);
      },
      ({ version: key, index }) => {
        const version = versions.get(key);
        return (version && this.#timesSent.get(version)?.[index]) ?? 0;
      },
    );
  }

  async #sendChunk(peer: string, { n, index, version: key }: Wanted): Promise<void> {
    const { store, buffers, links, versions, send } = this.#options;
    const version = versions.get(key);
    if (version !== undefined) this.#count(version, index);
    const cid = version?.manifest.chunks[index];
    const memory = buffers.take(version === undefined ? 0 : chunkLength(version.manifest, index));
    this.#readingBytes += memory.byteLength;
    const bytes = cid && (await store.getInto(cid, memory).catch(() => undefined));
    this.#readingBytes -= memory.byteLength;
    const link = links.get(peer);
    const theirs = link?.find(n);
    if (link === undefined || theirs === undefined || bytes === undefined) {
      buffers.giveBack(memory);
      this.#queue.done(peer, n, index, false);
      if (link !== undefined && theirs !== undefined) this.#refuse(link, theirs, index, 'not-here');
      this.send();
      return;
    }
    this.#sentBytes += bytes.byteLength;
    if (!send(peer, encodeBlock({ n, index, bytes }), () => buffers.giveBack(memory))) this.#queue.setFull(peer, true);
    this.send();
  }

  #count(version: FollowedVersion, index: number): void {
    const times = this.#timesSent.get(version) ?? new Uint16Array(version.map.length);
    times[index] = (times[index] ?? 0) + 1;
    this.#timesSent.set(version, times);
  }

  #refuse(link: Link, { key, n }: PeerVersion, index: number, why: RefusalReason): void {
    const holders = why === 'not-here' ? this.#holders(link, key, index) : [];
    const hint = holders.length === 0 ? {} : { holders };
    this.#options.outbox.enqueue(link.peer, { k: 'no', n, at: index, why, ...hint });
  }

  /** Other peers that hold a chunk. */
  #holders(requester: Link, key: string, index: number): readonly string[] {
    const { links, isOutsider } = this.#options;
    if (isOutsider(requester.peer)) return [];
    return [...links.following(key)]
      .filter(([other, { map }]) => other !== requester && map.has(index) && !isOutsider(other.peer))
      .slice(0, MAX_HOLDERS)
      .map(([{ peer }]) => peer);
  }
}
