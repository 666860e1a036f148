import type { CID } from 'multiformats/cid';
import { z } from 'zod';
import { bytesUpTo, decodeChecked, encode } from '../../lib/codec/index.ts';
import { declareProtocol, MEMBERS_AND_SEATS } from '../protocol/index.ts';
import { cidSchema } from './cid.ts';
import { MAX_MANIFEST_BYTES } from './manifest.ts';

const MAX_BLOCK_REQUEST_BYTES = 256;
/** Enough for a manifest or any chunk. */
export const MAX_BLOCK_REPLY_BYTES = MAX_MANIFEST_BYTES + 1024;

const request = z.strictObject({ v: z.literal(1), cid: cidSchema });
const reply = z.strictObject({ v: z.literal(1), bytes: bytesUpTo(MAX_MANIFEST_BYTES).optional() });

export const encodeBlockRequest = (cid: CID): Uint8Array => encode({ v: 1, cid });

/** @throws MalformedError */
export const decodeBlockRequest = (bytes: Uint8Array): CID =>
  decodeChecked(bytes, request, { what: 'a block request', maxBytes: MAX_BLOCK_REQUEST_BYTES }).cid;

/** @param bytes undefined when the block is not in the store */
export const encodeBlockReply = (bytes: Uint8Array | undefined): Uint8Array =>
  encode(bytes === undefined ? { v: 1 } : { v: 1, bytes });

/** The bytes are not checked against the CID yet; the store does that. @throws MalformedError */
export const decodeBlockReply = (bytes: Uint8Array): Uint8Array | undefined =>
  decodeChecked(bytes, reply, { what: 'a block reply', maxBytes: MAX_BLOCK_REPLY_BYTES }).bytes;

/** Requests one block by its CID. Used for manifests, which a peer needs before it can join the swarm of a version. */
export const BLOCK_PROTOCOL = declareProtocol<CID, Uint8Array | undefined>({
  id: '/murmuration/block/1.0.0',
  callers: MEMBERS_AND_SEATS,
  request: { maxBytes: MAX_BLOCK_REQUEST_BYTES, encode: encodeBlockRequest, decode: decodeBlockRequest },
  reply: { maxBytes: MAX_BLOCK_REPLY_BYTES, encode: encodeBlockReply, decode: decodeBlockReply },
  timeoutMs: 10_000,
  maxConcurrentPerPeer: 4,
});
