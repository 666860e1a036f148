import type { CID } from 'multiformats/cid';
import type { Logger } from 'pino';
import { inBlocks } from '../../lib/disk/index.ts';
import { type ChunkFetcher, chunkLength, type Holding, type Holdings } from '../../network/chunks/index.ts';
import type { Charter } from '../../network/membership/index.ts';
import type { Neighbours } from '../neighbours.ts';
import { type HistoryShare, versionsToGiveUp } from '../volume/history-room.ts';
import { assignedChunks, notYetElsewhere } from './placement.ts';
import type { EarlierVersion, StoredVersions } from './stored-versions.ts';

/** The pause after a version could not be fetched, or was looked for. */
export const RETRY_MS = 10_000;

export interface HistoryReplicasOptions {
  readonly self: string;
  readonly stored: Pick<StoredVersions, 'history' | 'isLost' | 'manifest' | 'lookFor' | 'markFound'>;
  readonly holdings: Pick<Holdings, 'get' | 'list' | 'follow'>;
  readonly fetcher: Pick<ChunkFetcher, 'fetch'>;
  readonly neighbours: Pick<Neighbours, 'held' | 'map'>;
  readonly charter: () => Charter | undefined;
  /** Connected validators and servers. */
  readonly peers: () => readonly string[];
  /** False while the validators are scaled to zero. Their volumes may have any version then. */
  readonly hasValidators: () => boolean;
  /** Whether chunks stay here although they are placed elsewhere, as on a server. */
  readonly holdsAll: (uid: string) => boolean;
  /** Is told how many bytes the history takes. Returns how many it may take, and how many of those should stay free. */
  readonly room: (heldBytes: number) => { readonly bytes: number; readonly headroom: number };
  readonly onGivenUp: (version: EarlierVersion) => void;
  readonly onLost: (version: EarlierVersion) => Promise<void>;
  /** Monotonic milliseconds. */
  readonly monotonic: () => number;
  readonly log: Logger;
}

/**
 * Replicates the versions that are kept only as history. A validator fetches the chunks that the charter places on it. A server fetches none,
 * but keeps those that it has served, so it can roll back while the validators are scaled to zero.
 *
 * Guarantees
 * - Nothing waits for these fetches, so a version that nobody has delays no other.
 * - A version that has no room is given up here, even if no other validator has it.
 * - All validators are asked for a chunk that none of them reports. That finds a loss where reports cannot, as in a joint network.
 */
export class HistoryReplicas {
  readonly #options: HistoryReplicasOptions;
  /** By CID, as are the next two. */
  readonly #running = new Map<string, { readonly abort: AbortController; readonly done: Promise<void> }>();
  readonly #retryAt = new Map<string, number>();
  #givenUp: ReadonlySet<string> = new Set();
  /** Those that were not lost at the last look. A lost one can leave the history before the next look. */
  #alive: readonly EarlierVersion[] = [];

  constructor(options: HistoryReplicasOptions) {
    this.#options = options;
  }

  /** The versions that are kept only as history. One that gets another role is no longer given up from that moment. */
  list(): readonly (EarlierVersion & { readonly isGivenUp: boolean })[] {
    return this.#options.stored.history().map((one) => ({ ...one, isGivenUp: this.#givenUp.has(one.cid.toString()) }));
  }

  /** Whether nobody reports a part of an earlier version that was given up here, or whose validators are scaled to zero. */
  isOutOfReach(version: string): boolean {
    const { hasValidators, holdings } = this.#options;
    const earlier = this.list().find(({ cid }) => cid.toString() === version);
    if (earlier === undefined || (hasValidators() && !earlier.isGivenUp)) return false;
    const holding = holdings.get(earlier.cid);
    return holding !== undefined && this.#unreportedChunk(holding) !== undefined;
  }

