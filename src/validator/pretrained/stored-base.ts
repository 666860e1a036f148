import { rm } from 'node:fs/promises';
import type { CID } from 'multiformats/cid';
import type { Logger } from 'pino';
import { REASONS } from '../../api/index.ts';
import { type ChunkFetcher, type ChunkStore, FetchStalledError, matches, parseBlockCid } from '../../chunks/index.ts';
import { type BaseLayout, type Extent, extentsOf, type KnownBase } from '../../downloads/index.ts';
import { removeUnfinished } from '../../graph/index.ts';
import type { PretrainedReport, ProblemReport } from '../../overlay/index.ts';
import { checkPin, filesBytes, PretrainedError, type PretrainedSource } from '../../pretrained/index.ts';
import { NoRoomError, refusalOf } from '../volume/budget.ts';
import type { Volume } from '../volume/volume.ts';
import type { World } from '../world.ts';
import type { BaseFolder } from './base-folder.ts';
import { DownloadTurn, type TurnInput } from './download-turn.ts';
import { type FillOptions, fillFromPeers, fillFromSource } from './fill-folder.ts';
import { Retry } from './retry.ts';

const second = 1000;
const POLL_MS = 250;
/** Sizes and times of the files are looked at this often, and their hashes once a day. */
const STAMP_MS = 2 * second;
const SCRUB_MS = 24 * 3600 * second;
/** The hub is asked after this many fetches in a row that have brought nothing. */
const MAX_STALLS = 3;

export type DownloadFrom = NonNullable<PretrainedReport['download']>['from'];

export interface StoredBaseOptions {
  /** Names the pinned files. */
  readonly key: string;
  readonly folder: BaseFolder;
  /** Folder of converted weights. */
  readonly cache: string;
  readonly store: ChunkStore;
  readonly fetcher: Pick<ChunkFetcher, 'fetch' | 'manifest'>;
  /** Connected validators. */
  readonly peers: () => readonly string[];
  /** The hub or claim of each Model with these files. */
  readonly origins: () => readonly { readonly from: 'hub' | 'claim'; readonly open: () => PretrainedSource }[];
  /** CID of the version, if the charter names it. */
  readonly named: () => string | undefined;
  readonly fleet: () => TurnInput;
  readonly onReceived: (from: DownloadFrom, bytes: number) => void;
  /** The state has changed in a way that others wait for. */
  readonly onChange: () => void;
  readonly volume: Pick<Volume, 'measure' | 'budget' | 'limitChunks'>;
  readonly world: Pick<World, 'sleep' | 'monotonic'>;
  readonly log: Logger;
}

/**
 * Keeps the files of one pin on the volume: gets them from peers or their origin, watches them for damage, and repairs them.
 *
 * Guarantees: {@link StoredBase.verified} is set only after all files were compared with the pin, also after a restart.
 */
export class StoredBase {
  /** The version, while the files are intact. */
  verified: KnownBase | undefined;
  /** The version that the folder holds or has held. */
  saved: KnownBase | undefined;
  download: PretrainedReport['download'];
  /** Known before the weights are downloaded. */
  layout: BaseLayout | undefined;
  /** Whether room on the volume is held for it. */
  isGranted = false;
  /** Blocks of the version that is being built or fetched. */
  readonly protectedBlocks = new Set<string>();
  readonly #options: StoredBaseOptions;
  readonly #turn: DownloadTurn;
  readonly #fromOrigin: Retry;
  readonly #fromPeers: Retry;
  /** Versions with other files than the pinned ones, and the peers that have offered them. */
  readonly #wrong = new Set<string>();
  #extents: readonly (readonly Extent[])[] = [];
  #stalls = 0;
  #attempts = 0;
  #isSuspect = false;
  /** Why it got no room. */
  #refusal: string | undefined;

  constructor(options: StoredBaseOptions) {
    this.#options = options;
    this.#turn = new DownloadTurn(options.key, filesBytes(options.folder.pin));
    this.#fromOrigin = new Retry(options.world.monotonic);
    this.#fromPeers = new Retry(options.world.monotonic);
  }

