import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { errorMessage, silent } from '../../lib/base/index.ts';
import { type BlockingSyncs, ifMissing, makeFolderSync } from '../../lib/disk/index.ts';
import type { Log } from '../dependencies.ts';
import { type KubeObject, parseRecord } from '../json.ts';
import type { Durability } from '../objects.ts';
import { lockFolder } from './folder-lock.ts';
import { FORMAT, type Header, Journal, type Line } from './journal.ts';
import { State } from './state.ts';
import { intactLength } from './torn-tail.ts';

/** First revision of a new cluster. 0 has a special meaning in requests. */
const FIRST_REVISION = 1;
const FILE = 'objects.jsonl';

export interface RestoreOptions {
  /** Folder with the saved objects. Undefined to keep them in memory only. */
  readonly folder: string | undefined;
  readonly historyLimit: number;
  readonly compactBytes: number;
  readonly log: Log;
  readonly syncs: BlockingSyncs;
}

export interface Restored extends Durability {
  readonly state: State;
  /** Closes the file and unlocks the folder. */
  close(): Promise<void>;
}

/** Loads the saved objects, and saves later changes. @throws Error with the reason and the fix */
export async function restore(options: RestoreOptions): Promise<Restored> {
  const { folder, historyLimit, log } = options;
  if (folder === undefined) {
    const state = new State({ revision: FIRST_REVISION, historyLimit, log });
    return { state, isSynced: () => true, sync: () => {}, close: async () => {} };
  }
  makeFolderSync(folder, options.syncs);
  const release = await lockFolder(folder, log);
  try {
    const { state, journal } = await read(join(folder, FILE), options);
    const close = async (): Promise<void> => {
      await journal.close();
      await release();
    };
    return { state, isSynced: () => journal.isSynced, sync: () => journal.sync(), close };
  } catch (error) {
    await release();
    throw error;
  }
}

async function read(file: string, { historyLimit, compactBytes, log, syncs }: RestoreOptions) {
  await rm(`${file}.new`, { force: true }); // left by a killed process
  const bytes = await readFile(file).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return Buffer.alloc(0);
    throw new Error(`could not read the objects of the cluster: ${error.message}`, { cause: error });
  });
  const whole = bytes.subarray(0, intactLength(bytes));
  if (whole.length < bytes.length)
    log.info({ file, bytes: bytes.length - whole.length }, 'removed an incomplete end of the file');
  const state = replay(whole, file, historyLimit, log);
  const journal = new Journal({ file, bytes: whole.length, state, log, compactBytes, syncs });
  state.persistTo(journal);
  return { state, journal };
}

/** The objects of each table in a folder, which another process may be writing to. @throws Error with the reason */
export async function readSaved(folder: string): Promise<(table: string) => readonly KubeObject[]> {
  const file = join(folder, FILE);
  const bytes = (await readFile(file).catch(ifMissing)) ?? Buffer.alloc(0);
  const state = replay(bytes.subarray(0, intactLength(bytes)), file, 1, silent);
  return (table) => state.table(table).list();
}

function replay(bytes: Buffer, file: string, historyLimit: number, log: Log): State {
  const head = bytes.length === 0 ? { format: FORMAT, revision: FIRST_REVISION } : parseHeader(lineAt(bytes, 0), file);
  const state = new State({ revision: head.revision, historyLimit, log });
  let number = 1;
  for (let at = bytes.indexOf('\n') + 1; at > 0 && at < bytes.length; at = bytes.indexOf('\n', at) + 1) {
    number += 1;
    try {
      redo(state, JSON.parse(lineAt(bytes, at)) as Line, head.revision);
    } catch (error) {
      const why = errorMessage(error);
      throw new Error(
        `line ${number} of ${file} is damaged (${why}). Restore the file from a copy, or delete it to start with an empty cluster`,
        { cause: error },
      );
    }
  }
  return state;
}

const lineAt = (bytes: Buffer, at: number): string => bytes.toString('utf8', at, bytes.indexOf('\n', at));

function parseHeader(line: string, file: string): Header {
  const head = parseRecord(line);
  if (head === undefined || typeof head.format !== 'number' || typeof head.revision !== 'number') {
    throw new Error(`${file} is not a file of an embedded cluster. Choose another folder, or delete the file`);
  }
  if (head.format > FORMAT) {
    throw new Error(
      `${file} was written by a newer version of this program (format ${head.format}; this one reads up to ${FORMAT}). ` +
        'Use that version, or delete the file to start with an empty cluster',
    );
  }
  return { format: head.format, revision: head.revision };
}

function redo(state: State, line: Line, from: number): void {
  if ('gone' in line) {
    const last = state.table(line.table).get(line.gone);
    if (last === undefined) throw new Error(`${line.table} "${line.gone}" was deleted, but did not exist`);
    const metadata = { ...last.metadata, resourceVersion: String(line.revision) };
    state.redo(line.table, { ...last, metadata }, true);
    return;
  }
  const object = line.object as KubeObject;
  if (Number(object.metadata.resourceVersion) <= from) state.load(line.table, object);
  else state.redo(line.table, object, false);
}
