import type { CID } from 'multiformats/cid';
import { z } from 'zod';
import { decodeChecked, encode } from '../codec/index.ts';
import { cidOf, cidSchema, DAG_CBOR, RAW } from './cid.ts';

/** Largest manifest block, bytes. A manifest of {@link MAX_CHUNKS} chunks is about 2.7 MiB. */
export const MAX_MANIFEST_BYTES = 4 * 1024 * 1024;
/** Maximum number of chunks of a version: 8 GiB in chunks of 128 KiB. Its buffer map has 8 KiB, which fits into a gossip message. */
export const MAX_CHUNKS = 65_536;
/** Maximum number of tensors of a version. */
export const MAX_TENSORS = 4_096;
export const MIN_CHUNK_BYTES = 1_024;
export const MAX_CHUNK_BYTES = 1_024 * 1_024;
/** 128 KiB: smaller chunks cost more CPU per byte, with larger ones peers wait longer before they can pass on the first chunk. */
export const DEFAULT_CHUNK_BYTES = 128 * 1024;

const count = z.number().int().nonnegative();

/** One tensor of a version. Its position in the byte stream follows from the lengths of the tensors before it. */
const tensorSchema = z
  .strictObject({
    name: z.string().min(1).max(256),
    shape: z.array(z.number().int().min(0).max(0x7fff_ffff)).max(8).readonly(),
    dtype: z.literal('float32'),
    /** Length in the byte stream of the version. */
    bytes: count,
  })
  .readonly();

const manifestSchema = z
  .strictObject({
    v: z.literal(1),
    /** uid of the Model object. */
    model: z.string().min(1).max(128),
    network: z.string().min(1).max(128),
    /** Number of local updates in these weights. */
    age: count,
    tensors: z.array(tensorSchema).max(MAX_TENSORS).readonly(),
    chunkBytes: z.number().int().min(MIN_CHUNK_BYTES).max(MAX_CHUNK_BYTES).multipleOf(4),
    /** Length of the byte stream: all tensors, float32 little-endian, one after another. */
    bytes: count,
    chunks: z.array(cidSchema).max(MAX_CHUNKS).readonly(),
    /** The certified version that this one was trained from, if any. */
    parent: cidSchema.optional(),
  })
  .superRefine((manifest, context) => {
    const fail = (path: string, message: string): void => context.addIssue({ code: 'custom', path: [path], message });
    let total = 0;
    for (const tensor of manifest.tensors) {
      if (tensor.bytes !== 4 * elements(tensor.shape))
        fail(
          'tensors',
          `${tensor.name} has ${tensor.bytes} bytes, which do not fit the shape [${tensor.shape.join(', ')}]`,
        );
      total += tensor.bytes;
    }
    if (new Set(manifest.tensors.map((tensor) => tensor.name)).size !== manifest.tensors.length)
      fail('tensors', 'two tensors have the same name');
    if (total !== manifest.bytes) fail('bytes', `is ${manifest.bytes}, but the tensors add up to ${total}`);
    if (manifest.chunks.length !== Math.ceil(manifest.bytes / manifest.chunkBytes))
      fail('chunks', `${manifest.chunks.length} chunks do not match ${manifest.bytes} bytes`);
    if (manifest.chunks.some((cid) => cid.code !== RAW)) fail('chunks', 'a chunk is not a raw block');
  })
  .readonly();

/** Lists the tensors and chunks of a version. Its CID names the version. */
export type Manifest = z.infer<typeof manifestSchema>;

/** Encodes a manifest as a block. Throws MalformedError when the manifest is not valid. */
export function encodeManifest(manifest: Manifest): Uint8Array {
  const block = encode(manifest);
  decodeManifest(block);
  return block;
}

/** Decodes a manifest from an untrusted source. Checks all limits and sums. Throws MalformedError. */
export function decodeManifest(block: Uint8Array): Manifest {
  return decodeChecked(block, manifestSchema, { what: 'a manifest', maxBytes: MAX_MANIFEST_BYTES });
}

/** The CID of a manifest block, which names the version. */
export function manifestCid(block: Uint8Array): CID {
  return cidOf(block, DAG_CBOR);
}

/** Length of a chunk in bytes. All chunks have `chunkBytes`, except the last one, which may be shorter. */
export function chunkLength(manifest: Manifest, index: number): number {
  return Math.max(0, Math.min(manifest.chunkBytes, manifest.bytes - index * manifest.chunkBytes));
}

/** Number of elements of a shape; a scalar ([]) has one. */
export function elements(shape: readonly number[]): number {
  return shape.reduce((product, dimension) => product * dimension, 1);
}

/**
 * The chunks `[from, to)` of shard `index` of `of`. Shards are contiguous and in order, cover all chunks, and differ by one chunk at most.
 */
export function shardRange(chunks: number, index: number, of: number): readonly [from: number, to: number] {
  if (!Number.isInteger(of) || of < 1 || !Number.isInteger(index) || index < 0 || index >= of)
    throw new RangeError(`shard ${index} of ${of} does not exist: indexes go from 0 to ${of - 1}`);
  return [Math.floor((chunks * index) / of), Math.floor((chunks * (index + 1)) / of)];
}
