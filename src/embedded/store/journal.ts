import { closeSync, ftruncateSync, openSync, renameSync, rmSync, writeSync } from 'node:fs';
import { dirname } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { errorMessage } from '../../lib/base/index.ts';
import type { BlockingSyncs } from '../../lib/disk/index.ts';
import type { Log } from '../dependencies.ts';
import { StatusError } from '../status-error.ts';
import type { Entry } from './history.ts';
import { mustSync } from './must-sync.ts';
import type { Persister, State } from './state.ts';

/** Version of the file format. Increased for incompatible changes. */
export const FORMAT = 1;

/** The first line of the file, with the revision at which it starts. */
export interface Header {
  readonly format: number;
  readonly revision: number;
}

/** All other lines: a stored object, or a deletion. */
export type Line = (
  | { readonly table: string; readonly object: unknown }
  | { readonly table: string; readonly gone: string; readonly revision: number }
) & {
  /** Bytes before this line that were not synced when it was written, if any. See torn-tail.ts. */
  readonly unsynced?: number | undefined;
};

/** Bytes that are written at a time before the event loop continues. */
const SLICE_BYTES = 256 * 1024;
/** Minimum number of changes in the file, for watches that continue after a restart. */
const KEPT_CHANGES = 1_000;

export interface JournalOptions {
  readonly file: string;
  /** Size of the complete lines in the file. */
  readonly bytes: number;
  readonly state: State;
  readonly log: Log;
  readonly syncs: BlockingSyncs;
  /** The file is compacted when it is larger than this and has doubled since the last time. */
  readonly compactBytes: number;
}

/**
 * The file to which changes are appended, one per line, before clients see them. So a killed process loses nothing that it has
 * confirmed, and a power cut nothing from before the last {@link Journal.sync}. Of later changes it loses the newest ones, so the
 * objects are always those of one moment.
 *
 * From time to time the file is compacted: a new file with the current objects and the last changes replaces it.
 */
export class Journal implements Persister {
  readonly #options: JournalOptions;
  #file: number;
  #bytes: number;
  #syncedBytes = 0;
  #isSynced = false;
  /** Why the file may have gaps. The kernel drops what it could not write, so a second sync would succeed without it. */
  #failure: { readonly error: unknown } | undefined;
  #compactAt: number;
  /** Changes during compaction. Undefined at other times. */
  #duringCompaction: string[] | undefined;
  #compacting: Promise<void> = Promise.resolve();
  #closed = false;

