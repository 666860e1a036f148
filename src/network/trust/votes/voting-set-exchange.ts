import { z } from 'zod';
import { bytesUpTo, decodeChecked, encodeChecked, MalformedError } from '../../../lib/codec/index.ts';
import { votingSetDigestSchema } from '../schemas.ts';
import { decodeVotingSet, encodeVotingSet, MAX_VOTING_SET_BYTES, type VotingSet } from './voting-set.ts';

/** Requests a voting set by its digest. */
export const VOTING_SET_PROTOCOL = '/murmuration/voting-set/1.0.0';
const MAX_REQUEST_BYTES = 128;
/** Limits of the request handler. */
export const VOTING_SET_LIMITS = {
  maxRequestBytes: MAX_REQUEST_BYTES,
  timeoutMs: 5_000,
  maxConcurrentPerPeer: 4,
} as const;
export const MAX_VOTING_SET_REPLY_BYTES = MAX_VOTING_SET_BYTES + 64;

const request = z.strictObject({ v: z.literal(1), set: votingSetDigestSchema });
const reply = z.strictObject({ v: z.literal(1), bytes: bytesUpTo(MAX_VOTING_SET_BYTES).optional() });
const requestLimit = { what: 'a request for a voting set', maxBytes: MAX_REQUEST_BYTES } as const;
const replyLimit = { what: 'an answer with a voting set', maxBytes: MAX_VOTING_SET_REPLY_BYTES } as const;

/** @param digest 64 hex digits */
export const encodeVotingSetRequest = (digest: string): Uint8Array =>
  encodeChecked({ v: 1, set: digest }, request, requestLimit);

/** Answers {@link VOTING_SET_PROTOCOL}. @throws MalformedError when the request is malformed */
export function answerVotingSet(known: (digest: string) => VotingSet | undefined, bytes: Uint8Array): Uint8Array {
  const set = known(decodeChecked(bytes, request, requestLimit).set);
  return encodeChecked(set === undefined ? { v: 1 } : { v: 1, bytes: encodeVotingSet(set) }, reply, replyLimit);
}

/**
 * The voting set in an answer; undefined when the peer does not have it.
 * @throws MalformedError when it is not the one that was requested
 */
export function decodeVotingSetReply(digest: string, bytes: Uint8Array): VotingSet | undefined {
  const encoded = decodeChecked(bytes, reply, replyLimit).bytes;
  return encoded === undefined ? undefined : votingSetWith(digest, encoded);
}

/** Decodes a voting set that has to have this digest. @throws MalformedError */
export function votingSetWith(digest: string, bytes: Uint8Array): VotingSet {
  const set = decodeVotingSet(bytes);
  if (set.digest !== digest) throw new MalformedError('a voting set', `it is ${set.digest}, not ${digest}`);
  return set;
}
