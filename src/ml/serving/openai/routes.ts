import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { Clock } from '../../../lib/base/index.ts';
import { BadInputError } from '../../data/index.ts';
import { errorAnswer } from '../answers.ts';
import { checkApiKey } from '../api-key.ts';
import { refusalOf } from '../pretrained/pretrained-answer.ts';
import { signsAlways } from '../receipts/signable.ts';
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
import { splitName } from '../version-names.ts';
import { waitAtMost } from '../wait-at-most.ts';
import { errorOf } from './errors.ts';
import { COMPLETION_EVENTS, dropIfStalled, type EventFormat, sendEvents } from './event-stream.ts';
import { modelNameIn, objectIn } from './requests.ts';
import { RESPONSE_EVENTS, responseAnswer } from './responses/answer.ts';

/** A stream whose status is not known after this time begins with 200, before a proxy gives up on it. */
const STATUS_WAIT_MS = 15_000;
/** The code that metrics have for a client that left before the answer, as in nginx. */
const CLIENT_CLOSED = 499;

interface Route {
  readonly url: string;
  readonly verb: OpenAiVerb;
  readonly answer: RoutesOptions['answer'];
  readonly format: EventFormat;
}

export interface OpenAiRoutesOptions extends RoutesOptions {
  /** As `predicted`, for completions. They take far longer than predictions may. */
  readonly completed?: RoutesOptions['predicted'];
  readonly clock: Clock;
}

/** The POST routes of OpenAI's API. */
export function serveOpenAi(server: FastifyInstance, options: OpenAiRoutesOptions): void {
  const { model: find, drain, predicted, completed, clock } = options;
  const send = (reply: FastifyReply, given: Answer): FastifyReply => {
    dropIfStalled(reply.raw);
    return sendAnswer(reply, given.status < 400 ? given : { ...given, body: JSON.stringify(errorOf(given)) }, drain);
  };

  const post = (route: Route) => async (request: FastifyRequest, reply: FastifyReply) => {
    const { verb, answer, format } = route;
    const body = typeof request.body === 'string' ? request.body : '';
    const start = clock.monotonic();
    // Model names from clients must not create new time series.
    let label = '';
    reply.raw.once('close', () => {
      const code = reply.raw.headersSent ? reply.raw.statusCode : CLIENT_CLOSED;
      (verb === 'embeddings' || verb === 'rerank' ? predicted : completed)?.(
        label,
        code,
        (clock.monotonic() - start) / 1000,
      );
    });
    const { name, version } = splitName(modelNameIn(body));
    const model = find(name);
    if (model === undefined) return send(reply, errorAnswer(404, noSuchModel(name.slice(0, 253))));
    label = name;
    const refusal = checkApiKey(model, request.headers);
    if (refusal !== undefined) return send(reply, refusal);
    const closed = closeSignalOf(reply);
    const pending = answer(model, { verb, version, body, needsReceipt: asksForReceipt(request), signal: closed });
    const given = await waitAtMost(pending, STATUS_WAIT_MS, clock);
    const isStream = given === undefined ? objectIn(body).stream === true : given.events !== undefined;
    if (!isStream) return send(reply, await pending);
    setHeaders(reply, given ?? { status: 200, body: '' }, drain);
    return sendEvents(reply, pending, { format, closed, clock });
  };

  server.register(async (http) => {
    prepareScope(http, drain);
    http.setErrorHandler<Error & { readonly statusCode?: number }>((error, _request, reply) =>
      send(
        reply,
        error instanceof BadInputError ? refusalOf(error) : errorAnswer(error.statusCode ?? 500, error.message),
      ),
    );
    for (const route of routesOf(options)) {
      http.post(route.url, post(route));
      http.route({
        method: ['GET', ...UNUSED_METHODS],
        url: route.url,
        handler: (request, reply) => send(reply, onlyPost(request)),
      });
    }
  });
}

function routesOf({ answer, clock }: OpenAiRoutesOptions): readonly Route[] {
  const respond: Route['answer'] = (model, call) =>
    responseAnswer(
      { ...call, needsReceipt: call.needsReceipt || signsAlways(model) },
      (chat) => answer(model, chat),
      clock,
    );
  return [
    ...[...OPENAI_PATHS].map(([verb, url]) => ({ url, verb, answer, format: COMPLETION_EVENTS })),
    { url: '/v1/responses', verb: 'chat', answer: respond, format: RESPONSE_EVENTS },
  ];
}
