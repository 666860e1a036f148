import { z } from 'zod';
import { bytesUpTo, MalformedError } from '../../../lib/codec/index.ts';
import {
  ask,
  checkedCborCodec,
  declareProtocol,
  MEMBERS_AND_SEATS,
  mapCodec,
  type Requester,
  versioned,
} from '../../protocol/index.ts';
import { votingSetDigestSchema } from '../schemas.ts';
import { decodeVotingSet, encodeVotingSet, MAX_VOTING_SET_BYTES, type VotingSet } from './voting-set.ts';

const request = z.strictObject({ v: z.literal(1), set: votingSetDigestSchema });
const reply = z.strictObject({ v: z.literal(1), bytes: bytesUpTo(MAX_VOTING_SET_BYTES).optional() });

/** Requests a voting set by its digest. The reply is undefined if the peer does not have it. */
export const VOTING_SET_PROTOCOL = declareProtocol({
  id: '/murmuration/voting-set/1.0.0',
  callers: MEMBERS_AND_SEATS,
  request: versioned(checkedCborCodec(request, { what: 'a request for a voting set', maxBytes: 128 })),
  reply: mapCodec(
    versioned(checkedCborCodec(reply, { what: 'an answer with a voting set', maxBytes: MAX_VOTING_SET_BYTES + 64 })),
    (set: VotingSet | undefined) => (set === undefined ? {} : { bytes: encodeVotingSet(set) }),
    ({ bytes }) => bytes && decodeVotingSet(bytes),
  ),
  timeoutMs: 5_000,
  waitMs: 3_000,
  maxConcurrentPerPeer: 4,
  failsOnMalformed: true,
});

/**
 * Asks a peer for a voting set; undefined when the peer does not have it.
 * @param digest 64 hex digits
 * @throws RequestError, or MalformedError when the peer sends another set
 */
export async function askVotingSet(network: Requester, peer: string, digest: string): Promise<VotingSet | undefined> {
  const set = await ask(network, peer, VOTING_SET_PROTOCOL, { set: digest });
  return set && checkDigest(set, digest);
}

/** Decodes a voting set that has to have this digest. @throws MalformedError */
export function votingSetWith(digest: string, bytes: Uint8Array): VotingSet {
  return checkDigest(decodeVotingSet(bytes), digest);
}

function checkDigest(set: VotingSet, digest: string): VotingSet {
  if (set.digest !== digest) throw new MalformedError('a voting set', `it is ${set.digest}, not ${digest}`);
  return set;
}
