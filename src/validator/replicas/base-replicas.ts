import type { CID } from 'multiformats/cid';
import { encodeBase, type KnownBase, layoutOfManifest } from '../../ml/downloads/index.ts';
import {
  type ChunkFetcher,
  type ChunkStore,
  FetchStalledError,
  fetchFromAny,
  type Holdings,
  parseBlockCid,
} from '../../network/chunks/index.ts';
import type { Charter } from '../../network/membership/index.ts';
import type { Neighbours } from '../neighbours.ts';
import type { BasePeers } from '../pretrained/base-peers.ts';
import type { Bases, SharedBase } from '../pretrained/bases.ts';
import type { Problems } from '../problems.ts';
import { assignedChunks, lastCopies, notYetElsewhere, type PlacedVersion } from './placement.ts';

/** How long a client of the gateway waits for a chunk that is elsewhere. */
const RELAY_MS = 10_000;

export interface BaseReplicasOptions {
  readonly self: string;
  readonly bases: Pick<Bases, 'list' | 'isSettled'>;
  readonly store: ChunkStore;
  readonly holdings: Holdings;
  readonly fetcher: Pick<ChunkFetcher, 'fetch' | 'manifest'>;
  readonly neighbours: Neighbours;
  readonly charter: () => Charter | undefined;
  readonly ask: Pick<BasePeers, 'chunks'>;
  /** Connected validators. */
  readonly peers: () => readonly string[];
  readonly problems: Problems;
}

/** What is held of a base version here. */
interface Kept {
  readonly base: KnownBase;
  readonly assigned: ReadonlySet<number>;
  readonly blocks: readonly string[];
}

/**
 * Holds the chunks of base versions that the charter places here, and tells Replicas which others must stay. StoredBase gets those that
 * this validator computes with. Fetches have no time limit, since a base is not replaced by a newer one.
 */
export class BaseReplicas {
  readonly #options: BaseReplicasOptions;
  readonly #kept = new WeakMap<SharedBase['stored'], Kept>();

  constructor(options: BaseReplicasOptions) {
    this.#options = options;
  }

  /** Blocks that must not be deleted; undefined while that is not known. */
  inUse(): readonly string[] | undefined {
    const { bases } = this.#options;
    const blocks: (readonly string[])[] = [];
    for (const { stored } of bases.list()) {
      const kept = this.#kept.get(stored);
      const needed = stored.neededBlocks();
      if (needed === undefined || (stored.saved !== undefined && kept?.base !== stored.saved)) return undefined;
      blocks.push(needed, kept?.blocks ?? []);
    }
    return bases.isSettled ? blocks.flat() : undefined;
  }

  /** How many chunks of bases are placed here, and how many of those are held. */
  standing(): { readonly assigned: number; readonly held: number } {
    const { bases, holdings } = this.#options;
    const isHeld = bases.list().flatMap(({ stored }) => {
      const kept = this.#kept.get(stored);
      const map = kept && holdings.get(kept.base.cid)?.map;
      return [...(kept?.assigned ?? [])].map((index) => map?.has(index) === true);
    });
    return { assigned: isHeld.length, held: isHeld.filter(Boolean).length };
  }

  /** A chunk of a base from a peer that holds it, since a client may reach only this validator. */
  async block(cid: CID): Promise<Uint8Array | undefined> {
    const { bases, neighbours, peers, ask } = this.#options;
    for (const { cid: version, manifest } of bases.list().flatMap(({ stored }) => stored.saved ?? [])) {
      const index = manifest.chunks.findIndex((chunk) => chunk.equals(cid));
      if (index < 0) continue;
      const holders = (): readonly string[] =>
        peers().filter((peer) => neighbours.map(peer, version.toString(), manifest.chunks.length)?.has(index) === true);
      const fetched = await fetchFromAny(ask.chunks, { cid }, { peers: holders, giveUpMs: RELAY_MS });
      if (fetched.kind === 'verified') return fetched.bytes;
    }
    return undefined;
  }

  async sync(signal: AbortSignal): Promise<void> {
    const { bases, problems } = this.#options;
    await problems.writing('bases', async () => {
      const all = bases.list();
      for (const one of await Promise.allSettled(all.map((shared) => this.#sync(shared, signal))))
        if (one.status === 'rejected' && !(one.reason instanceof FetchStalledError)) throw one.reason;
    });
  }

  async #sync(shared: SharedBase, signal: AbortSignal): Promise<void> {
    const { store, holdings, fetcher, peers: sources } = this.#options;
    const { stored } = shared;
    const base = stored.saved ?? this.#kept.get(stored)?.base ?? (await this.#named(shared, signal));
    if (base === undefined) return;
    const { cid, manifest, layout } = base;
    const { assigned, kept } = this.#plan(shared, base);
    const blocks = [cid, ...manifest.chunks.filter((_, index) => kept.has(index))].map(String);
    this.#kept.set(stored, { base, assigned, blocks });
    if (stored.saved !== undefined && !store.has(cid))
      await store.putVerified(cid, encodeBase(layout, manifest.chunks));
    holdings.follow(cid, manifest);
    const missing = [...assigned].filter((index) => !store.has(manifest.chunks[index] ?? cid));
    if (missing.length === 0 || (stored.saved ?? stored.problem) === undefined) return;
    const coming = new Set(stored.saved && stored.neededBlocks());
    const chunks = missing.filter((index) => !coming.has(String(manifest.chunks[index])));
    if (chunks.length > 0) await fetcher.fetch(cid, { chunks, sources, signal });
  }

  /** The base that the charter names. Its manifest is fetched only if the base cannot be stored, which would bring it. */
  async #named({ pin, stored, models }: SharedBase, signal: AbortSignal): Promise<KnownBase | undefined> {
    const { store, fetcher, peers: sources } = this.#options;
    const cid = parseBlockCid(models.find(({ base }) => base !== undefined)?.base?.cid ?? '');
    if (cid === undefined || (stored.problem === undefined && !(await store.check(cid)))) return undefined;
    const manifest = await fetcher.manifest(cid, { sources, signal });
    const layout = layoutOfManifest(manifest, pin);
    return layout && { cid, manifest, layout };
  }

  /** The chunks that are placed here, and those that stay if they are here. */
  #plan({ stored, models }: SharedBase, { cid, manifest, layout }: KnownBase) {
    const { self, charter, neighbours, peers } = this.#options;
    const version: PlacedVersion = {
      model: models.map(({ uid }) => uid),
      cid: cid.toString(),
      chunks: manifest.chunks.length,
      isCertified: true,
      layerStarts: layout.layerStarts,
    };
    const held = (peer: string) => neighbours.map(peer, version.cid, version.chunks);
    const assigned = assignedChunks(charter(), version, self);
    const forOthers = stored.isCramped
      ? lastCopies(charter(), version, self, new Map(peers().map((peer) => [peer, held(peer)])))
      : notYetElsewhere(charter(), version, self, held);
    return { assigned, kept: new Set([...assigned, ...forOthers]) };
  }
}
