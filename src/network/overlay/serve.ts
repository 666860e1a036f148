import {
  type Callers,
  type ChannelProtocol,
  type RequestProtocol,
  type StreamedProtocol,
  streamLimitsOf,
} from '../protocol/index.ts';
import { Refusal, refusalIfMalformed } from './requests/request-error.ts';
import type { ChannelEvents, Channels, HandleOptions, Overlay } from './types.ts';

/** The part of an overlay that answers requests. */
export type ProtocolServer = Pick<Overlay, 'handle' | 'roleOf'>;

/** Answers a decoded request of a peer that may call. To refuse, it throws a {@link Refusal}. */
export type ProtocolHandler<Request, Reply, From = string> = (
  request: Request,
  from: From,
  signal: AbortSignal,
) => Reply | Promise<Reply>;

export interface ServeOptions<From = string> {
  /**
   * Narrows the declared callers by what only the service knows, such as which validators are its auditors. If it returns false, the peer
   * gets the declared refusal. It may throw another one.
   */
  readonly admits?: (from: From) => boolean;
}

interface CallerChecks<From> extends ServeOptions<From> {
  readonly hasRole: (from: From) => boolean;
}

/** Answers the requests of a protocol. */
export function serve<Request, Reply>(
  overlay: ProtocolServer,
  protocol: RequestProtocol<Request, Reply>,
  handler: ProtocolHandler<Request, NoInfer<Reply>>,
  options: ServeOptions = {},
): void {
  const checks = { ...options, hasRole: roleCheck(overlay, protocol.callers) };
  overlay.handle(protocol.id, handleOptionsOf(protocol), bytesHandler(protocol, handler, checks));
}

/** Answers the requests of a protocol with streamed replies. The handler gives the encoded parts. */
export function serveStreamed<Request>(
  overlay: Pick<Overlay, 'handleStreamed' | 'roleOf'>,
  protocol: StreamedProtocol<Request>,
  handler: (request: Request, from: string, signal: AbortSignal) => AsyncIterable<Uint8Array>,
): void {
  const checks = { hasRole: roleCheck(overlay, protocol.callers) };
  overlay.handleStreamed(protocol.id, streamLimitsOf(protocol), async function* (bytes, from, signal) {
    yield* handler(admittedRequest(protocol, bytes, from, checks), from, signal);
  });
}

/** Sets up the channels of a protocol. Call it before the overlay starts. */
export function serveChannels(
  overlay: Pick<Overlay, 'channels' | 'roleOf'>,
  { id, callers, ...limits }: ChannelProtocol,
  events: ChannelEvents,
): Channels {
  const hasRole = roleCheck(overlay, callers);
  const onFrame: ChannelEvents['onFrame'] = (peer, frame) => {
    if (hasRole(peer)) events.onFrame(peer, frame);
  };
  return overlay.channels(id, { ...limits, isJoint: includes(callers, 'seat') }, { ...events, onFrame });
}

/** The limits of a protocol, and the nodes that offer it. */
export function handleOptionsOf(protocol: RequestProtocol<unknown, unknown>): HandleOptions {
  return {
    maxRequestBytes: protocol.request.maxBytes,
    timeoutMs: protocol.timeoutMs,
    maxConcurrentPerPeer: protocol.maxConcurrentPerPeer,
    isFrequent: protocol.isFrequent === true,
    isJoint: includes(protocol.callers, 'seat'),
    isForBuyers: includes(protocol.callers, 'buyer'),
  };
}

/** Wraps a handler so that it takes and returns bytes. The node for workers identifies a caller by its connection, hence `From`. */
export function bytesHandler<Request, Reply, From>(
  protocol: RequestProtocol<Request, Reply>,
  handler: ProtocolHandler<Request, NoInfer<Reply>, From>,
  checks: CallerChecks<From>,
): (bytes: Uint8Array, from: From, signal: AbortSignal) => Promise<Uint8Array> {
  return async (bytes, from, signal) => {
    const request = admittedRequest(protocol, bytes, from, checks);
    return protocol.reply.encode(await handler(request, from, signal));
  };
}

/** The refusal that a peer gets if it may not call. */
export function refusalOf({ refusal }: Callers): Refusal {
  return new Refusal(refusal.code, refusal.message);
}

type Decodable<Request> = Pick<RequestProtocol<Request, unknown>, 'callers' | 'request' | 'failsOnMalformed'>;

/** Checks the caller and decodes its request, in the declared order. @throws Refusal */
function admittedRequest<Request, From>(
  protocol: Decodable<Request>,
  bytes: Uint8Array,
  from: From,
  { hasRole, admits }: CallerChecks<From>,
): Request {
  const { callers } = protocol;
  if (callers.isCheckedLast === true) {
    const request = decodedRequest(protocol, bytes);
    if (admits?.(from) === false || !hasRole(from)) throw refusalOf(callers);
    return request;
  }
  if (!hasRole(from) || admits?.(from) === false) throw refusalOf(callers);
  return decodedRequest(protocol, bytes);
}

function decodedRequest<Request>({ request, failsOnMalformed }: Decodable<Request>, bytes: Uint8Array): Request {
  try {
    return request.decode(bytes);
  } catch (error) {
    throw failsOnMalformed === true ? error : refusalIfMalformed(error);
  }
}

function roleCheck(overlay: Pick<Overlay, 'roleOf'>, callers: Callers): (peer: string) => boolean {
  // The joint node lets only buyers open a stream of their protocols.
  if (includes(callers, 'buyer')) return () => true;
  return (peer) => includes(callers, overlay.roleOf(peer));
}

function includes({ roles }: Callers, role: Callers['roles'][number] | undefined): boolean {
  return roles.some((one) => one === role);
}
