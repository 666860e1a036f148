/** What validators ask each other while they download and check a base. */
import type { CID } from 'multiformats/cid';
import { z } from 'zod';
import { decodeChecked, encode, MalformedError } from '../../lib/codec/index.ts';
import { noteGarbage } from '../../ml/pretrained/index.ts';
import {
  BLOCK_PROTOCOL,
  type ChunkStore,
  decodeBlockReply,
  decodeBlockRequest,
  encodeBlockRequest,
  MAX_BASE_CHUNK_BYTES,
  matches,
} from '../../network/chunks/index.ts';
import { count } from '../../network/membership/index.ts';
import { type Overlay, Refusal, RequestError, refusingMalformed } from '../../network/overlay/index.ts';
import { type OwnShare, SHARE_LIMIT, type ShareCursor, type SharePage, shareEntries } from './own-share.ts';

const SHARE_PROTOCOL = '/murmuration/base-share/1.0.0';
/** The protocol of blocks on a direct channel. The reply is the chunk, or empty. */
const CHUNK_PROTOCOL = '/murmuration/base-chunk/1.0.0';
const EMPTY = new Uint8Array();
const TIMEOUT_MS = 20_000;
const REQUEST_LIMIT = { what: 'a request for downloaded chunks', maxBytes: 256 };

const shareRequest = z.object({ v: z.literal(1), key: z.string(), id: count, count });
const shareReply = z.object({ v: z.literal(1), id: count, chunks: shareEntries });

export interface BasePeers {
  /** Undefined if the peer does not answer, and `unsupported` if it has release 0.3.0. */
  share(
    peer: string,
    key: string,
    after: ShareCursor,
    signal: AbortSignal,
  ): Promise<SharePage | 'unsupported' | undefined>;
  /** A chunk that matches its CID, without storing it; undefined if the peer does not send that. */
  chunk(peer: string, cid: CID, signal: AbortSignal): Promise<Uint8Array | undefined>;
}

export interface AnswerBasePeersOptions {
  readonly store: Pick<ChunkStore, 'getInto'>;
  readonly shareOf: (key: string) => OwnShare | undefined;
  readonly isValidator: (peer: string) => boolean;
  readonly mayGet: (peer: string, cid: CID) => boolean;
}

/** Call it before the overlay starts. */
export function answerBasePeers(overlay: Pick<Overlay, 'handle'>, options: AnswerBasePeersOptions): void {
  const { store, shareOf, isValidator, mayGet } = options;
  const admit = (peer: string): void => {
    if (!isValidator(peer)) throw new Refusal('not-allowed', 'Only validators share a download.');
  };
  const ofShares = { maxRequestBytes: REQUEST_LIMIT.maxBytes, timeoutMs: TIMEOUT_MS };
  overlay.handle(SHARE_PROTOCOL, ofShares, (bytes, from) =>
    refusingMalformed(() => {
      admit(from);
      const request = decodeChecked(bytes, shareRequest, REQUEST_LIMIT);
      return encode({ v: 1, ...(shareOf(request.key)?.after(request) ?? { id: 0, chunks: [] }) });
    }),
  );
  const ofChunks = { maxRequestBytes: MAX_BASE_CHUNK_BYTES, timeoutMs: TIMEOUT_MS, isFrequent: true };
  overlay.handle(CHUNK_PROTOCOL, ofChunks, (bytes, from) =>
    refusingMalformed(async () => {
      admit(from);
      const cid = decodeBlockRequest(bytes);
      // A stream would only push other blocks out of the store's cache.
      const chunk = (mayGet(from, cid) ? await store.getInto(cid, EMPTY) : undefined) ?? EMPTY;
      noteGarbage(chunk.length);
      return chunk;
    }),
  );
}

export function basePeers(overlay: Pick<Overlay, 'request'>): BasePeers {
  return {
    share: (peer, key, { id, count }, signal) =>
      answerOf(async () => {
        const limits = { timeoutMs: TIMEOUT_MS, maxReplyBytes: SHARE_LIMIT.maxBytes, signal };
        const reply = await overlay.request(peer, SHARE_PROTOCOL, encode({ v: 1, key, id, count }), limits);
        return decodeChecked(reply, shareReply, SHARE_LIMIT);
      }),
    async chunk(peer, cid, signal) {
      const limits = { timeoutMs: TIMEOUT_MS, maxReplyBytes: MAX_BASE_CHUNK_BYTES, signal };
      const ask = (protocol: string) => overlay.request(peer, protocol, encodeBlockRequest(cid), limits);
      let bytes = await answerOf(() => ask(CHUNK_PROTOCOL));
      if (bytes === 'unsupported') bytes = await answerOf(async () => decodeBlockReply(await ask(BLOCK_PROTOCOL)));
      if (!(bytes instanceof Uint8Array)) return undefined;
      noteGarbage(bytes.length);
      return matches(cid, bytes) ? bytes : undefined;
    },
  };
}

async function answerOf<T>(ask: () => Promise<T>): Promise<T | 'unsupported' | undefined> {
  try {
    return await ask();
  } catch (error) {
    if (!(error instanceof RequestError || error instanceof MalformedError)) throw error;
    return error.cause instanceof Error && error.cause.name === 'UnsupportedProtocolError' ? 'unsupported' : undefined;
  }
}
