import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { Socket } from 'node:net';
import type { FastifyReply } from 'fastify';
import { type Clock, deadline, errorMessage } from '../../../lib/base/index.ts';
import { BadInputError } from '../../data/index.ts';
import { OverloadedError } from '../../inference/index.ts';
import { errorAnswer } from '../answers.ts';
import { refusalOf } from '../pretrained/pretrained-answer.ts';
import type { Answer } from '../types.ts';
import { errorOf } from './errors.ts';

/** A client that reads nothing of its answer for this time is disconnected. */
const STALLED_MS = 30_000;
/** Well below the idle timeouts of proxies, which begin at 30 s. */
const KEEP_ALIVE_MS = 5_000;

/** How an API writes its events. `index` counts them from 0. */
export interface EventFormat {
  event(event: object, index: number): string;
  failure(failure: { readonly error: object }, index: number): string;
  /** Follows the last event, unless the stream fails. */
  readonly end: string;
  /** The body of an error, also outside of a stream. */
  readonly errorOf: typeof errorOf;
}

const dataOf = (event: object): string => `data: ${JSON.stringify(event)}\n\n`;

export const COMPLETION_EVENTS: EventFormat = { event: dataOf, failure: dataOf, end: 'data: [DONE]\n\n', errorOf };

interface StreamOptions {
  readonly format: EventFormat;
  /** Aborted when the client has left. */
  readonly closed: AbortSignal;
  readonly clock: Clock;
}

/** Sends the headers at once, and then the answer as server-sent events. An error is the last event. */
export async function sendEvents(reply: FastifyReply, pending: Promise<Answer>, options: StreamOptions): Promise<void> {
  const { format, closed, clock } = options;
  const raw = begin(reply);
  let index = 0;
  const failed = (answer: Answer): string => format.failure(format.errorOf(answer), index);
  const stopKeepAlive = keepAlive(raw, clock, () => index);
  try {
    const answer = await pending;
    for await (const event of answer.events ?? []) {
      if (raw.write(format.event(event, index++))) continue;
      const limit = deadline(clock, [closed], STALLED_MS);
      await once(raw, 'drain', { signal: limit.signal }).finally(limit.done);
    }
    raw.end(answer.events === undefined ? failed(answer) : format.end);
  } catch (error) {
    if (closed.aborted || raw.writableNeedDrain) raw.destroy();
    else raw.end(failed(answerOf(error)));
  } finally {
    stopKeepAlive();
    dropIfStalled(raw);
  }
}

/** For a response that is complete. What its client does not read would stay in memory. */
export function dropIfStalled({ socket }: ServerResponse): void {
  if (socket instanceof Socket) socket.setTimeout(STALLED_MS);
}

function begin(reply: FastifyReply): ServerResponse {
  const { raw } = reply.hijack();
  for (const [name, value] of Object.entries(reply.getHeaders())) raw.setHeader(name, value ?? '');
  // The last header keeps nginx from collecting the events.
  raw.writeHead(200, {
    'content-type': 'text/event-stream; charset=utf-8',
    'cache-control': 'no-cache',
    'x-accel-buffering': 'no',
  });
  raw.flushHeaders();
  return raw;
}

/** Writes a comment after each period without an event, until the result is called. @param sent the number of events so far */
function keepAlive(raw: ServerResponse, clock: Clock, sent: () => number): () => void {
  const watch = (before: number): (() => void) =>
    clock.after(KEEP_ALIVE_MS, () => {
      if (sent() === before && !raw.writableNeedDrain) raw.write(': keep-alive\n\n');
      cancel = watch(sent());
    });
  let cancel = watch(sent());
  return () => cancel();
}

const answerOf = (error: unknown): Answer =>
  error instanceof BadInputError
    ? refusalOf(error)
    : errorAnswer(error instanceof OverloadedError ? 429 : 503, errorMessage(error));
