import type { Connection, Stream } from '@libp2p/interface';
import { shortErrorMessage, toError } from '../../../lib/base/index.ts';
import type { Requester } from '../../protocol/index.ts';
import type { Interaction, RequestOptions } from '../types.ts';
import { requestDeadline } from './deadline.ts';
import { readFrame, writeFrame } from './frame.ts';
import { FrameTooLargeError } from './frame-reader.ts';
import { decodeReply, MAX_REFUSAL_BYTES, REPLY_OVERHEAD_BYTES, type Reply } from './reply.ts';
import { RequestError } from './request-error.ts';

/** The messages of these errors name states inside libp2p, which tell a user nothing. */
const CLOSED_ERRORS: ReadonlySet<string> = new Set(['ConnectionClosedError', 'MuxerClosedError']);

/** Sends a request to a peer and returns the frame of the reply. @throws FrameTooLargeError, or the reason why there is no reply */
export type Transport = (bytes: Uint8Array, maxFrameBytes: number, signal: AbortSignal) => Promise<Uint8Array>;

/** One request to one peer. */
export interface OutboundRequest {
  readonly peer: string;
  readonly protocol: string;
  readonly bytes: Uint8Array;
  readonly options: RequestOptions;
  readonly transport: Transport;
  readonly onInteraction: (event: Interaction) => void;
}

/**
 * Sends a request and waits for the reply, within one deadline.
 * @throws RequestError
 */
export async function sendRequest(request: OutboundRequest): Promise<Uint8Array> {
  const { peer, protocol, options, onInteraction } = request;
  const at = { peer, protocol };
  const limit = requestDeadline(options.timeoutMs, options.signal);
  try {
    const reply = await exchange(request, limit.signal);
    switch (reply.kind) {
      case 'ok':
        onInteraction('ok');
        return reply.bytes;
      case 'refused':
        onInteraction('refused');
        throw new RequestError(
          reply.code === 'too-large' ? 'too-large' : 'refused',
          { ...at, code: reply.code },
          reply.message,
        );
      case 'failed':
        throw new RequestError('remote', at, reply.message);
    }
  } catch (error) {
    if (error instanceof RequestError) throw error;
    if (limit.signal.aborted) {
      // If the caller gave up, it is not the fault of the peer.
      if (limit.isExpired()) onInteraction('timeout');
      throw new RequestError('timeout', at, shortErrorMessage(limit.signal.reason), error);
    }
    const isClosed = CLOSED_ERRORS.has(toError(error).name);
    throw new RequestError('unreachable', at, isClosed ? 'the connection was closed' : shortErrorMessage(error), error);
  } finally {
    limit.done();
  }
}

async function exchange(request: OutboundRequest, signal: AbortSignal): Promise<Reply> {
  const { peer, protocol, bytes, options, transport, onInteraction } = request;
  let frame: Uint8Array;
  try {
    frame = await transport(bytes, REPLY_OVERHEAD_BYTES + Math.max(options.maxReplyBytes, MAX_REFUSAL_BYTES), signal);
  } catch (error) {
    if (!(error instanceof FrameTooLargeError)) throw error;
    onInteraction('oversize');
    throw new RequestError('too-large', { peer, protocol }, shortErrorMessage(error), error);
  }
  const reply = readReply(frame, request);
  if (reply.kind === 'ok' && reply.bytes.byteLength > options.maxReplyBytes) {
    onInteraction('oversize');
    throw new RequestError('too-large', { peer, protocol }, `the reply has ${reply.bytes.byteLength} bytes`);
  }
  return reply;
}

function readReply(frame: Uint8Array, { peer, protocol, onInteraction }: OutboundRequest): Reply {
  try {
    return decodeReply(frame);
  } catch (error) {
    onInteraction('malformed');
    throw new RequestError('remote', { peer, protocol }, `the reply is malformed: ${shortErrorMessage(error)}`, error);
  }
}

/** Sends a request over a libp2p stream of its own. @param connection connects to the peer if needed */
export function streamTransport(protocol: string, connection: (signal: AbortSignal) => Promise<Connection>): Transport {
  return async (bytes, maxFrameBytes, signal) => {
    let stream: Stream | undefined;
    try {
      stream = await (await connection(signal)).newStream(protocol, { signal });
      const reading = readFrame(stream, maxFrameBytes, signal);
      // Read while writing: a peer may refuse before it has read the whole request. Then the write fails, but the reply arrives.
      writeFrame(stream, bytes, signal).catch(() => undefined);
      return await reading;
    } catch (error) {
      stream?.abort(toError(error));
      throw error;
    }
  };
}

/** Sends requests over one connection, whichever peer they name. */
export function requesterOn(connection: Connection, onInteraction: OutboundRequest['onInteraction']): Requester {
  return {
    request: (peer, protocol, bytes, options) => {
      const transport = streamTransport(protocol, async () => connection);
      return sendRequest({ peer, protocol, bytes, options, transport, onInteraction });
    },
  };
}
