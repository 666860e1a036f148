import type { CID } from 'multiformats/cid';
import type { Logger } from 'pino';
import { oneAtATime } from '../../lib/base/index.ts';
import {
  type ChunkFetcher,
  type ChunkStore,
  FetchStalledError,
  type Holding,
  type Holdings,
  type KeptVersion,
  parseBlockCid,
  unneededBlocks,
} from '../../network/chunks/index.ts';
import type { Charter } from '../../network/membership/index.ts';
import type { Neighbours } from '../neighbours.ts';
import type { Problems } from '../problems.ts';
import type { BaseReplicas } from './base-replicas.ts';
import { assignedChunks, notYetElsewhere, pinnedVersions } from './placement.ts';
import { sweepPace } from './sweep-pace.ts';

/** Time limit of a fetch. After it there may be a newer version, which matters more. */
const FETCH_TIMEOUT_MS = 20_000;

/** Blocks that are deleted before it is checked again which ones are in use. */
const DELETE_BATCH_SIZE = 64;

/** A version that is kept here. */
export interface CertifiedVersion {
  readonly cid: CID;
  /** uid of the model. */
  readonly model: string;
  readonly age: number;
}

export interface ReplicasOptions {
  readonly self: string;
  readonly store: ChunkStore;
  readonly holdings: Holdings;
  readonly fetcher: Pick<ChunkFetcher, 'fetch' | 'manifest'>;
  readonly neighbours: Neighbours;
  readonly charter: () => Charter | undefined;
  /** Connected validators. */
  readonly peers: () => readonly string[];
  /** Whether whole versions are held here, whatever is placed. A seat does that for its fleet, and a server to answer alone. */
  readonly holdsAll?: (uid: string) => boolean;
  /** Whether a version can be replaced before its manifest was fetched. That happens to those who do not judge it. */
  readonly maySkip?: (uid: string) => boolean;
  /** Certified versions that are kept, newest of a model first. */
  readonly kept: () => readonly CertifiedVersion[];
  /** Older versions that are replicated like the newest: the best one of a model, and the one that its spec pins. */
  readonly selected: () => readonly Pick<CertifiedVersion, 'cid' | 'model'>[];
  /** Those of the selected versions that history-replicas.ts fetches. All chunks of one that is given up are deleted. */
  readonly history?: () => readonly { readonly cid: CID; readonly model: string; readonly isGivenUp: boolean }[];
  /** Blocks in use though no certified version names them; undefined while that is not known. */
  readonly inUse: () => ReadonlySet<string> | undefined;
  /** Holds the base versions of pretrained models. */
  readonly bases?: Pick<BaseReplicas, 'inUse' | 'standing'>;
  readonly problems: Problems;
  readonly log: Logger;
}

/** A version to hold; not certified if it is held only because the charter pins it. */
interface Wanted {
  readonly cid: CID;
  readonly model: string;
  readonly isCertified: boolean;
}

/**
 * Holds the chunks that the charter places on this validator: fetches missing ones of the newest, the best and pinned
 * versions. It deletes a chunk that is placed elsewhere only when all validators that it is placed on report that they hold it.
 */
export class Replicas {
  readonly #options: ReplicasOptions;
  readonly #isSweepDue: () => boolean;
  readonly #inTurn = oneAtATime();

  constructor(options: ReplicasOptions) {
    this.#options = options;
    this.#isSweepDue = sweepPace(options.store);
  }

  /** How many chunks of the newest, the best, pinned and base versions are placed here, and how many of those are held. */
  standing(): { readonly assigned: number; readonly held: number } {
    let { assigned, held } = this.#options.bases?.standing() ?? { assigned: 0, held: 0 };
    for (const version of this.#wanted()) {
      const holding = this.#options.holdings.get(version.cid);
      if (holding === undefined) continue;
      for (const index of this.#assigned(version, holding)) {
        assigned += 1;
        if (holding.map.has(index)) held += 1;
      }
    }
    return { assigned, held };
  }

  /** Fetches missing chunks, then deletes those that may go, also where fetching failed. */
  async sync(signal: AbortSignal): Promise<void> {
    const { problems } = this.#options;
    try {
      await problems.writing('chunks', async () => {
        await this.#followKept();
        const fetches = this.#wanted().map((version) => this.#fetch(version, signal));
        for (const fetch of await Promise.allSettled(fetches)) if (fetch.status === 'rejected') throw fetch.reason;
      });
    } finally {
      if (!signal.aborted && this.#isSweepDue()) await this.drop();
    }
  }

  /** Deletes the chunks that may go. */
  drop(): Promise<void> {
    return this.#inTurn(() => this.#drop());
  }

  /** Versions whose placed chunks are fetched: the newest and the best of each model, and pinned ones. */
  #wanted(): readonly Wanted[] {
    const { kept, selected, charter } = this.#options;
    const certified = kept();
    const newest = certified.filter(({ model }, i) => certified.findIndex((other) => other.model === model) === i);
    const wanted = new Map(
      [...newest, ...selected()].map(({ cid, model }) => [cid.toString(), { cid, model, isCertified: true }]),
    );
    for (const { cid } of this.#history()) wanted.delete(cid.toString());
    for (const { cid: name, model } of pinnedVersions(charter())) {
      const cid = parseBlockCid(name);
      const isCertified = certified.some((version) => version.cid.toString() === name);
      if (cid !== undefined && !wanted.has(name)) wanted.set(name, { cid, model, isCertified });
    }
    for (const { base } of charter()?.models ?? []) if (base !== undefined) wanted.delete(base.cid);
    return [...wanted.values()];
  }

  #history(): ReturnType<NonNullable<ReplicasOptions['history']>> {
    return this.#options.history?.() ?? [];
  }

