/** Computes the CID by which a Model names local data. */
import path from 'node:path';
import type { CID } from 'multiformats/cid';
import { cidOf, describeUpload, matches, type Upload, uploadChunks } from '../../network/chunks/index.ts';
import { changedError, openLocalData } from './local-data.ts';

export interface PackOptions {
  /** `data.labels.file`: a file in the same folder, which is sent too. */
  readonly labels?: string | undefined;
  /** Secret bytes, at most 64, for the own data of one validator. It never passes such an upload on. */
  readonly salt?: Uint8Array | undefined;
  /** Whether validators must refuse the file without a mapping. */
  readonly needsMapping?: boolean | undefined;
  readonly onProgress?: ((bytes: number, of: number) => void) | undefined;
  readonly signal: AbortSignal;
}

export interface PackedUpload extends Upload {
  /** The value of `data.source.upload`. */
  readonly source: { readonly cid: string; readonly file: string };
  readonly bytes: number;
  /** Reads the data again. @throws CommandError if they have changed */
  chunks(): AsyncGenerator<{ readonly cid: CID; readonly bytes: Uint8Array }>;
}

/** Hashes a file, or a folder as a tar. It writes nothing, and holds one chunk at a time. @throws CommandError */
export async function packUpload(
  location: string,
  { labels, salt, needsMapping, onProgress, signal }: PackOptions,
): Promise<PackedUpload> {
  const file = path.basename(path.resolve(location));
  const files = [{ name: file, ...(await openLocalData(location)) }];
  if (labels !== undefined) files.push({ name: labels, ...(await openLocalData(path.join(location, '..', labels))) });
  const expected = files.reduce((sum, each) => sum + each.bytes, 0);
  let hashed = 0;
  const counted = async function* (parts: AsyncIterable<Uint8Array>) {
    for await (const part of parts) {
      signal.throwIfAborted();
      hashed += part.length;
      onProgress?.(hashed, Math.max(hashed, expected));
      yield part;
    }
  };
  const upload = await describeUpload(
    files.map(({ name, read }) => ({ name, parts: counted(read()) })),
    salt,
    needsMapping,
  );
  return {
    ...upload,
    source: { cid: upload.cid.toString(), file },
    bytes: hashed,
    async *chunks() {
      for (const [at, local] of files.entries()) {
        const cids = (upload.manifest.files[at]?.chunks ?? []).values();
        for await (const bytes of uploadChunks(local.read())) {
          const cid = cids.next().value;
          if (cid === undefined || !matches(cid, bytes)) throw changedError(local.path);
          yield { cid, bytes };
        }
        if (cids.next().done !== true) throw changedError(local.path);
      }
    },
  };
}

/** An upload of one file that is in memory. @param shownAs what the Model and messages call it */
export async function packBytes(name: string, content: Uint8Array, shownAs: string): Promise<PackedUpload> {
  const read = async function* () {
    yield content;
  };
  const upload = await describeUpload([{ name, parts: read() }]);
  return {
    ...upload,
    source: { cid: upload.cid.toString(), file: shownAs },
    bytes: content.length,
    async *chunks() {
      for await (const bytes of uploadChunks(read())) yield { cid: cidOf(bytes), bytes };
    },
  };
}
