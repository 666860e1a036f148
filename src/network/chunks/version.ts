import { setImmediate as nextTurn } from 'node:timers/promises';
import type { CID } from 'multiformats/cid';
import {
  bytesOfShapes,
  elementsOf,
  isBfloat16,
  littleEndian,
  MalformedError,
  type NamedTensor,
  storedBytesOf,
  type TensorStream,
  type TypedShape,
  tensorsIn,
  type Weights,
  widenedStream,
} from '../../lib/codec/index.ts';
import { cidOf, matches } from './cid.ts';
import { WrongBytesError } from './errors.ts';
import {
  chunkLength,
  DEFAULT_CHUNK_BYTES,
  decodeManifest,
  encodeManifest,
  type Manifest,
  manifestCid,
  type Provenance,
} from './manifest.ts';
import { merkleRoot } from './merkle.ts';
import { losslessTypes, type ReadableFile, typedFile } from './typed-file.ts';

/** After hashing this much, other work gets a turn of the event loop. */
const HASHED_AT_ONCE = 16 * 1024 * 1024;

/** A block and its CID. */
export interface Block {
  readonly cid: CID;
  readonly bytes: Uint8Array;
}

export interface VersionInput {
  /** uid of the Model. */
  readonly model: string;
  readonly network: string;
  readonly age: number;
  readonly tensors: readonly NamedTensor[];
  /** Bytes per chunk; default 128 KiB. */
  readonly chunkBytes?: number;
  readonly parent?: CID;
  /** Absent: the manifest has format 1. */
  readonly provenance?: Provenance;
}

/** The same without the numbers. */
export interface VersionOutline extends Omit<VersionInput, 'tensors'> {
  readonly tensors: readonly TypedShape[];
}

export interface BuiltVersion<Chunks = readonly Block[]> {
  /** CID of the manifest, which names the version. */
  readonly cid: CID;
  readonly manifest: Manifest;
  readonly manifestBlock: Uint8Array;
  readonly chunks: Chunks;
}

/** Splits weights into chunks. The same weights give the same CIDs on every machine. Throws MalformedError when a limit is exceeded. */
export function buildVersion(input: VersionInput): BuiltVersion {
  return withChunks(input, [...chunksOf(input)]);
}

/** Like {@link buildVersion}, but large weights do not block the event loop. They must not change meanwhile. */
export async function buildVersionInSteps(input: VersionInput): Promise<BuiltVersion> {
  return withChunks(input, await inSteps(chunksOf(input), input));
}

/**
 * The same for float32 weights in a file, of which it holds no copy. The file must stay open until the chunks have been read.
 * A tensor gets the type bfloat16 if the outline asks for it, and if that loses nothing.
 */
export async function buildVersionOfFile(
  outline: VersionOutline,
  floats: ReadableFile,
): Promise<BuiltVersion<Iterable<Block>>> {
  const tensors = await losslessTypes(floats, outline.tensors);
  const file = typedFile(floats, tensors);
  const memory = new Uint8Array(outline.chunkBytes ?? DEFAULT_CHUNK_BYTES);
  function* cids(): Iterable<CID> {
    for (let at = 0, { bytes } = file; at < bytes; at += memory.length)
      yield cidOf(memory.subarray(0, file.read(at, memory)));
  }
  const version = versionOf({ ...outline, tensors }, await inSteps(cids(), outline));
  return { ...version, chunks: chunksIn(floats, version.manifest) };
}

/** Whether a version with the types of this manifest can have all bits of these float32 weights. */
export async function canHold({ tensors }: Manifest, floats: ReadableFile): Promise<boolean> {
  if (bytesOfShapes(tensors) !== floats.bytes) return false;
  return (await losslessTypes(floats, tensors)).every(({ dtype }, at) => dtype === tensors[at]?.dtype);
}

/** Cuts float32 weights as the manifest says. The chunks are not checked against their CIDs. */
export function* chunksIn(floats: ReadableFile, manifest: Manifest): Iterable<Block> {
  const file = typedFile(floats, manifest.tensors);
  for (const [index, cid] of manifest.chunks.entries()) {
    const bytes = new Uint8Array(chunkLength(manifest, index));
    file.read(index * manifest.chunkBytes, bytes);
    yield { cid, bytes };
  }
}

async function inSteps<T>(ofChunks: Iterable<T>, { chunkBytes = DEFAULT_CHUNK_BYTES }: VersionOutline): Promise<T[]> {
  const all: T[] = [];
  const atOnce = Math.ceil(HASHED_AT_ONCE / chunkBytes);
  for (const one of ofChunks) if (all.push(one) % atOnce === 0) await nextTurn();
  return all;
}

function* chunksOf(input: VersionInput): Iterable<Block> {
  for (const { name, shape, data } of input.tensors)
    if (elementsOf(shape) !== data.length)
      throw new RangeError(
        `tensor ${name} has ${data.length} values, its shape [${shape.join(', ')}] needs ${elementsOf(shape)}`,
      );
  const stream = input.tensors.map(({ data }) => littleEndian(data));
  for (const bytes of cut(stream, input.chunkBytes ?? DEFAULT_CHUNK_BYTES)) yield { cid: cidOf(bytes), bytes };
}

