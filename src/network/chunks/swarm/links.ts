import { backoffMs, type Clock } from '../../../lib/base/index.ts';
import { MalformedError } from '../../../lib/codec/index.ts';
import type { BufferMap } from '../buffer-map.ts';

/** Maximum number of versions that one peer may follow: eight for each model that a charter can have, since jobs can fill it. */
const MAX_FOLLOWED = 2048;
/** How long a peer that broke the protocol is avoided. */
const AVOID_MS = 5 * 60 * 1000;
/** Backoff before a peer is contacted again after its connection was lost. It doubles with each failure. */
const MIN_BACKOFF_MS = 500;
const MAX_BACKOFF_MS = 15_000;

/** A version that a peer follows, and the chunks that it says it holds. */
export interface PeerVersion {
  /** The peer's number for the version. */
  readonly n: number;
  readonly key: string;
  readonly map: BufferMap;
}

/** One peer: the versions that it follows, and the ones that we have opened to it. */
export class Link {
  readonly peer: string;
  /** Keys of our versions that the peer was told about. */
  readonly opened = new Set<string>();
  /** Chunks that we requested and no longer wait for. The peer may still send them. */
  lateChunks = 0;
  readonly #byNumber = new Map<number, PeerVersion>();
  readonly #byKey = new Map<string, PeerVersion>();

  constructor(peer: string) {
    this.peer = peer;
  }

  /** The version that the peer follows under this number. @throws MalformedError when it has opened none */
  version(n: number): PeerVersion {
    const version = this.#byNumber.get(n);
    if (version === undefined) throw new MalformedError('a swarm message', `version number ${n} was not opened`);
    return version;
  }

  find(n: number): PeerVersion | undefined {
    return this.#byNumber.get(n);
  }

  versionOf(key: string): PeerVersion | undefined {
    return this.#byKey.get(key);
  }

  versions(): readonly PeerVersion[] {
    return [...this.#byNumber.values()];
  }

  /**
   * The peer follows a version. Returns what is known of it, with the map as it was before.
   * @throws MalformedError when this contradicts an earlier `open`, or the peer follows too many versions
   */
  open(n: number, key: string, empty: BufferMap): PeerVersion {
    const known = this.#byNumber.get(n) ?? this.#byKey.get(key);
    if (known !== undefined) {
      if (known.n !== n || known.key !== key || known.map.length !== empty.length)
        throw new MalformedError('an open message', `number ${n} for version ${key} contradicts an earlier one`);
      return known;
    }
    if (this.#byNumber.size >= MAX_FOLLOWED)
      throw new MalformedError('an open message', `the peer follows more than ${MAX_FOLLOWED} versions`);
    const version = { n, key, map: empty };
    this.#byNumber.set(n, version);
    this.#byKey.set(key, version);
    return version;
  }

  /** The peer no longer follows a version. */
  shut({ n, key }: PeerVersion): void {
    this.#byNumber.delete(n);
    this.#byKey.delete(key);
  }
}

/** The peers that we exchange chunks with, and the ones that are not contacted for a while. */
export class Links {
  readonly #clock: Clock;
  readonly #random: () => number;
  readonly #links = new Map<string, Link>();
  /** Peers that broke the protocol, and until when they are avoided. */
  readonly #avoided = new Map<string, number>();
  /** Peers whose connection was lost: when to try again, and how often it failed. */
  readonly #lost = new Map<string, { readonly retryAt: number; readonly failures: number }>();

  /** @param random uniform in [0, 1) */
  constructor(clock: Clock, random: () => number) {
    this.#clock = clock;
    this.#random = random;
  }

  get(peer: string): Link | undefined {
    return this.#links.get(peer);
  }

  all(): Iterable<Link> {
    return this.#links.values();
  }

  /** The link to a peer, made when there is none. */
  to(peer: string): Link {
    const known = this.#links.get(peer);
    if (known !== undefined) return known;
    const link = new Link(peer);
    this.#links.set(peer, link);
    return link;
  }

  /** Peers that follow a version, with what they hold of it. */
  *following(key: string): Generator<readonly [Link, PeerVersion]> {
    for (const link of this.#links.values()) {
      const version = link.versionOf(key);
      if (version !== undefined) yield [link, version];
    }
  }

  /** A frame came from the peer, so it can be reached. */
  heardFrom(peer: string): void {
    this.#lost.delete(peer);
  }

  /** The connection to a peer is closed. Returns its link, which is forgotten. */
  closed(peer: string): Link | undefined {
    const link = this.#links.get(peer);
    if (link === undefined) return undefined;
    const failures = (this.#lost.get(peer)?.failures ?? 0) + 1;
    const pause = backoffMs(failures - 1, MIN_BACKOFF_MS, MAX_BACKOFF_MS) * (0.5 + this.#random() / 2);
    this.#lost.set(peer, { retryAt: this.#clock.monotonic() + pause, failures });
    this.#links.delete(peer);
    return link;
  }

  /** Do not contact a peer, and accept nothing from it, for five minutes. */
  avoid(peer: string): void {
    this.#avoided.set(peer, this.#clock.monotonic() + AVOID_MS);
  }

  isAvoided(peer: string): boolean {
    return (this.#avoided.get(peer) ?? 0) > this.#clock.monotonic();
  }

  /** Whether a peer may be contacted now. */
  mayContact(peer: string): boolean {
    return !this.isAvoided(peer) && (this.#lost.get(peer)?.retryAt ?? 0) <= this.#clock.monotonic();
  }
}
