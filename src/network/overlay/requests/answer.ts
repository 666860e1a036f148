import type { Connection, StreamHandler } from '@libp2p/interface';
import { shortErrorMessage, toError, untilAborted } from '../../../lib/base/index.ts';
import type { HandleOptions, PeerLinks } from '../types.ts';
import { requestDeadline } from './deadline.ts';
import { readFrame, writeFrame } from './frame.ts';
import { FrameTooLargeError } from './frame-reader.ts';
import { encodeReply, type Reply } from './reply.ts';
import { Refusal } from './request-error.ts';

const DEFAULT_MAX_CONCURRENT_PER_PEER = 16;

/** A protocol whose requests are answered. */
export interface Service extends PeerLinks {
  readonly protocol: string;
  readonly options: HandleOptions;
}

/** One request, over a stream or a direct channel. */
export interface InboundRequest {
  readonly peer: string;
  /** Aborted when the peer disconnects, so that work for it stops. */
  readonly gone: AbortSignal;
  readonly read: (signal: AbortSignal) => Promise<Uint8Array>;
  readonly answer: (request: Uint8Array, signal: AbortSignal) => Promise<Uint8Array>;
  readonly send: (reply: Uint8Array, signal: AbortSignal) => Promise<void>;
}

/** Answers requests of one protocol within a deadline. The number of requests that one peer may have open is limited. */
export class Responder {
  readonly #service: Service;
  readonly #running = new Map<string, number>();

  constructor(service: Service) {
    this.#service = service;
  }

  /** @throws the reason why the request was not answered, which was logged */
  async respond(inbound: InboundRequest): Promise<void> {
    const { options, isMember, onInteraction, log, protocol } = this.#service;
    const { peer, gone, send } = inbound;
    const limit = requestDeadline(options.timeoutMs, gone);
    const count = this.#running.get(peer) ?? 0;
    this.#running.set(peer, count + 1);
    try {
      const reply =
        count >= (options.maxConcurrentPerPeer ?? DEFAULT_MAX_CONCURRENT_PER_PEER)
          ? refused('busy', `${count} requests of this peer are being answered; try again later`)
          : await this.#reply(inbound, limit.signal);
      if (!isMember(peer)) throw new Error('the peer is no longer a member');
      await send(encodeReply(reply), limit.signal);
    } catch (error) {
      if (limit.isExpired()) onInteraction(peer, 'timeout');
      log.debug({ peer, protocol, reason: shortErrorMessage(error) }, 'request not answered');
      throw error;
    } finally {
      limit.done();
      const left = (this.#running.get(peer) ?? 1) - 1;
      if (left > 0) this.#running.set(peer, left);
      else this.#running.delete(peer);
    }
  }

  async #reply({ peer, read, answer }: InboundRequest, signal: AbortSignal): Promise<Reply> {
    const { options, onInteraction, log, protocol } = this.#service;
    let request: Uint8Array;
    try {
      request = await read(signal);
    } catch (error) {
      if (!(error instanceof FrameTooLargeError)) throw error;
      onInteraction(peer, 'oversize');
      return refused('too-large', `the request has more than ${options.maxRequestBytes} bytes`);
    }
    try {
      return { kind: 'ok', bytes: await untilAborted(answer(request, signal), signal) };
    } catch (error) {
      if (signal.aborted) throw error;
      if (error instanceof Refusal) return refused(error.code, error.message);
      // The details go to our log. The peer learns only that the request failed.
      log.warn({ peer, protocol, reason: shortErrorMessage(error) }, 'request handler failed');
      return { kind: 'failed', message: 'the handler failed' };
    }
  }
}

/** Streams of one protocol that libp2p accepts on a connection: more than are answered at the same time, so that the others get `busy`. */
export function maxStreams(options: HandleOptions): number {
  return 2 * (options.maxConcurrentPerPeer ?? DEFAULT_MAX_CONCURRENT_PER_PEER) + 16;
}

/** Answers requests that come over libp2p streams: one stream for each request. */
export function answerStreams(
  answers: Responder,
  { maxRequestBytes }: HandleOptions,
  answer: (request: Uint8Array, connection: Connection, signal: AbortSignal) => Promise<Uint8Array>,
): StreamHandler {
  return async (stream, connection) => {
    const gone = new AbortController();
    const onClose = () => gone.abort(new Error('the peer closed the stream'));
    stream.addEventListener('close', onClose);
    try {
      await answers.respond({
        peer: connection.remotePeer.toString(),
        gone: gone.signal,
        read: (signal) => readFrame(stream, maxRequestBytes, signal),
        answer: (request, signal) => answer(request, connection, signal),
        send: (reply, signal) => writeFrame(stream, reply, signal),
      });
      // A refused request was not read, and would stay in memory for as long as the peer keeps the stream open.
      await stream.closeRead();
    } catch (error) {
      stream.abort(toError(error));
    } finally {
      stream.removeEventListener('close', onClose);
    }
  };
}

function refused(code: string, message: string): Reply {
  return { kind: 'refused', code, message };
}
