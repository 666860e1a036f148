import { createHash } from 'node:crypto';
import path from 'node:path';
import type { Logger } from 'pino';
import { oneAtATime } from '../../lib/base/index.ts';
import { type Disk, namesIn, readIfThere, removeIfThere, replaceFile } from '../../lib/disk/index.ts';
import type { CertifiedStatement } from '../../market/chain/index.ts';
import { decodeCertified, encodeCertified, Ledger } from '../../market/settlement/index.ts';
import type { Problems } from '../problems.ts';

/** More than can be waiting to be sent. Each repeats what the earlier ones say, unless those had arrived. */
const MAX_STATEMENTS = 16;
const LEDGER = 'ledger.json';
/** Says whose books these are, since deployments that follow each other can have one name. Release 0.3.0 wrote none. */
const DEPLOYMENT = 'deployment';

export interface BooksOptions {
  readonly stateDir: string;
  /** The name of the deployment. */
  readonly network: string;
  /** Tells it from others of that name. */
  readonly deployment: string;
  /** Whether a statement was made for it. */
  readonly isOwn: (certified: CertifiedStatement) => boolean;
  readonly disk: Disk;
  readonly problems: Pick<Problems, 'writing'>;
  readonly log: Logger;
}

/** The ledger and the certified statements of one deployment, on the volume. */
export class Books {
  readonly network: string;
  readonly deployment: string;
  readonly #options: BooksOptions;
  readonly #folder: string;
  readonly #inTurn = oneAtATime();
  #ledger = new Ledger();
  #statements: readonly CertifiedStatement[] = [];
  #savedChanges = 0;
  /** What the file {@link DEPLOYMENT} says. */
  #savedDeployment: string | undefined;
  /** Files of an earlier deployment, which the next write removes. */
  #outdated: readonly string[] = [];
  /** The periods of the statements on the volume. */
  readonly #saved = new Set<number>();

  private constructor(options: BooksOptions) {
    this.network = options.network;
    this.deployment = options.deployment;
    this.#options = options;
    const name = createHash('sha256').update(options.network).digest('hex').slice(0, 16);
    this.#folder = path.join(options.stateDir, 'settlement', name);
  }

  /** Files that cannot be read are ignored: other validators have the statements, and have seen the work. */
  static async open(options: BooksOptions): Promise<Books> {
    const books = new Books(options);
    const names = await namesIn(options.disk, books.#folder);
    for (const name of names) {
      const file = path.join(books.#folder, name);
      await books.#load(name, file).catch((error: unknown) => {
        options.log.warn({ err: error, file }, 'cannot be read and is left out');
      });
    }
    const { deployment, isOwn } = options;
    if ((books.#savedDeployment ?? deployment) === deployment && books.#statements.every(isOwn)) return books;
    const empty = new Books(options);
    empty.#outdated = names.filter((name) => name !== DEPLOYMENT);
    return empty;
  }

  get ledger(): Ledger {
    return this.#ledger;
  }

  /** Oldest first. */
  get statements(): readonly CertifiedStatement[] {
    return this.#statements;
  }

  has(period: number): boolean {
    return this.#statements.some(({ statement }) => statement.period === period);
  }

  add(certified: CertifiedStatement): void {
    if (this.has(certified.statement.period)) return;
    const all = [...this.#statements, certified].sort((a, b) => a.statement.period - b.statement.period);
    this.#statements = all.slice(-MAX_STATEMENTS);
  }

  /** Writes what has changed. Never rejects. */
  async save(): Promise<void> {
    const { problems, log } = this.#options;
    await this.#inTurn(() => problems.writing('statements', () => this.#write())).catch((error: unknown) =>
      log.error({ err: error }, 'could not save the ledger or a statement'),
    );
  }

  async #load(name: string, file: string): Promise<void> {
    if (name !== LEDGER && name !== DEPLOYMENT && !name.endsWith('.statement')) return;
    const bytes = await readIfThere(this.#options.disk, file);
    if (bytes === undefined) return;
    if (name === DEPLOYMENT) {
      this.#savedDeployment = Buffer.from(bytes).toString();
      return;
    }
    if (name === LEDGER) {
      this.#ledger = new Ledger(JSON.parse(Buffer.from(bytes).toString()));
      return;
    }
    const certified = decodeCertified(bytes);
    this.add(certified);
    this.#saved.add(certified.statement.period);
  }

  async #write(): Promise<void> {
    const { disk } = this.#options;
    for (const name of this.#outdated) await removeIfThere(disk, path.join(this.#folder, name));
    this.#outdated = [];
    if (this.#savedDeployment === undefined)
      await replaceFile(disk, path.join(this.#folder, DEPLOYMENT), Buffer.from(this.deployment));
    this.#savedDeployment = this.deployment;
    const fileOf = (period: number): string => path.join(this.#folder, `${period}.statement`);
    for (const certified of this.#statements) {
      const { period } = certified.statement;
      if (!this.#saved.has(period)) await replaceFile(disk, fileOf(period), encodeCertified(certified));
      this.#saved.add(period);
    }
    for (const period of this.#saved) {
      if (this.has(period)) continue;
      await removeIfThere(disk, fileOf(period));
      this.#saved.delete(period);
    }
    const { changes } = this.#ledger;
    if (changes === this.#savedChanges) return;
    await replaceFile(disk, path.join(this.#folder, LEDGER), Buffer.from(JSON.stringify(this.#ledger)));
    this.#savedChanges = changes;
  }
}
