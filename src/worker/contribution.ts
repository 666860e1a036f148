import { z } from 'zod';
import { type Disk, readIfThere, replaceFile } from '../lib/disk/index.ts';
import { jsonWithAmounts, type Ledger, ledgerSchema } from './ledger.ts';
import type { WorkerEvent } from './types.ts';

const count = z.int().min(0).default(0);
const schema = z.object({
  accepted: count,
  probation: count,
  late: count,
  /** Of accepted tasks. */
  rows: count,
  computeMs: count,
});
const fileSchema = schema.extend({ ledger: ledgerSchema.optional() });

/** Tasks by their outcome, as the worker itself has counted them. */
export type Contribution = Readonly<z.output<typeof schema>>;

/** What a worker has contributed with one invitation or deposit, in all its runs. */
export class ContributionFile {
  /** Only an enlisted worker has one. */
  ledger: Ledger | undefined;
  readonly #disk: Disk;
  readonly #path: string;
  #total: Contribution;
  #saved: string;
  #saving: Promise<void> = Promise.resolve();

  private constructor(disk: Disk, path: string, { ledger, ...total }: z.output<typeof fileSchema>) {
    this.#disk = disk;
    this.#path = path;
    this.#total = total;
    this.ledger = ledger;
    this.#saved = this.#text();
  }

  /** A missing or damaged file starts at zero. @throws the disk's error */
  static async open(disk: Disk, path: string): Promise<ContributionFile> {
    const text = new TextDecoder().decode(await readIfThere(disk, path));
    try {
      return new ContributionFile(disk, path, fileSchema.parse(JSON.parse(text)));
    } catch {
      return new ContributionFile(disk, path, schema.parse({}));
    }
  }

  get total(): Contribution {
    return this.#total;
  }

  add({ outcome, rows, ms }: Extract<WorkerEvent, { kind: 'task' }>): void {
    const total = this.#total;
    this.#total = {
      ...total,
      [outcome]: total[outcome] + 1,
      rows: total.rows + (outcome === 'accepted' ? rows : 0),
      computeMs: total.computeMs + Math.round(ms),
    };
  }

  /** Writes only after a change, so a second process that was refused overwrites nothing. @throws the disk's error */
  save(): Promise<void> {
    const write = async (): Promise<void> => {
      const text = this.#text();
      if (text !== this.#saved) await replaceFile(this.#disk, this.#path, Buffer.from(text));
      this.#saved = text;
    };
    this.#saving = this.#saving.then(write, write);
    return this.#saving;
  }

  #text(): string {
    return jsonWithAmounts({ ...this.#total, ledger: this.ledger });
  }
}
