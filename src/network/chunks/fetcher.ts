import type { CID } from 'multiformats/cid';
import { type Clock, dropOldest, shuffled, systemClock, untilAborted } from '../../lib/base/index.ts';
import { MalformedError } from '../../lib/codec/index.ts';
import type { Requester } from '../protocol/index.ts';
import { BLOCK_PROTOCOL } from './block-protocol.ts';
import { DAG_CBOR } from './cid.ts';
import { FetchStalledError } from './errors.ts';
import { type FromAnyOptions, fetchFromAny } from './fetch/from-any.ts';
import { blockSource } from './fetch/source.ts';
import type { Holdings } from './holdings.ts';
import { chunkLength, decodeManifest, type Manifest } from './manifest.ts';
import type { ChunkStore } from './store.ts';
import type { Unit } from './swarm/chunk-requests.ts';
import type { Swarm } from './swarm/swarm.ts';

export interface ChunkFetcherOptions {
  readonly store: ChunkStore;
  readonly holdings: Holdings;
  readonly swarm: Pick<Swarm, 'download' | 'isAvoided' | 'report'>;
  /** Used for manifests. Chunks come through the swarm. */
  readonly network: Requester;
  /** Called when all requested chunks were fetched and synced to disk. */
  readonly onFetched?: () => void;
  readonly clock?: Clock;
  /** Uniform in [0, 1). */
  readonly random?: () => number;
  /** Deadline of one request for a manifest. Default 10 s. */
  readonly timeoutMs?: number;
  /** Give up when no peer has sent the manifest for this long. Default 60 s. */
  readonly stallMs?: number;
}

export interface FetchRequest {
  /** Indexes of the chunks to get. Chunks in the store are not fetched again. */
  readonly chunks: 'all' | readonly number[];
  /** The chunks arrive roughly in the order of `chunks`, for a caller that reads them meanwhile. Default: the rarest come first. */
  readonly isOrdered?: boolean;
  /** Peers that may hold them. Called repeatedly while the fetch runs, so peers may come and go. */
  readonly sources: () => readonly string[];
  readonly signal?: AbortSignal;
  /** A chunk is in the store. Called once for each index, also for chunks that were there before. */
  readonly onChunk?: (index: number, cid: CID) => void;
}

export interface FetchResult {
  readonly manifest: Manifest;
  /** Chunks that were fetched. */
  readonly fetched: number;
  /** Chunks that were in the store before. */
  readonly present: number;
  /** Bytes that arrived, duplicates included. */
  readonly bytes: number;
  /** Bytes that arrived twice. */
  readonly duplicateBytes: number;
}

const MAX_DECODED = 64;
/** Another peer is asked for a manifest when the last one has not answered for half a second. */
const HEDGE = { afterMs: 500, maxRequests: 3 } as const;
/** When no peer has the manifest, they are asked again until the fetch has stalled. */
const RETRY = { rounds: Number.POSITIVE_INFINITY, pauseMs: 250 } as const;

/** Fetches versions: the manifest from one peer, then the chunks through the swarm. */
export class ChunkFetcher {
  readonly #options: Required<ChunkFetcherOptions>;
  readonly #underWay = new Map<string, Promise<unknown>>();
  /** A manifest is asked for again and again, and checking its CIDs takes long. */
  readonly #decoded = new Map<string, WeakRef<Manifest>>();

