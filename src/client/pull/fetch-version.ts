/** Downloads a certified version: its manifest, then its chunks into a folder. */
import type { CID } from 'multiformats/cid';
import { shortCid } from '../../api/index.ts';
import { MalformedError } from '../../lib/codec/index.ts';
import { chunkLength, decodeManifest, type Manifest, parseBlockCid } from '../../network/chunks/index.ts';
import { type Charter, type CharterModel, isVersionName } from '../../network/membership/index.ts';
import type { Connection } from '../cluster/connection.ts';
import { CommandError, failed, reasonOf, usageError } from '../errors.ts';
import type { ClientIo } from '../io.ts';
import { plural } from '../numbers.ts';
import { BlockMissing, type BlockOptions, fetchBlocks, type Source } from './fetch-blocks.ts';
import { type FolderState, missingIn, PulledFolder } from './folder.ts';
import { gatewaySource } from './gateway-source.ts';

/** The model to pull and the folder to write. */
export interface Target {
  readonly model: string;
  /** The folder as an absolute path, and as it was typed. */
  readonly out: string;
  readonly shown: string;
  readonly present: FolderState;
}

/** Connection, clock and abort signal of a pull. */
export interface PullContext {
  readonly connection: Connection;
  readonly io: Pick<ClientIo, 'now' | 'wait'>;
  readonly signal: AbortSignal;
}

/** How blocks are requested: from the pods of a cluster, or in another way, with the fix for a block that nobody has. */
export type FetchContext =
  | PullContext
  | (Omit<PullContext, 'connection'> & Pick<BlockOptions, 'protocol'> & { readonly fix: string });

/** The manifest of a version, decoded and as the block it came in. */
export interface FetchedManifest {
  readonly manifest: Manifest;
  readonly manifestBlock: Uint8Array;
}

/** A version, and the validators that may have its chunks. */
interface LocatedVersion {
  readonly version: string;
  readonly manifest: Manifest;
  readonly sources: readonly Source[];
}

export interface Progress {
  readonly manifest: Manifest;
  /** Chunks that are here, also from an earlier pull. */
  readonly chunks: number;
  /** Downloaded in `elapsedMs`. */
  readonly bytes: number;
  readonly elapsedMs: number;
}
export type OnProgress = (progress: Progress) => void;

/** The result of downloading all chunks. */
export interface FetchedChunks {
  /** Undefined if the folder was already complete. */
  readonly folder: PulledFolder | undefined;
  /** Number of downloaded chunks by pod. */
  readonly fetched: ReadonlyMap<string, number>;
  readonly alreadyHere: number;
}

/** @throws CommandError */
export async function fetchManifestBlock(
  version: string,
  sources: readonly Source[],
  model: string,
  context: FetchContext,
): Promise<Uint8Array> {
  let manifestBlock = new Uint8Array();
  await fetchBlocks([{ cid: cidOf(version) }], sources, {
    ...optionsOf(context),
    onBlock: async (_, block) => {
      manifestBlock = new Uint8Array(block);
    },
  }).catch((error: unknown) => {
    throw missing(error, model, context);
  });
  return manifestBlock;
}

/** Downloads the manifest of a version, and checks its model and, if that is known, its age. @throws CommandError */
export async function readManifest(
  { version, age }: { readonly version: string; readonly age?: number },
  sources: readonly Source[],
  { model, charter }: { readonly model: CharterModel; readonly charter: Charter },
  context: PullContext,
): Promise<FetchedManifest> {
  const manifestBlock = await fetchManifestBlock(version, sources, model.name, context);
  try {
    const manifest = decodeManifest(manifestBlock);
    if (
      manifest.model === model.uid &&
      isVersionName(charter, manifest.network) &&
      manifest.age === (age ?? manifest.age)
    ) {
      return { manifest, manifestBlock };
    }
  } catch (error) {
    if (!(error instanceof MalformedError)) throw error;
  }
  throw failed(
    `The manifest of version ${version} does not match its certificate: it belongs to another model or age, or is malformed.`,
    'Do not use this version. Its signers have certified invalid data.',
  );
}

