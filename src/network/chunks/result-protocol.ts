import { CID } from 'multiformats/cid';
import { create as multihash } from 'multiformats/hashes/digest';
import { z } from 'zod';
import { bytesUpTo, decodeChecked, encode } from '../../lib/codec/index.ts';
import { cidSchema, DAG_CBOR, SHA2_256 } from './cid.ts';
import { PIECE_BYTES, type PieceProof } from './pieces.ts';

/** A buyer asks for a block of its job's result, or without `cid` for the certificate. The reply is that of the block protocol. */
export const RESULT_PROTOCOL = '/murmuration/result/1.0.0';
/** An operator asks its validator for a piece of a job's result, with its proof. */
export const PIECE_PROTOCOL = '/murmuration/piece/1.0.0';
export const MAX_RESULT_REQUEST_BYTES = 256;
export const MAX_PIECE_REPLY_BYTES = 4096;

const count = z.int().nonnegative();
const resultRequest = z.object({ v: z.literal(1), job: count, cid: cidSchema.optional() });
const pieceRequest = z.object({ v: z.literal(1), job: count, index: count });
const pieceReply = z.object({
  v: z.literal(1),
  piece: bytesUpTo(PIECE_BYTES),
  path: z.array(z.custom<`0x${string}`>((text) => typeof text === 'string' && /^0x[0-9a-f]{64}$/.test(text))).max(32),
});

export const encodeResultRequest = (job: number, cid?: CID): Uint8Array => encode({ v: 1, job, ...(cid && { cid }) });
/** @throws MalformedError */
export const decodeResultRequest = (bytes: Uint8Array): z.output<typeof resultRequest> =>
  decodeChecked(bytes, resultRequest, { what: 'a request for a result', maxBytes: MAX_RESULT_REQUEST_BYTES });

export const encodePieceRequest = (job: number, index: number): Uint8Array => encode({ v: 1, job, index });
/** @throws MalformedError */
export const decodePieceRequest = (bytes: Uint8Array): z.output<typeof pieceRequest> =>
  decodeChecked(bytes, pieceRequest, { what: 'a request for a piece', maxBytes: MAX_RESULT_REQUEST_BYTES });

export const encodePieceReply = ({ piece, path }: PieceProof): Uint8Array => encode({ v: 1, piece, path });
/** The proof is not checked yet. @throws MalformedError */
export function decodePieceReply(bytes: Uint8Array): PieceProof {
  const { piece, path } = decodeChecked(bytes, pieceReply, { what: 'a piece', maxBytes: MAX_PIECE_REPLY_BYTES });
  return { piece, path };
}

/** The CID of a version, which a chain names by its digest: `0x` and 32 bytes. */
export const versionOfDigest = (digest: string): CID =>
  CID.createV1(DAG_CBOR, multihash(SHA2_256, new Uint8Array(Buffer.from(digest.slice(2), 'hex'))));

/** The name of a version on a chain. */
export const digestOfVersion = (cid: CID): `0x${string}` => `0x${Buffer.from(cid.multihash.digest).toString('hex')}`;
