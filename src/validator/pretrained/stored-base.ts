import type { CID } from 'multiformats/cid';
import { REASONS } from '../../api/index.ts';
import { deepEqual } from '../../lib/base/index.ts';
import { encodeBase, extentsOf, type KnownBase, type WantedLayers, wantedChunks } from '../../ml/downloads/index.ts';
import { removeUnfinished } from '../../ml/graph/index.ts';
import { checkPin, digestMismatch } from '../../ml/pretrained/index.ts';
import { FetchStalledError, WrongBytesError } from '../../network/chunks/index.ts';
import type { PretrainedReport, ProblemReport } from '../../network/overlay/index.ts';
import { Attempts, type BaseContext, type Origin, POLL_MS } from './base-context.ts';
import { covers, unionOf } from './base-needs.ts';
import type { BaseRoom } from './base-room.ts';
import { BaseSearch } from './base-search.ts';
import { downloadChunks, fetchChunks } from './get-chunks.ts';
import type { OwnShare } from './own-share.ts';
import { Retry } from './retry.ts';

/** The volume is looked at this often, */
const WATCH_MS = 2_000;
/** and less often once a large base is complete, since a look goes through all its chunks. */
const WATCH_MS_PER_CHUNK = 2;
/** The hub is asked after this many fetches in a row that have stalled. */
const MAX_STALLS = 2;
/** Chunks that wait for other validators may be in the way of a stage for this long. */
const CRAMPED_MS = 30_000;

/**
 * Keeps what this validator needs of one pin on the volume: finds its version, gets the chunks of the layers that run here from peers or
 * the origin, and gets them again when they are damaged.
 *
 * Guarantee: {@link StoredBase.saved} is set only to a version that {@link BaseSearch} has found, in this process or an earlier one.
 */
export class StoredBase {
  /** The version of the pinned files. */
  saved: KnownBase | undefined;
  readonly room: BaseRoom;
  readonly share: OwnShare;
  readonly #context: BaseContext;
  readonly #attempts: Attempts;
  readonly #search: BaseSearch;
  /** Failures of the volume. */
  readonly #opening: Retry;
  /** The layers that can be read. */
  #opened: WantedLayers | undefined;
  #chunkNames: readonly string[] | undefined;
  #isLoaded = false;
  #stalls = 0;
  #crampedSince: number | undefined;

  constructor(context: BaseContext) {
    this.#context = context;
    this.room = context.room;
    this.share = context.share;
    this.#attempts = new Attempts(context);
    this.#search = new BaseSearch(context, this.#attempts);
    this.#opening = new Retry(context.world.monotonic);
  }

  /** The version, while a Model can use it. */
  get verified(): KnownBase | undefined {
    return this.#opened && this.saved;
  }

  /** The version whose chunks are here. It may not be checked yet. */
  get cid(): CID | undefined {
    return this.saved?.cid ?? this.#search.cid;
  }

  get download(): PretrainedReport['download'] {
    return this.#attempts.download;
  }

  get problem(): ProblemReport | undefined {
    const message = this.room.refusal;
    if (message !== undefined) return { reason: REASONS.VolumeFull, message };
    return this.#opening.problem ?? this.#attempts.problem;
  }

  /** Whether chunks that are neither needed nor placed here have to make room. */
  get isCramped(): boolean {
    return this.#crampedSince !== undefined && this.#context.world.monotonic() - this.#crampedSince > CRAMPED_MS;
  }

  /** The CIDs of the chunks of {@link StoredBase.saved}, as text. */
  get chunkNames(): readonly string[] | undefined {
    this.#chunkNames ??= this.saved?.manifest.chunks.map(String);
    return this.#chunkNames;
  }

