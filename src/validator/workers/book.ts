import type { Logger } from 'pino';
import { z } from 'zod';
import { oneAtATime } from '../../lib/base/index.ts';
import { jsonIfValid } from '../../lib/codec/index.ts';
import { type Disk, readIfThere, replaceFile } from '../../lib/disk/index.ts';
import { count } from '../../network/membership/index.ts';

const counts = z.object({ tasks: count, rows: count, late: count, replays: count });
const record = counts.extend({ passed: count, dropped: z.enum(['replay', 'malformed']).exactOptional() });
const content = z.object({ total: counts, workers: z.record(z.string(), record) });

type Counts = z.output<typeof counts>;
export type WorkerRecord = Readonly<z.output<typeof record>>;
export type DropReason = NonNullable<WorkerRecord['dropped']>;

const NONE: Counts = { tasks: 0, rows: 0, late: 0, replays: 0 };

/** What a host remembers about the workers of one Model. */
export class WorkerBook {
  readonly total: Counts;
  readonly #workers: Map<string, WorkerRecord>;
  readonly #write: (bytes: Uint8Array) => Promise<unknown>;
  readonly #inTurn = oneAtATime();
  #saved: string;

  constructor(write: (bytes: Uint8Array) => Promise<unknown>, saved?: z.output<typeof content>) {
    this.total = saved?.total ?? { ...NONE };
    this.#workers = new Map(Object.entries(saved?.workers ?? {}));
    this.#write = write;
    this.#saved = this.#text();
  }

  /** After a damaged file, all workers are on probation again. The charter still names the dropped ones. */
  static async open(file: string, disk: Disk, log: Logger): Promise<WorkerBook> {
    const bytes = await readIfThere(disk, file);
    const saved = jsonIfValid(bytes, content);
    if (bytes !== undefined && saved === undefined)
      log.warn({ file }, 'the saved records of workers cannot be read; starting without them');
    return new WorkerBook((text) => replaceFile(disk, file, text), saved);
  }

  peers(): readonly string[] {
    return [...this.#workers.keys()];
  }

  of(peer: string): WorkerRecord {
    return this.#workers.get(peer) ?? { ...NONE, passed: 0 };
  }

  set(peer: string, change: Partial<WorkerRecord>): void {
    this.#workers.set(peer, { ...this.of(peer), ...change });
  }

  add(peer: string, what: keyof Counts, amount = 1): void {
    this.set(peer, { [what]: this.of(peer)[what] + amount });
    this.total[what] += amount;
  }

  keepOnly(peers: ReadonlySet<string>): void {
    for (const peer of this.#workers.keys()) if (!peers.has(peer)) this.#workers.delete(peer);
  }

  /** Writes the book if it has changed. */
  save(): Promise<void> {
    return this.#inTurn(async () => {
      const text = this.#text();
      if (text !== this.#saved) await this.#write(Buffer.from(text));
      this.#saved = text;
    });
  }

  #text(): string {
    return JSON.stringify({ total: this.total, workers: Object.fromEntries(this.#workers) });
  }
}
