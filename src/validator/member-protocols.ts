import { z } from 'zod';
import { bytesUpTo } from '../lib/codec/index.ts';
import { uidText } from '../network/membership/index.ts';
import { checkedCborCodec, declareProtocol, MEMBERS_AND_SEATS, only, versioned } from '../network/protocol/index.ts';
import { LEARN_REPLY, LEARN_REQUEST } from './learn-codecs.ts';

const mib = 1024 * 1024;

/** Deadlines allow for 5 MB a second. */
const BYTES_PER_MS = 5_000;

/** The time that a transfer of weights gets in addition to its fixed deadline. */
export const transferMs = (bytes: number): number => Math.floor(bytes / BYTES_PER_MS);

/** How long the sender of a small model waits for the reply. */
export const LEARN_WAIT_MS = 10_000;

/** Sends a compressed model to a neighbour, which replies with the age of its own. */
export const LEARN_PROTOCOL = declareProtocol({
  id: '/murmuration/learn/1.0.0',
  callers: only(['validator', 'seat'], 'only validators may send models'),
  request: LEARN_REQUEST,
  reply: LEARN_REPLY,
  timeoutMs: 30_000,
  waitMs: LEARN_WAIT_MS,
  maxConcurrentPerPeer: 2,
  isFrequent: true,
});

/** Weights of common rounds are read and sent in parts of this size. */
export const ROUND_PART_BYTES = 2 * mib;

/** Leaves headroom for later releases: the largest certificate of this one has 144 KiB. */
export const MAX_CERTIFICATE_BYTES = mib;
const latest = z.object({ v: z.literal(1), model: uidText });
const latestReply = z.object({ v: z.literal(1), certificate: bytesUpTo(MAX_CERTIFICATE_BYTES).optional() });

/** Asks for the newest certificate of a model. */
export const VERSIONS_PROTOCOL = declareProtocol({
  id: '/murmuration/versions/1.0.0',
  callers: MEMBERS_AND_SEATS,
  request: versioned(checkedCborCodec(latest, { what: 'a request for the newest version', maxBytes: 1024 })),
  reply: {
    ...versioned(checkedCborCodec(latestReply, { what: 'a certificate', maxBytes: MAX_CERTIFICATE_BYTES })),
    maxBytes: MAX_CERTIFICATE_BYTES + 1024,
  },
  timeoutMs: 5_000,
  waitMs: 3_000,
  maxConcurrentPerPeer: 16,
  failsOnMalformed: true,
});
