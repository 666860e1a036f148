import type { CID } from 'multiformats/cid';
import { z } from 'zod';
import { BLOCK_PROTOCOL, blockSource, cidSchema, fetchFromPeer } from '../../../../network/chunks/index.ts';
import {
  type Overlay,
  type ProtocolServer,
  providerKey,
  RequestError,
  serve,
} from '../../../../network/overlay/index.ts';
import {
  ask,
  cborCodec,
  declareProtocol,
  MAX_FRAME_BYTES,
  only,
  versioned,
} from '../../../../network/protocol/index.ts';
import type { EmbeddingStore } from '../../../volume/embedding-store.ts';

/** More than a CID takes in a reply. */
const BYTES_PER_PART = 64;
const request = z.object({ v: z.literal(1), set: z.string().max(64) });
const reply = z.object({ v: z.literal(1), parts: z.array(cidSchema.nullable()) });

/** Asks which parts of a shared data set a validator has. The reply has a CID or null for each part, so the caller knows its size. */
export const EMBEDDINGS_PROTOCOL = declareProtocol({
  id: '/murmuration/embeddings/1.0.0',
  callers: only(['validator'], 'only validators may ask for embeddings'),
  request: versioned(cborCodec(request, { what: 'a request for embeddings', maxBytes: 256 })),
  reply: versioned(cborCodec(reply, { what: 'a list of embeddings', maxBytes: MAX_FRAME_BYTES })),
  timeoutMs: 5_000,
  maxConcurrentPerPeer: 16,
});

const second = 1000;
const FIND_MS = 3 * second;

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
  const blocks = blockSource(overlay, BLOCK_PROTOCOL, 'a block of embeddings');
  return {
    async providers(set, signal) {
      const until = AbortSignal.any([signal, AbortSignal.timeout(FIND_MS)]);
      return (await overlay.findProviders(providerKey.embeddings(set), until)).filter(isValidator);
    },
    async offer(peer, set, parts, signal) {
      const options = { maxReplyBytes: (parts + 1) * BYTES_PER_PART, signal };
      const offer = await ask(overlay, peer, EMBEDDINGS_PROTOCOL, { set }, options).catch(unanswered);
      return offer?.parts ?? [];
    },
    async block(peer, cid, signal) {
      const fetched = await fetchFromPeer(blocks, peer, { cid }, { signal });
      if (fetched.kind === 'verified') return fetched.bytes;
      return fetched.kind === 'absent' ? undefined : unanswered(fetched.error);
    },
  };
}

/** The overlay has counted a failed request against the peer already. */
function unanswered(error: unknown): undefined {
  if (error instanceof RequestError) return undefined;
  throw error;
}

/** Tells other validators which parts of shared data are here. */
export function answerEmbeddings(overlay: ProtocolServer, store: Pick<EmbeddingStore, 'blocksOf'>): void {
  serve(overlay, EMBEDDINGS_PROTOCOL, ({ set }) => ({ parts: [...store.blocksOf(set)] }));
}
