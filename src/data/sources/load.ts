import { createHash } from 'node:crypto';
import { type FileHandle, open, realpath, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { ModelData } from '../../api/index.ts';
import { DataError } from '../errors.ts';
import { folderDigest, sampledDigest } from '../files/data-digest.ts';
import type { DataBytes, DataFile } from '../files/data-file.ts';
import { DEFAULT_DATA_LIMITS } from '../files/limits.ts';
import type { OnDataProgress } from '../files/progress.ts';
import { redactedUrl } from '../files/shown-address.ts';
import { StallTimer } from '../files/stall-timer.ts';
import { type StoreOptions, storeBytes, tooLarge } from '../files/store-bytes.ts';
import { fileNameOf } from '../tables.ts';
import { download, type FetchLike } from './url.ts';

export interface SourceContext {
  /** Directory of the datasets that are part of the release. */
  readonly dataDir: string;
  /** Directories where the ConfigMap or claim is mounted. */
  readonly mounts?: { readonly configMap?: string | undefined; readonly claim?: string | undefined };
  readonly fetch: FetchLike;
  readonly signal?: AbortSignal | undefined;
  /** Folder for files that are too large for memory. Default: the system's temporary folder. */
  readonly scratch?: string | undefined;
  /** Bytes of the largest file that is accepted. */
  readonly maxBytes?: number | undefined;
  /** Bytes of the largest file that is kept in memory. */
  readonly memoryBytes?: number | undefined;
  /** How long loading may stall. Default: 120 000. */
  readonly deadlineMilliseconds?: number | undefined;
  readonly onProgress?: OnDataProgress | undefined;
}

/** Data files as stored. They stay open until `release` is called. */
export interface LoadedFile {
  readonly file: DataFile;
  /** Changes when the data change. Absent for a URL and a built-in dataset, which cannot change. */
  readonly digest?: string | undefined;
  /** Closes open files, which also deletes copies in the scratch folder. */
  release(): Promise<void>;
}

type PlaceContext = Pick<SourceContext, 'dataDir' | 'mounts'>;
type Source = ModelData['source'];

const second = 1000;
const mebibyte = 1024 * 1024;
const DEFAULT_DEADLINE_MS = 120 * second;
/** Fewer bytes within the deadline do not count as progress. */
const MIN_PROGRESS_BYTES = 64 * 1024;
const DEFAULT_MEMORY_BYTES = 32 * mebibyte;
const COPY_BYTES = mebibyte;

/**
 * Loads the files of `spec.data` as stored (a gzip is not unpacked), and checks their digests. Files above the memory limit are kept on
 * disk: a mounted file without a digest is read in place; downloads and files with a digest are copied to a scratch file, so that
 * they cannot change after the check.
 * @throws DataError: DataUnreachable, DataTooLarge or DataDigestMismatch; the message says how to fix it
 */
export async function loadData(spec: ModelData, context: SourceContext): Promise<LoadedFile> {
  return loadPlaces(placesOf(spec, context), spec, context);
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
  const within = path.dirname(location);
  const files = [path.basename(location), ...(labelsFile === undefined ? [] : [labelsFile])];
  return loadPlaces(
    files.map((file) => ({ file, at: { path: inside(within, file), within }, fix })),
    {},
    context,
  );
}

/** @param places the records, and then the labels if they are in a separate file */
async function loadPlaces(
  places: readonly Place[],
  spec: Partial<ModelData>,
  context: SourceContext,
): Promise<LoadedFile> {
  const watchdog = new LoadingWatchdog(context);
  const opened: FileHandle[] = [];
  const release = async () => {
    for (const handle of opened.splice(0)) await handle.close();
  };
  const loading: Loading = {
    scratch: context.scratch ?? tmpdir(),
    maxBytes: context.maxBytes ?? DEFAULT_DATA_LIMITS.fileBytes,
    memoryBytes: context.memoryBytes ?? DEFAULT_MEMORY_BYTES,
    fetch: context.fetch,
    watchdog,
    opened,
    digests: [],
  };
  const [recordsPlace, labelsPlace] = places as readonly [Place, Place?];
  try {
    const records = await load(recordsPlace, spec.sha256, 'data.sha256', loading);
    if (labelsPlace === undefined) return { file: records, digest: digestOf(spec, loading), release };
    const both = { records, labels: await load(labelsPlace, spec.labels?.sha256, 'data.labels.sha256', loading) };
    return { file: both, digest: digestOf(spec, loading), release };
  } catch (error) {
    await release();
    throw error;
  } finally {
    watchdog.end();
  }
}

/**
 * Loads one file into memory.
 * @throws DataError: DataUnreachable or DataTooLarge; the message says how to fix it
 */
export async function loadWhole(
  place: Place,
  maxBytes: number,
  context: Pick<SourceContext, 'fetch' | 'signal' | 'deadlineMilliseconds'>,
): Promise<Uint8Array> {
  const watchdog = new LoadingWatchdog(context);
  const { fetch } = context;
  try {
    const loading = { scratch: '', maxBytes, memoryBytes: maxBytes, fetch, watchdog, opened: [], digests: [] };
    const bytes = await load(place, undefined, '', loading);
    if (bytes instanceof Uint8Array) return bytes;
    throw new DataError('DataUnreachable', `${place.file} is a folder. ${place.fix}`);
  } finally {
    watchdog.end();
  }
}

interface Loading extends StoreOptions {
  readonly fetch: FetchLike;
  readonly watchdog: LoadingWatchdog;
  /** Digests of the mounted files so far. */
  readonly digests: string[];
}

/** One digest for all mounted files of a model. For a single file it is the file's own digest. */
function digestOf({ source }: Partial<ModelData>, { digests }: Loading): string | undefined {
  if (source?.builtin !== undefined) return undefined;
  if (digests.length < 2) return digests[0];
  return createHash('sha256').update(digests.join(' ')).digest('hex');
}

/** Where a file is. */
export interface Place {
  /** Name for messages. */
  readonly file: string;
  readonly at: { readonly path: string; readonly within: string } | { readonly url: string };
  /** How to fix it if the file cannot be read. */
  readonly fix: string;
}

/** Where the files of `spec.data` are. @throws DataError if they are not mounted */
export function placesOf({ source, labels }: ModelData, context: PlaceContext): readonly Place[] {
  const sources = labels === undefined ? [source] : [source, siblingOf(source, labels.file)];
  return sources.map((each) => placeOf(each, fileNameOf(each), context));
}

function placeOf(source: Source, file: string, { dataDir, mounts }: PlaceContext): Place {
  const fix = fixFor(source);
  if (source.url !== undefined) return { file, at: { url: source.url }, fix };
  if (source.builtin !== undefined) return { file, at: { path: path.join(dataDir, file), within: dataDir }, fix };
  const [directory, kind] =
    source.configMap === undefined ? [mounts?.claim, 'claim'] : [mounts?.configMap, 'ConfigMap'];
  if (directory === undefined) {
    throw new DataError('DataUnreachable', `The ${kind} of data.source is not mounted in this pod. Restart the pod.`);
  }
  return { file, at: { path: inside(directory, file), within: directory }, fix };
}

/** The source of another file in the same place. */
function siblingOf(source: Source, file: string): Source {
  if (source.url !== undefined) return { url: new URL(file, source.url).href };
  if (source.configMap !== undefined) return { configMap: { ...source.configMap, key: file } };
  if (source.claim === undefined) return source;
  return { claim: { ...source.claim, path: path.posix.join(path.posix.dirname(source.claim.path), file) } };
}

/** Joins the paths. @throws DataError if `file` is outside of `directory` */
export function inside(directory: string, file: string): string {
  const joined = path.resolve(directory, file);
  if (joined.startsWith(path.resolve(directory) + path.sep)) return joined;
  throw new DataError('DataUnreachable', `${file} is not inside the volume. Set data.source to a path without "..".`);
}

function fixFor(source: Source): string {
  if (source.url !== undefined) return 'Fix data.source.url, or the network connection to it.';
  if (source.configMap !== undefined) {
    return `Put the file into ConfigMap ${source.configMap.name} under key ${source.configMap.key}.`;
  }
  if (source.claim !== undefined)
    return `Put the file into claim ${source.claim.claimName}, or fix data.source.claim.path.`;
  return 'The image is incomplete: build it again with the folder data/.';
}

async function load(place: Place, expected: string | undefined, field: string, loading: Loading): Promise<DataBytes> {
  const { file, at, fix } = place;
  const { watchdog } = loading;
  const mismatch = (found: string) => wrongDigest(found, expected, field, file);
  const onPart = (bytes: number, of?: number) => watchdog.report(file, bytes, of);
  try {
    return 'url' in at
      ? await download(at.url, expected, mismatch, { ...loading, signal: watchdog.signal, onPart })
      : await readLocal(at, file, expected, mismatch, { ...loading, onPart });
  } catch (error) {
    if (error instanceof DataError) throw error;
    const isRemote = 'url' in at;
    const what = isRemote ? redactedUrl(at.url) : file;
    const why = isRemote ? causeMessage(error).replaceAll(at.url, what) : causeMessage(error);
    // The error of a download is not passed on as the cause, since it may contain the whole address with secrets.
    throw new DataError('DataUnreachable', `${what} cannot be read (${why}). ${fix}`, isRemote ? {} : { cause: error });
  }
}

async function readLocal(
  at: { readonly path: string; readonly within: string },
  file: string,
  expected: string | undefined,
  mismatch: (found: string) => DataError,
  options: Omit<Loading, 'fetch' | 'watch'> & { readonly onPart: (bytes: number, of: number) => void },
): Promise<DataBytes> {
  // Mounted ConfigMaps consist of links inside the volume. A link to outside could read other mounts.
  const location = await realpath(at.path);
  if (!location.startsWith((await realpath(at.within)) + path.sep)) {
    throw new DataError(
      'DataUnreachable',
      `${file} is a link to a file outside of the volume. Put the file itself into the volume.`,
    );
  }
  // Checked before opening, because opening a pipe would wait for its writer.
  const found = await stat(location);
  if (found.isDirectory()) {
    if (expected === undefined) {
      options.digests.push(await folderDigest(location));
      return { folder: location };
    }
    throw new DataError(
      'DataDigestMismatch',
      `${file} is a folder, so data.sha256 cannot be checked. Remove data.sha256, or pack the folder as a tar.gz.`,
    );
  }
  if (!found.isFile()) throw new DataError('DataUnreachable', `${file} is neither a file nor a folder.`);
  const handle = await open(location, 'r');
  let isKept = false;
  try {
    const { size } = await handle.stat();
    if (size > options.maxBytes) throw tooLarge(file, options.maxBytes);
    if (size > options.memoryBytes && expected === undefined) {
      isKept = true;
      options.opened.push(handle);
      options.digests.push(await sampledDigest(handle, size));
      return { descriptor: handle.fd, size };
    }
    const parts = handle.createReadStream({ autoClose: false, highWaterMark: COPY_BYTES });
    const { bytes, sha256 } = await storeBytes(parts, file, options, (done) => options.onPart(done, size));
    if (expected !== undefined && sha256 !== expected) throw mismatch(sha256);
    options.digests.push(sha256);
    return bytes;
  } finally {
    if (!isKept) await handle.close();
  }
}

/** Aborts loading if it makes no progress, and reports the progress. */
class LoadingWatchdog {
  readonly signal: AbortSignal;
  readonly #stalled = new AbortController();
  readonly #timer: StallTimer;
  readonly #onProgress: OnDataProgress | undefined;
  #counted = 0;

  constructor({
    deadlineMilliseconds = DEFAULT_DEADLINE_MS,
    signal,
    onProgress,
  }: Pick<SourceContext, 'deadlineMilliseconds' | 'signal' | 'onProgress'>) {
    this.signal = signal === undefined ? this.#stalled.signal : AbortSignal.any([this.#stalled.signal, signal]);
    this.#onProgress = onProgress;
    this.#timer = new StallTimer(deadlineMilliseconds, () => {
      const message = `hardly any data arrived for ${deadlineMilliseconds / second} s`;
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
    this.#onProgress?.({ file, step: 'loading', bytes, of });
  }

  end(): void {
    this.#timer.stop();
  }
}

/** The message of the cause, if there is one: the error itself only says "fetch failed". */
function causeMessage(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error.cause instanceof Error ? error.cause.message : error.message;
}

function wrongDigest(found: string, expected: string | undefined, field: string, file: string): DataError {
  return new DataError(
    'DataDigestMismatch',
    `${file} has sha256 ${found}, but ${field} is ${expected}. Set ${field} to the digest of the file, or restore the file.`,
  );
}
