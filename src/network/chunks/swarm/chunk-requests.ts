import type { CID } from 'multiformats/cid';
import { backoffMs, dropOldest } from '../../../lib/base/index.ts';
import type { RefusalReason } from './messages.ts';

/** Minimum and maximum depth of the request queue to one peer. */
const MIN_DEPTH = 3;
const MAX_DEPTH = 64;
/** Maximum size of the chunks that are requested from one peer. It may send all of them at once. */
const MAX_REQUESTED_BYTES = 8 * 1024 * 1024;
/** A peer has as many open requests as it answers in this time, so that a fast peer never waits for our next request. */
const DEPTH_MS = 250;
/** The first chunks are chosen at random, so that peers soon have different chunks to exchange. */
const RANDOM_CHUNKS = 2;
/** The rarest of this many candidates is requested. A limit keeps the choice fast for 65 536 chunks too. */
const SAMPLE = 128;
/**
 * In an ordered download, a chunk that one peer fewer holds is preferred until it is this many places later, for each peer. So peers
 * still get different chunks, which they can exchange.
 */
const PLACES_PER_PEER = 4;
/** Maximum number of peers that are asked for the same chunk when every missing chunk is requested already. */
const ENDGAME_SOURCES = 2;
/** Chunks that a peer may still send after we stopped waiting for them. */
const MAX_LATE = 1_024;

/** A chunk to download. The same bytes may occur at several indexes of a version. */
export interface Unit {
  readonly cid: CID;
  /** The first of its indexes. Requests use this one. */
  readonly index: number;
  readonly indexes: readonly number[];
}

export interface ChunkRequestsOptions {
  readonly units: readonly Unit[];
  /** Whether earlier units are needed sooner. */
  readonly isOrdered: boolean;
  readonly chunkBytes: number;
  /** Whether more chunks may be requested now. */
  readonly hasRoom: () => boolean;
  /** Monotonic time in milliseconds. */
  readonly now: () => number;
  /** Uniform in [0, 1). */
  readonly random: () => number;
  /** Whether a peer says that it holds a chunk. */
  readonly has: (peer: string, index: number) => boolean;
  /** How many peers say so. */
  readonly available: (index: number) => number;
  /** Sends a request. */
  readonly want: (peer: string, at: readonly number[]) => void;
  readonly cancel: (peer: string, at: readonly number[]) => void;
}

interface Missing extends Unit {
  /** Its position among the units. */
  readonly place: number;
  /** Peers that it was requested from. */
  readonly sources: Set<Peer>;
  /** Its bytes arrived and are being written. */
  isWriting: boolean;
}

interface Peer {
  readonly id: string;
  readonly inFlight: Map<number, Missing>;
  /** Chunks that were requested and are no longer waited for. */
  readonly late: Set<number>;
  /** Chunks that it refused because it does not hold them, or may not give them to us. */
  readonly lacks: Set<number>;
  /** When it last sent a chunk, or when we began to wait for one. */
  since: number;
  /** Do not ask it before this time. */
  notBefore: number;
  failures: number;
  arrivals: number;
  arrivalsSince: number;
  /** Maximum number of open requests. */
  queueDepth: number;
}

/** Decides which chunk is requested from which peer, for one download. It sends and stores nothing itself. */
export class ChunkRequests {
  readonly #options: ChunkRequestsOptions;
  /** Chunks that are not in the store yet, by index. */
  readonly #missing = new Map<number, Missing>();
  /** Missing chunks that are not requested from any peer. In an ordered download, the most urgent come first. */
  readonly #free: Missing[];
  readonly #peers = new Map<string, Peer>();
  #stored = 0;
  #lastProgress: number;

