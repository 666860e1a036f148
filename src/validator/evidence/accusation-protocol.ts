import { z } from 'zod';
import { type RateLimit, RateLimiter } from '../../lib/base/index.ts';
import { decodeChecked, encode } from '../../lib/codec/index.ts';
import { type ConvictionReport, type Overlay, Refusal, refusingMalformed } from '../../network/overlay/index.ts';

/** Asks for an announced accusation: `{v, id}` in, its bytes back. */
export const ACCUSATIONS_PROTOCOL = '/murmuration/accusations/1.0.0';

const REQUEST = { what: 'a request for an accusation', maxBytes: 128 } as const;
const requestSchema = z.object({ v: z.literal(1), id: z.string().max(32) });
const BYTES_TO_ONE_PEER: RateLimit = { tokens: 2048, periodMs: 1, refill: { burst: 1 } };
/** The bytes of one second may be sent at once, since all members ask for an accusation at about the same time. */
const BYTES_TO_ALL: RateLimit = { tokens: 16_384, periodMs: 1, refill: { burst: 1000 * 16_384 } };
const SLOWEST_BYTES_PER_MS = 512;
const MIN_TIMEOUT_MS = 10_000;
/** Enough for the largest accusation on the slowest link. */
const MAX_TIMEOUT_MS = 150_000;

/** @throws RequestError */
export const askAccusation = (
  overlay: Pick<Overlay, 'request'>,
  peer: string,
  { id, bytes }: Pick<ConvictionReport, 'id' | 'bytes'>,
  signal: AbortSignal,
): Promise<Uint8Array> =>
  overlay.request(peer, ACCUSATIONS_PROTOCOL, encode({ v: 1, id }), {
    timeoutMs: MIN_TIMEOUT_MS + Math.ceil(bytes / SLOWEST_BYTES_PER_MS),
    maxReplyBytes: bytes,
    signal,
  });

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
  overlay: Pick<Overlay, 'handle'>,
  { offeredTo, proof, pace }: AnswerAccusationsOptions<C>,
): void {
  overlay.handle(
    ACCUSATIONS_PROTOCOL,
    { maxRequestBytes: REQUEST.maxBytes, timeoutMs: MAX_TIMEOUT_MS, maxConcurrentPerPeer: 1, isJoint: true },
    async (request, from) => {
      const { id } = await refusingMalformed(() => decodeChecked(request, requestSchema, REQUEST));
      const conviction = offeredTo(from).find((one) => one.id === id);
      if (conviction !== undefined && !pace.take(from, conviction.bytes))
        throw new Refusal('busy', 'too many accusations are being sent; try again later');
      const bytes = conviction && (await proof(conviction));
      if (bytes === undefined) throw new Refusal('not-here', 'this validator has no such accusation');
      return bytes;
    },
  );
}
