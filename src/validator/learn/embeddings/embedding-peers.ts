import type { CID } from 'multiformats/cid';
import { z } from 'zod';
import { decodeChecked, encode, MalformedError } from '../../../lib/codec/index.ts';
import {
  BLOCK_PROTOCOL,
  cidSchema,
  decodeBlockReply,
  encodeBlockRequest,
  MAX_BLOCK_REPLY_BYTES,
  matches,
} from '../../../network/chunks/index.ts';
import { type Overlay, providerKey, Refusal, RequestError, refusingMalformed } from '../../../network/overlay/index.ts';
import type { EmbeddingStore } from '../../volume/embedding-store.ts';

/** Asks which parts of a shared data set a validator has: `{v, set}` in, `{v, parts}` back, with a CID or null for each part. */
export const EMBEDDINGS_PROTOCOL = '/murmuration/embeddings/1.0.0';
const REQUEST_LIMIT = { what: 'a request for embeddings', maxBytes: 256 };
/** More than a CID takes in a reply. */
const BYTES_PER_PART = 64;
const request = z.object({ v: z.literal(1), set: z.string().max(64) });
const reply = z.object({ v: z.literal(1), parts: z.array(cidSchema.nullable()) });

const second = 1000;
const FIND_MS = 3 * second;
const ASK_MS = 5 * second;
const FETCH_MS = 10 * second;

/** How a validator gets embeddings from others. A peer that does not answer has nothing. */
export interface EmbeddingPeers {
  /** The other validators that have announced a data set in the DHT. */
  providers(set: string, signal: AbortSignal): Promise<readonly string[]>;
  /** The blocks that a peer has of the `parts` parts of a set. @throws MalformedError */
  offer(peer: string, set: string, parts: number, signal: AbortSignal): Promise<readonly (CID | null)[]>;
  /** @throws MalformedError if the peer sends other bytes */
  block(peer: string, cid: CID, signal: AbortSignal): Promise<Uint8Array | undefined>;
}

export function embeddingPeers(
  overlay: Pick<Overlay, 'request' | 'findProviders'>,
  isValidator: (peer: string) => boolean,
): EmbeddingPeers {
  // The overlay has counted a failed request against the peer already.
  const ask = (...given: Parameters<Overlay['request']>): Promise<Uint8Array | undefined> =>
    overlay.request(...given).catch((error: unknown) => {
      if (error instanceof RequestError) return undefined;
      throw error;
    });
  return {
    async providers(set, signal) {
      const until = AbortSignal.any([signal, AbortSignal.timeout(FIND_MS)]);
      return (await overlay.findProviders(providerKey.embeddings(set), until)).filter(isValidator);
    },
    async offer(peer, set, parts, signal) {
      const maxBytes = (parts + 1) * BYTES_PER_PART;
      const limits = { timeoutMs: ASK_MS, maxReplyBytes: maxBytes, signal };
      const answer = await ask(peer, EMBEDDINGS_PROTOCOL, encode({ v: 1, set }), limits);
      return answer === undefined ? [] : decodeChecked(answer, reply, { what: 'a list of embeddings', maxBytes }).parts;
    },
    async block(peer, cid, signal) {
      const limits = { timeoutMs: FETCH_MS, maxReplyBytes: MAX_BLOCK_REPLY_BYTES, signal };
      const answer = await ask(peer, BLOCK_PROTOCOL, encodeBlockRequest(cid), limits);
      const bytes = answer && decodeBlockReply(answer);
      if (bytes === undefined || matches(cid, bytes)) return bytes;
      throw new MalformedError('a block of embeddings', 'it does not match its CID');
    },
  };
}

/** Tells other validators which parts of shared data are here. */
export function answerEmbeddings(
  overlay: Pick<Overlay, 'handle'>,
  store: Pick<EmbeddingStore, 'blocksOf'>,
  isValidator: (peer: string) => boolean,
): void {
  const limits = { maxRequestBytes: REQUEST_LIMIT.maxBytes, timeoutMs: ASK_MS };
  overlay.handle(EMBEDDINGS_PROTOCOL, limits, async (bytes, from) => {
    if (!isValidator(from)) throw new Refusal('not-allowed', 'only validators may ask for embeddings');
    const { set } = await refusingMalformed(() => decodeChecked(bytes, request, REQUEST_LIMIT));
    return encode({ v: 1, parts: store.blocksOf(set) });
  });
}
