import type { CID } from 'multiformats/cid';
import type { Clock } from '../../../lib/base/index.ts';
import { MalformedError } from '../../../lib/codec/index.ts';
import { BufferMap } from '../buffer-map.ts';
import type { Holding } from '../holdings.ts';
import type { Manifest } from '../manifest.ts';
import type { Link, Links, PeerVersion } from './links.ts';
import { inMessages } from './messages.ts';
import type { Outbox } from './outbox.ts';
import { SuperSeeding } from './super-seeding.ts';

/** Latest time to announce a chunk, for one that few peers hold and for others. It goes with an earlier frame if there is one. */
const RARE_MS = 200;
const COMMON_MS = 600;
/** Up to this many other peers that hold a chunk are few. */
const FEW = 2;
/** When only one peer has lacked chunks for this many ticks, it is offered all of them. */
const LONE_TICKS = 4;

/** A version that we follow: its chunks are fetched from peers and served to them. */
export interface FollowedVersion {
  readonly cid: CID;
  /** The CID as text. */
  readonly key: string;
  /** Our number for the version, in messages. */
  readonly n: number;
  readonly manifest: Manifest;
  /** Chunks that we hold, kept in step with the store. */
  readonly map: BufferMap;
  /** How many peers hold each chunk. */
  readonly available: Uint16Array;
}

interface Followed extends FollowedVersion {
  /** Set while we are the only peer that holds every chunk. */
  seeding: SuperSeeding | undefined;
  /** For how many ticks only one peer has lacked chunks. */
  loneTicks: number;
}

export interface VersionsOptions {
  readonly links: Links;
  readonly outbox: Outbox;
  readonly clock: Clock;
  /** Uniform in [0, 1). */
  readonly random: () => number;
}

/** The versions that we follow, and what peers are told about them: which chunks we hold, all at once or by {@link SuperSeeding}. */
export class Versions {
  readonly #options: VersionsOptions;
  readonly #byKey = new Map<string, Followed>();
  readonly #byNumber = new Map<number, Followed>();
  #lastNumber = 0;

  constructor(options: VersionsOptions) {
    this.#options = options;
  }

  get(key: string): FollowedVersion | undefined {
    return this.#byKey.get(key);
  }

  /** @param n our number for the version */
  byNumber(n: number): FollowedVersion | undefined {
    return this.#byNumber.get(n);
  }

