/**
 * Requests whose reply comes in parts, for as long as it takes. Each has a libp2p stream, and resetting it cancels the work.
 * A part is a frame. An empty frame is a heartbeat.
 */

import type { Connection, Stream, StreamHandler } from '@libp2p/interface';
import { Uint8ArrayList } from 'uint8arraylist';
import { deadline, shortErrorMessage, systemClock, toError } from '../../../lib/base/index.ts';
import type { PeerLinks, StreamedHandler, StreamedOptions } from '../types.ts';
import { readFrame, writeFrame } from './frame.ts';
import { FrameReader, lengthPrefix } from './frame-reader.ts';
import { Refusal, RequestError } from './request-error.ts';

/** A peer that does not accept a stream within this time is taken to be gone. */
const OPEN_MS = 5_000;
const HEARTBEATS_PER_TIMEOUT = 8;

export interface StreamedRequest extends StreamedOptions {
  readonly peer: string;
  readonly protocol: string;
  readonly bytes: Uint8Array;
  readonly signal: AbortSignal;
  readonly connect: (peer: string, signal: AbortSignal) => Promise<Connection>;
}

/** The parts of the reply. They can end early if the connection is closed, so a protocol marks its last one. @throws RequestError */
export async function* requestStreamed(request: StreamedRequest): AsyncGenerator<Uint8Array> {
  const { peer, protocol, bytes, signal } = request;
  let stream: Stream | undefined;
  const cancel = (): void => stream?.abort(new Error('the request was cancelled'));
  signal.addEventListener('abort', cancel);
  try {
    stream = await open(request);
    signal.throwIfAborted();
    // If the write fails, so does the read.
    writeFrame(stream, bytes, signal).catch(() => undefined);
    yield* partsOf(stream, request);
  } catch (error) {
    const code = toError(error).name === 'UnsupportedProtocolError' ? 'unsupported' : '';
    throw new RequestError(code ? 'refused' : 'unreachable', { peer, protocol, code }, shortErrorMessage(error), error);
  } finally {
    signal.removeEventListener('abort', cancel);
    cancel();
  }
}

async function open({ peer, protocol, connect, signal: parent }: StreamedRequest): Promise<Stream> {
  const { signal, done } = deadline(systemClock, [parent], OPEN_MS);
  try {
    return await (await connect(peer, signal)).newStream(protocol, { signal });
  } finally {
    done();
  }
}

/** The iterator of libp2p would buffer without a limit. */
async function* partsOf(stream: Stream, { maxBytes, idleTimeoutMs }: StreamedOptions): AsyncGenerator<Uint8Array> {
  const reader = new FrameReader(maxBytes);
  const unread = new Uint8ArrayList();
  const idle = setTimeout(() => stream.abort(new Error(`nothing came for ${idleTimeoutMs} ms`)), idleTimeoutMs);
  let news = Promise.withResolvers<void>();
  let failure: Error | undefined;
  stream.addEventListener('message', ({ data }) => {
    idle.refresh();
    // A copy, since a view would keep the data of other streams in memory.
    unread.append(new Uint8Array(data.subarray()));
    if (unread.byteLength > maxBytes) stream.abort(new Error(`the reader is more than ${maxBytes} bytes behind`));
    news.resolve();
  });
  stream.addEventListener('close', ({ error }) => {
    clearTimeout(idle);
    failure = error;
    news.resolve();
  });
  for (;;) {
    news = Promise.withResolvers();
    if (unread.byteLength > 0) {
      const piece = unread.subarray();
      unread.consume(piece.byteLength);
      for (const frame of reader.read(piece)) if (frame.byteLength > 0) yield frame;
    } else if (failure !== undefined) throw failure;
    else if (stream.timeline.close !== undefined) return clearTimeout(idle);
    else await news.promise;
  }
}

/** Answers the streams of one protocol. */
export function answerStreamed(
  { isMember, log }: PeerLinks,
  { maxBytes, idleTimeoutMs }: StreamedOptions,
  handler: StreamedHandler,
): StreamHandler {
  return async (stream, { remotePeer }) => {
    const peer = remotePeer.toString();
    const over = new AbortController();
    const inTime = <T>(step: (signal: AbortSignal) => Promise<T>): Promise<T> => {
      const { signal, done } = deadline(systemClock, [], idleTimeoutMs);
      return step(signal).finally(done);
    };
    const send = (part: Uint8Array): void => {
      try {
        if (!isMember(peer)) throw new Error('the peer is no longer a member');
        if (stream.writeBufferLength > maxBytes) throw new Error('the peer does not read');
        stream.send(new Uint8ArrayList(lengthPrefix(part.byteLength), part));
      } catch (error) {
        stream.abort(toError(error));
      }
    };
    const reply = async (request: Uint8Array): Promise<void> => {
      const heartbeat = setInterval(() => send(new Uint8Array()), idleTimeoutMs / HEARTBEATS_PER_TIMEOUT);
      try {
        for await (const part of handler(request, peer, over.signal)) {
          send(part);
          over.signal.throwIfAborted();
        }
      } catch (error) {
        if (!(error instanceof Refusal || over.signal.aborted))
          log.warn({ peer, protocol: stream.protocol, reason: shortErrorMessage(error) }, 'request handler failed');
        throw error;
      } finally {
        clearInterval(heartbeat);
      }
    };
    stream.addEventListener('close', () => over.abort(new Error('the stream is closed')));
    try {
      await reply(await inTime((signal) => readFrame(stream, maxBytes, signal)));
      await inTime((signal) => stream.close({ signal }));
    } catch (error) {
      log.debug({ peer, protocol: stream.protocol, reason: shortErrorMessage(error) }, 'request not answered');
      stream.abort(toError(error));
    } finally {
      over.abort(new Error('the request is over'));
    }
  };
}