  constructor(options: JournalOptions) {
    this.#options = options;
    this.#file = openSync(options.file, 'a', 0o600);
    this.#bytes = options.bytes;
    ftruncateSync(this.#file, options.bytes);
    this.#compactAt = Math.max(options.compactBytes, 2 * options.bytes);
    if (options.bytes === 0) this.#append(headerLine(options.state.revision));
    // A killed process may have left lines, or the name of the file, in the kernel's memory only.
    try {
      options.syncs.file(this.#file);
      options.syncs.folder(dirname(options.file));
    } catch (error) {
      closeSync(this.#file);
      throw this.#cannotWrite(error);
    }
    this.#markSynced();
  }

  append(entry: Entry): void {
    // Start before writing the entry, since the state does not include it yet.
    if (this.#bytes > this.#compactAt) this.compact();
    this.#append(lineOf(entry, this.#bytes - this.#syncedBytes || undefined));
    this.#duringCompaction?.push(lineOf(entry));
    this.#isSynced &&= !mustSync(entry);
  }

  /** Whether all changes that matter are on the disk. See must-sync.ts. */
  get isSynced(): boolean {
    return this.#isSynced;
  }

  /** Puts all changes on the disk, unless none matters. @throws StatusError, also in later calls until the file was written anew */
  sync(): void {
    if (this.#isSynced) return;
    if (this.#failure === undefined) {
      try {
        this.#options.syncs.file(this.#file);
        this.#markSynced();
        return;
      } catch (error) {
        this.#failure = { error };
      }
    }
    const { error } = this.#failure;
    this.compact();
    throw this.#cannotWrite(error);
  }

  /** Compacts the file in the background. Resolves when that is done or has failed. */
  compact(): Promise<void> {
    if (this.#duringCompaction !== undefined || this.#closed) return this.#compacting;
    this.#duringCompaction = [];
    this.#compacting = this.#rewrite().catch((err: unknown) => {
      this.#compactAt = 2 * this.#bytes;
      this.#options.log.warn({ err, file: this.#options.file }, 'could not compact the file of the cluster');
    });
    return this.#compacting;
  }

  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    await this.#compacting;
    try {
      this.#options.syncs.file(this.#file);
    } catch (err) {
      this.#options.log.warn({ err, file: this.#options.file }, 'could not sync the file of the cluster');
    }
    closeSync(this.#file);
  }

  #markSynced(): void {
    this.#syncedBytes = this.#bytes;
    this.#isSynced = true;
    this.#failure = undefined;
  }

  #cannotWrite(error: unknown): StatusError {
    const message = `Internal error occurred: could not write ${this.#options.file}: ${errorMessage(error)}`;
    return new StatusError(500, 'InternalError', message);
  }

  #append(line: string): void {
    const bytes = Buffer.from(line);
    try {
      writeAll(this.#file, bytes);
    } catch (error) {
      ftruncateSync(this.#file, this.#bytes); // remove a partial line, which would corrupt the next one
      throw this.#cannotWrite(error);
    }
    this.#bytes += bytes.byteLength;
  }

  #openTemporary(path: string): number {
    try {
      rmSync(path, { force: true });
      return openSync(path, 'a', 0o600);
    } catch (error) {
      this.#duringCompaction = undefined;
      throw error;
    }
  }

  async #rewrite(): Promise<void> {
    const { file, state, syncs } = this.#options;
    const temporary = `${file}.new`;
    const lines = linesOf(state); // takes a snapshot of the state now
    const target = this.#openTemporary(temporary);
    let bytes = 0;
    try {
      let slice = '';
      const flush = (): void => {
        bytes += writeAll(target, Buffer.from(slice));
        slice = '';
      };
      for (const line of lines) {
        slice += line;
        if (slice.length < SLICE_BYTES) continue;
        flush();
        await nextTurn();
        if (this.#closed) break;
      }
      slice += this.#duringCompaction?.join('') ?? '';
      flush();
      if (this.#closed) throw new Error('the cluster was stopped meanwhile');
      syncs.file(target);
      renameSync(temporary, file);
    } catch (error) {
      closeSync(target);
      rmSync(temporary, { force: true });
      throw error;
    } finally {
      this.#duringCompaction = undefined;
    }
    closeSync(this.#file);
    this.#file = target;
    this.#bytes = bytes;
    this.#compactAt = Math.max(this.#options.compactBytes, 2 * bytes);
    try {
      syncs.folder(dirname(file));
      this.#markSynced();
    } catch (error) {
      // A power cut could bring back the old file, without any later change.
      [this.#isSynced, this.#syncedBytes, this.#failure] = [false, bytes, { error }];
      throw error;
    }
  }
}

const headerLine = (revision: number): string => `${JSON.stringify({ format: FORMAT, revision } satisfies Header)}\n`;

const textOf = (line: Line): string => `${JSON.stringify(line)}\n`;

const lineOf = ({ table, key, object, gone, revision }: Entry, unsynced?: number): string =>
  textOf(gone ? { table, gone: key, revision, unsynced } : { table, object, unsynced });

/** The lines of a compacted file: the objects at an earlier revision, then the changes since. Generated lazily. */
function linesOf(state: State): Iterable<string> {
  const from = Math.max(state.history.floor, state.revision - KEPT_CHANGES);
  const tables = [...state.tables.keys()].map((name) => ({ name, objects: state.listAt(name, from) ?? [] }));
  const changes = state.history.after(from) ?? [];
  return (function* () {
    yield headerLine(from);
    for (const { name, objects } of tables) for (const object of objects) yield textOf({ table: name, object });
    for (const entry of changes) yield lineOf(entry);
  })();
}

function writeAll(file: number, bytes: Uint8Array): number {
  for (let at = 0; at < bytes.byteLength; ) at += writeSync(file, bytes, at);
  return bytes.byteLength;
}
