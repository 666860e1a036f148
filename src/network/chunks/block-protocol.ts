import type { CID } from 'multiformats/cid';
import { z } from 'zod';
import { bytesUpTo } from '../../lib/codec/index.ts';
import { cborCodec, declareProtocol, MEMBERS_AND_SEATS, mapCodec, versioned } from '../protocol/index.ts';
import { cidSchema } from './cid.ts';
import { MAX_MANIFEST_BYTES } from './manifest.ts';

const request = z.strictObject({ v: z.literal(1), cid: cidSchema });
const reply = z.strictObject({ v: z.literal(1), bytes: bytesUpTo(MAX_MANIFEST_BYTES).optional() });

/**
 * Requests one block by its CID. Used for manifests, which a peer needs before it can join the swarm of a version. The reply is undefined
 * if the peer does not have the block. The caller has to check it against the CID.
 */
export const BLOCK_PROTOCOL = declareProtocol<CID, Uint8Array | undefined>({
  id: '/murmuration/block/1.0.0',
  callers: MEMBERS_AND_SEATS,
  request: mapCodec(
    versioned(cborCodec(request, { what: 'a block request', maxBytes: 256 })),
    (cid: CID) => ({ cid }),
    ({ cid }) => cid,
  ),
  reply: mapCodec(
    // Enough for a manifest or any chunk.
    versioned(cborCodec(reply, { what: 'a block reply', maxBytes: MAX_MANIFEST_BYTES + 1024 })),
    (bytes: Uint8Array | undefined) => (bytes === undefined ? {} : { bytes }),
    ({ bytes }) => bytes,
  ),
  timeoutMs: 10_000,
  maxConcurrentPerPeer: 4,
});
