import type { CID } from 'multiformats/cid';
import { type BaseLayout, type Mismatch, type ReadChunksOptions, readChunks } from '../../ml/downloads/index.ts';
import { digestMismatch } from '../../ml/pretrained/index.ts';
import { isBlockCid, matches, RAW } from '../../network/chunks/index.ts';
import { type Attempts, type BaseContext, type Origin, POLL_MS } from './base-context.ts';
import { unionOf } from './base-needs.ts';
import { downloadOrder, dueChunks, mayDownload } from './download-shares.ts';
import { downloadChunks } from './get-chunks.ts';

/** A validator that gains less than {@link MIN_PROGRESS_BYTES} in this time is not waited for. */
const STALL_MS = 60_000;
const MIN_PROGRESS_BYTES = 2 ** 20;
/** A crash loses the chunks of this long. */
const SAVE_MS = 2_000;
/** In a large fleet each peer is asked less often. */
const POLL_MS_PER_PEER = 50;
/** While the own share arrives, the lists of the others only show progress. They are asked for at once when it is complete. */
const BUSY_POLL_MS = 1_000;

/** A validator's word that a chunk has this CID, and that it holds it. */
export interface Listed {
  readonly peer: string;
  readonly cid: CID;
}

interface PeerShare {
  id: number;
  readonly chunks: Map<number, CID>;
  /** When it last made progress or owed nothing, and the most chunks that it had until then. */
  progress: { readonly at: number; readonly chunks: number };
}

/** One attempt to download a base together with the other validators. Nothing that it finds is trusted yet. */
export class SharedDownload {
  readonly #context: BaseContext;
  readonly #attempts: Attempts;
  readonly #origin: Origin;
  readonly #layout: BaseLayout;
  readonly #shares = new Map<string, PeerShare>();
  readonly #excluded = new Set<string>();

  constructor(context: BaseContext, attempts: Attempts, origin: Origin, layout: BaseLayout) {
    this.#context = context;
    this.#attempts = attempts;
    this.#origin = origin;
    this.#layout = layout;
  }

