import type { DataBytes } from '../files/data-file.ts';
import type { OnDataProgress } from '../files/progress.ts';
import type { StoreOptions } from '../files/store-bytes.ts';

/** A file or folder, wherever it is kept. sources.ts lists the kinds. */
export interface DataSource {
  /** Names without secrets: `file` for messages, and `dataset` for the catalog of models. */
  describe(): { readonly file: string; readonly dataset: string };
  /** Another file in the same folder. */
  sibling(file: string): DataSource;
  /** Loads it as stored. @throws DataError, whose message says how to fix it */
  open(options: OpenOptions): Promise<Opened>;
  /** Changes when the digest may have changed, and is cheap to get. Absent if the data cannot change. */
  fingerprint?(folders: Folders): Promise<string>;
  /** The time between two fingerprints, if they cost more than those of local files. */
  readonly pollMs?: number;
}

export interface Opened {
  readonly bytes: DataBytes;
  /** Changes when the data change. Absent if they cannot. */
  readonly digest?: string | undefined;
  /** Deletes a folder that was copied. */
  readonly release?: () => Promise<void>;
}

export interface OpenOptions extends StoreOptions, Folders, Pick<SourceContext, 'uploads'> {
  readonly fetch: FetchLike;
  readonly signal: AbortSignal;
  /** The digest that the spec requires, if any. */
  readonly sha256: string | undefined;
  /** @throws DataError if the spec requires another digest */
  readonly verify: (sha256: string) => void;
  /** Reports the bytes so far. Loading is aborted if they stall. */
  readonly onPart: (bytes: number, of?: number) => void;
}

export type Folders = Partial<Pick<SourceContext, 'dataDir' | 'mounts' | 'configMapCid' | 'list' | 'signal'>>;

export interface SourceContext {
  /** Directory of the datasets that are part of the release. */
  readonly dataDir: string;
  /** Directories where the ConfigMap or claim is mounted. */
  readonly mounts?: { readonly configMap?: string | undefined; readonly claim?: string | undefined };
  /** The upload with the files of the ConfigMap, if that is not mounted. */
  readonly configMapCid?: string | undefined;
  readonly fetch: FetchLike;
  /** Only validators can read buckets and data sets of hubs. */
  readonly list?: ListFiles | undefined;
  /** Only validators have uploads. */
  readonly uploads?: OpenUpload | undefined;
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

/** Waits until all of an upload has arrived, and opens one of its files, by default the first. */
export type OpenUpload = (
  cid: string,
  file: string | undefined,
  options: Pick<OpenOptions, 'signal' | 'onPart'> & { readonly isOwn?: boolean; readonly hasMapping?: boolean },
) => Promise<{ readonly size: number; readonly parts: AsyncIterable<Uint8Array> }>;

/** The file at an s3:// or hf:// URL, or else all files below it. @throws DataError */
export type ListFiles = (url: string, signal: AbortSignal) => Promise<readonly RemoteFile[]>;

export interface RemoteFile {
  /** Relative to the URL, so empty for the file that it names. */
  readonly path: string;
  readonly size: number;
  /** Changes with the content. */
  readonly version: string;
  read(signal: AbortSignal): AsyncIterable<Uint8Array>;
}

/** The part of `fetch` that a download needs. */
export type FetchLike = (
  url: string,
  init: { readonly signal: AbortSignal },
) => Promise<{
  readonly ok: boolean;
  readonly status: number;
  readonly body: AsyncIterable<Uint8Array> | null;
  /** Content-Encoding of `body`. Absent if `fetch` has decoded it already. */
  readonly encoding?: string | undefined;
  /** Bytes of `body`, if the server sends Content-Length. */
  readonly size?: number | undefined;
}>;