  /** Decides which versions have room. @returns whether one more was given up, whose chunks can now be deleted */
  review(): boolean {
    const { room, onGivenUp } = this.#options;
    const versions = this.list();
    const { shares, heldBytes } = this.#measure(versions);
    const { bytes, headroom } = room(heldBytes);
    this.#givenUp = versionsToGiveUp(shares, bytes, headroom);
    const newly = versions.filter(({ cid, isGivenUp }) => !isGivenUp && this.#givenUp.has(cid.toString()));
    for (const version of newly) {
      this.#running.get(version.cid.toString())?.abort.abort();
      onGivenUp(version);
    }
    return newly.length > 0;
  }

  /** Begins to fetch what is missing. The promise settles when those fetches have ended, and never rejects. */
  async sync(): Promise<void> {
    const versions = new Map(this.list().map((version) => [version.cid.toString(), version]));
    for (const [name, { abort }] of this.#running) if (!versions.has(name)) abort.abort();
    for (const [name, at] of this.#retryAt) if (at <= this.#options.monotonic()) this.#retryAt.delete(name);
    const due = [...versions].filter(([name]) => !this.#running.has(name) && !this.#retryAt.has(name));
    await Promise.all([
      this.#noticeLosses([...versions.values()]),
      ...due.map(([name, version]) => this.#start(name, version)),
    ]);
  }

  async stop(): Promise<void> {
    const running = [...this.#running.values()];
    for (const { abort } of running) abort.abort();
    await Promise.all(running.map(({ done }) => done));
  }

  /** A loss can also be found by a request for the version, or from the reports alone. */
  async #noticeLosses(versions: readonly EarlierVersion[]): Promise<void> {
    const { stored, onLost, log } = this.#options;
    const lost = this.#alive.filter(({ cid }) => stored.isLost(cid));
    this.#alive = versions.filter(({ cid }) => !stored.isLost(cid));
    for (const version of lost) {
      await onLost(version).catch((error: unknown) =>
        log.warn({ err: error, version: version.cid.toString() }, 'could not forget a lost version'),
      );
    }
  }

  #start(name: string, version: EarlierVersion): Promise<void> {
    const { log } = this.#options;
    const abort = new AbortController();
    const done = this.#replicate(version, abort.signal)
      .catch((error: unknown) => {
        if (abort.signal.aborted) return;
        this.#pause(version.cid);
        log.debug({ err: error, version: name }, 'could not fetch an earlier version; trying again');
      })
      .finally(() => this.#running.delete(name));
    this.#running.set(name, { abort, done });
    return done;
  }

  async #replicate({ cid, model }: EarlierVersion, signal: AbortSignal): Promise<void> {
    const { stored, holdings, fetcher, peers: sources, hasValidators } = this.#options;
    if (stored.isLost(cid)) {
      if (!this.#isReportedWhole(cid)) return;
      stored.markFound(cid);
    }
    if (holdings.get(cid) === undefined) {
      if (!hasValidators() && !this.#isReportedWhole(cid)) return;
      holdings.follow(cid, await stored.manifest(cid, signal));
      return; // the next review decides whether it has room
    }
    const holding = holdings.get(cid);
    if (holding?.manifest.model !== model) return;
    const offered = this.#offered(cid, holding.map.length);
    const wanted = this.#givenUp.has(cid.toString()) ? [] : [...this.#assigned(holding)];
    const chunks = wanted.filter((index) => !holding.map.has(index) && offered(index));
    if (chunks.length > 0) await fetcher.fetch(cid, { chunks, sources, signal });
    const unreported = hasValidators() ? this.#unreportedChunk(holding) : undefined;
    if (unreported === undefined) return;
    await stored.lookFor(cid, unreported, signal);
    this.#pause(cid);
  }

  #pause(cid: CID): void {
    this.#retryAt.set(cid.toString(), this.#options.monotonic() + RETRY_MS);
  }

  /** A chunk that several versions have counts once, and not at all if one of them is more than history. */
  #measure(versions: ReturnType<HistoryReplicas['list']>): {
    readonly shares: readonly HistoryShare[];
    readonly heldBytes: number;
  } {
    const { holdings, stored } = this.#options;
    const others = (versions.length === 0 ? [] : holdings.list()).filter(
      ({ cid, manifest }) =>
        versions.some(({ model }) => model === manifest.model) && !versions.some((one) => one.cid.equals(cid)),
    );
    const counted = new Set(others.flatMap(({ manifest }) => manifest.chunks.map(String)));
    let heldBytes = 0;
    const shares = versions.flatMap(({ cid, model, isGivenUp }): readonly HistoryShare[] => {
      const holding = stored.isLost(cid) ? undefined : holdings.get(cid);
      if (holding === undefined) return [];
      const { manifest, map } = holding;
      const staying = this.#staying(holding);
      let bytes = 0;
      for (const [index, chunk] of manifest.chunks.entries()) {
        if (counted.has(chunk.toString()) || !(map.has(index) || staying.has(index))) continue;
        counted.add(chunk.toString());
        const size = inBlocks(chunkLength(manifest, index));
        if (map.has(index)) heldBytes += size;
        if (staying.has(index)) bytes += size;
      }
      return [{ cid: cid.toString(), model, bytes, isGivenUp }];
    });
    return { shares, heldBytes };
  }

  /** The chunks that are here in the end, unless the version is given up. */
  #staying(holding: Holding): ReadonlySet<number> {
    const { charter, self, neighbours, holdsAll } = this.#options;
    const placed = placedOf(holding);
    const mapOf = (peer: string) => neighbours.map(peer, placed.cid, placed.chunks);
    const kept = holdsAll(placed.model) ? holding.map.indexes() : notYetElsewhere(charter(), placed, self, mapOf);
    return new Set([...this.#assigned(holding), ...[...kept].filter((index) => holding.map.has(index))]);
  }

  #assigned(holding: Holding): ReadonlySet<number> {
    return assignedChunks(this.#options.charter(), placedOf(holding), this.#options.self);
  }

  /** Tells whether a connected peer reports a chunk. */
  #offered(cid: CID, chunks: number): (index: number) => boolean {
    const { peers, neighbours } = this.#options;
    const maps = peers().flatMap((peer) => neighbours.map(peer, cid.toString(), chunks) ?? []);
    return (index) => maps.some((map) => map.has(index));
  }

  /** The first chunk that is neither here nor in the report of a peer. */
  #unreportedChunk({ cid, manifest, map }: Holding): number | undefined {
    const offered = this.#offered(cid, map.length);
    return [...manifest.chunks.keys()].find((index) => !map.has(index) && !offered(index));
  }

  /** Whether peers report every chunk of a version whose manifest may not be here. */
  #isReportedWhole(cid: CID): boolean {
    const { peers, neighbours } = this.#options;
    const sizes = new Set(peers().flatMap((peer) => neighbours.held(peer, cid.toString())?.chunks ?? []));
    return [...sizes].some((chunks) => [...Array(chunks).keys()].every(this.#offered(cid, chunks)));
  }
}

const placedOf = ({ cid, manifest }: Holding) => ({
  model: manifest.model,
  cid: cid.toString(),
  chunks: manifest.chunks.length,
  isCertified: true,
});