  /**
   * Downloads the own share and parts of those that fail, until every chunk is listed.
   * @returns undefined as soon as `isNeedless` is true
   * @throws PretrainedError, NoRoomError, VolumeFullError
   */
  async gather(isNeedless: () => boolean, signal: AbortSignal): Promise<readonly Listed[] | undefined> {
    const { share, store, world } = this.#context;
    for (const [index, cid] of share.chunks) if (!(await store.check(cid))) share.forget([index]);
    const over = new AbortController();
    const until = AbortSignal.any([signal, over.signal]);
    let running: Promise<void> | undefined;
    try {
      while (!isNeedless()) {
        const order = this.#order();
        await Promise.all(this.#others(order).map((peer) => this.#ask(peer, until)));
        const listed = this.#listed(order);
        const known = listed.filter((one) => one !== undefined);
        this.#attempts.progress(this.#origin.from, known.length / listed.length);
        if (known.length === listed.length) return known;
        const due = this.#due(listed, order);
        if (running === undefined && due.length > 0) {
          running = this.#download(due, until).then(() => {
            running = undefined;
          });
        }
        const leastMs = running === undefined ? POLL_MS : BUSY_POLL_MS;
        const pause = world.sleep(Math.max(leastMs, POLL_MS_PER_PEER * order.length), until);
        await Promise.race([pause, running ?? pause]);
      }
      return undefined;
    } finally {
      over.abort();
      await running?.catch(() => undefined); // thrown above, or no longer needed
    }
  }

  /** The others divide the share of this peer among them. */
  exclude(peer: string): void {
    this.#excluded.add(peer);
  }

  /**
   * Finds who has listed a wrong chunk of a file, by downloading what the others have listed.
   * @throws PretrainedError if nobody has: the origin has sent a wrong file
   */
  async liarOf({ path, chunks }: Mismatch, listed: readonly Listed[], signal: AbortSignal): Promise<string> {
    const { share, keepers } = this.#context;
    const { self } = keepers();
    const reading = this.#reading(signal);
    const foreign = chunks.filter((index) => listed[index]?.peer !== self);
    for await (const [index, bytes] of readChunks(foreign, reading)) {
      const one = listed[index];
      if (one !== undefined && !matches(one.cid, bytes)) return one.peer;
    }
    share.forget(chunks);
    await share.save();
    throw digestMismatch(path, reading.source.name);
  }

  #order(): readonly string[] {
    const { self, validators } = this.#context.keepers();
    return downloadOrder(this.#context.key, copiesAlone(this.#origin, this.#context) ? [self] : validators);
  }

  #others(order: readonly string[]): readonly string[] {
    const { self, reportsOf } = this.#context.keepers();
    return order.filter((peer) => peer !== self && !this.#excluded.has(peer) && reportsOf(peer) !== undefined);
  }

  async #ask(peer: string, signal: AbortSignal): Promise<void> {
    const { ask, key } = this.#context;
    const theirs = this.#shareOf(peer);
    const page = await ask.share(peer, key, { id: theirs.id, count: theirs.chunks.size }, signal);
    if (page === undefined) return;
    if (page === 'unsupported' || page.chunks.some(([, cid]) => cid.code !== RAW || !isBlockCid(cid)))
      return this.exclude(peer);
    if (page.id !== theirs.id) theirs.chunks.clear();
    theirs.id = page.id;
    for (const [index, cid] of page.chunks) if (index < this.#length) theirs.chunks.set(index, cid);
  }

  get #length(): number {
    return Math.ceil(this.#layout.bytes / this.#layout.chunkBytes);
  }

  #shareOf(peer: string): PeerShare {
    const progress = { at: this.#context.world.monotonic(), chunks: 0 };
    const theirs = this.#shares.get(peer) ?? { id: 0, chunks: new Map<number, CID>(), progress };
    this.#shares.set(peer, theirs);
    return theirs;
  }

  #listed(order: readonly string[]): readonly (Listed | undefined)[] {
    const { share, keepers } = this.#context;
    const all = new Map<number, Listed>();
    const others = this.#others(order).map((peer) => [peer, this.#shareOf(peer)] as const);
    for (const [peer, { chunks }] of [...others, [keepers().self, share] as const])
      for (const [index, cid] of chunks) all.set(index, { peer, cid });
    return Array.from({ length: this.#length }, (_, index) => all.get(index));
  }

  /** What this validator has to download next. Also notes the progress of the others. */
  #due(listed: readonly (Listed | undefined)[], order: readonly string[]): readonly number[] {
    const [keepers, now] = [this.#context.keepers(), this.#context.world.monotonic()];
    const others = this.#others(order);
    const isActive = (peer: string): boolean =>
      peer === keepers.self ||
      (others.includes(peer) && mayDownload(keepers, peer) && now - this.#shareOf(peer).progress.at < STALL_MS);
    const due = dueChunks(listed.map(Boolean), order, order.filter(isActive));
    for (const [peer, theirs] of this.#shares) {
      const gained = Math.max(0, theirs.chunks.size - theirs.progress.chunks);
      if (gained * this.#layout.chunkBytes >= MIN_PROGRESS_BYTES || due.get(peer)?.length === 0)
        theirs.progress = { at: now, chunks: theirs.progress.chunks + gained };
    }
    return due.get(keepers.self) ?? [];
  }

  async #download(indexes: readonly number[], signal: AbortSignal): Promise<void> {
    const { share, room, store, needs, world } = this.#context;
    const chunks = share.chunks.size + indexes.length;
    const standsIn = chunks > Math.ceil(this.#length / this.#order().length);
    await room.reserve(this.#layout, unionOf(needs()), chunks * this.#layout.chunkBytes, standsIn);
    let savedAt = world.monotonic();
    const put = async (index: number, bytes: Uint8Array): Promise<void> => {
      const onHashed = (cid: CID): void => void share.chunks.set(index, cid);
      await store.put(bytes, RAW, { durable: false, cache: false, onHashed }).catch((error: unknown) => {
        share.forget([index]);
        throw error;
      });
      if (world.monotonic() - savedAt < SAVE_MS) return;
      savedAt = Number.POSITIVE_INFINITY;
      await share.save();
      savedAt = world.monotonic();
    };
    await downloadChunks(indexes, this.#reading(signal), put).finally(() => share.save());
  }

  #reading(signal: AbortSignal): ReadChunksOptions {
    const { from, open } = this.#origin;
    const onReceived = (bytes: number): void => this.#attempts.received(from, bytes);
    return { source: open(), pin: this.#context.held.pin, layout: this.#layout, signal, onReceived };
  }
}

/** Reading a claim costs less than asking peers. */
export const copiesAlone = ({ from }: Origin, { needs }: BaseContext): boolean =>
  from === 'claim' && needs().includes('all');