  constructor(options: ChunkRequestsOptions) {
    this.#options = options;
    this.#free = options.units.map((unit, place) => ({ ...unit, place, sources: new Set<Peer>(), isWriting: false }));
    for (const unit of this.#free) this.#missing.set(unit.index, unit);
    this.#lastProgress = options.now();
  }

  /** Number of chunks that are not in the store yet. */
  get missing(): number {
    return this.#missing.size;
  }

  /** Milliseconds since a chunk was stored. */
  get stalledMs(): number {
    return this.#options.now() - this.#lastProgress;
  }

  /** Send a peer as many requests as it may have now. */
  plan(id: string): void {
    const peer = this.#peer(id);
    const now = this.#options.now();
    if (peer.notBefore > now || !this.#options.hasRoom()) return;
    const depth = Math.min(peer.queueDepth, Math.floor(MAX_REQUESTED_BYTES / this.#options.chunkBytes));
    const at: number[] = [];
    while (peer.inFlight.size < depth) {
      const unit = this.#pick(peer);
      if (unit === undefined) break;
      if (peer.inFlight.size === 0) peer.since = now;
      unit.sources.add(peer);
      peer.inFlight.set(unit.index, unit);
      at.push(unit.index);
    }
    if (at.length > 0) this.#options.want(id, at);
  }

  /**
   * A chunk arrived. `wanted`: write it, then call `stored` or `failed`. `late`: it is not needed any more. `unsolicited`: it was never
   * requested.
   * @param isLate whether an earlier download may have requested it from this peer
   */
  received(
    id: string,
    index: number,
    isLate: () => boolean,
  ): { readonly is: 'wanted'; readonly cid: CID } | { readonly is: 'late' | 'unsolicited' } {
    const peer = this.#peers.get(id);
    const unit = peer?.inFlight.get(index);
    if (peer === undefined || unit === undefined) {
      if (peer?.late.delete(index) !== true && !isLate()) return { is: 'unsolicited' };
      const missing = this.#missing.get(index);
      if (missing === undefined || missing.isWriting) return { is: 'late' };
      this.#accept(missing);
      return { is: 'wanted', cid: missing.cid };
    }
    this.#arrived(peer);
    peer.inFlight.delete(index);
    unit.sources.delete(peer);
    this.#accept(unit);
    return { is: 'wanted', cid: unit.cid };
  }

  /** A chunk is in the store. Returns all indexes at which it occurs. */
  stored(index: number): readonly number[] {
    const unit = this.#missing.get(index);
    if (unit === undefined) return [];
    this.#missing.delete(index);
    this.#stored += 1;
    this.#lastProgress = this.#options.now();
    return unit.indexes;
  }

  /** The bytes of a chunk were wrong. It is requested again from another peer. */
  failed(index: number): void {
    const unit = this.#missing.get(index);
    if (unit === undefined) return;
    unit.isWriting = false;
    this.#release(unit);
  }

  /** A peer refused to send a chunk. */
  refused(id: string, index: number, why: RefusalReason): void {
    const peer = this.#peers.get(id);
    const unit = peer?.inFlight.get(index);
    if (peer === undefined || unit === undefined) return;
    peer.inFlight.delete(index);
    unit.sources.delete(peer);
    if (why === 'busy') peer.notBefore = this.#options.now() + 100 + 200 * this.#options.random();
    else peer.lacks.add(index);
    this.#release(unit);
  }

  /** A peer says that it holds these chunks now. */
  has(id: string, at: readonly number[]): void {
    const lacks = this.#peers.get(id)?.lacks;
    if (lacks !== undefined && lacks.size > 0) for (const index of at) lacks.delete(index);
  }

  /** A peer is gone, or no longer follows the version. Returns how many chunks it may still send. */
  left(id: string): number {
    const peer = this.#peers.get(id);
    if (peer === undefined) return 0;
    this.#peers.delete(id);
    for (const unit of peer.inFlight.values()) {
      unit.sources.delete(peer);
      this.#release(unit);
    }
    return peer.inFlight.size + peer.late.size;
  }

  /** The download has ended: cancel the requests to a peer. Returns how many chunks it may still send. */
  abandon(id: string): number {
    const peer = this.#peers.get(id);
    if (peer === undefined) return 0;
    if (peer.inFlight.size > 0) this.#options.cancel(id, [...peer.inFlight.keys()]);
    return peer.inFlight.size + peer.late.size;
  }

  /** Peers that have sent nothing for this long after a request. Their requests are cancelled, and they are not asked for a while. */
  overdue(timeoutMs: number): readonly string[] {
    const now = this.#options.now();
    const late: string[] = [];
    for (const peer of this.#peers.values()) {
      if (peer.inFlight.size === 0 || now - peer.since < timeoutMs) continue;
      late.push(peer.id);
      peer.failures += 1;
      peer.notBefore = now + backoffMs(peer.failures, 250, 30_000) * (0.5 + this.#options.random() / 2);
      const at = [...peer.inFlight.keys()];
      this.#options.cancel(peer.id, at);
      for (const unit of peer.inFlight.values()) {
        unit.sources.delete(peer);
        this.#release(unit);
      }
      peer.inFlight.clear();
      this.#expectLate(peer, at);
    }
    return late;
  }

  #arrived(peer: Peer): void {
    const now = this.#options.now();
    peer.since = now;
    peer.failures = 0;
    peer.arrivals += 1;
    if (now - peer.arrivalsSince < DEPTH_MS) {
      peer.queueDepth = Math.min(MAX_DEPTH, Math.max(peer.queueDepth, peer.arrivals));
      return;
    }
    peer.queueDepth = Math.min(
      MAX_DEPTH,
      Math.max(MIN_DEPTH, Math.round((peer.arrivals * DEPTH_MS) / (now - peer.arrivalsSince))),
    );
    peer.arrivals = 0;
    peer.arrivalsSince = now;
  }

  /** A chunk arrived: cancel the requests to other peers. */
  #accept(unit: Missing): void {
    unit.isWriting = true;
    this.#take(unit);
    for (const other of unit.sources) {
      other.inFlight.delete(unit.index);
      this.#expectLate(other, [unit.index]);
      this.#options.cancel(other.id, [unit.index]);
    }
    unit.sources.clear();
  }

  #expectLate(peer: Peer, at: readonly number[]): void {
    for (const index of at) peer.late.add(index);
    dropOldest(peer.late, MAX_LATE);
  }

  #pick(peer: Peer): Missing | undefined {
    const unit = this.#free.length > 0 ? this.#rarest(peer) : this.#endgame(peer);
    if (unit !== undefined) this.#take(unit);
    return unit;
  }

  /** Rarest first, after a few random chunks. An ordered download weighs rarity against urgency. */
  #rarest(peer: Peer): Missing | undefined {
    const { available, random, isOrdered } = this.#options;
    const free = this.#free;
    const start = isOrdered ? 0 : Math.floor(random() * free.length);
    const isRandom = !isOrdered && this.#stored < RANDOM_CHUNKS;
    const rankPerPlace = isOrdered ? 1 / (PLACES_PER_PEER * this.#peers.size) : 0;
    let best: Missing | undefined;
    let bestRank = Number.POSITIVE_INFINITY;
    let seen = 0;
    for (let step = 0; step < free.length && seen < SAMPLE; step++) {
      const unit = free[(start + step) % free.length] as Missing;
      if (!this.#mayAsk(peer, unit)) continue;
      if (isRandom) return unit;
      seen += 1;
      const rank = available(unit.index) + rankPerPlace * unit.place + random();
      if (rank < bestRank) [best, bestRank] = [unit, rank];
    }
    return best;
  }

  /** Endgame mode: every missing chunk is requested already, so ask a second peer for one. */
  #endgame(peer: Peer): Missing | undefined {
    let best: Missing | undefined;
    let bestRank = Number.POSITIVE_INFINITY;
    for (const unit of this.#missing.values()) {
      if (unit.isWriting || unit.sources.size >= ENDGAME_SOURCES || unit.sources.has(peer)) continue;
      if (!this.#mayAsk(peer, unit)) continue;
      const rank = this.#options.random();
      if (rank < bestRank) [best, bestRank] = [unit, rank];
    }
    return best;
  }

  #mayAsk(peer: Peer, unit: Missing): boolean {
    return !peer.lacks.has(unit.index) && this.#options.has(peer.id, unit.index);
  }

  #take(unit: Missing): void {
    const at = this.#free.indexOf(unit);
    if (at < 0) return;
    if (this.#options.isOrdered) {
      this.#free.splice(at, 1);
      return;
    }
    const last = this.#free.pop() as Missing;
    if (last !== unit) this.#free[at] = last;
  }

  #release(unit: Missing): void {
    if (unit.isWriting || unit.sources.size > 0 || this.#missing.get(unit.index) !== unit) return;
    if (this.#free.includes(unit)) return;
    if (this.#options.isOrdered) this.#free.unshift(unit);
    else this.#free.push(unit);
  }

  #peer(id: string): Peer {
    const known = this.#peers.get(id);
    if (known !== undefined) return known;
    const now = this.#options.now();
    const peer: Peer = {
      id,
      inFlight: new Map(),
      late: new Set(),
      lacks: new Set(),
      since: now,
      notBefore: 0,
      failures: 0,
      arrivals: 0,
      arrivalsSince: now,
      queueDepth: MIN_DEPTH,
    };
    this.#peers.set(id, peer);
    return peer;
  }
}
