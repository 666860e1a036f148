import type { RequestProtocol, StreamedProtocol } from './declaration.ts';

export interface RequestOptions {
  /** Deadline for connecting if needed, sending the request and reading the reply. */
  readonly timeoutMs: number;
  readonly maxReplyBytes: number;
  readonly signal?: AbortSignal;
  /** The peer works long for it, and should stop when it is aborted. It gets a stream, since a direct channel cannot tell the peer that. */
  readonly isCancellable?: boolean;
}

/** Carries the bytes of a request to a peer, and those of its reply back. The overlay and the node of a buyer implement it. */
export interface Requester {
  /** @throws RequestError */
  request(peer: string, protocol: string, bytes: Uint8Array, options: RequestOptions): Promise<Uint8Array>;
}

/** Options of one request. The deadline and the size limit default to those of the declaration. */
export type AskOptions = { readonly [Name in keyof RequestOptions]?: RequestOptions[Name] | undefined };

/**
 * Sends a request to a peer, and decodes the reply.
 * @throws RequestError, or MalformedError if the reply cannot be decoded
 */
export async function ask<Request, Reply>(
  network: Requester,
  peer: string,
  protocol: RequestProtocol<Request, Reply>,
  request: NoInfer<Request>,
  options: AskOptions = {},
): Promise<Reply> {
  return protocol.reply.decode(await askWithoutDecoding(network, peer, protocol, request, options));
}

/** Like {@link ask}, for a caller that ignores the reply or decodes it later. @throws RequestError */
export async function askWithoutDecoding<Request>(
  network: Requester,
  peer: string,
  protocol: RequestProtocol<Request, unknown>,
  request: NoInfer<Request>,
  { timeoutMs, maxReplyBytes, signal, isCancellable }: AskOptions = {},
): Promise<Uint8Array> {
  return network.request(peer, protocol.id, protocol.request.encode(request), {
    timeoutMs: timeoutMs ?? protocol.waitMs ?? protocol.timeoutMs,
    maxReplyBytes: maxReplyBytes ?? protocol.reply.maxBytes,
    ...(signal && { signal }),
    ...(isCancellable && { isCancellable }),
  });
}

interface StreamLimits {
  readonly maxBytes: number;
  readonly idleTimeoutMs: number;
}

/** The limits of a protocol with streamed replies, which are the same for both sides. */
export function streamLimitsOf({ request, idleTimeoutMs }: StreamedProtocol<unknown>): StreamLimits {
  return { maxBytes: request.maxBytes, idleTimeoutMs };
}

/** Carries a request whose reply comes in parts. The overlay implements it. */
export interface StreamRequester {
  requestStreamed(
    peer: string,
    protocol: string,
    bytes: Uint8Array,
    options: StreamLimits & { readonly signal: AbortSignal },
  ): AsyncGenerator<Uint8Array>;
}

/** Sends a request, and gives the encoded parts of the reply. @throws RequestError, with the code `unsupported` if the peer lacks the protocol */
export function askStreamed<Request>(
  network: StreamRequester,
  peer: string,
  protocol: StreamedProtocol<Request>,
  request: NoInfer<Request>,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const options = { ...streamLimitsOf(protocol), signal };
  return network.requestStreamed(peer, protocol.id, protocol.request.encode(request), options);
}
