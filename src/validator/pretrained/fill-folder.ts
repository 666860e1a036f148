import type { CID } from 'multiformats/cid';
import {
  type ChunkFetcher,
  type ChunkStore,
  chunkLength,
  DAG_CBOR,
  decodeManifest,
  FetchStalledError,
  matches,
  RAW,
} from '../../chunks/index.ts';
import { MalformedError } from '../../codec/index.ts';
import {
  type BaseLayout,
  encodeBase,
  extentsOf,
  type KnownBase,
  layoutOfFiles,
  layoutOfHeaders,
  layoutOfManifest,
} from '../../downloads/index.ts';
import {
  downloadFiles,
  filesBytes,
  PretrainedError,
  type PretrainedSource,
  readSourceHeader,
} from '../../pretrained/index.ts';
import type { BaseFolder } from './base-folder.ts';

/** Chunks that are cut at a time, so that one is hashed while others are read or written. */
const CUTTERS = 4;

export interface FillOptions {
  readonly folder: BaseFolder;
  /** The version that the folder has held before, if it is being repaired. */
  readonly saved: KnownBase | undefined;
  readonly store: ChunkStore;
  readonly signal: AbortSignal;
  /** Keeps a block from being deleted. */
  readonly protect: (block: CID) => void;
  /** Gets room on the volume before anything is written, or throws. */
  readonly reserve: (layout: BaseLayout) => Promise<void> | void;
  /** @param done bytes of the files that are here @param received bytes that have just arrived */
  readonly onProgress: (done: number, received: number) => void;
}

/** Gets the files from the hub or the claim, and cuts them into chunks. @throws PretrainedError, VolumeFullError */
export async function fillFromSource(source: PretrainedSource, options: FillOptions): Promise<KnownBase> {
  const { folder, saved, store, signal, protect, onProgress } = options;
  const { pin, files, partial } = folder;
  await options.reserve(
    saved?.layout ?? (await layoutOfHeaders(pin, (file) => readSourceHeader(source, pin, file, signal))),
  );
  await downloadFiles(source, pin, { folder: files, partial, signal, onProgress });
  if (saved !== undefined) return saved;
  const layout = await layoutOfFiles(files, pin);
  const block = encodeBase(layout, await cutIntoChunks(layout, options));
  const cid = await store.put(block, DAG_CBOR, { onHashed: protect });
  return { cid, manifest: decodeManifest(block), layout };
}

async function cutIntoChunks(layout: BaseLayout, { folder, store, signal, protect }: FillOptions): Promise<CID[]> {
  const chunks: CID[] = [];
  const rest = extentsOf(layout).entries();
  let hasFailed = false;
  const cut = async (): Promise<void> => {
    const memory = new Uint8Array(layout.chunkBytes);
    try {
      for (const [index, extents] of rest) {
        signal.throwIfAborted();
        if (hasFailed) return;
        const bytes = await folder.read(extents, memory);
        chunks[index] = await store.put(bytes, RAW, { durable: false, cache: false, onHashed: protect });
      }
    } catch (error) {
      hasFailed = true;
      throw error;
    }
  };
  for (const one of await Promise.allSettled(Array.from({ length: CUTTERS }, cut)))
    if (one.status === 'rejected') throw one.reason;
  return chunks;
}

export interface PeersOptions extends FillOptions {
  readonly fetcher: Pick<ChunkFetcher, 'fetch' | 'manifest'>;
  readonly sources: () => readonly string[];
}

/**
 * Builds the files from the chunks of a version, and checks them against the pin. A repair fetches only the damaged chunks.
 * @returns undefined if the version is not that of the pinned files
 * @throws FetchStalledError, VolumeFullError
 */
export async function fillFromPeers(cid: CID, options: PeersOptions): Promise<KnownBase | undefined> {
  const { folder, saved, store, fetcher, sources, signal, protect } = options;
  protect(cid);
  try {
    if (saved !== undefined) await store.putVerified(saved.cid, encodeBase(saved.layout, saved.manifest.chunks));
    const manifest = await fetcher.manifest(cid, { sources, signal });
    const layout = layoutOfManifest(manifest, folder.pin);
    if (layout === undefined) return undefined;
    const base = { cid, manifest, layout };
    for (const chunk of manifest.chunks) protect(chunk);
    const isRight = (await fetchIntoFiles(base, options)) && (await folder.isIntact(signal));
    return isRight && (await folder.isDescribedBy(base)) ? base : undefined;
  } catch (error) {
    if (error instanceof MalformedError || error instanceof PretrainedError) return undefined;
    throw error;
  }
}

/** @returns false if a chunk does not fit its place */
async function fetchIntoFiles({ cid, manifest, layout }: KnownBase, options: PeersOptions): Promise<boolean> {
  const { folder, saved, store, fetcher, sources, signal, onProgress } = options;
  const extents = extentsOf(layout);
  const wanted: number[] = [];
  const absent = new Set<number>();
  const memory = new Uint8Array(manifest.chunkBytes);
  for (const [index, chunk] of manifest.chunks.entries()) {
    signal.throwIfAborted();
    if (saved !== undefined && matches(chunk, await folder.read(extents[index] ?? [], memory))) continue;
    wanted.push(index);
    if (!(await store.check(chunk))) absent.add(index);
  }
  let missing = [...absent].reduce((sum, index) => sum + chunkLength(manifest, index), 0);
  await options.reserve(layout);
  const progress = (received: number): void => {
    missing -= received;
    onProgress(Math.floor(filesBytes(folder.pin) * (1 - missing / manifest.bytes)), received);
  };
  progress(0);
  await using writer = await folder.openToWrite();
  // Chunks are written as they arrive, one at a time. The queue holds only their numbers.
  let written = Promise.resolve(true);
  let dropped: Promise<void> | undefined;
  const onChunk = (index: number, chunk: CID): void => {
    if (absent.has(index)) progress(chunkLength(manifest, index));
    written = written.then(async (fits) => {
      if (!fits || signal.aborted) return false;
      const bytes = await store.getInto(chunk, memory);
      if (bytes === undefined) throw new FetchStalledError(cid.toString(), 1, 0, []);
      // Peers deliver, and there may be no room for a download from the hub beside the files.
      dropped ??= folder.dropPartial();
      await dropped;
      return writer.write(extents[index] ?? [], bytes);
    });
    written.catch(() => undefined); // thrown below
  };
  await fetcher.fetch(cid, { chunks: wanted, sources, signal, onChunk }).finally(() => written);
  signal.throwIfAborted();
  return written;
}