/** Downloads the missing chunks into the folder and reports progress. @throws CommandError */
export async function fetchChunks(
  target: Target,
  located: LocatedVersion,
  context: FetchContext,
  onProgress?: OnProgress,
): Promise<FetchedChunks> {
  const { manifest, version } = located;
  const { out, shown, present } = target;
  if (present.is === 'pulled') {
    await checkPulled(present.version, target, located);
    return { folder: undefined, fetched: new Map(), alreadyHere: manifest.chunks.length };
  }
  const folder = await PulledFolder.open(out, version, manifest).catch((error: unknown) => {
    throw unwritable(shown, error);
  });
  const fetched = await fetchInto(folder, target, located, context, onProgress);
  return { folder, fetched, alreadyHere: manifest.chunks.length - folder.missing.length };
}

/** Downloads the chunks that a folder lacks. Returns their number by pod. @throws CommandError */
export async function fetchInto(
  folder: Pick<PulledFolder, 'missing' | 'write'>,
  { model, shown }: Pick<Target, 'model' | 'shown'>,
  { manifest, sources }: LocatedVersion,
  context: FetchContext,
  onProgress?: OnProgress,
): Promise<Map<string, number>> {
  const places = Map.groupBy(folder.missing, (chunk) => String(manifest.chunks[chunk]));
  const wanted = [...places].map(([cid, [chunk = 0]]) => ({
    cid: cidOf(cid),
    bytes: chunkLength(manifest, chunk),
    index: chunk,
  }));
  const fetched = new Map<string, number>();
  const startedAt = context.io.now();
  const progress = { manifest, chunks: manifest.chunks.length - folder.missing.length, bytes: 0 };
  await fetchBlocks(wanted, sources, {
    ...optionsOf(context),
    onBlock: async ({ cid }, bytes, source) => {
      for (const chunk of places.get(cid.toString()) ?? []) {
        await folder.write(chunk, bytes).catch((error: unknown) => {
          throw unwritable(shown, error);
        });
        progress.chunks += 1;
        progress.bytes += bytes.byteLength;
      }
      fetched.set(source, (fetched.get(source) ?? 0) + 1);
      onProgress?.({ ...progress, elapsedMs: context.io.now() - startedAt });
    },
  }).catch((error: unknown) => {
    throw missing(error, model, context);
  });
  return fetched;
}

/** @throws CommandError if a folder that was pulled earlier has another version */
export function checkSameVersion(found: string, version: string, shown: string): void {
  if (found === version) return;
  throw usageError(
    `${shown} already has another version, ${shortCid(found)}, not ${shortCid(version)}.`,
    'Choose another folder with --out, or delete this one.',
  );
}

/** Checks that a folder pulled earlier has this version and is undamaged. @throws CommandError if not */
async function checkPulled(
  found: string,
  { out, shown }: Target,
  { manifest, version }: LocatedVersion,
): Promise<void> {
  checkSameVersion(found, version, shown);
  const damaged = await missingIn(out, manifest);
  if (damaged.length > 0) {
    throw failed(
      `${shown} has this version, but ${plural(damaged.length, 'chunk')} were changed or damaged.`,
      'Delete the folder and pull again.',
    );
  }
}

const optionsOf = (context: FetchContext): Omit<BlockOptions, 'onBlock'> => ({
  ...('protocol' in context ? { protocol: context.protocol } : gatewaySource(context.connection.tunnels)),
  wait: context.io.wait,
  signal: context.signal,
});

function missing(error: unknown, model: string, context: FetchContext): unknown {
  if (!(error instanceof BlockMissing)) return error;
  if ('fix' in context) return failed(error.message, context.fix);
  return failed(
    error.message,
    `If validators are restarting, pull again. If they have deleted this version meanwhile, pull the newest one: murmur pull ${model} --version latest ${context.connection.where}`,
  );
}

/** The error for a folder that cannot be written. */
export function unwritable(shown: string, error: unknown): unknown {
  if (error instanceof CommandError) return error;
  return failed(
    `${shown} cannot be written: ${reasonOf(error)}.`,
    'Check free space and permissions, or choose another folder with --out. The chunks downloaded so far are kept beside it.',
  );
}

/** The CID of a block that is known to be well-formed. */
export function cidOf(text: string): CID {
  const cid = parseBlockCid(text);
  if (cid === undefined) throw new Error(`${text.slice(0, 128)} is not the CID of a block`);
  return cid;
}
