/** Data files as chunks, and the manifest whose CID names them. See ADR 60. */

import type { CID } from 'multiformats/cid';
import { z } from 'zod';
import { bytesUpTo, decodeChecked, encodeChecked } from '../../lib/codec/index.ts';
import { declareProtocol, only } from '../protocol/index.ts';
import { BLOCK_PROTOCOL } from './block-protocol.ts';
import { cidOf, cidSchema, DAG_CBOR, RAW } from './cid.ts';

/** Requests a block of an upload, with the messages of block-protocol.ts. */
export const DATA_PROTOCOL = declareProtocol({
  id: '/murmuration/data/1.0.0',
  callers: only(['validator', 'server'], 'only validators of this owner may read data'),
  request: BLOCK_PROTOCOL.request,
  reply: BLOCK_PROTOCOL.reply,
  timeoutMs: 30_000,
  maxConcurrentPerPeer: 8,
});

/** The length of each chunk but the last of a file, and the limit for a manifest. */
export const UPLOAD_CHUNK_BYTES = 1024 * 1024;

const LIMITS = { what: 'the manifest of an upload', maxBytes: UPLOAD_CHUNK_BYTES };

/** The CID of a manifest is public. As a chunk of shared data, that of own data would be served. */
const chunkSchema = cidSchema.refine(({ code }) => code === RAW, 'must be the CID of raw bytes');

const fileSchema = z
  .strictObject({ name: z.string().min(1).max(1024), bytes: z.int().nonnegative(), chunks: z.array(chunkSchema) })
  .refine(
    ({ bytes, chunks }) => chunks.length === Math.ceil(bytes / UPLOAD_CHUNK_BYTES),
    'has the wrong number of chunks',
  );

const manifestSchema = z.strictObject({
  v: z.literal(1),
  /** The records, and the file of `data.labels`. */
  files: z.array(fileSchema).min(1).max(2),
  /** Marks the own data of one validator, and keeps others from confirming a guess of them by the CID. */
  salt: bytesUpTo(64).optional(),
  /** The file is only right with its mapping, which older CRDs drop. Their release refuses this field, and so the file. */
  needsMapping: z.literal(true).optional(),
});
export type UploadManifest = z.output<typeof manifestSchema>;

export interface Upload {
  readonly cid: CID;
  /** The encoded manifest. */
  readonly block: Uint8Array;
  readonly manifest: UploadManifest;
}

type Parts = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

/** Cuts a stream into chunks. */
export async function* uploadChunks(parts: Parts): AsyncGenerator<Uint8Array> {
  let held: Uint8Array[] = [];
  let room = UPLOAD_CHUNK_BYTES;
  for await (let part of parts) {
    while (part.length >= room) {
      const last = part.subarray(0, room);
      yield held.length === 0 ? last : Buffer.concat([...held, last]);
      part = part.subarray(room);
      held = [];
      room = UPLOAD_CHUNK_BYTES;
    }
    if (part.length > 0) held.push(part);
    room -= part.length;
  }
  if (held.length > 0) yield Buffer.concat(held);
}

/** Hashes files, and keeps none of their bytes. */
export async function describeUpload(
  files: readonly { readonly name: string; readonly parts: Parts }[],
  salt?: Uint8Array,
  needsMapping = false,
): Promise<Upload> {
  const manifest: UploadManifest = { v: 1, files: [], ...(salt && { salt }), ...(needsMapping && { needsMapping }) };
  for (const { name, parts } of files) {
    const chunks: CID[] = [];
    let bytes = 0;
    for await (const chunk of uploadChunks(parts)) {
      chunks.push(cidOf(chunk));
      bytes += chunk.length;
    }
    manifest.files.push({ name, bytes, chunks });
  }
  const block = encodeChecked(manifest, manifestSchema, LIMITS);
  return { cid: cidOf(block, DAG_CBOR), block, manifest };
}

/** @throws MalformedError */
export const decodeUpload = (block: Uint8Array): UploadManifest => decodeChecked(block, manifestSchema, LIMITS);

/** The length of each distinct chunk by the text of its CID, in the order of the files. */
export const uploadLengths = ({ files }: UploadManifest): ReadonlyMap<string, number> =>
  new Map(
    files.flatMap(({ bytes, chunks }) =>
      chunks.map((cid, i) => [cid.toString(), Math.min(UPLOAD_CHUNK_BYTES, bytes - i * UPLOAD_CHUNK_BYTES)] as const),
    ),
  );
