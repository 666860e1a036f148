import { z } from 'zod';
import { decodeChecked, encode } from '../../lib/codec/index.ts';
import { type ConvictionReport, type Overlay, Refusal, refusingMalformed } from '../../network/overlay/index.ts';

/** Asks for an announced accusation: `{v, id}` in, its bytes back. */
export const ACCUSATIONS_PROTOCOL = '/murmuration/accusations/1.0.0';

const REQUEST = { what: 'a request for an accusation', maxBytes: 128 } as const;
const requestSchema = z.object({ v: z.literal(1), id: z.string().max(32) });
const BYTES_PER_MS = { slowest: 512, onePeer: 2048, all: 16_384 } as const;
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
    timeoutMs: MIN_TIMEOUT_MS + Math.ceil(bytes / BYTES_PER_MS.slowest),
    maxReplyBytes: bytes,
    signal,
  });

/** Limits the bytes per second that are sent to each peer, and to all. */
export class SendingPace {
  readonly #monotonic: () => number;
  /** When a peer may get more. */
  readonly #peers = new Map<string, number>();
  #all = Number.NEGATIVE_INFINITY;

  constructor(monotonic: () => number) {
    this.#monotonic = monotonic;
  }

  /** Whether so many bytes may be sent now. If so, they are counted. */
  take(peer: string, bytes: number): boolean {
    const now = this.#monotonic();
    for (const [other, at] of this.#peers) if (at <= now) this.#peers.delete(other);
    // Small accusations may overlap, since all members ask at about the same time.
    if (this.#peers.has(peer) || this.#all > now + 1000) return false;
    this.#peers.set(peer, now + bytes / BYTES_PER_MS.onePeer);
    this.#all = Math.max(this.#all, now) + bytes / BYTES_PER_MS.all;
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
