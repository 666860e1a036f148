import { DataError, safe } from '../../../ml/data/index.ts';

const second = 1000;
/** How often the files are polled, */
export const POLL_MS = 15 * second;
/** but at most for this share of the time, because a folder can have many files. */
const MAX_TIME_SHARE = 0.01;

/** The wait after a poll that took this long. */
export const nextPollMs = (tookMs: number): number => Math.max(POLL_MS, tookMs / MAX_TIME_SHARE);

export interface DataWatchOptions {
  /** Changes whenever the files may have changed; undefined if they cannot change, or cannot be read now. */
  readonly mark: (signal?: AbortSignal) => Promise<string | undefined>;
  /** Digest of the files as they are now. @throws DataError */
  readonly digest: (signal: AbortSignal) => Promise<string | undefined>;
  readonly monotonic: () => number;
  /** The time between two polls of a remote source. Waiting for it takes no CPU time, so a slow poll does not delay the next. */
  readonly everyMs?: number | undefined;
}

/** Notices when the files with a model's data change while it learns, so that they are read again. */
export class DataWatch {
  readonly #options: DataWatchOptions;
  /** The mark of the files that were read. */
  #read: string | undefined;
  /** The mark at the last poll. */
  #last: string | undefined;

  constructor(options: DataWatchOptions) {
    this.#options = options;
  }

  /** To be called before the files are read. */
  async begin(signal?: AbortSignal): Promise<void> {
    this.#read = await this.#options.mark(signal);
    this.#last = this.#read;
  }

  /** Whether the files can change. */
  get isNeeded(): boolean {
    return this.#read !== undefined;
  }

  /**
   * Polls the files. A change counts once they stay the same between two polls, so that no half-written file is read.
   * @param digest of the data that were read
   * @returns milliseconds until the next poll
   * @throws DataError if the files have other content now
   */
  async poll(digest: string | undefined, signal: AbortSignal): Promise<number> {
    const { mark, monotonic, everyMs } = this.#options;
    const started = monotonic();
    const now = await mark(signal);
    const isStill = now === this.#last;
    this.#last = now;
    if (now !== undefined && now !== this.#read && isStill) {
      const found = await this.#digest(signal);
      if (found !== undefined && found !== digest) {
        throw new DataError('DataChanged', safe`The data were changed. This validator reads them again.`);
      }
      if (found !== undefined) this.#read = now;
    }
    return everyMs ?? nextPollMs(monotonic() - started);
  }

  /** Undefined if the files cannot be read now. The data that were read stay in use then. */
  async #digest(signal: AbortSignal): Promise<string | undefined> {
    try {
      return await this.#options.digest(signal);
    } catch (error) {
      if (error instanceof DataError) return undefined;
      throw error;
    }
  }
}