  /** The blocks that must not be deleted; undefined while that is not known. */
  neededBlocks(): readonly string[] | undefined {
    if (!this.#isLoaded) return undefined;
    // After damage to the manifest, any chunk may be the only copy of a part of this base.
    if (this.saved === undefined)
      return this.#context.held.wasSaved && !this.#search.knowsNamed ? undefined : this.#search.blocks;
    const { cid, layout } = this.saved;
    const needs = this.#context.needs();
    const chunks = wantedChunks(layout, needs.length === 0 ? 'all' : unionOf(needs));
    return [cid, ...chunks.map((index) => this.chunkNames?.[index])].map(String);
  }

  holds(layers: WantedLayers): boolean {
    return covers(this.#opened, layers);
  }

  /** A spec has changed, which may have fixed the problem. */
  retryNow(): void {
    this.#attempts.reset();
    this.#opening.reset();
  }

  /** Runs until aborted, and never rejects. */
  async run(signal: AbortSignal): Promise<void> {
    const { needs, world, idleness } = this.#context;
    while (!signal.aborted) {
      await this.#attempts.run(this.#opening, signal, async () => {
        const base = this.saved ?? (await this.#find(signal));
        for (;;) {
          const wanted = needs();
          if (wanted.length > 0 && (await this.#hold(base, wanted, signal))) continue;
          const chunks = this.holds(unionOf(wanted)) ? base.manifest.chunks.length : 0;
          const pause = Math.max(WATCH_MS, WATCH_MS_PER_CHUNK * chunks);
          if (idleness.isIdle) await idleness.sleep(pause, signal);
          else
            for (let waited = 0; waited < pause && deepEqual(wanted, needs()); waited += POLL_MS)
              await world.sleep(POLL_MS, signal);
        }
      });
      this.#opened = undefined;
      while (!signal.aborted && !this.#opening.isDue) await world.sleep(POLL_MS, signal).catch(() => undefined);
    }
  }

  async #find(signal: AbortSignal): Promise<KnownBase> {
    const { held, cache, needs } = this.#context;
    const saved = await held.saved();
    await removeUnfinished(cache);
    if (saved === undefined) {
      await this.share.load();
      await this.#search.recall();
      this.#isLoaded = true;
      checkPin(held.pin);
      const base = await this.#search.find(signal);
      this.room.keep(base.layout, this.room.layers);
      this.#attempts.reset();
      this.saved = base;
      return base;
    }
    this.room.keep(saved.layout, unionOf(needs()));
    this.saved = saved;
    this.#isLoaded = true;
    // What is mostly here has had room before, and its repair must not be refused.
    const present: WantedLayers[] = [];
    for (const need of needs())
      if (2 * (await held.missing(saved, need, signal)).length < wantedChunks(saved.layout, need).length)
        present.push(need);
    this.room.keep(saved.layout, unionOf(present));
    return saved;
  }

  /** Opens the needs that are complete, and gets the chunks of the smallest other one. @returns whether to go on at once */
  async #hold(base: KnownBase, needs: readonly WantedLayers[], signal: AbortSignal): Promise<boolean> {
    const { held, log } = this.#context;
    const complete: WantedLayers[] = [];
    let next: { readonly need: WantedLayers; readonly missing: readonly number[] } | undefined;
    for (const need of this.room.follow(needs)) {
      const missing = await held.missing(base, need, signal);
      if (missing.length === 0) complete.push(need);
      else if (next === undefined || missing.length < next.missing.length) next = { need, missing };
    }
    if (next !== undefined && this.holds(next.need))
      log.warn({ folder: held.files }, 'the files of the pretrained model are damaged, and will be repaired');
    const layers = complete.length === 0 ? undefined : unionOf(complete);
    // What was loaded from damaged weights is loaded again after a pause.
    const wasDamaged = layers !== undefined && (await held.open(base, layers, signal));
    this.#opening.reset();
    if (next === undefined) {
      this.#attempts.reset();
      this.#attempts.download = undefined;
      this.#stalls = 0;
      this.#crampedSince = undefined;
    }
    await this.#offer(base, wasDamaged ? undefined : layers);
    if (next === undefined || wasDamaged) return false;
    const { need, missing } = next;
    return this.#whileNeeded(need, signal, (until) => this.#get(base, missing, until));
  }

  async #offer({ cid }: KnownBase, layers: WantedLayers | undefined): Promise<void> {
    if (deepEqual(layers, this.#opened)) return;
    this.#opened = layers;
    this.#context.onChange();
    if (layers === undefined) return;
    this.#context.log.info({ version: cid.toString(), layers }, 'the files of the pretrained model are verified');
    await this.share.removeFile();
  }

  /** A stage may be placed elsewhere before it has arrived. */
  async #whileNeeded<T>(need: WantedLayers, signal: AbortSignal, work: (until: AbortSignal) => Promise<T>): Promise<T> {
    const { needs, world } = this.#context;
    const over = new AbortController();
    const until = AbortSignal.any([signal, over.signal]);
    const watch = async (): Promise<void> => {
      while (covers(unionOf(needs()), need)) await world.sleep(POLL_MS, until);
      over.abort();
    };
    watch().catch(() => undefined); // aborted
    return work(until).finally(() => over.abort());
  }

  /** Gets as many of the chunks as fit. Room for the rest comes when others have taken theirs from here. */
  async #get(base: KnownBase, missing: readonly number[], signal: AbortSignal): Promise<boolean> {
    const { store, keepers, world } = this.#context;
    const attempts = this.#attempts;
    const fitting = missing.slice(0, Math.floor((await store.freeBytes()) / base.layout.chunkBytes));
    this.#crampedSince = fitting.length > 0 ? undefined : (this.#crampedSince ?? world.monotonic());
    if (fitting.length === 0 && !this.isCramped) return false;
    const chunks = fitting.length > 0 ? fitting : missing;
    const origin = attempts.dueOrigin();
    const isPeersOver = this.#stalls >= MAX_STALLS || keepers().validators.length === 1;
    if (origin !== undefined && (isPeersOver || origin.from === 'claim'))
      return (await attempts.run(attempts.origin, signal, () => this.#download(base, chunks, origin, signal))) === true;
    if (!attempts.peers.isDue) return false;
    return (await attempts.run(attempts.peers, signal, () => this.#fetch(base, chunks, signal))) === true;
  }

  async #fetch(base: KnownBase, chunks: readonly number[], signal: AbortSignal): Promise<true> {
    const { store, log } = this.#context;
    if (!store.has(base.cid)) await store.putVerified(base.cid, encodeBase(base.layout, base.manifest.chunks));
    try {
      await fetchChunks(base, { chunks }, this.#context, this.#attempts, signal);
      this.#stalls = 0;
    } catch (error) {
      if (!(error instanceof FetchStalledError)) throw error;
      this.#attempts.peers.reset();
      this.#stalls += 1;
      const version = base.cid.toString();
      log.warn({ version }, 'no connected validator sends the chunks of the pretrained model; trying again');
    }
    return true;
  }

  async #download(base: KnownBase, chunks: readonly number[], origin: Origin, signal: AbortSignal): Promise<true> {
    const { store, held } = this.#context;
    const { manifest, layout } = base;
    const source = origin.open();
    const onReceived = (bytes: number): void => this.#attempts.received(origin.from, bytes);
    let done = 0;
    await downloadChunks(chunks, { source, pin: held.pin, layout, signal, onReceived }, async (index, bytes) => {
      try {
        await store.putVerified(manifest.chunks[index] ?? base.cid, bytes, { durable: false, cache: false });
      } catch (error) {
        if (!(error instanceof WrongBytesError)) throw error;
        const paths = new Set(extentsOf(layout)[index]?.flatMap(({ path }) => path ?? []));
        throw digestMismatch([...paths].join(' or '), source.name);
      }
      done += 1;
      this.#attempts.progress(origin.from, done / chunks.length, chunks.length * layout.chunkBytes);
    });
    await store.flush();
    return true;
  }
}
