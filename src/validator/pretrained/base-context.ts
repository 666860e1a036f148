import type { Logger } from 'pino';
import type { WantedLayers } from '../../ml/downloads/index.ts';
import { filesBytes, PretrainedError, type PretrainedSource } from '../../ml/pretrained/index.ts';
import type { ChunkFetcher, ChunkStore } from '../../network/chunks/index.ts';
import type { PretrainedReport, ProblemReport } from '../../network/overlay/index.ts';
import type { Idleness } from '../idleness.ts';
import { NoRoomError } from '../volume/budget.ts';
import type { World } from '../world.ts';
import type { BasePeers } from './base-peers.ts';
import type { BaseRoom } from './base-room.ts';
import type { Keepers } from './download-shares.ts';
import type { HeldBase } from './held-base.ts';
import type { OwnShare } from './own-share.ts';
import { Retry } from './retry.ts';

export const POLL_MS = 250;

export type DownloadFrom = NonNullable<PretrainedReport['download']>['from'];

export interface Origin {
  readonly from: 'hub' | 'claim';
  readonly open: () => PretrainedSource;
}

/** What is needed to get and keep the base of one pin. */
export interface BaseContext {
  /** Names the pinned files. */
  readonly key: string;
  readonly held: HeldBase;
  readonly share: OwnShare;
  readonly room: BaseRoom;
  /** Folder of converted weights. */
  readonly cache: string;
  readonly store: ChunkStore;
  readonly fetcher: Pick<ChunkFetcher, 'fetch' | 'manifest'>;
  readonly ask: BasePeers;
  /** Connected validators. */
  readonly peers: () => readonly string[];
  /** The hub or claim of each Model with these files. */
  readonly origins: () => readonly Origin[];
  /** CID of the version, if the charter names it. */
  readonly named: () => string | undefined;
  /** Empty while no Model is known to have these files. */
  readonly needs: () => readonly WantedLayers[];
  readonly keepers: () => Keepers;
  readonly onReceived: (from: DownloadFrom, bytes: number) => void;
  /** The state has changed in a way that others wait for. */
  readonly onChange: () => void;
  readonly world: Pick<World, 'sleep' | 'monotonic' | 'random'>;
  readonly idleness: Pick<Idleness, 'isIdle' | 'sleep'>;
  readonly log: Logger;
}

/** The progress and the failures of getting a base, as they are reported. */
export class Attempts {
  download: PretrainedReport['download'];
  readonly origin: Retry;
  readonly peers: Retry;
  readonly #context: BaseContext;
  #failuresOfOrigins = 0;

  constructor(context: BaseContext) {
    this.#context = context;
    this.origin = new Retry(context.world.monotonic);
    this.peers = new Retry(context.world.monotonic);
  }

  get problem(): ProblemReport | undefined {
    return this.peers.problem ?? this.origin.problem;
  }

  /** The origin whose turn it is, unless it is too early to ask one again. */
  dueOrigin(): Origin | undefined {
    const origins = this.#context.origins();
    return this.origin.isDue ? origins[this.#failuresOfOrigins % origins.length] : undefined;
  }

  reset(): void {
    this.origin.reset();
    this.peers.reset();
  }

  /** @param done from 0 to 1 */
  progress(from: DownloadFrom, done: number, of = filesBytes(this.#context.held.pin)): void {
    const isNews = from !== 'peers' && from !== this.download?.from;
    this.download = { from, bytes: Math.floor(done * of), of };
    if (isNews) this.#context.onChange();
  }

  received(from: DownloadFrom, bytes: number): void {
    this.#context.onReceived(from, bytes);
    this.origin.problem = undefined;
    this.peers.problem = undefined;
  }

  /** A failure becomes the problem that is reported. */
  async run<T>(retry: Retry, signal: AbortSignal, work: () => Promise<T>): Promise<T | undefined> {
    try {
      return await work();
    } catch (error) {
      if (signal.aborted) return undefined;
      const { reason, message } = retry.failed(error);
      if (retry === this.origin) this.#failuresOfOrigins += 1;
      this.download = undefined;
      const isExpected = error instanceof PretrainedError || error instanceof NoRoomError;
      this.#context.log.error({ reason, ...(isExpected ? {} : { err: error }) }, message);
      this.#context.onChange();
      return undefined;
    }
  }
}