  get problem(): ProblemReport | undefined {
    if (this.#refusal !== undefined) return { reason: REASONS.VolumeFull, message: this.#refusal };
    return this.#fromPeers.problem ?? this.#fromOrigin.problem;
  }

  /** A spec has changed, which may have fixed the problem. */
  retryNow(): void {
    this.#fromOrigin.reset();
    this.#fromPeers.reset();
  }

  /** A chunk of the verified version, from the files. Undefined if they turn out to be damaged. @param memory see {@link BaseFolder.read} */
  async chunk(index: number, memory?: Uint8Array): Promise<Uint8Array | undefined> {
    const cid = this.verified?.manifest.chunks[index];
    if (cid === undefined) return undefined;
    const bytes = await this.#options.folder.read(this.#extents[index] ?? [], memory);
    if (matches(cid, bytes)) return bytes;
    this.#isSuspect = true;
    return undefined;
  }

  /** Runs until aborted, and never rejects. */
  async run(signal: AbortSignal): Promise<void> {
    const { folder, cache, world } = this.#options;
    while (!signal.aborted) {
      await this.#attempt(this.#fromOrigin, signal, async () => {
        checkPin(folder.pin);
        this.saved = await folder.saved();
        if (this.layout === undefined) await removeUnfinished(cache);
        if (this.saved !== undefined) await this.#watch(this.saved, undefined, signal);
        for (;;) {
          // They may have been converted from damaged files.
          await rm(cache, { recursive: true, force: true });
          const base = await this.#get(signal);
          await folder.save(base);
          this.saved = base;
          await this.#watch(base, await folder.stamp(), signal);
        }
      });
      this.verified = undefined;
      while (!signal.aborted && !this.#fromOrigin.isDue) await world.sleep(POLL_MS, signal).catch(() => undefined);
    }
  }