function withChunks(input: VersionInput, chunks: readonly Block[]): BuiltVersion {
  const cids = chunks.map((chunk) => chunk.cid);
  return { ...versionOf(input, cids), chunks };
}

function versionOf(input: VersionOutline, cids: CID[]): Omit<BuiltVersion, 'chunks'> {
  const chunkBytes = input.chunkBytes ?? DEFAULT_CHUNK_BYTES;
  const { provenance } = input;
  const manifestBlock = encodeManifest({
    ...(provenance === undefined ? { v: 1 } : { v: 2, ...provenance, merkleRoot: merkleRoot(cids) }),
    model: input.model,
    network: input.network,
    age: input.age,
    tensors: input.tensors.map((tensor) => ({
      name: tensor.name,
      shape: [...tensor.shape],
      dtype: isBfloat16(tensor) ? 'bfloat16' : 'float32',
      bytes: storedBytesOf(tensor),
    })),
    chunkBytes,
    bytes: input.tensors.reduce((sum, tensor) => sum + storedBytesOf(tensor), 0),
    chunks: cids,
    ...(input.parent === undefined ? {} : { parent: input.parent }),
  });
  return { cid: manifestCid(manifestBlock), manifest: decodeManifest(manifestBlock), manifestBlock };
}

/** Gives {@link assemble} a chunk; `undefined` when there is none. */
export type GetChunk = (cid: CID, index: number) => Promise<Uint8Array | undefined>;

/** {@link assemble} needs a chunk that is not in the store. */
export class MissingChunkError extends Error {
  override readonly name = 'MissingChunkError';
  readonly code = 'MissingChunk';
  readonly index: number;

  constructor(cid: string, index: number, chunks: number) {
    super(`chunk ${index} of ${chunks} (${cid}) is missing; fetch it before you assemble the version`);
    this.index = index;
  }
}

/** The chunks of a version in their order, each checked against its CID. @throws MissingChunkError, WrongBytesError */
export async function* checkedChunks(manifest: Manifest, getChunk: GetChunk): AsyncIterable<Uint8Array> {
  for (const [index, cid] of manifest.chunks.entries()) {
    const bytes = await getChunk(cid, index);
    if (bytes === undefined) throw new MissingChunkError(cid.toString(), index, manifest.chunks.length);
    if (bytes.byteLength !== chunkLength(manifest, index) || !matches(cid, bytes))
      throw new WrongBytesError(cid.toString(), bytes.byteLength);
    yield bytes;
  }
}

const isOfCode = (manifest: Manifest): boolean => manifest.v === 2 && manifest.description.code !== undefined;

/** Trained tensors are float32. Only those of code can be bfloat16, since the other formats of `murmur pull` lack that type. */
export const unreadableTensorOf = (manifest: Manifest): TypedShape | undefined =>
  manifest.tensors.find((tensor) => tensor.dtype !== 'float32' && !(isBfloat16(tensor) && isOfCode(manifest)));

/**
 * The tensors of a version as float32. Every chunk is checked against its CID when it is read, which throws MissingChunkError or WrongBytesError.
 * @throws MalformedError if a tensor has {@link unreadableTensorOf another type}
 */
export function streamOfVersion(manifest: Manifest, getChunk: GetChunk): TensorStream {
  const other = unreadableTensorOf(manifest);
  if (other !== undefined) throw new MalformedError('a version', `tensor ${other.name} is ${other.dtype}, not float32`);
  return widenedStream({ shapes: manifest.tensors, pieces: () => checkedChunks(manifest, getChunk) });
}

/** The same in memory. */
export const assemble = async (manifest: Manifest, getChunk: GetChunk): Promise<readonly NamedTensor[]> =>
  tensorsIn(streamOfVersion(manifest, getChunk));

/** The same in the form that the learner of this version takes. */
export const weightsOfVersion = async (manifest: Manifest, getChunk: GetChunk): Promise<Weights> =>
  isOfCode(manifest)
    ? { tensors: [], stream: streamOfVersion(manifest, getChunk) }
    : { tensors: await assemble(manifest, getChunk) };

/** Cuts arrays that follow one another into pieces of equal size. Only pieces that belong to several arrays are copied. */
function* cut(arrays: readonly Uint8Array[], size: number): Iterable<Uint8Array> {
  let parts: Uint8Array[] = [];
  let missing = size;
  for (const array of arrays) {
    for (let at = 0; at < array.length; ) {
      const part = array.subarray(at, at + missing);
      parts.push(part);
      at += part.length;
      missing -= part.length;
      if (missing > 0) continue;
      yield joined(parts);
      parts = [];
      missing = size;
    }
  }
  if (parts.length > 0) yield joined(parts);
}

const joined = (parts: readonly Uint8Array[]): Uint8Array => {
  const [only, ...more] = parts;
  return only !== undefined && more.length === 0 ? only : new Uint8Array(Buffer.concat(parts));
};
