import { z } from 'zod';
import { decodeChecked, encode, MalformedError } from '../../../lib/codec/index.ts';
import { count } from '../../../network/membership/index.ts';
import {
  type ForgeryReport,
  type Overlay,
  Refusal,
  refusingMalformed,
  workDigest,
} from '../../../network/overlay/index.ts';

/** Asks for a part of announced evidence against a worker: `{v, id, offset}` in, its bytes back. */
const FORGERIES_PROTOCOL = '/murmuration/forgeries/1.0.0';
const PART_BYTES = 4 * 2 ** 20;
const TIMEOUT_MS = 30_000;

const REQUEST = { what: 'a request for evidence against a worker', maxBytes: 128 } as const;
const requestSchema = z.object({ v: z.literal(1), id: z.string().max(64), offset: count });

/** The caller has checked the size. @throws RequestError, MalformedError */
export async function fetchForgery(
  overlay: Pick<Overlay, 'request'>,
  peer: string,
  { id, bytes }: ForgeryReport,
  signal: AbortSignal,
): Promise<Uint8Array> {
  const whole = new Uint8Array(bytes);
  for (let offset = 0; offset < bytes; offset += PART_BYTES) {
    const limits = { timeoutMs: TIMEOUT_MS, maxReplyBytes: Math.min(PART_BYTES, bytes - offset), signal };
    whole.set(await overlay.request(peer, FORGERIES_PROTOCOL, encode({ v: 1, id, offset }), limits), offset);
  }
  if (workDigest(whole) !== id) throw new MalformedError('evidence against a worker', 'it does not match its id');
  return whole;
}

/** @param read gives the evidence that a peer may get */
export function answerForgeries(
  overlay: Pick<Overlay, 'handle'>,
  read: (id: string, peer: string) => Promise<Uint8Array | undefined>,
): void {
  const limits = { maxRequestBytes: REQUEST.maxBytes, timeoutMs: TIMEOUT_MS, maxConcurrentPerPeer: 2 };
  overlay.handle(FORGERIES_PROTOCOL, limits, async (request, from) => {
    const { id, offset } = await refusingMalformed(() => decodeChecked(request, requestSchema, REQUEST));
    const bytes = await read(id, from);
    if (bytes === undefined) throw new Refusal('not-here', 'this validator has no such evidence');
    return bytes.subarray(offset, offset + PART_BYTES);
  });
}
