import type { CID } from 'multiformats/cid';
import { type Clock, sleep } from '../../../lib/base/index.ts';
import { MalformedError } from '../../../lib/codec/index.ts';
import { BufferMap } from '../buffer-map.ts';
import type { Holding, Holdings } from '../holdings.ts';
import type { Manifest } from '../manifest.ts';
import type { FetchOutcome, Misbehaviour } from '../network.ts';
import type { ChunkStore } from '../store.ts';
import { BufferPool } from './buffer-pool.ts';
import { type Link, Links, type PeerVersion } from './links.ts';
import { decodeFrame, type Message } from './messages.ts';
import { Outbox } from './outbox.ts';
import { type Downloaded, type DownloadRequest, Receiver } from './receive.ts';
import { Sender } from './send.ts';
import { Versions } from './versions.ts';

export type { Downloaded, DownloadRequest } from './receive.ts';

/** Sends frames to peers over long-lived connections. The overlay's channels fit. */
export interface SwarmChannels {
  /**
   * @param onWritten may be called when the parts are no longer needed
   * @returns whether there is room for more; if not, `onDrain` is called when there is
   */
  send(peer: string, parts: readonly Uint8Array[], onWritten?: () => void): boolean;
  close(peer: string, reason: Error): void;
}

/** What the channels report. */
export interface SwarmEvents {
  /** @throws MalformedError: the channel must be closed */
  readonly onFrame: (peer: string, frame: Uint8Array) => void;
  readonly onDrain: (peer: string) => void;
  readonly onClosed: (peer: string) => void;
  /** Memory for a frame. The swarm uses it again when it has handled the frame. */
  readonly allocate: (length: number) => Uint8Array;
}

export interface SwarmOptions {
  readonly store: ChunkStore;
  readonly holdings: Holdings;
  readonly channels: (events: SwarmEvents) => SwarmChannels;
  readonly clock: Clock;
  /** Uniform in [0, 1). */
  readonly random: () => number;
  /** A peer's share of our uplink against others', above 0. Default: the same for all. */
  readonly weight?: (peer: string) => number;
  /** Whether a peer may have a chunk of a version. Default: every peer may. */
  readonly allowed?: (peer: string, cid: CID, version: Manifest) => boolean;
  /** Whether a peer cannot connect to our other peers. It is not told who else holds a chunk, and not named to others. Default: none. */
  readonly isOutsider?: (peer: string) => boolean;
  /** A peer sent wrong or malformed bytes. It is avoided for five minutes. */
  readonly onMisbehaviour?: (peer: string, why: Misbehaviour, detail: string) => void;
  /** How a request to a peer ended, for its reputation. */
  readonly onOutcome?: (peer: string, outcome: FetchOutcome) => void;
  /** A peer that sends nothing for this long after a request is not asked for a while. Default 15 s. */
  readonly timeoutMs?: number;
  /** A download fails when no chunk arrived for this long. Default 60 s. */
  readonly stallMs?: number;
}

/** Bytes of chunks that were sent and received since the start. */
export interface SwarmTraffic {
  readonly sentBytes: number;
  readonly receivedBytes: number;
  readonly duplicateBytes: number;
  readonly wrongBytes: number;
}

/** How often the swarm looks for work that is due. */
const TICK_MS = 50;
/** Late peers and new sources are looked for every this many ticks. */
const SLOW_TICKS = 5;

/**
 * Exchanges chunks of versions with many peers at once, over one long-lived connection each. This class handles messages, peers that
 * break the protocol, and time; {@link Versions} tells peers what we hold, {@link Receiver} downloads, {@link Sender} uploads.
 *
 * Guarantees: a chunk is in the store, announced and served only after its bytes were checked against its CID. A peer that sends
 * wrong or malformed bytes is reported, disconnected and avoided for five minutes. The memory for chunks has a limit for each
 * peer, whatever the size of the version and the speed of disks and links (test/unit/network/chunks/swarm/memory.test.ts).
 *
 * Assumes: the channels connect to members of the network only.
 */
export class Swarm {
  readonly #options: SwarmOptions;
  readonly #channels: SwarmChannels;
  readonly #links: Links;
  readonly #versions: Versions;
  readonly #receiver: Receiver;
  readonly #sender: Sender;
  readonly #outbox: Outbox;
  readonly #buffers = new BufferPool();
  readonly #unlisten: () => void;
  readonly #stop = new AbortController();
  #isTicking = false;
  #ticks = 0;

