import type { CID } from 'multiformats/cid';
import { MalformedError, unlessMalformed } from '../../lib/codec/index.ts';
import {
  checkBase,
  encodeBase,
  type KnownBase,
  layoutOfHeaders,
  layoutOfManifest,
  type Mismatch,
  orderOfCheck,
} from '../../ml/downloads/index.ts';
import { filesBytes, readSourceHeader } from '../../ml/pretrained/index.ts';
import {
  DAG_CBOR,
  decodeManifest,
  FetchStalledError,
  fetchFromAny,
  manifestCid,
  parseBlockCid,
} from '../../network/chunks/index.ts';
import { Arrivals } from './arrivals.ts';
import { type Attempts, type BaseContext, type Origin, POLL_MS } from './base-context.ts';
import { awaitsReports } from './download-shares.ts';
import { fetchChunks } from './get-chunks.ts';
import { copiesAlone, type Listed, SharedDownload } from './shared-download.ts';

/** The hub is asked after this many attempts to get an offered version. */
const MAX_STALLS = 3;
/** How long a check waits for a chunk. Its holder may be restarting. */
const PATIENCE_MS = 20_000;
/** Stands for the peer of an offer. */
const CHARTER = 'charter';

/** Where a check finds its chunks, and in which order it reads them. */
interface Check {
  /** Says whom to ask first for a chunk that is not in the store. */
  readonly listed: readonly Listed[];
  /** From 0 to 1: where in the list of files to begin. */
  readonly start: number;
  readonly arrivals: Arrivals;
}

/** When thrown, a check has ended without this chunk. */
class ChunkMissingError extends Error {
  override readonly name = 'ChunkMissingError';
  readonly index: number;

  constructor(index: number) {
    super(`no validator sends chunk ${index} of the pretrained model`);
    this.index = index;
  }
}

/**
 * Finds the version with the pinned files: one that is offered, or else that of a shared download.
 *
 * Guarantee: this validator has streamed the files of the result against the pin. If it needs only some layers, it is enough that the
 * charter names the version, since validators with more than half of the stake have then done so.
 */
export class BaseSearch {
  readonly #context: BaseContext;
  readonly #attempts: Attempts;
  /** Versions with other files than the pinned ones, and the peers that have offered them. */
  readonly #wrong = new Set<string>();
  /** By the peer of an offer. */
  readonly #stalls = new Map<string, number>();
  #candidate: readonly CID[] = [];

  constructor(context: BaseContext, attempts: Attempts) {
    this.#context = context;
    this.#attempts = attempts;
  }

  /** The version that is being checked. */
  get cid(): CID | undefined {
    return this.#candidate.find(({ code }) => code === DAG_CBOR);
  }

