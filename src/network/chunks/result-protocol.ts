import { CID } from 'multiformats/cid';
import { create as multihash } from 'multiformats/hashes/digest';
import { z } from 'zod';
import { bytesUpTo } from '../../lib/codec/index.ts';
import { cborCodec, declareProtocol, only, versioned } from '../protocol/index.ts';
import { BLOCK_PROTOCOL } from './block-protocol.ts';
import { cidSchema, DAG_CBOR, SHA2_256 } from './cid.ts';
import { PIECE_BYTES, type PieceProof } from './pieces.ts';

const MAX_REQUEST_BYTES = 256;

const count = z.int().nonnegative();
const resultRequest = z.object({ v: z.literal(1), job: count, cid: cidSchema.optional() });
const pieceRequest = z.object({ v: z.literal(1), job: count, index: count });
const pieceReply: z.ZodType<PieceProof & { readonly v: 1 }> = z.object({
  v: z.literal(1),
  piece: bytesUpTo(PIECE_BYTES),
  path: z.array(z.custom<`0x${string}`>((text) => typeof text === 'string' && /^0x[0-9a-f]{64}$/.test(text))).max(32),
});

/** A buyer asks for a block of its job's result, or without `cid` for the certificate. The reply is that of the block protocol. */
export const RESULT_PROTOCOL = declareProtocol({
  id: '/murmuration/result/1.0.0',
  callers: only(['buyer'], 'only buyers may ask for results'),
  request: versioned(cborCodec(resultRequest, { what: 'a request for a result', maxBytes: MAX_REQUEST_BYTES })),
  reply: BLOCK_PROTOCOL.reply,
  timeoutMs: 30_000,
  maxConcurrentPerPeer: 8,
});

/** An operator asks its validator for a piece of a job's result, with its proof. The caller has to check the proof. */
export const PIECE_PROTOCOL = declareProtocol({
  id: '/murmuration/piece/1.0.0',
  callers: only(['operator'], 'only the operator may ask for pieces'),
  request: versioned(cborCodec(pieceRequest, { what: 'a request for a piece', maxBytes: MAX_REQUEST_BYTES })),
  reply: versioned(cborCodec(pieceReply, { what: 'a piece', maxBytes: 4096 })),
  // A proof reads and hashes the whole version.
  timeoutMs: 300_000,
  maxConcurrentPerPeer: 4,
});

/** The CID of a version, which a chain names by its digest: `0x` and 32 bytes. */
export const versionOfDigest = (digest: string): CID =>
  CID.createV1(DAG_CBOR, multihash(SHA2_256, new Uint8Array(Buffer.from(digest.slice(2), 'hex'))));

/** The name of a version on a chain. */
export const digestOfVersion = (cid: CID): `0x${string}` => `0x${Buffer.from(cid.multihash.digest).toString('hex')}`;
