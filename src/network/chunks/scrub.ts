import { type Clock, sleep } from '../../lib/base/index.ts';
import { MAX_BASE_CHUNK_BYTES } from './manifest.ts';

/** Result of checking one file. `unreadable`: the disk returned an error. `skipped`: the file is gone or was checked already. */
export type CheckResult = 'valid' | 'corrupt' | 'unreadable' | 'skipped';

/** Result of the first check of all files. */
export interface Verification {
  readonly checked: number;
  /** Files whose bytes did not match their CID. They were removed. */
  readonly corrupt: number;
}

/** Results of all checks since the store was opened. */
export interface ScrubCounts {
  /** Files that were read and checked. */
  readonly checked: number;
  readonly corrupt: number;
  /** How often a file could not be read. */
  readonly unreadable: number;
  /** How often all files were checked. */
  readonly rounds: number;
  /** Milliseconds since all files were last checked; undefined before that happened once. */
  readonly sinceRoundMs: number | undefined;
}

export interface ScrubOptions {
  readonly clock: Clock;
  /** Stops the check when aborted. */
  readonly signal: AbortSignal;
  /** Names of all files, in a stable order. */
  readonly names: () => readonly string[];
  readonly usedBytes: () => number;
  /** Size of a file in bytes; undefined when it is gone. */
  readonly sizeOf: (name: string) => number | undefined;
  /** Reads and checks a file, and removes it when it is corrupt. @param memory may be used for its bytes */
  readonly check: (name: string, when: 'first' | 'again', memory?: Uint8Array) => Promise<CheckResult>;
  /** Bytes per second to check after the first round; undefined: {@link scrubRate}. */
  readonly bytesPerSecond: number | undefined;
  /** Stores the name of the last checked file for the next process. Must not throw. */
  readonly saveCursor: (name: string) => Promise<void>;
}

const HOUR_SECONDS = 3_600;
const DAY_SECONDS = 24 * HOUR_SECONDS;
const GIBIBYTE = 1024 ** 3;
/** Files that are read in parallel in the first round, so that one is hashed while others are read. */
const FIRST_READERS = 4;
/** How often the position is stored in the first round. Later rounds write nothing, since every start checks all files anyway. */
const SAVE_CURSOR_MS = 60_000;
/** Shorter pauses are added up. */
const MIN_SLEEP_MS = 10;
/** After a pause that was too long, the check may run faster for at most this much time. */
const CATCH_UP_MS = 1_000;
/** Alarms within this time count as one. */
const ALARM_MS = 600_000;

/** Default speed in bytes per second: 1 GiB an hour, or everything once a day if that is more. */
export const scrubRate = (usedBytes: number): number => Math.max(GIBIBYTE / HOUR_SECONDS, usedBytes / DAY_SECONDS);

/**
 * Checks every file, repeatedly. The first round runs at full speed, because chunks are announced only after it. Later rounds
 * are slow and start at most once an hour, except after a corrupt file was found: then all others are checked at once. The first round starts
 * where the last process stopped, so that every file is checked even if no process lives long enough for a full round.
 *
 * Caveat: files in the page cache are read from there, so damage on the disk is found only after they leave the cache.
 */
export class Scrub {
  readonly #options: ScrubOptions;
  #checked = 0;
  #corrupt = 0;
  #unreadable = 0;
  #rounds = 0;
  #roundStartedAt: number;
  #roundEndedAt: number | undefined;
  /** Whether the current round, or else the next one, runs at full speed. */
  #isQuick = false;
  #alarmedAt = Number.NEGATIVE_INFINITY;
  #wake = new AbortController();
  #cursor: string | undefined;
  #savedCursor: string | undefined;
  #cursorSavedAt: number;

  constructor(options: ScrubOptions) {
    this.#options = options;
    this.#roundStartedAt = options.clock.monotonic();
    this.#cursorSavedAt = this.#roundStartedAt;
  }

  get counts(): ScrubCounts {
    return {
      checked: this.#checked,
      corrupt: this.#corrupt,
      unreadable: this.#unreadable,
      rounds: this.#rounds,
      sinceRoundMs: this.#roundEndedAt === undefined ? undefined : this.#options.clock.monotonic() - this.#roundEndedAt,
    };
  }

