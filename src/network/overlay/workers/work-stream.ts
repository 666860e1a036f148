/**
 * Carries the requests `task` and `result` of a worker over one stream, one after the other. A new stream for each would cost the host
 * more CPU time than the bytes of a small model, and the worker a round trip.
 *
 * A request is a frame with the index of its protocol in one byte, and the usual request. A reply is a frame with the length of the usual
 * reply in four bytes, that reply, and the `start` of a task. So all workers are sent the same memory, and no copy is encoded for each.
 */
import { once } from 'node:events';
import type { Connection, Stream } from '@libp2p/interface';
import { Uint8ArrayList } from 'uint8arraylist';
import { toError } from '../../../lib/base/index.ts';
import type { Requester } from '../../protocol/index.ts';
import type { Responder } from '../requests/answer.ts';
import { sendRequest, streamTransport, type Transport } from '../requests/ask.ts';
import { readFrame } from '../requests/frame.ts';
import { FrameTooLargeError, lengthPrefix } from '../requests/frame-reader.ts';
import { Refusal } from '../requests/request-error.ts';
import { WORK_STREAM_PROTOCOL, WORKER_PROTOCOLS } from './protocol.ts';

/** Their order is part of the format. */
const CARRIED: readonly string[] = [WORKER_PROTOCOLS.task.id, WORKER_PROTOCOLS.result.id];
const INDEX_BYTES = 1;
const LENGTH_BYTES = 4;
export const NO_START: Uint8Array = new Uint8Array();

/** Answers an encoded request. @param attach sends the `start` of a task after the reply */
export type WorkAnswer = (
  request: Uint8Array,
  signal: AbortSignal,
  attach: (start: Uint8Array) => void,
) => Promise<Uint8Array>;

export interface WorkStreamOptions {
  readonly peer: string;
  /** By the id of their protocol. */
  readonly answers: Readonly<Record<string, WorkAnswer>>;
  /** The limit of the next request. */
  readonly maxRequestBytes: () => number;
  /** From the first byte of a request to its last. */
  readonly readTimeoutMs: number;
  readonly responder: (maxRequestBytes: number) => Responder;
}

/** The host's end. Resolves when the stream has ended, and never rejects. */
export async function answerWorkStream(stream: Stream, options: WorkStreamOptions): Promise<void> {
  const { peer, answers, maxRequestBytes, responder } = options;
  const gone = new AbortController();
  stream.addEventListener('close', () => gone.abort(new Error('the peer closed the stream')), { once: true });
  try {
    for (;;) {
      const maxBytes = maxRequestBytes();
      const reading = readRequest(stream, INDEX_BYTES + maxBytes, options.readTimeoutMs, gone.signal);
      const isTooLarge = await reading.then(
        () => false,
        (error: unknown) => error instanceof FrameTooLargeError || Promise.reject(error),
      );
      let start = NO_START;
      await responder(maxBytes).respond({
        peer,
        gone: gone.signal,
        read: () => reading,
        async answer(frame, signal) {
          const answer = answers[CARRIED[frame[0] ?? CARRIED.length] ?? ''];
          if (answer === undefined) throw new Refusal('malformed', 'The request is neither for a task nor a result.');
          return answer(frame.subarray(INDEX_BYTES), signal, (attached) => {
            start = attached;
          });
        },
        send: (reply, signal) => sendFrame(stream, [lengthOf(reply), reply, start], signal),
      });
      if (isTooLarge) break;
    }
    // The rest of the request cannot be told from a next one.
    await Promise.all([stream.closeRead(), stream.close({ signal: gone.signal })]);
  } catch (error) {
    stream.abort(toError(error));
  }
}

/** The deadline begins with the first byte, since a worker may compute for any time before it. */
function readRequest(stream: Stream, maxBytes: number, timeoutMs: number, gone: AbortSignal): Promise<Uint8Array> {
  let timer: NodeJS.Timeout | undefined;
  const begin = (): void => {
    timer ??= setTimeout(() => stream.abort(new Error('the request did not arrive in time')), timeoutMs);
  };
  return readFrame(stream, maxBytes, gone, begin).finally(() => clearTimeout(timer));
}

/** The worker's end. With a host that lacks the protocol, each request gets a stream of its own. */
export class WorkStream {
  readonly #connection: Connection;
  /** Absent while a request uses it. */
  #idle: Stream | undefined;
  #isOffered = true;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** @param onStart gets the bytes that have followed a reply */
  requester(onStart?: (start: Uint8Array) => void): Requester {
    return {
      request: async (peer, protocol, bytes, options) => {
        const transport: Transport = (...request) => this.#exchange(protocol, onStart, ...request);
        try {
          return await sendRequest({ peer, protocol, bytes, options, transport, onInteraction: () => undefined });
        } catch (error) {
          // The host may have ended the stream with its refusal.
          this.#keep(undefined);
          throw error;
        }
      },
    };
  }

  async #exchange(
    protocol: string,
    onStart: ((start: Uint8Array) => void) | undefined,
    ...[bytes, maxFrameBytes, signal]: Parameters<Transport>
  ): Promise<Uint8Array> {
    const stream = await this.#take(signal);
    if (stream === undefined)
      return streamTransport(protocol, async () => this.#connection)(bytes, maxFrameBytes, signal);
    try {
      const reading = readFrame(stream, LENGTH_BYTES + maxFrameBytes, signal);
      // The host may refuse before it has read the whole request. Then the write fails, but the reply arrives.
      sendFrame(stream, [Uint8Array.of(CARRIED.indexOf(protocol)), bytes], signal).catch(() => undefined);
      const frame = await reading;
      const end = LENGTH_BYTES + new DataView(frame.buffer, frame.byteOffset, frame.byteLength).getUint32(0);
      if (end > frame.byteLength) throw new RangeError('the reply is longer than its frame');
      onStart?.(frame.subarray(end));
      this.#keep(stream);
      return frame.subarray(LENGTH_BYTES, end);
    } catch (error) {
      stream.abort(toError(error));
      throw error;
    }
  }

  /** @returns undefined if the host lacks the protocol */
  async #take(signal: AbortSignal): Promise<Stream | undefined> {
    const idle = this.#idle;
    this.#idle = undefined;
    if (idle?.status === 'open') return idle;
    if (!this.#isOffered) return undefined;
    try {
      return await this.#connection.newStream(WORK_STREAM_PROTOCOL.id, { signal });
    } catch (error) {
      if (toError(error).name !== 'UnsupportedProtocolError') throw error;
      this.#isOffered = false;
      return undefined;
    }
  }

  #keep(stream: Stream | undefined): void {
    this.#idle?.abort(new Error('the stream is no longer used'));
    this.#idle = stream;
  }
}

/** Resolves when the frame has left the stream, so that a peer that does not read cannot make replies pile up. */
async function sendFrame(stream: Stream, parts: readonly Uint8Array[], signal: AbortSignal): Promise<void> {
  const body = new Uint8ArrayList(...parts.filter(({ byteLength }) => byteLength > 0));
  stream.send(new Uint8ArrayList(lengthPrefix(body.byteLength), body));
  if (stream.writeBufferLength > 0) await once(stream, 'idle', { signal });
}

function lengthOf({ byteLength }: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(LENGTH_BYTES);
  new DataView(bytes.buffer).setUint32(0, byteLength);
  return bytes;
}