  /** The own share, and the version that is being checked. */
  get blocks(): readonly string[] {
    return [...new Set([...this.#candidate, ...this.#context.share.chunks.values()].map(String))];
  }

  /** Whether {@link BaseSearch.blocks} has all chunks of the version that the charter names. */
  get knowsNamed(): boolean {
    return this.#candidate.length > 1 && String(this.cid) === this.#context.named();
  }

  /** Takes the manifest of that version from the store, so that the chunks of an earlier process stay. @throws the disk's error */
  async recall(): Promise<void> {
    const cid = parseBlockCid(this.#context.named() ?? '');
    const block = cid && (await this.#context.store.get(cid));
    const manifest = block && unlessMalformed(() => decodeManifest(block));
    if (cid && manifest) this.#candidate = [cid, ...manifest.chunks];
  }

  /** Rejects only when it is aborted. */
  async find(signal: AbortSignal): Promise<KnownBase> {
    const { room, keepers, needs, world } = this.#context;
    const attempts = this.#attempts;
    for (; ; await world.sleep(POLL_MS, signal)) {
      if (needs().length === 0) continue;
      if (room.review()) attempts.reset();
      if (attempts.problem !== undefined) attempts.download = undefined;
      else if (attempts.download?.from !== 'peers') attempts.progress('peers', 0);
      const [origin, offer] = [attempts.dueOrigin(), this.#offer()];
      let base: KnownBase | undefined;
      if (origin && (copiesAlone(origin, this.#context) || !(this.#hasGoodOffer() || awaitsReports(keepers()))))
        base = await attempts.run(attempts.origin, signal, () => this.#download(origin, signal));
      else if (offer !== undefined && attempts.peers.isDue)
        base = await attempts.run(attempts.peers, signal, () => this.#take(offer.cid, signal));
      if (base !== undefined) return base;
    }
  }

  /** The version that the charter names, or else those that peers report. */
  #offers(): readonly { readonly peer: string; readonly cid: CID; readonly stalls: number }[] {
    const { validators, reportsOf } = this.#context.keepers();
    const named = this.#context.named();
    return (named === undefined ? validators : [CHARTER]).flatMap((peer) => {
      const name = named ?? reportsOf(peer)?.find(({ pretrained }) => pretrained?.base)?.pretrained?.base?.cid ?? '';
      const cid = this.#wrong.has(peer) || this.#wrong.has(name) ? undefined : parseBlockCid(name);
      return cid === undefined ? [] : { peer, cid, stalls: this.#stalls.get(peer) ?? 0 };
    });
  }

  #offer(): { readonly cid: CID } | undefined {
    return this.#offers().toSorted((a, b) => a.stalls - b.stalls)[0];
  }

  #hasGoodOffer(): boolean {
    const most = this.#context.keepers().validators.length > 1 ? MAX_STALLS : 1;
    return this.#offers().some(({ stalls }) => stalls < most);
  }

  #isVouchedFor({ cid }: KnownBase): boolean {
    return this.#context.named() === cid.toString() && !this.#context.needs().includes('all');
  }

  async #take(cid: CID, signal: AbortSignal): Promise<KnownBase | undefined> {
    const { held, fetcher, peers: sources, log } = this.#context;
    const version = cid.toString();
    const peers = this.#offers().flatMap((offer) => (offer.cid.equals(cid) ? offer.peer : []));
    if (!cid.equals(this.cid)) this.#candidate = [cid];
    try {
      const manifest = await fetcher.manifest(cid, { sources, signal });
      const layout = layoutOfManifest(manifest, held.pin);
      if (layout !== undefined) {
        const base = { cid, manifest, layout };
        this.#candidate = [cid, ...manifest.chunks];
        if ((await this.#fetchAndCheck(base, [], signal)) === undefined) return base;
      }
    } catch (error) {
      if (error instanceof FetchStalledError || error instanceof ChunkMissingError) {
        this.#attempts.peers.reset();
        for (const peer of peers) this.#stalls.set(peer, (this.#stalls.get(peer) ?? 0) + 1);
        log.warn({ version }, 'no connected validator sends the chunks of the pretrained model; trying again');
        return undefined;
      }
      if (!(error instanceof MalformedError)) throw error;
    }
    for (const name of [version, ...peers]) this.#wrong.add(name);
    this.#candidate = [];
    log.warn({ version, peers }, 'a version does not have the pinned files, and is passed over');
    return undefined;
  }

  /** @returns undefined if a version is offered meanwhile */
  async #download(origin: Origin, signal: AbortSignal): Promise<KnownBase | undefined> {
    const { held, store, log } = this.#context;
    const source = origin.open();
    this.#attempts.progress(origin.from, 0);
    const layout = await layoutOfHeaders(held.pin, (file) => readSourceHeader(source, held.pin, file, signal));
    const download = new SharedDownload(this.#context, this.#attempts, origin, layout);
    for (const peer of this.#wrong) download.exclude(peer);
    const isNeedless = (): boolean => !copiesAlone(origin, this.#context) && this.#hasGoodOffer();
    for (;;) {
      const listed = await download.gather(isNeedless, signal);
      if (listed === undefined) return undefined;
      const chunks = listed.map(({ cid }) => cid);
      const block = encodeBase(layout, chunks);
      const base = { cid: manifestCid(block), manifest: decodeManifest(block), layout };
      this.#candidate = [base.cid, ...chunks];
      // Waiting for the disk here would also wait for the last chunks of the share. The fetch syncs all of them at its end.
      await store.put(block, DAG_CBOR, { durable: false });
      try {
        const mismatch = await this.#fetchAndCheck(base, listed, signal);
        if (mismatch === undefined) return base;
        const peer = await download.liarOf(mismatch, listed, signal);
        download.exclude(peer);
        this.#candidate = listed.flatMap((one) => (one.peer === peer ? [] : one.cid));
        log.warn({ peer, file: mismatch.path }, 'a validator has passed on wrong bytes; its share is downloaded again');
      } catch (error) {
        if (!(error instanceof ChunkMissingError)) throw error;
        const peer = listed[error.index]?.peer ?? '';
        download.exclude(peer);
        log.warn({ peer }, 'a validator does not send its share, which is downloaded again');
      }
    }
  }

  /**
   * Gets room, joins the swarm, and checks the version against the pin. Who needs all chunks fetches them in the order of the check, which
   * runs meanwhile and reads them from the store. So they travel once; see docs/adr/0108-check-while-fetching.md.
   * @param listed is empty for a version that was offered
   * @throws ChunkMissingError; FetchStalledError for a version that was offered
   */
  async #fetchAndCheck(base: KnownBase, listed: readonly Listed[], signal: AbortSignal): Promise<Mismatch | undefined> {
    const { held, room, needs, world } = this.#context;
    const isWhole = needs().includes('all');
    const missing = new Set(isWhole ? await held.missing(base, 'all', signal) : []);
    await room.reserve(base.layout, isWhole ? 'all' : []);
    const start = world.random();
    const chunks = orderOfCheck(base.layout, held.pin, start).filter((index) => missing.has(index));
    const arrivals = new Arrivals(chunks);
    const request = { chunks, isOrdered: true, onChunk: (index: number) => arrivals.add(index) };
    const fetching = fetchChunks(base, request, this.#context, this.#attempts, signal).catch(async (error: unknown) => {
      // Peers of a shared download that were told other CIDs are in another swarm. The check asks them for single chunks.
      if (!(error instanceof FetchStalledError && listed.length > 0)) throw error;
      await this.#context.store.flush();
    });
    void arrivals.follow(fetching);
    // The fetch ends when its chunks are durable. No verdict is given before that, and its error comes first.
    return this.#check(base, { listed, start, arrivals }, signal).finally(() => fetching);
  }

  /** @throws ChunkMissingError, or the error of the fetch */
  async #check(
    base: KnownBase,
    { listed, start, arrivals }: Check,
    signal: AbortSignal,
  ): Promise<Mismatch | undefined> {
    const { held, store, ask, peers, keepers, world } = this.#context;
    const { self } = keepers();
    let lastSender: string | undefined;
    const chunkAt = async (index: number, memory: Uint8Array): Promise<Uint8Array> => {
      await arrivals.of(index);
      const [cid, deadline] = [base.manifest.chunks[index], world.monotonic() + PATIENCE_MS];
      for (; cid && !this.#isVouchedFor(base) && world.monotonic() < deadline; await world.sleep(POLL_MS, signal)) {
        signal.throwIfAborted();
        const own = await store.getInto(cid, memory);
        if (own !== undefined) return own;
        const candidates = [listed[index]?.peer ?? [], lastSender ?? [], peers()]
          .flat()
          .filter((peer) => peer !== self);
        const fetched = await fetchFromAny(ask.chunks, { cid }, { peers: () => candidates, signal });
        if (fetched.kind !== 'verified') continue;
        const { peer, bytes } = fetched;
        lastSender = peer;
        this.#attempts.received('peers', bytes.length);
        if (bytes.length > memory.length) return bytes;
        // A buffer that waits for its turn would get old, and be freed only with the whole heap.
        memory.set(bytes);
        return memory.subarray(0, bytes.length);
      }
      throw new ChunkMissingError(index);
    };
    const onProgress = (done: number): void => {
      if (lastSender !== undefined) this.#attempts.progress('peers', done / filesBytes(held.pin));
    };
    try {
      return await checkBase(base, held.pin, { chunkAt, start, onProgress });
    } catch (error) {
      if (error instanceof ChunkMissingError && this.#isVouchedFor(base)) return undefined;
      throw error;
    }
  }
}