  /**
   * The first round. Files that were read since the start are skipped, because reading checks them too.
   * @param cursor the last file that an earlier process checked
   */
  async first(cursor?: string): Promise<Verification> {
    const { names, sizeOf, signal } = this.#options;
    const all = names();
    const from = cursor === undefined ? 0 : Math.max(0, all.indexOf(cursor));
    const rest = [...all.slice(from), ...all.slice(0, from)].values();
    const reader = async (): Promise<void> => {
      // New memory for each file would cost more than its check.
      let memory = new Uint8Array();
      for (const name of rest) {
        if (signal.aborted) return;
        const bytes = Math.min(sizeOf(name) ?? 0, MAX_BASE_CHUNK_BYTES);
        if (bytes >= memory.length) memory = new Uint8Array(bytes + 1);
        await this.#check(name, 'first', memory);
        await turn();
      }
    };
    await Promise.all(Array.from({ length: FIRST_READERS }, reader));
    this.#isQuick = false;
    this.#endRound();
    return { checked: this.#checked, corrupt: this.#corrupt };
  }

  /** Further rounds, until aborted. Call it after the first one. */
  async forever(): Promise<void> {
    const { clock, signal } = this.#options;
    while (!signal.aborted) {
      await this.#sleep(this.#roundStartedAt + HOUR_SECONDS * 1000 - clock.monotonic());
      this.#roundStartedAt = clock.monotonic();
      await this.#round();
      this.#isQuick = false;
      this.#endRound();
    }
  }

  /** A corrupt file was found: check all others at full speed. */
  alarm(): void {
    const now = this.#options.clock.monotonic();
    if (now - this.#alarmedAt < ALARM_MS) return;
    this.#alarmedAt = now;
    this.#isQuick = true;
    this.#wake.abort();
    this.#wake = new AbortController();
  }

  /** Store the position of this process. */
  async saveCursor(): Promise<void> {
    this.#cursorSavedAt = this.#options.clock.monotonic();
    if (this.#cursor === undefined || this.#cursor === this.#savedCursor) return;
    this.#savedCursor = this.#cursor;
    await this.#options.saveCursor(this.#cursor);
  }

  async #round(): Promise<void> {
    const { clock, signal, names, sizeOf, usedBytes, bytesPerSecond } = this.#options;
    let due = clock.monotonic();
    for (const name of names()) {
      if (signal.aborted) return;
      const bytes = sizeOf(name) ?? 0;
      await this.#check(name, 'again');
      due = Math.max(due, clock.monotonic() - CATCH_UP_MS);
      due += (1000 * bytes) / (bytesPerSecond ?? scrubRate(usedBytes()));
      const wait = this.#isQuick ? 0 : due - clock.monotonic();
      if (wait >= MIN_SLEEP_MS) await this.#sleep(wait);
      else await turn();
    }
  }

  async #check(name: string, when: 'first' | 'again', memory?: Uint8Array): Promise<void> {
    const { clock, check } = this.#options;
    const found = await check(name, when, memory);
    if (found === 'valid' || found === 'corrupt') this.#checked++;
    if (found === 'corrupt') this.#corrupt++;
    if (found === 'unreadable') this.#unreadable++;
    this.#cursor = name;
    if (when === 'first' && clock.monotonic() - this.#cursorSavedAt >= SAVE_CURSOR_MS) await this.saveCursor();
  }

  #endRound(): void {
    if (this.#options.signal.aborted) return;
    this.#rounds++;
    this.#roundEndedAt = this.#options.clock.monotonic();
  }

  /** Ends early when there is an alarm. */
  async #sleep(milliseconds: number): Promise<void> {
    const { clock, signal } = this.#options;
    if (milliseconds <= 0 || this.#isQuick || signal.aborted) return;
    const until = AbortSignal.any([signal, this.#wake.signal]);
    try {
      await sleep(clock, milliseconds, until);
    } catch (error) {
      if (!until.aborted) throw error;
    }
  }
}

/** Lets other work run between two files. */
const turn = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));
