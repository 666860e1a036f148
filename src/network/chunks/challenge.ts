import { createHmac, timingSafeEqual } from 'node:crypto';
import type { CID } from 'multiformats/cid';
import { z } from 'zod';
import { bytesUpTo, unlessMalformed } from '../../lib/codec/index.ts';
import {
  askWithoutDecoding,
  cborCodec,
  declareProtocol,
  MEMBERS,
  type Requester,
  versioned,
  type WithoutVersion,
} from '../protocol/index.ts';
import { cidSchema, matches } from './cid.ts';
import type { ChunkStore } from './store.ts';

export const NONCE_BYTES = 32;
const MAX_CHALLENGE_BYTES = 256;

const nonceSchema = bytesUpTo(NONCE_BYTES).refine(
  (bytes) => bytes.byteLength === NONCE_BYTES,
  `must be ${NONCE_BYTES} bytes`,
);
const requestSchema = z.strictObject({ v: z.literal(1), nonce: nonceSchema, cid: cidSchema }).readonly();
const replySchema = z.discriminatedUnion('kind', [
  z.strictObject({ v: z.literal(1), kind: z.literal('proof'), proof: nonceSchema }).readonly(),
  z.strictObject({ v: z.literal(1), kind: z.literal('not-here') }).readonly(),
]);

/** Storage challenge: the request has a nonce and a CID, the reply a keyed hash of the chunk's bytes. */
export const CHALLENGE_PROTOCOL = declareProtocol({
  id: '/murmuration/challenge/1.0.0',
  callers: MEMBERS,
  request: versioned(cborCodec(requestSchema, { what: 'a challenge', maxBytes: MAX_CHALLENGE_BYTES })),
  reply: versioned(cborCodec(replySchema, { what: 'a challenge reply', maxBytes: MAX_CHALLENGE_BYTES })),
  timeoutMs: 5_000,
  maxConcurrentPerPeer: 2,
});

/** `failed`: the peer answered without a valid proof. `no-answer`: it was unreachable or late, which proves nothing. */
export type ChallengeOutcome = 'passed' | 'failed' | 'no-answer';

/**
 * HMAC-SHA256 of the chunk. The key is the nonce and the peer id of the peer that answers, so a peer cannot forward the challenge to an
 * honest holder and use its answer. It does not prevent a peer from fetching the chunk before it answers.
 */
export function challengeProof(nonce: Uint8Array, answerer: string, bytes: Uint8Array): Uint8Array {
  return createHmac('sha256', Buffer.concat([nonce, Buffer.from(answerer)]))
    .update(bytes)
    .digest();
}

export interface ChallengeQuestion {
  readonly network: Requester;
  readonly peer: string;
  readonly cid: CID;
  /** Our own copy of the chunk. */
  readonly bytes: Uint8Array;
  /** 32 random bytes, used once. */
  readonly nonce: Uint8Array;
  /** Default 5 s. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
}

/** Ask a peer to prove that it holds a chunk. Does not throw when the peer fails or cannot be reached. */
export async function challenge(question: ChallengeQuestion): Promise<ChallengeOutcome> {
  const { network, peer, cid, bytes, nonce, timeoutMs, signal } = question;
  if (!matches(cid, bytes)) throw new RangeError(`our own copy of chunk ${cid.toString()} does not match its CID`);
  let answer: Uint8Array;
  try {
    answer = await askWithoutDecoding(network, peer, CHALLENGE_PROTOCOL, { nonce, cid }, { timeoutMs, signal });
  } catch {
    return 'no-answer'; // the overlay logs the error
  }
  const reply = unlessMalformed(() => CHALLENGE_PROTOCOL.reply.decode(answer));
  const isProven = reply?.kind === 'proof' && timingSafeEqual(reply.proof, challengeProof(nonce, peer, bytes));
  return isProven ? 'passed' : 'failed';
}

/** Answers {@link CHALLENGE_PROTOCOL} from the store, as peer `self`. */
export async function answerChallenge(
  store: ChunkStore,
  self: string,
  { nonce, cid }: Pick<ChallengeQuestion, 'nonce' | 'cid'>,
): Promise<WithoutVersion<z.output<typeof replySchema>>> {
  const bytes = await store.get(cid);
  return bytes === undefined ? { kind: 'not-here' } : { kind: 'proof', proof: challengeProof(nonce, self, bytes) };
}
