import type { CID } from 'multiformats/cid';
import type { Clock } from '../../../lib/base/index.ts';
import { MalformedError } from '../../../lib/codec/index.ts';
import { FetchStalledError, WrongBytesError } from '../errors.ts';
import { chunkLength } from '../manifest.ts';
import type { FetchOutcome } from '../network.ts';
import type { ChunkStore } from '../store.ts';
import type { BufferPool } from './buffer-pool.ts';
import { ChunkRequests, type Unit } from './chunk-requests.ts';
import type { Link, Links } from './links.ts';
import type { BlockFrame, RefusalReason } from './messages.ts';
import type { Outbox } from './outbox.ts';
import type { FollowedVersion, Versions } from './versions.ts';

/** While more bytes than this are being checked and written, no chunks are requested, and they are acknowledged only when stored. */
const MAX_WRITING_BYTES = 8 * 1024 * 1024;
/** Maximum number of peers that are contacted because others named them as holders. */
const MAX_HINTED = 16;

export interface DownloadRequest {
  /** The chunks to get. Chunks that are in the store already must not be among them. */
  readonly units: readonly Unit[];
  /** Earlier units are needed sooner, and arrive roughly in their order. Default: the rarest come first. */
  readonly isOrdered?: boolean | undefined;
  /** Peers that may hold them. Called repeatedly while the download runs. */
  readonly sources: () => readonly string[];
  readonly signal?: AbortSignal | undefined;
  readonly onChunk?: ((index: number, cid: CID) => void) | undefined;
}

export interface Downloaded {
  /** Bytes of chunks that arrived, duplicates included. */
  readonly bytes: number;
  /** Bytes of chunks that arrived twice, or after they were no longer needed. */
  readonly duplicateBytes: number;
}

export interface ReceiverOptions {
  readonly store: Pick<ChunkStore, 'putVerified'>;
  readonly buffers: BufferPool;
  readonly clock: Clock;
  /** Uniform in [0, 1). */
  readonly random: () => number;
  readonly links: Links;
  readonly versions: Pick<Versions, 'byNumber' | 'open'>;
  readonly outbox: Pick<Outbox, 'enqueue'>;
  readonly onOutcome: (peer: string, outcome: FetchOutcome) => void;
  readonly onWrongBytes: (peer: string, detail: string) => void;
  /** A peer that sends nothing for this long after a request is not asked for a while. */
  readonly timeoutMs: number;
  /** A download fails when no chunk arrived for this long. */
  readonly stallMs: number;
}

interface Download {
  readonly version: FollowedVersion;
  readonly requests: ChunkRequests;
  readonly sources: () => readonly string[];
  /** Peers that others named as holders. */
  readonly hinted: Set<string>;
  readonly onChunk: ((index: number, cid: CID) => void) | undefined;
  /** Ends the download, with an error if there is one. */
  readonly end: (failure?: unknown) => void;
  bytes: number;
  duplicateBytes: number;
}

/** Downloads chunks: requests them from peers, checks what arrives and puts it into the store. */
export class Receiver {
  readonly #options: ReceiverOptions;
  /** By the key of the version. */
  readonly #downloads = new Map<string, Download>();
  readonly traffic = { receivedBytes: 0, duplicateBytes: 0, wrongBytes: 0 };
  #writingBytes = 0;

  constructor(options: ReceiverOptions) {
    this.#options = options;
  }

  get isBusy(): boolean {
    return this.#downloads.size > 0;
  }

