import { z } from 'zod';
import { type Disk, readIfThere, replaceFile } from '../../../../../lib/disk/index.ts';
import { NO_HISTORY, type RoundHistory, roundHistorySchema } from './round-history.ts';

const fileSchema = z.object({ v: z.literal(1), history: roundHistorySchema });

export interface RoundHistoriesOptions {
  readonly file: (uid: string) => string;
  /** Called with a file that cannot be read. It is ignored, and replaced at the next save. */
  readonly onUnreadable: (file: string, error: unknown) => void;
  readonly disk: Disk;
}

/**
 * The histories of this validator's models, each in a file of its own. No round waits for them. What a crash loses is filled in from the
 * totals of the next state, as rounds that were not seen.
 */
export class RoundHistories {
  readonly #options: RoundHistoriesOptions;
  readonly #kept = new Map<string, Promise<RoundHistory>>();
  readonly #unsaved = new Set<string>();

  constructor(options: RoundHistoriesOptions) {
    this.#options = options;
  }

  of(uid: string): Promise<RoundHistory> {
    const history = this.#kept.get(uid) ?? this.#read(this.#options.file(uid));
    this.#kept.set(uid, history);
    return history;
  }

  change(uid: string, change: (history: RoundHistory) => RoundHistory): void {
    this.#kept.set(uid, this.of(uid).then(change));
    this.#unsaved.add(uid);
  }

  keepOnly(uids: readonly string[]): void {
    for (const uid of [...this.#kept.keys()].filter((one) => !uids.includes(one))) {
      this.#kept.delete(uid);
      this.#unsaved.delete(uid);
    }
  }

  /** Saves what is new, durably. @throws VolumeFullError, or the disk's error; what was saved before stays */
  async save(): Promise<void> {
    const { disk, file } = this.#options;
    for (const uid of [...this.#unsaved]) {
      if (!this.#unsaved.delete(uid)) continue;
      try {
        await replaceFile(disk, file(uid), Buffer.from(JSON.stringify({ v: 1, history: await this.of(uid) })));
      } catch (error) {
        this.#unsaved.add(uid);
        throw error;
      }
    }
  }

  async #read(file: string): Promise<RoundHistory> {
    try {
      const bytes = await readIfThere(this.#options.disk, file);
      return bytes === undefined ? NO_HISTORY : fileSchema.parse(JSON.parse(Buffer.from(bytes).toString())).history;
    } catch (error) {
      this.#options.onUnreadable(file, error);
      return NO_HISTORY;
    }
  }
}