  /** Offers the files while they are intact, and returns when they are not. @param checked their stamp, if they were just verified */
  async #watch(base: KnownBase, checked: string | undefined, signal: AbortSignal): Promise<void> {
    const { folder, world, log, onChange } = this.#options;
    await this.#reserve(base.layout);
    this.#extents = extentsOf(base.layout);
    for (let last = { stamp: checked, at: world.monotonic() }; ; await world.sleep(STAMP_MS, signal)) {
      const stamp = await folder.stamp();
      if (stamp !== last.stamp || this.#isSuspect || world.monotonic() - last.at > SCRUB_MS) {
        this.#isSuspect = false;
        if (!(await folder.isIntact(signal))) break;
        last = { stamp, at: world.monotonic() };
      }
      if (this.verified !== undefined) continue;
      this.verified = base;
      this.download = undefined;
      this.protectedBlocks.clear();
      this.retryNow();
      log.info({ version: base.cid.toString() }, 'the files of the pretrained model are verified');
      onChange();
    }
    this.verified = undefined;
    log.warn({ folder: folder.files }, 'the files of the pretrained model are damaged, and will be repaired');
    onChange();
  }

  async #get(signal: AbortSignal): Promise<KnownBase> {
    const { origins, fleet, folder, world } = this.#options;
    this.#stalls = 0;
    for (; ; await world.sleep(POLL_MS, signal)) {
      this.#reviewRefusal();
      const waiting = { from: 'peers', bytes: 0, of: filesBytes(folder.pin) } as const;
      this.download =
        this.problem !== undefined ? undefined : this.download?.from === 'peers' ? this.download : waiting;
      const origin = origins()[this.#attempts % origins().length];
      const offer = this.#offer();
      const isPeersOver = offer === undefined || this.#stalls >= (fleet().validators.length > 1 ? MAX_STALLS : 1);
      const isDue = origin !== undefined && this.#fromOrigin.isDue;
      let base: KnownBase | undefined;
      if (isDue && (origin.from === 'claim' || (isPeersOver && this.#turn.isMine(fleet())))) {
        this.#attempts += 1;
        const fill = this.#fill(origin.from, signal);
        base = await this.#attempt(this.#fromOrigin, signal, () => fillFromSource(origin.open(), fill));
      } else if (offer !== undefined && this.#fromPeers.isDue) {
        base = await this.#attempt(this.#fromPeers, signal, () => this.#fetch(offer, signal));
      }
      if (base !== undefined) return base;
    }
  }

  /** The version to fetch: the one that is known, or else those that peers report, in turn. */
  #offer(): CID | undefined {
    const known = this.saved?.cid.toString() ?? this.#options.named();
    const offered = known === undefined ? this.#reported().map(({ cid }) => cid) : [known];
    const cids = [...new Set(offered)].flatMap((cid) => (this.#wrong.has(cid) ? [] : (parseBlockCid(cid) ?? [])));
    return cids[this.#stalls % cids.length];
  }

  #reported(): readonly { readonly peer: string; readonly cid: string }[] {
    const { validators, reportsOf } = this.#options.fleet();
    return validators
      .filter((peer) => !this.#wrong.has(peer))
      .flatMap((peer) => {
        const cid = reportsOf(peer)?.find(({ pretrained }) => pretrained?.base)?.pretrained?.base?.cid;
        return cid === undefined ? [] : [{ peer, cid }];
      });
  }

  async #fetch(cid: CID, signal: AbortSignal): Promise<KnownBase | undefined> {
    const { fetcher, peers: sources, log } = this.#options;
    const version = cid.toString();
    try {
      const base = await fillFromPeers(cid, { ...this.#fill('peers', signal), fetcher, sources });
      if (base !== undefined) return base;
    } catch (error) {
      if (!(error instanceof FetchStalledError)) throw error;
      this.#fromPeers.reset();
      this.#stalls += 1;
      log.warn({ version }, 'no connected validator sends the chunks of the pretrained model; trying again');
      return undefined;
    }
    if (this.saved !== undefined) throw new Error('they are still damaged after their repair');
    const peers = this.#reported().flatMap((offer) => (offer.cid === version ? [offer.peer] : []));
    for (const name of [version, ...peers]) this.#wrong.add(name);
    this.protectedBlocks.clear();
    this.download = undefined;
    log.warn({ version, peers }, 'a version does not have the pinned files, and is passed over');
    return undefined;
  }

  #fill(from: DownloadFrom, signal: AbortSignal): FillOptions {
    const { folder, store, onReceived, onChange } = this.#options;
    const of = filesBytes(folder.pin);
    if (from !== 'peers') {
      this.download = { from, bytes: 0, of };
      onChange();
    }
    return {
      folder,
      saved: this.saved,
      store,
      signal,
      protect: (block) => this.protectedBlocks.add(block.toString()),
      reserve: (layout) => this.#reserve(layout),
      onProgress: (bytes, received) => {
        this.download = { from, bytes, of };
        if (received === 0) return;
        onReceived(from, received);
        this.#fromOrigin.problem = undefined;
        this.#fromPeers.problem = undefined;
        if (from === 'peers') this.#stalls = 0;
      },
    };
  }

  /** A base that was complete once keeps its room. @throws NoRoomError */
  async #reserve(layout: BaseLayout): Promise<void> {
    const { volume, key } = this.#options;
    this.layout = layout;
    if (this.saved === undefined) await volume.measure();
    // Nothing is awaited from here on, so two bases cannot get the same room.
    this.#refusal = this.saved === undefined ? refusalOf(volume.budget(), key) : undefined;
    this.isGranted = this.#refusal === undefined;
    volume.limitChunks();
    if (this.#refusal !== undefined) throw new NoRoomError(this.#refusal);
  }

  /** The size in the message follows the other Models, and the download begins as soon as there is room. */
  #reviewRefusal(): void {
    if (this.#refusal === undefined) return;
    this.#refusal = refusalOf(this.#options.volume.budget(), this.#options.key);
    if (this.#refusal === undefined) this.retryNow();
  }

  /** A failure becomes the problem that is reported. */
  async #attempt<T>(retry: Retry, signal: AbortSignal, work: () => Promise<T>): Promise<T | undefined> {
    try {
      return await work();
    } catch (error) {
      if (signal.aborted) return undefined;
      const { reason, message } = retry.failed(error);
      this.download = undefined;
      this.#options.log.error(
        { reason, ...(error instanceof PretrainedError || error instanceof NoRoomError ? {} : { err: error }) },
        message,
      );
      this.#options.onChange();
      return undefined;
    }
  }
}