  constructor(options: SwarmOptions) {
    this.#options = options;
    const { store, clock, random, weight = () => 1, allowed = () => true, isOutsider = () => false } = options;
    const { onOutcome = () => undefined, timeoutMs = 15_000, stallMs = 60_000 } = options;
    this.#channels = options.channels({
      onFrame: (peer, frame) => this.#onFrame(peer, frame),
      onDrain: (peer) => {
        this.#sender.onDrain(peer);
        this.#send();
      },
      onClosed: (peer) => this.#onClosed(peer),
      allocate: (length) => this.#buffers.take(length),
    });
    const send: SwarmChannels['send'] = (peer, frame, onWritten) => this.#channels.send(peer, frame, onWritten);
    const links = new Links(clock, random);
    const outbox = new Outbox({
      isConnected: (peer) => links.get(peer) !== undefined && !this.#stop.signal.aborted,
      send,
    });
    const versions = new Versions({ links, outbox, clock, random });
    const onWrongBytes = (peer: string, detail: string): void => this.report(peer, 'wrong-bytes', detail);
    const shared = { store, clock, links, outbox, versions, buffers: this.#buffers };
    this.#receiver = new Receiver({ ...shared, random, onOutcome, onWrongBytes, timeoutMs, stallMs });
    this.#sender = new Sender({ ...shared, send, weight, allowed, isOutsider });
    this.#links = links;
    this.#outbox = outbox;
    this.#versions = versions;
    this.#unlisten = options.holdings.listen({
      onFollow: (version) => this.#follow(version),
      onUnfollow: (cid) => {
        const key = cid.toString();
        this.#receiver.stop(key, new Error(`version ${key} is no longer followed`));
        this.#versions.unfollow(key);
      },
      onChunk: (cid, index, isHeld) => {
        this.#versions.setHeld(cid.toString(), index, isHeld);
        this.#tick();
      },
    });
    for (const version of options.holdings.list()) this.#follow(version);
  }

  get traffic(): SwarmTraffic {
    return { sentBytes: this.#sender.sentBytes, ...this.#receiver.traffic };
  }

  /** Whether chunks of a version are being downloaded. */
  isFetching(version: CID): boolean {
    return this.#receiver.isDownloading(version.toString());
  }

  /** Whether a peer is avoided because it broke the protocol. */
  isAvoided(peer: string): boolean {
    return this.#links.isAvoided(peer);
  }

  /** End all downloads with an error, and send nothing more. */
  stop(): void {
    this.#unlisten();
    this.#stop.abort(new Error('the swarm is stopped'));
    this.#receiver.stopAll(this.#stop.signal.reason);
  }

  /**
   * Get chunks of a version that is followed (see `Holdings`). A version can have one download at a time.
   * @throws FetchStalledError when no peer sends what is missing, VolumeFullError, or the signal's reason
   */
  async download(cid: CID, request: DownloadRequest): Promise<Downloaded> {
    const key = cid.toString();
    const version = this.#versions.get(key);
    if (version === undefined) throw new RangeError(`version ${key} is not followed; follow it before downloading`);
    if (this.#receiver.isDownloading(key)) throw new RangeError(`version ${key} is being downloaded already`);
    request.signal?.throwIfAborted();
    this.#stop.signal.throwIfAborted();
    if (request.units.length === 0) return { bytes: 0, duplicateBytes: 0 };
    const downloading = this.#receiver.download(version, request);
    this.#tick();
    try {
      return await downloading;
    } finally {
      this.#versions.seedIfAlone(key);
    }
  }

  /** A peer violated the protocol: disconnect it and avoid it for five minutes. */
  report(peer: string, why: Misbehaviour, detail: string): void {
    this.#options.onOutcome?.(peer, why);
    this.#disconnect(peer, why, detail);
  }

  #disconnect(peer: string, why: Misbehaviour, detail: string): void {
    if (this.isAvoided(peer)) return;
    this.#links.avoid(peer);
    this.#options.onMisbehaviour?.(peer, why, detail);
    this.#channels.close(peer, new Error(detail));
  }

  #follow(version: Holding): void {
    const key = version.cid.toString();
    if (this.#versions.get(key) !== undefined) return;
    // Peers could say anything about a version whose manifest we did not know.
    for (const [link, theirs] of this.#links.following(key))
      if (theirs.map.length !== version.map.length) this.#peerLeft(link, theirs);
    this.#versions.follow(version);
  }

  /** Runs every {@link TICK_MS} as long as there is something to wait for. */
  #tick(): void {
    if (this.#isTicking || this.#stop.signal.aborted) return;
    this.#isTicking = true;
    sleep(this.#options.clock, TICK_MS, this.#stop.signal).then(
      () => {
        this.#isTicking = false;
        this.#ticks += 1;
        if (this.#doWhatIsDue()) this.#tick();
        else this.#buffers.clear();
      },
      () => undefined,
    );
  }

  /** @returns whether there is more to wait for */
  #doWhatIsDue(): boolean {
    const hasPendingHaves = this.#outbox.due(this.#options.clock.monotonic() + TICK_MS / 2);
    if (this.#ticks % SLOW_TICKS === 0) {
      for (const peer of this.#sender.stuck()) {
        this.#options.onOutcome?.(peer, 'timeout');
        this.#channels.close(peer, new Error('the peer does not acknowledge chunks'));
      }
      this.#receiver.check();
    }
    const isSeeding = this.#versions.seedMore(this.#sender.isIdle);
    return hasPendingHaves || isSeeding || this.#sender.isBusy || this.#receiver.isBusy;
  }

  #send(): void {
    this.#sender.send();
    if (this.#sender.isBusy) this.#tick();
  }

  #onFrame(peer: string, frame: Uint8Array): void {
    if (this.isAvoided(peer)) throw new MalformedError(`a frame of ${peer}`, 'the peer is avoided');
    try {
      const decoded = decodeFrame(frame);
      const link = this.#links.to(peer);
      this.#links.heardFrom(peer);
      if ('block' in decoded) this.#receiver.onBlock(link, decoded.block);
      else for (const message of decoded.messages) this.#onMessage(link, message);
    } catch (error) {
      // The channel reports the outcome when it is closed by this error.
      if (error instanceof MalformedError) this.#disconnect(peer, 'malformed', error.message);
      throw error;
    }
    this.#send();
  }

  #onMessage(link: Link, message: Message): void {
    const { n } = message;
    switch (message.k) {
      case 'open':
        this.#onOpen(link, n, message.version.toString(), BufferMap.fromBits(message.length, message.bits));
        return;
      case 'shut': {
        const theirs = link.find(n);
        if (theirs !== undefined) this.#peerLeft(link, theirs);
        return;
      }
      case 'have':
      case 'lost':
        this.#onChange(link, link.version(n), message.k === 'have', message.at);
        return;
      case 'want':
        this.#sender.onWant(link, link.version(n), message.at);
        return;
      case 'cancel':
        this.#sender.cancel(link, n, message.at);
        return;
      case 'got':
        this.#sender.onGot(link, n, message.at);
        return;
      case 'no':
        this.#receiver.onRefused(link, n, message.at, message.why, message.holders ?? []);
    }
  }

  #onOpen(link: Link, n: number, key: string, map: BufferMap): void {
    const length = this.#versions.get(key)?.map.length ?? map.length;
    if (length !== map.length)
      throw new MalformedError('an open message', `version ${key} has ${length} chunks, not ${map.length}`);
    const theirs = link.open(n, key, BufferMap.empty(map.length));
    const lost = [...theirs.map.difference(map).indexes()];
    const got = [...map.difference(theirs.map).indexes()];
    if (lost.length > 0) this.#onChange(link, theirs, false, lost);
    this.#onChange(link, theirs, true, got);
    this.#versions.peerOpened(link, theirs);
    this.#tick();
  }

  #onChange(link: Link, theirs: PeerVersion, isHeld: boolean, at: readonly number[]): void {
    this.#versions.peerChanged(link, theirs, isHeld, at);
    this.#receiver.peerChanged(link, theirs.key, isHeld ? at : []);
  }

  /** A peer no longer follows a version, or is gone. */
  #peerLeft(link: Link, theirs: PeerVersion): void {
    link.shut(theirs);
    this.#sender.cancel(link, theirs.n);
    this.#versions.peerLeft(link, theirs);
    this.#receiver.peerLeft(link, theirs.key);
  }

  #onClosed(peer: string): void {
    const link = this.#links.closed(peer);
    if (link === undefined) return;
    this.#outbox.forget(peer);
    for (const theirs of link.versions()) this.#peerLeft(link, theirs);
    this.#sender.forget(peer);
    this.#receiver.requestAgain();
    this.#send();
  }
}
