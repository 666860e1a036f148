export interface BucketObject {
  readonly key: string;
  /** In bytes. */
  readonly size: number;
  readonly etag: string;
}

/** The objects below an s3:// URL. Keys are relative to it, and the empty key is the URL itself. All methods throw DataError. */
export interface Bucket extends AsyncDisposable {
  /** The objects whose keys begin with `prefix`. */
  list(prefix: string, signal: AbortSignal): Promise<readonly BucketObject[]>;
  /** Undefined if there is no such object. @param etag refuses an object that has changed since it was listed */
  get(key: string, signal: AbortSignal, etag?: string): Promise<AsyncIterable<Uint8Array> | undefined>;
  put(key: string, bytes: Uint8Array, signal: AbortSignal): Promise<void>;
}
