/** What validators ask each other while they download and check a base. */

import type { CID } from 'multiformats/cid';
import { z } from 'zod';
import { MalformedError } from '../../lib/codec/index.ts';
import { noteGarbage } from '../../lib/threads/index.ts';
import {
  BLOCK_PROTOCOL,
  type ChunkStore,
  type FetchSource,
  MAX_BASE_CHUNK_BYTES,
  type WantedByCid,
} from '../../network/chunks/index.ts';
import { count } from '../../network/membership/index.ts';
import { type Overlay, type ProtocolServer, RequestError, serve } from '../../network/overlay/index.ts';
import { ask, bytesCodec, cborCodec, declareProtocol, only, versioned } from '../../network/protocol/index.ts';
import { type OwnShare, SHARE_LIMIT, type ShareCursor, type SharePage, shareEntries } from './own-share.ts';

const EMPTY = new Uint8Array();
const TIMEOUT_MS = 20_000;

const shareRequest = z.object({ v: z.literal(1), key: z.string(), id: count, count });
const shareReply: z.ZodType<SharePage & { readonly v: 1 }> = z.object({
  v: z.literal(1),
  id: count,
  chunks: shareEntries,
});

const callers = only(['validator', 'server'], 'Only validators share a download.');

/** Asks which chunks of a base a validator has downloaded, after those that the caller knows. */
export const BASE_SHARE_PROTOCOL = declareProtocol({
  id: '/murmuration/base-share/1.0.0',
  callers,
  request: versioned(cborCodec(shareRequest, { what: 'a request for downloaded chunks', maxBytes: 256 })),
  reply: versioned(cborCodec(shareReply, SHARE_LIMIT)),
  timeoutMs: TIMEOUT_MS,
  maxConcurrentPerPeer: 16,
});

/** The protocol of blocks on a direct channel. The reply is the chunk, or empty. */
export const BASE_CHUNK_PROTOCOL = declareProtocol({
  id: '/murmuration/base-chunk/1.0.0',
  callers,
  // On a direct channel, the limit of requests is also that of replies.
  request: { ...BLOCK_PROTOCOL.request, maxBytes: MAX_BASE_CHUNK_BYTES },
  reply: bytesCodec(MAX_BASE_CHUNK_BYTES),
  timeoutMs: TIMEOUT_MS,
  maxConcurrentPerPeer: 16,
  isFrequent: true,
});

export interface BasePeers {
  /** Undefined if the peer does not answer, and `unsupported` if it has release 0.3.0. */
  share(
    peer: string,
    key: string,
    after: ShareCursor,
    signal: AbortSignal,
  ): Promise<SharePage | 'unsupported' | undefined>;
  /** For fetching single chunks without storing them. */
  readonly chunks: FetchSource<WantedByCid>;
}

export interface AnswerBasePeersOptions {
  readonly store: Pick<ChunkStore, 'getInto'>;
  readonly shareOf: (key: string) => OwnShare | undefined;
  readonly mayGet: (peer: string, cid: CID) => boolean;
}

/** Call it before the overlay starts. */
export function answerBasePeers(overlay: ProtocolServer, { store, shareOf, mayGet }: AnswerBasePeersOptions): void {
  serve(overlay, BASE_SHARE_PROTOCOL, (request) => shareOf(request.key)?.after(request) ?? { id: 0, chunks: [] });
  serve(overlay, BASE_CHUNK_PROTOCOL, async (cid, from) => {
    // A stream would only push other blocks out of the store's cache.
    const chunk = (mayGet(from, cid) ? await store.getInto(cid, EMPTY) : undefined) ?? EMPTY;
    noteGarbage(chunk.length);
    return chunk;
  });
}

export function basePeers(overlay: Pick<Overlay, 'request'>): BasePeers {
  return {
    share: (peer, key, { id, count }, signal) =>
      answerOf(() => ask(overlay, peer, BASE_SHARE_PROTOCOL, { key, id, count }, { signal })),
    chunks: {
      what: 'a chunk of a base',
      timeoutMs: TIMEOUT_MS,
      maxBytes: MAX_BASE_CHUNK_BYTES,
      async request(peer, { cid }, { maxBytes, timeoutMs, signal }) {
        const options = { timeoutMs, maxReplyBytes: maxBytes, signal };
        const bytes = await ask(overlay, peer, BASE_CHUNK_PROTOCOL, cid, options).catch((error: unknown) => {
          if (!isUnsupported(error)) throw error;
          return ask(overlay, peer, BLOCK_PROTOCOL, cid, options);
        });
        noteGarbage(bytes?.length ?? 0);
        return bytes?.length === 0 ? undefined : bytes;
      },
    },
  };
}

async function answerOf<T>(request: () => Promise<T>): Promise<T | 'unsupported' | undefined> {
  try {
    return await request();
  } catch (error) {
    if (!(error instanceof RequestError || error instanceof MalformedError)) throw error;
    return isUnsupported(error) ? 'unsupported' : undefined;
  }
}

/** Whether the peer has a release without this protocol. */
function isUnsupported(error: unknown): boolean {
  return (
    error instanceof RequestError && error.cause instanceof Error && error.cause.name === 'UnsupportedProtocolError'
  );
}
