import type { Callers } from './callers.ts';
import type { Codec } from './codecs.ts';

/** What every protocol declares. */
export interface Protocol {
  /** Such as `/murmuration/block/1.0.0`. Another wire format needs another id. */
  readonly id: `/murmuration/${string}`;
  readonly callers: Callers;
}

/** A protocol with one reply to each request. */
export interface RequestProtocol<Request, Reply> extends Protocol {
  readonly request: Codec<Request>;
  readonly reply: Codec<Reply>;
  /** The deadline for reading a request, handling it and sending the reply. */
  readonly timeoutMs: number;
  /** How long a caller waits for the reply. Default: `timeoutMs`. */
  readonly waitMs?: number;
  /** Requests of one peer that are answered at the same time. More are refused as `busy`. */
  readonly maxConcurrentPerPeer: number;
  /** Requests are sent over direct channels where possible. Serve it before the overlay starts. A reply may not exceed the limit of requests. */
  readonly isFrequent?: boolean;
  /** A request that cannot be decoded is logged and answered as a failure of the handler, instead of being refused as `malformed`. */
  readonly failsOnMalformed?: boolean;
}

/** A protocol whose reply comes in parts, for as long as it takes. Other owners cannot use it. */
export interface StreamedProtocol<Request> extends Protocol {
  /** Its size limit also applies to each part of the reply, and to the parts that wait to be sent or read. */
  readonly request: Codec<Request>;
  /** The longest silence of the other side. A handler may take longer, since heartbeats are sent for it. */
  readonly idleTimeoutMs: number;
}

/** A protocol in which both sides send frames over a long-lived channel. Frames of peers that are not its callers are dropped. */
export interface ChannelProtocol extends Protocol {
  readonly maxFrameBytes: number;
  /** The longest time from the first byte of a frame to its last. */
  readonly frameTimeoutMs: number;
  /** Frames that are read from one peer in a second. More have to wait. */
  readonly maxFramesPerSecond: number;
  /** The sender has to wait while more bytes than this are queued for one peer. At four times as many the channel is closed. */
  readonly maxBufferedBytes: number;
}

/**
 * Declares a protocol, and infers the types of its messages. Call it with `ask`, and answer it with the overlay's `serve`.
 *
 * @example
 * const PING_PROTOCOL = declareProtocol({
 *   id: '/murmuration/ping/1.0.0',
 *   callers: only(['validator'], 'only validators may ping'),
 *   request: NO_REQUEST,
 *   reply: versioned(cborCodec(z.object({ v: z.literal(1), age: count }), { what: 'a pong', maxBytes: 64 })),
 *   timeoutMs: 5_000,
 *   maxConcurrentPerPeer: 2,
 * });
 * serve(overlay, PING_PROTOCOL, () => ({ age: 7 }));
 * const { age } = await ask(overlay, peer, PING_PROTOCOL, undefined, { signal });
 */
export function declareProtocol<Request, Reply>(
  protocol: RequestProtocol<Request, Reply>,
): RequestProtocol<Request, Reply> {
  return protocol;
}