  constructor(options: ChunkFetcherOptions) {
    this.#options = {
      onFetched: () => undefined,
      clock: systemClock,
      random: Math.random,
      timeoutMs: 10_000,
      stallMs: 60_000,
      ...options,
    };
  }

  /**
   * Fetch the manifest and chunks of a version into the store, and follow the version from then on. No chunk is requested unless there is
   * room for all missing ones.
   * @throws FetchStalledError when no peer sends what is missing, VolumeFullError, MalformedError when the manifest is not valid, or the
   * signal's reason
   */
  async fetch(manifestCid: CID, request: FetchRequest): Promise<FetchResult> {
    const { store, holdings, swarm, onFetched } = this.#options;
    const { isOrdered, sources, signal, onChunk } = request;
    const manifest = await this.manifest(manifestCid, request);
    holdings.follow(manifestCid, manifest);
    const indexes = request.chunks === 'all' ? manifest.chunks.keys() : request.chunks;
    const wanted = new Map<string, { readonly cid: CID; readonly index: number; readonly indexes: number[] }>();
    for (const index of new Set(indexes)) {
      const cid = manifest.chunks[index];
      if (cid === undefined)
        throw new RangeError(`chunk ${index} does not exist: the version has ${manifest.chunks.length}`);
      const unit = wanted.get(cid.toString());
      if (unit === undefined) wanted.set(cid.toString(), { cid, index, indexes: [index] });
      else unit.indexes.push(index);
    }
    return this.#exclusively(manifestCid, signal, async () => {
      const units: Unit[] = [];
      let [present, fetched] = [0, 0];
      for (const unit of wanted.values()) {
        signal?.throwIfAborted();
        if (!(await store.check(unit.cid))) {
          units.push(unit);
          fetched += unit.indexes.length;
          continue;
        }
        present += unit.indexes.length;
        for (const index of unit.indexes) onChunk?.(index, unit.cid);
      }
      // Otherwise a validator with a full volume would make others send the same chunks again and again.
      await store.checkSpace(units.reduce((sum, { index }) => sum + chunkLength(manifest, index), 0));
      const { bytes, duplicateBytes } = await swarm.download(manifestCid, {
        units,
        isOrdered,
        sources,
        signal,
        onChunk,
      });
      await store.flush();
      if (fetched > 0) onFetched();
      return { manifest, fetched, present, bytes, duplicateBytes };
    });
  }

  /** Fetch only the manifest of a version. Throws as {@link ChunkFetcher.fetch}. */
  async manifest(cid: CID, request: Pick<FetchRequest, 'sources' | 'signal'>): Promise<Manifest> {
    if (cid.code !== DAG_CBOR)
      throw new MalformedError(`version ${cid.toString()}`, 'its CID does not name a manifest (dag-cbor)');
    const { store } = this.#options;
    if (!(await store.check(cid))) await this.#storeManifest(cid, request);
    const block = await store.get(cid);
    if (block === undefined)
      throw new MalformedError(`version ${cid.toString()}`, 'its manifest was damaged on disk; fetch it again');
    const manifest = this.#decoded.get(cid.toString())?.deref() ?? decodeManifest(block);
    dropOldest(this.#decoded.set(cid.toString(), new WeakRef(manifest)), MAX_DECODED);
    return manifest;
  }

  /** Allows one fetch of a version at a time. The second finds the chunks that the first has fetched. */
  async #exclusively<T>(version: CID, signal: AbortSignal | undefined, work: () => Promise<T>): Promise<T> {
    const key = version.toString();
    for (let before = this.#underWay.get(key); before !== undefined; before = this.#underWay.get(key)) {
      await untilAborted(
        before.catch(() => undefined),
        signal,
      );
    }
    const working = work().finally(() => this.#underWay.delete(key));
    this.#underWay.set(key, working);
    return working;
  }

  /** Asks peers in a random order until the manifest is in the store. */
  async #storeManifest(cid: CID, { sources, signal }: Pick<FetchRequest, 'sources' | 'signal'>): Promise<void> {
    const { clock, network, random, stallMs, store, swarm, timeoutMs } = this.#options;
    const begun = clock.monotonic();
    const source = { ...blockSource(network, BLOCK_PROTOCOL, `manifest ${cid}`), timeoutMs };
    const options: FromAnyOptions = {
      peers: () =>
        shuffled(
          sources().filter((peer) => !swarm.isAvoided(peer)),
          random,
        ),
      hedge: HEDGE,
      retry: RETRY,
      // Another fetch of the same version may be faster.
      shouldStop: () => store.has(cid) || clock.monotonic() - begun >= stallMs,
      onMisbehaviour: (peer, why, detail) => swarm.report(peer, why, detail),
      clock,
      signal,
    };
    const fetched = await fetchFromAny(source, { cid }, options);
    if (fetched.kind === 'verified') return store.putVerified(cid, fetched.bytes);
    if (store.has(cid)) return;
    const asked = fetched.failures.map(({ peer }) => peer);
    throw new FetchStalledError(cid.toString(), 1, clock.monotonic() - begun, asked);
  }
}
