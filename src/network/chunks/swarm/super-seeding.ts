import type { BufferMap } from '../buffer-map.ts';

/** Chunks that one peer is offered at a time before other peers hold them. */
const MAX_PENDING = 4;

interface Offers {
  /** All chunks that the peer was ever offered. */
  readonly chunks: Set<number>;
  /** Offered to the peer, and no other peer holds them yet. */
  readonly pending: Set<number>;
}

/**
 * Super-seeding (BitTorrent BEP 16): the only peer that holds a whole version offers each chunk to one peer first, a few chunks at a
 * time. A peer is offered the next chunk when another peer holds one that it was offered, so peers that pass chunks on get more.
 * This way every chunk leaves the seed once before any chunk leaves it twice. After that the rarest chunks are offered again.
 */
export class SuperSeeding {
  readonly #random: () => number;
  /** How often each chunk was offered. */
  readonly #times: Uint16Array;
  readonly #peers = new Map<string, Offers>();

  /** @param random uniform in [0, 1) */
  constructor(chunks: number, random: () => number) {
    this.#times = new Uint16Array(chunks);
    this.#random = random;
  }

  /** All chunks that a peer was offered. */
  offered(peer: string): ReadonlySet<number> {
    return this.#of(peer).chunks;
  }

  /** A peer is gone. Chunks that only it was offered count as not offered. */
  forget(peer: string): void {
    for (const chunk of this.#peers.get(peer)?.pending ?? [])
      this.#times[chunk] = Math.max(0, (this.#times[chunk] ?? 1) - 1);
    this.#peers.delete(peer);
  }

  /** A peer holds a chunk now. Returns the other peers that were offered it: they can be offered more. */
  holds(peer: string, chunk: number): readonly string[] {
    const ready: string[] = [];
    for (const [other, { pending }] of this.#peers) if (other !== peer && pending.delete(chunk)) ready.push(other);
    return ready;
  }

  /**
   * Chunks to offer to a peer now.
   * @param theirs chunks that the peer holds
   * @param available how many peers hold a chunk
   * @param atLeast offer this many even when the peer has {@link MAX_PENDING} pending, because our uplink is idle
   */
  next(peer: string, theirs: BufferMap, available: (chunk: number) => number, atLeast = 0): readonly number[] {
    const { chunks, pending } = this.#of(peer);
    const next: number[] = [];
    while (pending.size < MAX_PENDING || next.length < atLeast) {
      const chunk = this.#choose(chunks, theirs, available);
      if (chunk === undefined) break;
      this.#times[chunk] = (this.#times[chunk] ?? 0) + 1;
      chunks.add(chunk);
      pending.add(chunk);
      next.push(chunk);
    }
    return next;
  }

  /** Every chunk that a peer lacks and was not offered. These do not count as offered when chunks for other peers are chosen. */
  rest(peer: string, theirs: BufferMap): readonly number[] {
    const { chunks } = this.#of(peer);
    const rest: number[] = [];
    for (let chunk = 0; chunk < this.#times.length; chunk++)
      if (!chunks.has(chunk) && !theirs.has(chunk)) rest.push(chunk);
    for (const chunk of rest) chunks.add(chunk);
    return rest;
  }

  /** A chunk that the fewest peers hold; of those, one that was offered least; then a random one. */
  #choose(offered: ReadonlySet<number>, theirs: BufferMap, available: (chunk: number) => number): number | undefined {
    let best: number | undefined;
    let bestRank = Number.POSITIVE_INFINITY;
    for (let chunk = 0; chunk < this.#times.length; chunk++) {
      if (offered.has(chunk) || theirs.has(chunk)) continue;
      const rank = available(chunk) * 64 + Math.min(this.#times[chunk] ?? 0, 63) + this.#random();
      if (rank >= bestRank) continue;
      best = chunk;
      bestRank = rank;
    }
    return best;
  }

  #of(peer: string): Offers {
    const known = this.#peers.get(peer);
    if (known !== undefined) return known;
    const offers = { chunks: new Set<number>(), pending: new Set<number>() };
    this.#peers.set(peer, offers);
    return offers;
  }
}
