import { closeSync, ftruncateSync, openSync, renameSync, rmSync, writeSync } from 'node:fs';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { errorMessage } from '../../lib/base/index.ts';
import type { Log } from '../dependencies.ts';
import { StatusError } from '../status-error.ts';
import type { Entry } from './history.ts';
import type { Persister, State } from './state.ts';

/** Version of the file format. Increased for incompatible changes. */
export const FORMAT = 1;

/** The first line of the file, with the revision at which it starts. */
export interface Header {
  readonly format: number;
  readonly revision: number;
}

/** All other lines: a stored object, or a deletion. */
export type Line =
  | { readonly table: string; readonly object: unknown }
  | { readonly table: string; readonly gone: string; readonly revision: number };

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
  /** The file is compacted when it is larger than this and has doubled since the last time. */
  readonly compactBytes: number;
}

/**
 * The file to which changes are appended, one per line, before clients see them. So a killed process loses nothing that it has
 * confirmed. The file is not synced to disk: a power failure may lose the last seconds, which is acceptable for a trial
 * cluster, and each write takes microseconds.
 *
 * From time to time the file is compacted: a new file with the current objects and the last changes replaces it.
 */
export class Journal implements Persister {
  readonly #options: JournalOptions;
  #file: number;
  #bytes: number;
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
  }

  append(entry: Entry): void {
    // Start before writing the entry, since the state does not include it yet.
    if (this.#bytes > this.#compactAt) this.compact();
    const line = lineOf(entry);
    this.#append(line);
    this.#duringCompaction?.push(line);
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
    closeSync(this.#file);
  }

  #append(line: string): void {
    const bytes = Buffer.from(line);
    try {
      writeAll(this.#file, bytes);
    } catch (error) {
      ftruncateSync(this.#file, this.#bytes); // remove a partial line, which would corrupt the next one
      const why = errorMessage(error);
      throw new StatusError(
        500,
        'InternalError',
        `Internal error occurred: could not write ${this.#options.file}: ${why}`,
      );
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
    const { file, state } = this.#options;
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
  }
}

const headerLine = (revision: number): string => `${JSON.stringify({ format: FORMAT, revision } satisfies Header)}\n`;

const objectLine = (table: string, object: unknown): string => `${JSON.stringify({ table, object } satisfies Line)}\n`;

const lineOf = ({ table, key, object, gone, revision }: Entry): string =>
  gone ? `${JSON.stringify({ table, gone: key, revision } satisfies Line)}\n` : objectLine(table, object);

/** The lines of a compacted file: the objects at an earlier revision, then the changes since. Generated lazily. */
function linesOf(state: State): Iterable<string> {
  const from = Math.max(state.history.floor, state.revision - KEPT_CHANGES);
  const tables = [...state.tables.keys()].map((name) => ({ name, objects: state.listAt(name, from) ?? [] }));
  const changes = state.history.after(from) ?? [];
  return (function* () {
    yield headerLine(from);
    for (const { name, objects } of tables) for (const object of objects) yield objectLine(name, object);
    for (const entry of changes) yield lineOf(entry);
  })();
}

function writeAll(file: number, bytes: Uint8Array): number {
  for (let at = 0; at < bytes.byteLength; ) at += writeSync(file, bytes, at);
  return bytes.byteLength;
}
