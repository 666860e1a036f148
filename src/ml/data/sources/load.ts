import { createHash } from 'node:crypto';
import type { FileHandle } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { ModelData } from '../../../api/index.ts';
import { DataError } from '../errors.ts';
import type { DataFile } from '../files/data-file.ts';
import { DEFAULT_DATA_LIMITS } from '../files/limits.ts';
import type { OnDataProgress } from '../files/progress.ts';
import { StallTimer } from '../files/stall-timer.ts';
import { notData, safe } from '../safe-text.ts';
import { localSource } from './local.ts';
import type { DataSource, Folders, Opened, SourceContext } from './source.ts';
import { dataSourceOf } from './sources.ts';
import { uploadSource } from './upload.ts';

/** Data files as stored. They stay open until `release` is called. */
export interface LoadedFile {
  readonly file: DataFile;
  /** Changes when the data change. Absent for a web URL and a built-in dataset, which cannot change. */
  readonly digest?: string | undefined;
  /** Closes open files, which also deletes copies in the scratch folder. */
  release(): Promise<void>;
}

type LoadContext = Omit<SourceContext, 'dataDir'> & Folders;

const second = 1000;
const mebibyte = 1024 * 1024;
const DEFAULT_DEADLINE_MS = 120 * second;
/** Fewer bytes within the deadline do not count as progress. */
const MIN_PROGRESS_BYTES = 64 * 1024;
const DEFAULT_MEMORY_BYTES = 32 * mebibyte;

/**
 * Loads the files of `spec.data` as stored (a gzip is not unpacked), and checks their digests. Files above the memory limit are kept on
 * disk: a mounted file without a digest is read in place; downloads and files with a digest are copied to a scratch file, so that
 * they cannot change after the check.
 * @throws DataError: DataUnreachable, DataTooLarge or DataDigestMismatch; the message says how to fix it
 */
export async function loadData(spec: ModelData, context: SourceContext): Promise<LoadedFile> {
  const source = dataSourceOf(spec.source);
  if (source === undefined)
    throw new DataError('DataUnreachable', safe`The Model has no shared data. Set data.source.`);
  return load(source, spec, context);
}

/**
 * Like `loadData`, for a local file that no spec names.
 * @param labelsFile name of a file with labels in the same folder
 * @param fix what to do if a file cannot be read
 */
export async function loadLocalData(
  location: string,
  labelsFile: string | undefined,
  fix: string,
  context: SourceContext,
): Promise<LoadedFile> {
  const source = localSource(path.basename(location), () => path.dirname(location), fix);
  return load(source, withLabels(labelsFile), context);
}

/** Like `loadLocalData`, for an upload. */
export const loadOwnUpload: typeof loadLocalData = (cid, labelsFile, fix, context) =>
  load(uploadSource({ cid }, fix), withLabels(labelsFile), context);

const withLabels = (file: string | undefined): Partial<ModelData> => (file === undefined ? {} : { labels: { file } });

/**
 * Loads one file into memory.
 * @throws DataError: DataUnreachable or DataTooLarge; the message says how to fix it
 */
export async function loadWhole(source: DataSource, maxBytes: number, context: LoadContext): Promise<Uint8Array> {
  const { file } = await load(source, {}, { ...context, maxBytes, memoryBytes: maxBytes });
  if (file instanceof Uint8Array) return file;
  throw new DataError(
    'DataUnreachable',
    safe`${notData(source.describe().file)} is a folder. Put the file itself in its place.`,
  );
}

/** A fingerprint of a model's files that does not need their content. Undefined if they cannot change, or cannot be read now. */
export async function dataFingerprint(spec: ModelData, folders: Folders): Promise<string | undefined> {
  const { sha256, labels } = spec;
  const source = dataSourceOf(spec.source);
  const isFixed = sha256 !== undefined && (labels === undefined || labels.sha256 !== undefined);
  if (isFixed || source?.fingerprint === undefined) return undefined;
  const files = labels === undefined ? [source] : [source, source.sibling(labels.file)];
  try {
    return (await Promise.all(files.map((file) => file.fingerprint?.(folders)))).join('\n');
  } catch (error) {
    // The files are being replaced, or were deleted. The data that were read stay in use then.
    if (error instanceof DataError || (error instanceof Error && 'code' in error)) return undefined;
    throw error;
  }
}

/** Loads the records, and then the labels if they are in a separate file. */
async function load(source: DataSource, spec: Partial<ModelData>, context: LoadContext): Promise<LoadedFile> {
  const { scratch = tmpdir(), maxBytes = DEFAULT_DATA_LIMITS.fileBytes, memoryBytes = DEFAULT_MEMORY_BYTES } = context;
  const watchdog = new LoadingWatchdog(context);
  const opened: FileHandle[] = [];
  const copies: Opened[] = [];
  const release = async () => {
    for (const handle of opened.splice(0)) await handle.close();
    for (const copy of copies.splice(0)) await copy.release?.();
  };
  const options = { ...context, scratch, maxBytes, memoryBytes, opened, signal: watchdog.signal };
  const open = async (
    one: DataSource,
    sha256: string | undefined,
    field: 'data.sha256' | 'data.labels.sha256',
  ): Promise<Opened> => {
    const { file } = one.describe();
    const verify = (found: string): void => {
      if (sha256 === undefined || found === sha256) return;
      throw new DataError(
        'DataDigestMismatch',
        safe`${notData(file)} has sha256 ${notData(found)}, but ${field} is ${notData(sha256)}. Set ${field} to the digest of the file, or restore the file.`,
      );
    };
    const copy = await one.open({
      ...options,
      sha256,
      verify,
      onPart: (bytes, of) => watchdog.report(file, bytes, of),
    });
    copies.push(copy);
    return copy;
  };
  try {
    const records = await open(source, spec.sha256, 'data.sha256');
    if (spec.labels === undefined) return { file: records.bytes, digest: records.digest, release };
    const labels = await open(source.sibling(spec.labels.file), spec.labels.sha256, 'data.labels.sha256');
    const digest = records.digest && createHash('sha256').update(`${records.digest} ${labels.digest}`).digest('hex');
    return { file: { records: records.bytes, labels: labels.bytes }, digest, release };
  } catch (error) {
    await release();
    throw error;
  } finally {
    watchdog.end();
  }
}

/** Aborts loading if it makes no progress, and reports the progress. */
class LoadingWatchdog {
  readonly signal: AbortSignal;
  readonly #stalled = new AbortController();
  readonly #timer: StallTimer;
  readonly #onProgress: OnDataProgress | undefined;
  #counted = 0;

  constructor({ deadlineMilliseconds = DEFAULT_DEADLINE_MS, signal, onProgress }: LoadContext) {
    this.signal = signal === undefined ? this.#stalled.signal : AbortSignal.any([this.#stalled.signal, signal]);
    this.#onProgress = onProgress;
    this.#timer = new StallTimer(deadlineMilliseconds, () => {
      const message = safe`hardly any data arrived for ${deadlineMilliseconds / second} s`;
      this.#stalled.abort(new DOMException(message, 'TimeoutError'));
    });
  }

  /** Reports the number of bytes loaded so far. @throws the reason of the abort, if loading was aborted */
  report(file: string, bytes: number, of?: number): void {
    this.signal.throwIfAborted();
    if (bytes < this.#counted) this.#counted = 0; // another file
    if (bytes - this.#counted >= MIN_PROGRESS_BYTES) {
      this.#counted = bytes;
      this.#timer.advance();
    }
    this.#onProgress?.({ file: notData(file), step: 'loading', bytes, of });
  }

  end(): void {
    this.#timer.stop();
  }
}