  /** Chunks of older versions are kept but not fetched: their manifests are read from the disk only. */
  async #followKept(): Promise<void> {
    const { kept, selected, holdings, store, fetcher } = this.#options;
    // In this order, since the manifest of the newest version names the best.
    for (const versions of [kept, selected]) {
      for (const { cid } of versions()) {
        if (holdings.get(cid) === undefined && (await store.check(cid)))
          holdings.follow(cid, await fetcher.manifest(cid, { sources: () => [] }));
      }
    }
  }

  async #fetch(version: Wanted, signal: AbortSignal): Promise<void> {
    const { fetcher, holdings, peers: sources, log } = this.#options;
    const { cid } = version;
    const name = cid.toString();
    const deadline = AbortSignal.any([signal, AbortSignal.timeout(FETCH_TIMEOUT_MS)]);
    try {
      const manifest = await fetcher.manifest(cid, { sources, signal: deadline });
      if (manifest.model !== version.model) {
        log.warn(
          { version: name, model: version.model },
          'a pinned version belongs to another model and is not fetched',
        );
        return;
      }
      holdings.follow(cid, manifest);
      const holding = holdings.get(cid);
      if (holding === undefined || !this.#wanted().some((wanted) => wanted.cid.equals(cid))) return;
      const missing = [...this.#assigned(version, holding)].filter((index) => !holding.map.has(index));
      if (missing.length > 0) await fetcher.fetch(cid, { chunks: missing, sources, signal: deadline });
    } catch (error) {
      if (signal.aborted) return;
      if (error instanceof FetchStalledError || deadline.aborted)
        log.warn({ err: error, version: name }, 'no connected validator sends the missing chunks; trying again');
      else throw error;
    }
  }

  async #drop(): Promise<void> {
    const { store, holdings, charter, self, neighbours } = this.#options;
    const versions = this.#versions();
    const inUse = this.#inUse();
    // Without a charter, or without the manifest of a kept version, it is not known what may be deleted.
    if (charter() === undefined || versions === undefined || inUse === undefined) return;
    const history = this.#history();
    const whole = [...this.#wanted(), ...history].flatMap(({ cid, model }) =>
      this.#options.holdsAll?.(model) ? cid.toString() : [],
    );
    const givenUp = history.flatMap(({ cid, isGivenUp }) => (isGivenUp ? cid.toString() : []));
    const kept = versions.map(({ manifest, ...version }): KeptVersion => {
      const cid = version.cid.toString();
      if (givenUp.includes(cid)) return { cid, manifest, needed: new Set() };
      if (whole.includes(cid)) return { cid, manifest, needed: new Set(manifest.chunks.keys()) };
      const placed = { ...version, cid, chunks: manifest.chunks.length };
      const mine = assignedChunks(charter(), placed, self);
      const held = (peer: string) => neighbours.map(peer, cid, placed.chunks);
      return { cid, manifest, needed: new Set([...mine, ...notYetElsewhere(charter(), placed, self, held)]) };
    });
    const unneeded = unneededBlocks(store.names(), kept, inUse);
    for (let at = 0; at < unneeded.length; at += DELETE_BATCH_SIZE) {
      const nowInUse = this.#inUse(); // a proposal made since the plan may contain the same chunks
      if (nowInUse === undefined) return;
      const gone = unneeded.slice(at, at + DELETE_BATCH_SIZE).filter((name) => !nowInUse.has(name));
      await Promise.all(gone.flatMap((name) => parseBlockCid(name) ?? []).map((cid) => store.delete(cid)));
    }
    const stillInUse = this.#inUse();
    for (const { cid } of holdings.list()) {
      const isKept = versions.some((version) => version.cid.equals(cid));
      if (!isKept && stillInUse?.has(cid.toString()) === false) holdings.unfollow(cid);
    }
  }

  /** Undefined while it is not known which blocks are needed. */
  #inUse(): ReadonlySet<string> | undefined {
    const { inUse, bases } = this.#options;
    const ofBases = bases === undefined ? [] : bases.inUse();
    const ofOthers = inUse();
    return ofBases && ofOthers && new Set([...ofOthers, ...ofBases]);
  }

  /** Every kept version with its manifest; undefined while a manifest is missing. */
  #versions(): readonly (Wanted & Pick<Holding, 'manifest'>)[] | undefined {
    const { kept, selected, holdings, store } = this.#options;
    if (selected().some(({ cid }) => store.has(cid) && holdings.get(cid) === undefined)) return undefined;
    const versions: (Wanted & Pick<Holding, 'manifest'>)[] = [];
    for (const { cid, model } of kept()) {
      const manifest = holdings.get(cid)?.manifest;
      if (manifest === undefined && this.#isSkipped(cid, model)) continue;
      if (manifest === undefined) return undefined;
      versions.push({ cid, model, isCertified: true, manifest });
    }
    for (const { cid, model, isCertified } of this.#wanted()) {
      const manifest = holdings.get(cid)?.manifest;
      if (isCertified || manifest === undefined) continue; // of a pinned version without a manifest nothing is here yet
      versions.push({ cid, model, isCertified, manifest });
    }
    return versions;
  }

  #isSkipped(cid: CID, model: string): boolean {
    const { maySkip, store } = this.#options;
    const mayLack = maySkip?.(model) === true || this.#history().some((one) => one.cid.equals(cid));
    return mayLack && !store.has(cid) && !this.#wanted().some((one) => one.cid.equals(cid));
  }

  #assigned(version: Wanted, { manifest }: Holding): ReadonlySet<number> {
    if (this.#options.holdsAll?.(version.model) === true) return new Set(manifest.chunks.keys());
    const placed = { ...version, cid: version.cid.toString(), chunks: manifest.chunks.length };
    return assignedChunks(this.#options.charter(), placed, this.#options.self);
  }
}
