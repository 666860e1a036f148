import { once } from 'node:events';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { type Clock, deadline, errorMessage } from '../../base/index.ts';
import { BadInputError } from '../../data/index.ts';
import { errorAnswer } from '../answers.ts';
import { checkApiKey } from '../api-key.ts';
import { refusalOf } from '../pretrained/pretrained-answer.ts';
import {
  asksForReceipt,
  closeSignalOf,
  noSuchModel,
  onlyPost,
  prepareScope,
  type RoutesOptions,
  sendAnswer,
  setHeaders,
  UNUSED_METHODS,
} from '../routes.ts';
import type { Answer } from '../types.ts';
import { OPENAI_PATHS, type OpenAiVerb } from '../verbs.ts';
import { modelNameIn } from './requests.ts';

/** A client that reads nothing of a stream for this time is disconnected. */
const STALLED_MS = 30_000;
/** The code that metrics have for a client that left before the answer, as in nginx. */
const CLIENT_CLOSED = 499;

const ERROR_CODES: Readonly<Record<number, string>> = {
  401: 'invalid_api_key',
  404: 'model_not_found',
  429: 'rate_limit_exceeded',
};

export interface OpenAiRoutesOptions extends RoutesOptions {
  /** As `predicted`, for completions. They take far longer than predictions may. */
  readonly completed?: RoutesOptions['predicted'];
  readonly clock: Clock;
}

/** `POST /v1/embeddings`, `/v1/completions` and `/v1/chat/completions`, as in OpenAI's API. */
export function serveOpenAi(server: FastifyInstance, options: OpenAiRoutesOptions): void {
  const { model: find, answer, drain, predicted, completed, clock } = options;
  const send = (reply: FastifyReply, given: Answer): FastifyReply =>
    sendAnswer(reply, given.status < 400 ? given : { ...given, body: JSON.stringify(errorOf(given)) }, drain);

  const post = (verb: OpenAiVerb) => async (request: FastifyRequest, reply: FastifyReply) => {
    const body = typeof request.body === 'string' ? request.body : '';
    const start = clock.monotonic();
    // Model names from clients must not create new time series.
    let label = '';
    reply.raw.once('close', () => {
      const code = reply.raw.headersSent ? reply.raw.statusCode : CLIENT_CLOSED;
      (verb === 'embeddings' ? predicted : completed)?.(label, code, (clock.monotonic() - start) / 1000);
    });
    const name = modelNameIn(body);
    const model = find(name);
    if (model === undefined) return send(reply, errorAnswer(404, noSuchModel(name.slice(0, 253))));
    label = name;
    const signal = closeSignalOf(reply);
    const call = { verb, body, needsReceipt: asksForReceipt(request), signal };
    const given = checkApiKey(model, request.headers) ?? (await answer(model, call));
    if (given.events === undefined) return send(reply, given);
    setHeaders(reply, given, drain);
    return stream(reply, given.events, signal, clock);
  };

  server.register(async (http) => {
    prepareScope(http, drain);
    http.setErrorHandler<Error & { readonly statusCode?: number }>((error, _request, reply) =>
      send(
        reply,
        error instanceof BadInputError ? refusalOf(error) : errorAnswer(error.statusCode ?? 500, error.message),
      ),
    );
    for (const [verb, url] of OPENAI_PATHS) {
      http.post(url, post(verb));
      http.route({
        method: ['GET', ...UNUSED_METHODS],
        url,
        handler: (request, reply) => send(reply, onlyPost(request)),
      });
    }
  });
}

/** Sends server-sent events. An error after the first one is an event too. */
async function stream(
  reply: FastifyReply,
  events: NonNullable<Answer['events']>,
  closed: AbortSignal,
  clock: Clock,
): Promise<void> {
  const { raw } = reply.hijack();
  for (const [name, value] of Object.entries(reply.getHeaders())) raw.setHeader(name, value ?? '');
  // The last header keeps nginx from collecting the events.
  raw.writeHead(200, {
    'content-type': 'text/event-stream; charset=utf-8',
    'cache-control': 'no-cache',
    'x-accel-buffering': 'no',
  });
  const framed = (event: object): string => `data: ${JSON.stringify(event)}\n\n`;
  try {
    for await (const event of events) {
      if (raw.write(framed(event))) continue;
      const limit = deadline(clock, [closed], STALLED_MS);
      await once(raw, 'drain', { signal: limit.signal }).finally(limit.done);
    }
    raw.end('data: [DONE]\n\n');
  } catch (error) {
    if (closed.aborted || raw.writableNeedDrain) raw.destroy();
    else raw.end(framed(errorOf(errorAnswer(503, errorMessage(error)))));
  }
}

/** Converts an error of a validator to the form of OpenAI's. */
function errorOf({ status, body }: Answer): object {
  const {
    error: message,
    param = null,
    code = ERROR_CODES[status] ?? null,
  } = JSON.parse(body) as Readonly<Record<string, unknown>>;
  const type = status >= 500 ? 'server_error' : status === 429 ? 'rate_limit_error' : 'invalid_request_error';
  return { error: { message, type, param, code } };
}
