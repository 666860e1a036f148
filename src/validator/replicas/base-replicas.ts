import type { CID } from 'multiformats/cid';
import {
  type ChunkFetcher,
  type ChunkStore,
  chunkLength,
  FetchStalledError,
  type Holdings,
  parseBlockCid,
} from '../../chunks/index.ts';
import { encodeBase, type KnownBase, layoutOfManifest } from '../../downloads/index.ts';
import type { Charter } from '../../membership/index.ts';
import type { Neighbours } from '../neighbours.ts';
import type { Bases, SharedBase } from '../pretrained/bases.ts';
import type { Problems } from '../problems.ts';
import { assignedChunks, notYetElsewhere, type PlacedVersion } from './placement.ts';

export interface BaseReplicasOptions {
  readonly self: string;
  readonly bases: () => Pick<Bases, 'list' | 'reportsOf' | 'isSettled'>;
  readonly store: ChunkStore;
  readonly holdings: Holdings;
  readonly fetcher: Pick<ChunkFetcher, 'fetch' | 'manifest'>;
  readonly neighbours: Neighbours;
  readonly charter: () => Charter | undefined;
  /** All other validators, and the connected ones. */
  readonly others: () => readonly string[];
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
 * Holds the chunks of base versions that the charter places here, and tells Replicas which others must stay. Missing chunks are cut from
 * the folder; they are fetched only if there is none. Fetches have no time limit, since a base is not replaced by a newer one.
 */
export class BaseReplicas {
  readonly #options: BaseReplicasOptions;
  readonly #kept = new WeakMap<SharedBase['stored'], Kept>();

  constructor(options: BaseReplicasOptions) {
    this.#options = options;
  }

  /** Blocks that must not be deleted; undefined while that is not known. */
  inUse(): readonly string[] | undefined {
    const bases = this.#options.bases();
    const blocks: (readonly string[])[] = [];
    for (const { stored } of bases.list()) {
      const kept = this.#kept.get(stored);
      // The folder has just been opened or completed.
      if (kept === undefined && (stored.saved !== undefined || (stored.download ?? stored.problem) === undefined))
        return undefined;
      blocks.push([...stored.protectedBlocks], kept?.blocks ?? []);
    }
    return bases.isSettled ? blocks.flat() : undefined;
  }

  /** How many chunks of bases are placed here, and how many of those are held. */
  standing(): { readonly assigned: number; readonly held: number } {
    const { bases, holdings } = this.#options;
    const isHeld = bases()
      .list()
      .flatMap(({ stored }) => {
        const kept = this.#kept.get(stored);
        const map = kept && holdings.get(kept.base.cid)?.map;
        return [...(kept?.assigned ?? [])].map((index) => map?.has(index) === true);
      });
    return { assigned: isHeld.length, held: isHeld.filter(Boolean).length };
  }

  /** A chunk of a base from its folder, whether or not it is placed here. */
  async block(cid: CID): Promise<Uint8Array | undefined> {
    for (const { stored } of this.#options.bases().list()) {
      const index = stored.verified?.manifest.chunks.findIndex((chunk) => chunk.equals(cid)) ?? -1;
      if (index >= 0) return stored.chunk(index);
    }
    return undefined;
  }

  async sync(signal: AbortSignal): Promise<void> {
    const { bases, problems } = this.#options;
    await problems.writing('bases', async () => {
      const all = bases().list();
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
    const { assigned, wanted, kept } = this.#plan(shared, base);
    const blocks = [cid, ...manifest.chunks.filter((_, index) => kept.has(index))].map(String);
    this.#kept.set(stored, { base, assigned, blocks });
    if (stored.saved !== undefined && !store.has(cid))
      await store.putVerified(cid, encodeBase(layout, manifest.chunks));
    holdings.follow(cid, manifest);
    const missing = new Map<number, CID>();
    for (const index of wanted) {
      const chunk = manifest.chunks[index];
      if (chunk !== undefined && !(await store.check(chunk))) missing.set(index, chunk);
    }
    if (missing.size === 0) return;
    if (stored.verified === undefined) {
      // Without a problem, the folder is being filled, which brings all chunks.
      if (stored.problem !== undefined) await fetcher.fetch(cid, { chunks: [...assigned], sources, signal });
      return;
    }
    await store.checkSpace([...missing.keys()].reduce((sum, index) => sum + chunkLength(manifest, index), 0));
    const memory = new Uint8Array(manifest.chunkBytes);
    for (const [index, chunk] of missing) {
      signal.throwIfAborted();
      const bytes = await stored.chunk(index, memory);
      if (bytes !== undefined) await store.putVerified(chunk, bytes, { durable: false, cache: false });
    }
    await store.flush();
  }

  /** The base that the charter names. Its manifest is fetched only if the folder cannot be filled, which would bring it. */
  async #named({ pin, stored, models }: SharedBase, signal: AbortSignal): Promise<KnownBase | undefined> {
    const { store, fetcher, peers: sources } = this.#options;
    const cid = parseBlockCid(models.find(({ base }) => base !== undefined)?.base?.cid ?? '');
    if (cid === undefined || (stored.problem === undefined && !(await store.check(cid)))) return undefined;
    const manifest = await fetcher.manifest(cid, { sources, signal });
    const layout = layoutOfManifest(manifest, pin);
    return layout && { cid, manifest, layout };
  }

  /** The chunks that are placed here, those that should be here, and those that stay if they are. */
  #plan({ stored, models }: SharedBase, { cid, manifest, layout }: KnownBase) {
    const { self, bases, charter, neighbours, others } = this.#options;
    const all = [...manifest.chunks.keys()];
    const version: PlacedVersion = {
      model: models.map(({ uid }) => uid),
      cid: cid.toString(),
      chunks: all.length,
      isCertified: true,
      layerStarts: layout.layerStarts,
    };
    const held = (peer: string) => neighbours.map(peer, version.cid, all.length);
    const lacking = others()
      .flatMap((peer) => bases().reportsOf(peer, models) ?? [])
      .filter(({ pretrained }) => pretrained?.base === undefined);
    // A validator without the files needs all chunks, also those whose holders are gone.
    const maps = others().flatMap((peer) => held(peer) ?? []);
    const lost = lacking.length === 0 ? [] : all.filter((index) => !maps.some((map) => map.has(index)));
    const assigned = assignedChunks(charter(), version, self);
    const wanted = new Set([...assigned, ...(stored.verified === undefined ? [] : lost)]);
    const isAllNeeded =
      stored.verified === undefined
        ? stored.problem === undefined
        : lacking.some(({ problem }) => problem === undefined);
    const kept = new Set(isAllNeeded ? all : [...wanted, ...notYetElsewhere(charter(), version, self, held)]);
    return { assigned, wanted, kept };
  }
}