  /** Follow a version, and tell the peers that follow it too. Their maps have as many chunks as ours. */
  follow({ cid, manifest, map }: Holding): void {
    const key = cid.toString();
    this.#lastNumber += 1;
    const version: Followed = {
      cid,
      key,
      n: this.#lastNumber,
      manifest,
      map: map.clone(),
      available: new Uint16Array(map.length),
      seeding: undefined,
      loneTicks: 0,
    };
    this.#byKey.set(key, version);
    this.#byNumber.set(version.n, version);
    for (const [, theirs] of this.#options.links.following(key)) count(version, theirs.map.indexes(), 1);
    this.seedIfAlone(key);
    for (const [link] of this.#options.links.following(key)) this.open(link, key);
  }

  unfollow(key: string): void {
    const version = this.#byKey.get(key);
    if (version === undefined) return;
    this.#byKey.delete(key);
    this.#byNumber.delete(version.n);
    for (const { peer, opened } of this.#options.links.all())
      if (opened.delete(key)) this.#options.outbox.enqueue(peer, { k: 'shut', n: version.n });
  }

  /** A chunk came into the store or left it. */
  setHeld(key: string, index: number, isHeld: boolean): void {
    const version = this.#byKey.get(key);
    if (version === undefined) return;
    if (isHeld) {
      if (version.map.set(index)) this.#announce(version, index);
      return;
    }
    if (!version.map.clear(index)) return;
    this.#stopSeeding(version);
    for (const { peer, opened } of this.#options.links.all())
      if (opened.has(key)) this.#options.outbox.enqueue(peer, { k: 'lost', n: version.n, at: [index] });
  }

  /** Tell a peer that we follow a version, and which chunks we hold. Does nothing when it was told before. */
  open(link: Link, key: string): void {
    const version = this.#byKey.get(key);
    if (version === undefined || link.opened.has(key)) return;
    link.opened.add(key);
    const theirs = link.versionOf(key);
    const map =
      version.seeding === undefined
        ? version.map
        : BufferMap.of(version.map.length, [
            ...version.seeding.offered(link.peer),
            ...(theirs === undefined ? [] : nextOffers(version, link, theirs)),
          ]);
    const { cid, n } = version;
    this.#options.outbox.enqueue(link.peer, { k: 'open', n, version: cid, length: map.length, bits: map.bits() });
  }

  /** A peer follows a version, too. */
  peerOpened(link: Link, theirs: PeerVersion): void {
    const version = this.#byKey.get(theirs.key);
    if (version === undefined) return;
    if (!link.opened.has(theirs.key)) this.open(link, theirs.key);
    else if (version.seeding !== undefined) this.#sendHave(link, version, nextOffers(version, link, theirs));
    // Chunks that came since we opened the version were not announced to a peer that did not follow it yet.
    else this.#sendHave(link, version, [...version.map.difference(theirs.map).indexes()]);
  }

  /**
   * A peer got or lost chunks.
   * @throws MalformedError when the version has no such chunk
   */
  peerChanged(link: Link, theirs: PeerVersion, isHeld: boolean, at: readonly number[]): void {
    for (const index of at)
      if (index >= theirs.map.length)
        throw new MalformedError('a map change', `chunk ${index} does not exist: the version has ${theirs.map.length}`);
    const changed = at.filter((index) => (isHeld ? theirs.map.set(index) : theirs.map.clear(index)));
    const version = this.#byKey.get(theirs.key);
    if (version === undefined) return;
    count(version, changed, isHeld ? 1 : -1);
    const { seeding } = version;
    if (seeding === undefined) {
      // A peer that held a chunk may not have been told that we hold it too (see #announce).
      if (!isHeld && link.opened.has(version.key)) {
        const ours = at.filter((index) => version.map.has(index));
        this.#sendHave(link, version, ours);
      }
      return;
    }
    const ready = new Set(isHeld ? changed.flatMap((index) => seeding.holds(link.peer, index)) : []);
    // Two peers hold every chunk now, so none needs to hold back.
    if (theirs.map.complete) this.#stopSeeding(version);
    for (const peer of ready) {
      const other = this.#options.links.get(peer);
      const map = other?.versionOf(version.key);
      if (other !== undefined && map !== undefined) this.#sendHave(other, version, nextOffers(version, other, map));
    }
  }

  /** A peer no longer follows a version, or is gone. */
  peerLeft({ peer }: Link, theirs: PeerVersion): void {
    const version = this.#byKey.get(theirs.key);
    if (version === undefined) return;
    count(version, theirs.map.indexes(), -1);
    version.seeding?.forget(peer);
  }

  /** Begin super-seeding when we hold every chunk of a version and no peer that we know does. */
  seedIfAlone(key: string): void {
    const version = this.#byKey.get(key);
    if (version === undefined || version.seeding !== undefined) return;
    if (!version.map.complete || version.map.length === 0) return;
    for (const [, theirs] of this.#options.links.following(key)) if (theirs.map.complete) return;
    // A peer that was told of every chunk cannot be made to forget it.
    for (const link of this.#options.links.all()) if (link.opened.has(key)) return;
    version.seeding = new SuperSeeding(version.map.length, this.#options.random);
  }

  /**
   * Call it regularly. While super-seeding, offers one more chunk to each peer when our uplink is idle, and every chunk to a peer
   * that has been the only one for a while, since it has nobody to pass chunks on to.
   * @returns whether any peer still lacks chunks of a version that is super-seeded
   */
  seedMore(isUplinkIdle: boolean): boolean {
    let isAnyLacking = false;
    for (const version of this.#byKey.values()) {
      const { key, seeding } = version;
      if (seeding === undefined) continue;
      const lacking = [...this.#options.links.following(key)].filter(
        ([{ opened }, { map }]) => !map.complete && opened.has(key),
      );
      version.loneTicks = lacking.length === 1 ? version.loneTicks + 1 : 0;
      for (const [link, theirs] of lacking) {
        if (version.loneTicks >= LONE_TICKS) this.#sendHave(link, version, seeding.rest(link.peer, theirs.map));
        else if (isUplinkIdle) this.#sendHave(link, version, nextOffers(version, link, theirs, 1));
      }
      if (lacking.length > 0) isAnyLacking = true;
    }
    return isAnyLacking;
  }

  #stopSeeding(version: Followed): void {
    if (version.seeding === undefined) return;
    version.seeding = undefined;
    for (const link of this.#options.links.all()) if (link.opened.delete(version.key)) this.open(link, version.key);
  }

  /**
   * Tell peers that we hold a chunk now: those that lack it, and those that may be super-seeding, which need to know where their
   * chunks went. A super-seeding peer holds every chunk, but may say that it holds only some.
   */
  #announce(version: Followed, index: number): void {
    const available = version.available[index] ?? 0;
    const at = this.#options.clock.monotonic() + (available <= FEW ? RARE_MS : COMMON_MS);
    for (const [{ peer, opened }, { map }] of this.#options.links.following(version.key)) {
      if (!opened.has(version.key)) continue;
      if (map.has(index) && !map.complete && available > FEW) continue;
      this.#options.outbox.announce(peer, version.n, index, at);
    }
  }

  #sendHave(link: Link, { n }: Followed, indexes: readonly number[]): void {
    for (const at of inMessages(indexes)) this.#options.outbox.enqueue(link.peer, { k: 'have', n, at });
  }
}

function nextOffers({ seeding, available }: Followed, link: Link, theirs: PeerVersion, atLeast = 0): readonly number[] {
  return seeding?.next(link.peer, theirs.map, (index) => available[index] ?? 0, atLeast) ?? [];
}

/** Counts one peer more or less for each chunk. */
function count({ available }: Followed, indexes: Iterable<number>, by: 1 | -1): void {
  for (const index of indexes) available[index] = Math.max(0, (available[index] ?? 0) + by);
}
