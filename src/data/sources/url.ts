import { DataError } from '../errors.ts';
import { diskSource, memorySource, unpacked } from '../files/byte-source.ts';
import type { DataBytes } from '../files/data-file.ts';
import { DEFAULT_DATA_LIMITS } from '../files/limits.ts';
import { redactedUrl } from '../files/shown-address.ts';
import { type StoredBytes, type StoreOptions, storeBytes } from '../files/store-bytes.ts';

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

export interface DownloadOptions extends StoreOptions {
  readonly fetch: FetchLike;
  readonly signal: AbortSignal;
  readonly onPart: (bytes: number, of?: number) => void;
}

/**
 * Downloads one file.
 *
 * With `Content-Encoding: gzip`, the file on the server may be a `.csv.gz` or a `.csv` that is compressed for the transfer only.
 * The digest shows which one it is. Without a digest the content is decoded, as HTTP defines it.
 * @param expected sha256 of the file on the server
 * @param mismatch creates the error for a file with another digest
 */
export async function download(
  url: string,
  expected: string | undefined,
  mismatch: (found: string) => DataError,
  options: DownloadOptions,
): Promise<DataBytes> {
  const name = redactedUrl(url);
  const { ok, status, body, encoding, size } = await options.fetch(url, { signal: options.signal });
  if (!ok) throw new DataError('DataUnreachable', `${name} answered with status ${status}. Fix data.source.url.`);
  const sent = await storeBytes(body ?? [], name, options, (bytes) => options.onPart(bytes, size));
  if (sent.sha256 === expected) return sent.bytes;
  const isCompressed = encoding !== undefined && /^(x-)?gzip$/i.test(encoding.trim());
  const file = isCompressed ? await decoded(sent, name, options) : sent;
  if (expected !== undefined && file.sha256 !== expected) throw mismatch(file.sha256);
  return file.bytes;
}

async function decoded({ bytes }: StoredBytes, name: string, options: DownloadOptions): Promise<StoredBytes> {
  const isInMemory = bytes instanceof Uint8Array;
  const source = isInMemory ? memorySource(name, bytes) : diskSource(name, bytes.descriptor, bytes.size);
  const plain = await storeBytes(unpacked(source, DEFAULT_DATA_LIMITS), name, options, (done) => options.onPart(done));
  if (!isInMemory) {
    const at = options.opened.findIndex(({ fd }) => fd === bytes.descriptor);
    for (const handle of options.opened.splice(at, 1)) await handle.close();
  }
  return plain;
}