  get #isBehind(): boolean {
    return this.#writingBytes > MAX_WRITING_BYTES;
  }

  isDownloading(key: string): boolean {
    return this.#downloads.has(key);
  }

  /** @throws FetchStalledError, VolumeFullError, or the signal's reason */
  async download(version: FollowedVersion, request: DownloadRequest): Promise<Downloaded> {
    const { units, isOrdered = false, sources, signal, onChunk } = request;
    const { clock, random, links, outbox } = this.#options;
    const { key, n } = version;
    const requests = new ChunkRequests({
      units,
      isOrdered,
      chunkBytes: version.manifest.chunkBytes,
      hasRoom: () => !this.#isBehind,
      now: () => clock.monotonic(),
      random,
      has: (peer, index) => links.get(peer)?.versionOf(key)?.map.has(index) === true,
      available: (index) => version.available[index] ?? 0,
      want: (peer, at) => outbox.enqueue(peer, { k: 'want', n, at }),
      cancel: (peer, at) => outbox.enqueue(peer, { k: 'cancel', n, at }),
    });
    const finished = Promise.withResolvers<void>();
    const end = (failure?: unknown): void => (failure === undefined ? finished.resolve() : finished.reject(failure));
    const download = {
      version,
      requests,
      sources,
      hinted: new Set<string>(),
      onChunk,
      end,
      bytes: 0,
      duplicateBytes: 0,
    };
    const onAbort = (): void => end(signal?.reason ?? new Error('the download was aborted'));
    signal?.addEventListener('abort', onAbort, { once: true });
    this.#downloads.set(key, download);
    try {
      this.#contactSources(download);
      this.#request(download);
      await finished.promise;
    } finally {
      signal?.removeEventListener('abort', onAbort);
      if (this.#downloads.get(key) === download) this.#downloads.delete(key);
      for (const link of links.all()) link.lateChunks += requests.abandon(link.peer);
    }
    return { bytes: download.bytes, duplicateBytes: download.duplicateBytes };
  }

  /** End the download of a version, if there is one. */
  stop(key: string, reason: unknown): void {
    this.#downloads.get(key)?.end(reason);
    this.#downloads.delete(key);
  }

  /** End all downloads. */
  stopAll(reason: unknown): void {
    for (const { end } of this.#downloads.values()) end(reason);
  }

  /** Call it regularly: gives up on peers that are late, asks others, and ends downloads that get nothing. */
  check(): void {
    const { timeoutMs, stallMs, onOutcome, links } = this.#options;
    for (const download of this.#downloads.values()) {
      const { requests, version } = download;
      for (const peer of requests.overdue(timeoutMs)) onOutcome(peer, 'timeout');
      this.#contactSources(download);
      this.#request(download);
      if (requests.stalledMs < stallMs) continue;
      const asked = [...links.following(version.key)].map(([{ peer }]) => peer);
      download.end(new FetchStalledError(version.key, requests.missing, requests.stalledMs, asked));
    }
  }

  /** A peer's map changed. @param got chunks that it holds now */
  peerChanged({ peer }: Link, key: string, got: readonly number[]): void {
    const requests = this.#downloads.get(key)?.requests;
    requests?.has(peer, got);
    requests?.plan(peer);
  }

  /** A peer no longer follows a version, or is gone. */
  peerLeft(link: Link, key: string): void {
    link.lateChunks += this.#downloads.get(key)?.requests.left(link.peer) ?? 0;
  }

  /** Ask other peers for what was requested from a peer that is gone, or could not be requested before. */
  requestAgain(): void {
    for (const download of this.#downloads.values()) this.#request(download);
  }

  /** A peer does not send a chunk. @param n our number for the version */
  onRefused({ peer }: Link, n: number, index: number, why: RefusalReason, holders: readonly string[]): void {
    const download = this.#byNumber(n);
    if (download === undefined) return;
    download.requests.refused(peer, index, why);
    for (const holder of holders) if (download.hinted.size < MAX_HINTED) download.hinted.add(holder);
    this.#options.onOutcome(peer, 'refused');
    download.requests.plan(peer);
  }

  /** A chunk arrived. @throws MalformedError when it was not requested */
  onBlock(link: Link, { n, index, bytes }: BlockFrame): void {
    this.traffic.receivedBytes += bytes.byteLength;
    const download = this.#byNumber(n);
    const isLate = (): boolean => {
      if (link.lateChunks === 0) return false;
      link.lateChunks -= 1;
      return true;
    };
    const taken = download?.requests.received(link.peer, index, isLate) ?? { is: isLate() ? 'late' : 'unsolicited' };
    if (taken.is === 'unsolicited') throw new MalformedError(`chunk ${index}`, 'it was not requested');
    const acknowledge = (): void => this.#options.outbox.enqueue(link.peer, { k: 'got', n, at: [index] });
    if (download !== undefined) download.bytes += bytes.byteLength;
    if (download === undefined || taken.is !== 'wanted') {
      if (download !== undefined) download.duplicateBytes += bytes.byteLength;
      this.traffic.duplicateBytes += bytes.byteLength;
      this.#options.buffers.giveBack(bytes);
      acknowledge();
      return;
    }
    if (bytes.byteLength !== chunkLength(download.version.manifest, index)) {
      this.#wrong(link, download, index, bytes.byteLength, `chunk ${index} has ${bytes.byteLength} bytes`);
      return;
    }
    const isDiskBehind = this.#isBehind;
    if (!isDiskBehind) acknowledge();
    void this.#store(link, download, index, taken.cid, bytes).then(() => {
      if (isDiskBehind) acknowledge();
    });
    download.requests.plan(link.peer);
  }

  async #store(link: Link, download: Download, index: number, cid: CID, bytes: Uint8Array): Promise<void> {
    const { store, buffers } = this.#options;
    this.#writingBytes += bytes.byteLength;
    try {
      await store.putVerified(cid, bytes, { durable: false, cache: !buffers.owns(bytes) });
    } catch (error) {
      if (error instanceof WrongBytesError) this.#wrong(link, download, index, bytes.byteLength, error.message);
      else download.end(error); // the disk is full or broken, and no other peer can help
      return;
    } finally {
      const wasBehind = this.#isBehind;
      this.#writingBytes -= bytes.byteLength;
      buffers.giveBack(bytes);
      if (wasBehind && !this.#isBehind) this.requestAgain();
    }
    this.#options.onOutcome(link.peer, 'ok');
    for (const place of download.requests.stored(index)) download.onChunk?.(place, cid);
    if (download.requests.missing === 0) download.end();
  }

  #wrong({ peer }: Link, { requests }: Download, index: number, length: number, detail: string): void {
    this.traffic.wrongBytes += length;
    requests.failed(index);
    this.#options.onWrongBytes(peer, detail);
  }

  #byNumber(n: number): Download | undefined {
    const version = this.#options.versions.byNumber(n);
    return version && this.#downloads.get(version.key);
  }

  /** Open the version to all peers that may hold chunks of it. */
  #contactSources({ version, sources, hinted }: Download): void {
    const { links, versions } = this.#options;
    for (const peer of new Set([...sources(), ...hinted]))
      if (links.mayContact(peer)) versions.open(links.to(peer), version.key);
  }

  /** Request missing chunks from all peers that follow the version. */
  #request({ version, requests }: Download): void {
    for (const [{ peer }] of this.#options.links.following(version.key)) requests.plan(peer);
  }
}
