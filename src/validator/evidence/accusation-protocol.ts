import { z } from 'zod';
import { type RateLimit, RateLimiter } from '../../lib/base/index.ts';
import type { FetchSource, WantedById } from '../../network/chunks/index.ts';
import {
  type ConvictionReport,
  type Overlay,
  type ProtocolServer,
  Refusal,
  refusalOf,
  serve,
} from '../../network/overlay/index.ts';
import {
  ask,
  bytesCodec,
  cborCodec,
  declareProtocol,
  MAX_FRAME_BYTES,
  versioned,
} from '../../network/protocol/index.ts';

const requestSchema = z.object({ v: z.literal(1), id: z.string().max(32) });
const BYTES_TO_ONE_PEER: RateLimit = { tokens: 2048, periodMs: 1, refill: { burst: 1 } };
/** The bytes of one second may be sent at once, since all members ask for an accusation at about the same time. */
const BYTES_TO_ALL: RateLimit = { tokens: 16_384, periodMs: 1, refill: { burst: 1000 * 16_384 } };
const SLOWEST_BYTES_PER_MS = 512;
const MIN_TIMEOUT_MS = 10_000;

/** Asks for an announced accusation. The announcement gives the size of the reply. */
export const ACCUSATIONS_PROTOCOL = declareProtocol({
  id: '/murmuration/accusations/1.0.0',
  callers: {
    roles: ['validator', 'server', 'seat'],
    refusal: { code: 'not-here', message: 'this validator has no such accusation' },
    isCheckedLast: true,
  },
  request: versioned(cborCodec(requestSchema, { what: 'a request for an accusation', maxBytes: 128 })),
  reply: bytesCodec(MAX_FRAME_BYTES),
  // Enough for the largest accusation on the slowest link.
  timeoutMs: 150_000,
  maxConcurrentPerPeer: 1,
});

/** The source for an accusation whose size was announced. A larger one gets more time. */
export function accusationSource(overlay: Pick<Overlay, 'request'>, announcedBytes: number): FetchSource<WantedById> {
  return {
    what: 'an accusation',
    timeoutMs: MIN_TIMEOUT_MS + Math.ceil(announcedBytes / SLOWEST_BYTES_PER_MS),
    maxBytes: announcedBytes,
    request: (peer, { id }, { maxBytes, timeoutMs, signal }) =>
      ask(overlay, peer, ACCUSATIONS_PROTOCOL, { id }, { timeoutMs, maxReplyBytes: maxBytes, signal }),
  };
}

/** Limits the bytes per second that are sent to each peer, and to all. */
export class SendingPace {
  readonly #toPeer: RateLimiter;
  readonly #toAll: RateLimiter;

  constructor(monotonic: () => number) {
    this.#toPeer = new RateLimiter(BYTES_TO_ONE_PEER, monotonic);
    this.#toAll = new RateLimiter(BYTES_TO_ALL, monotonic);
  }

  /** Whether so many bytes may be sent now. If so, they are counted. */
  take(peer: string, bytes: number): boolean {
    if (!this.#toPeer.hasRoom(peer) || !this.#toAll.take({ amount: bytes })) return false;
    this.#toPeer.spend(bytes, { key: peer });
    return true;
  }
}

export interface AnswerAccusationsOptions<C extends ConvictionReport> {
  /** The convictions whose proofs a peer may get. */
  readonly offeredTo: (peer: string) => readonly C[];
  readonly proof: (conviction: C) => Promise<Uint8Array | undefined>;
  readonly pace: SendingPace;
}

/** Sends accusations to validators and to the seats of other owners. */
export function answerAccusations<C extends ConvictionReport>(
  overlay: ProtocolServer,
  { offeredTo, proof, pace }: AnswerAccusationsOptions<C>,
): void {
  serve(overlay, ACCUSATIONS_PROTOCOL, async ({ id }, from) => {
    const conviction = offeredTo(from).find((one) => one.id === id);
    if (conviction !== undefined && !pace.take(from, conviction.bytes))
      throw new Refusal('busy', 'too many accusations are being sent; try again later');
    const bytes = conviction && (await proof(conviction));
    if (bytes === undefined) throw refusalOf(ACCUSATIONS_PROTOCOL.callers);
    return bytes;
  });
}
