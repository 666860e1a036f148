import { z } from 'zod';
import { bytesOrThrow, type FetchSource, fetchFromPeer, type Wanted } from '../../../network/chunks/index.ts';
import { count } from '../../../network/membership/index.ts';
import {
  type ForgeryReport,
  type Overlay,
  type ProtocolServer,
  refusalOf,
  serve,
  workDigest,
} from '../../../network/overlay/index.ts';
import { ask, bytesCodec, cborCodec, declareProtocol, versioned } from '../../../network/protocol/index.ts';

const PART_BYTES = 4 * 2 ** 20;
const requestSchema = z.object({ v: z.literal(1), id: z.string().max(64), offset: count });

/** Asks for a part of announced evidence against a worker. */
export const FORGERIES_PROTOCOL = declareProtocol({
  id: '/murmuration/forgeries/1.0.0',
  callers: {
    roles: ['validator'],
    refusal: { code: 'not-here', message: 'this validator has no such evidence' },
    isCheckedLast: true,
  },
  request: versioned(cborCodec(requestSchema, { what: 'a request for evidence against a worker', maxBytes: 128 })),
  reply: bytesCodec(PART_BYTES),
  timeoutMs: 30_000,
  maxConcurrentPerPeer: 2,
});

/** The caller has checked the size. @throws RequestError, MalformedError */
export async function fetchForgery(
  overlay: Pick<Overlay, 'request'>,
  peer: string,
  { id, bytes }: ForgeryReport,
  signal: AbortSignal,
): Promise<Uint8Array> {
  const source: FetchSource<Wanted> = {
    what: 'evidence against a worker',
    timeoutMs: FORGERIES_PROTOCOL.timeoutMs,
    maxBytes: PART_BYTES,
    hasParts: true,
    request: (from, _wanted, { offset, maxBytes, ...options }) =>
      ask(overlay, from, FORGERIES_PROTOCOL, { id, offset }, { ...options, maxReplyBytes: maxBytes }),
  };
  return bytesOrThrow(await fetchFromPeer(source, peer, { id, idOf: workDigest, bytes }, { signal }));
}

/** @param read gives the evidence with an id */
export function answerForgeries(overlay: ProtocolServer, read: (id: string) => Promise<Uint8Array | undefined>): void {
  serve(overlay, FORGERIES_PROTOCOL, async ({ id, offset }) => {
    const bytes = await read(id);
    if (bytes === undefined) throw refusalOf(FORGERIES_PROTOCOL.callers);
    return bytes.subarray(offset, offset + PART_BYTES);
  });
}
