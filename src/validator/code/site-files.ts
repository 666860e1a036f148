/**
 * What a validator keeps for the code of one Model: its state, its output files and its log. The bytes are never interpreted here, and no
 * protocol between validators offers them. Format version 1 is one flat folder:
 *
 *     state-RUN-ROUND   the state after a round, for the code and settings with this digest
 *     output-NAME       a file, with its path in base64url
 *     log, log-before   the newest output, and that before it
 */
import { appendFile, stat } from 'node:fs/promises';
import path from 'node:path';
import { oneAtATime } from '../../lib/base/index.ts';
import { type Disk, ifMissing, namesIn, readIfThere, removeIfThere, syncFolder } from '../../lib/disk/index.ts';
import { NoRoomError } from '../volume/budget.ts';

const MIB = 1024 * 1024;
export const MAX_OUTPUT_BYTES = 256 * MIB;
export const MAX_OUTPUT_FILES = 1000;
/** In base64url, it must fit into the name of a file. */
export const MAX_OUTPUT_PATH_BYTES = 180;
/** At least so much of the newest log is kept, and at most twice as much. */
export const LOG_BYTES = 4 * MIB;

const OUTPUT = 'output-';
const STATE = /^state-([0-9a-f]+)-(\d+)$/;

export interface Incoming {
  readonly bytes: number;
  readonly parts: AsyncIterable<Uint8Array>;
}

export interface KeptFile {
  readonly file: string;
  readonly bytes: number;
}

export interface SiteFilesOptions {
  readonly folder: string;
  readonly disk: Disk;
  /** How much all these files may take, beside what the weights need. */
  readonly room: () => number;
}

export class SiteFiles {
  readonly #options: SiteFilesOptions;
  readonly #inTurn = oneAtATime();
  readonly #logInTurn = oneAtATime();

  constructor(options: SiteFilesOptions) {
    this.#options = options;
  }

  /** Keeps it beside the one before, since the round may be trained again. @throws NoRoomError, the disk's error, or that of the body */
  putState(run: string, round: number, body: Incoming): Promise<void> {
    return this.#inTurn(async () => {
      const before = await this.#stateName(run, round);
      for (const name of await this.#names()) if (STATE.test(name) && name !== before) await this.#remove(name);
      // A state that is kept only every other time would mislead, so there must always be room for two.
      await this.#checkRoom(before === undefined ? 2 * body.bytes : body.bytes);
      await this.#write(`state-${run}-${round}`, body);
    });
  }

  /** The newest of a round before this one. */
  state(run: string, before = Number.POSITIVE_INFINITY): Promise<KeptFile | undefined> {
    return this.#inTurn(async () => this.#find(await this.#stateName(run, before)));
  }

  async outputs(): Promise<readonly { readonly path: string; readonly bytes: number }[]> {
    const names = (await this.#names()).filter((name) => name.startsWith(OUTPUT));
    const found = await Promise.all(names.map(async (name) => ({ name, kept: await this.#find(name) })));
    return found
      .flatMap(({ name, kept }) => (kept === undefined ? [] : { path: pathOf(name), bytes: kept.bytes }))
      .sort((a, b) => (a.path < b.path ? -1 : 1));
  }

  output(name: string): Promise<KeptFile | undefined> {
    return this.#find(nameOf(name));
  }

  /** @throws NoRoomError, the disk's error, or that of the body */
  putOutput(name: string, body: Incoming): Promise<void> {
    return this.#inTurn(async () => {
      const others = (await this.outputs()).filter((one) => one.path !== name);
      try {
        if (others.length >= MAX_OUTPUT_FILES) throw new NoRoomError(`At most ${MAX_OUTPUT_FILES} files are kept.`);
        if (others.reduce((sum, { bytes }) => sum + bytes, body.bytes) > MAX_OUTPUT_BYTES)
          throw new NoRoomError(`All files together may have ${MAX_OUTPUT_BYTES / MIB} MiB. Write fewer checkpoints.`);
        await this.#checkRoom(body.bytes);
      } catch (error) {
        // Its earlier content would be taken for the present one.
        await this.#remove(nameOf(name));
        throw error;
      }
      await this.#write(nameOf(name), body);
    });
  }

  deleteOutput(name: string): Promise<void> {
    return this.#inTurn(() => this.#remove(nameOf(name)));
  }

  /** It is not synced. @throws the disk's error */
  appendLog(text: Uint8Array): Promise<void> {
    return this.#logInTurn(async () => {
      const { folder, disk } = this.#options;
      const file = path.join(folder, 'log');
      await disk.mkdir(folder, { recursive: true });
      if (((await stat(file).catch(ifMissing))?.size ?? 0) >= LOG_BYTES) await disk.rename(file, `${file}-before`);
      await appendFile(file, text, { mode: 0o600 });
    });
  }

  log(): Promise<Uint8Array> {
    const { folder, disk } = this.#options;
    return this.#logInTurn(async () => {
      const parts = await Promise.all(['log-before', 'log'].map((name) => readIfThere(disk, path.join(folder, name))));
      return Buffer.concat(parts.filter((part) => part !== undefined));
    });
  }

  async #stateName(run: string, before: number): Promise<string | undefined> {
    const states = (await this.#names()).flatMap((name) => {
      const [, ofRun, round] = STATE.exec(name) ?? [];
      return ofRun === run && Number(round) < before ? { name, round: Number(round) } : [];
    });
    return states.sort((a, b) => b.round - a.round)[0]?.name;
  }

  async #checkRoom(bytes: number): Promise<void> {
    const files = await Promise.all((await this.#names()).map((name) => this.#find(name)));
    const missing = files.reduce((sum, one) => sum + (one?.bytes ?? 0), bytes) - this.#options.room();
    if (missing > 0)
      throw new NoRoomError(`Raise storage.size of the validators by ${Math.ceil((1.25 * missing) / MIB)}Mi or more.`);
  }

  async #write(name: string, { bytes, parts }: Incoming): Promise<void> {
    const { folder, disk } = this.#options;
    const arriving = path.join(folder, 'arriving');
    await disk.mkdir(folder, { recursive: true });
    const file = await disk.open(arriving, 'w');
    try {
      let written = 0;
      for await (const part of parts) {
        await file.writeFile(part);
        written += part.length;
      }
      if (written !== bytes) throw new Error('The body has ended early.');
      await file.sync();
      await disk.rename(arriving, path.join(folder, name));
      await syncFolder(disk, folder);
    } finally {
      await file.close();
      await removeIfThere(disk, arriving);
    }
  }

  async #find(name: string | undefined): Promise<KeptFile | undefined> {
    if (name === undefined) return undefined;
    const file = path.join(this.#options.folder, name);
    const bytes = await this.#options.disk.size(file).catch(ifMissing);
    return bytes === undefined ? undefined : { file, bytes };
  }

  #names(): Promise<readonly string[]> {
    return namesIn(this.#options.disk, this.#options.folder);
  }

  #remove(name: string): Promise<void> {
    return removeIfThere(this.#options.disk, path.join(this.#options.folder, name));
  }
}

const nameOf = (output: string): string => `${OUTPUT}${Buffer.from(output).toString('base64url')}`;
const pathOf = (name: string): string => Buffer.from(name.slice(OUTPUT.length), 'base64url').toString();
