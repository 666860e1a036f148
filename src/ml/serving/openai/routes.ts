import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { Clock } from '../../../lib/base/index.ts';
import type { CharterModel } from '../../../network/membership/index.ts';
import { BadInputError } from '../../data/index.ts';
import { errorAnswer } from '../answers.ts';
import { countAnswer, MESSAGE_EVENTS, messageAnswer } from '../anthropic/answer.ts';
import { checkApiKey } from '../api-key.ts';
import { admitOrigin } from '../browsers.ts';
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
import { isCompletion } from '../routing/conversation.ts';
import type { Answer, Call } from '../types.ts';
import { OPENAI_PATHS, type OpenAiVerb } from '../verbs.ts';
import { splitName } from '../version-names.ts';
import { waitAtMost } from '../wait-at-most.ts';
import { COMPLETION_EVENTS, dropIfStalled, type EventFormat, sendEvents } from './event-stream.ts';
import { modelNameIn, objectIn } from './requests.ts';
import { RESPONSE_EVENTS, responseAnswer } from './responses/answer.ts';
import { sendsReferences } from './responses/references.ts';

/** A stream whose status is not known after this time begins with 200, before a proxy gives up on it. */
const STATUS_WAIT_MS = 15_000;
/** The code that metrics have for a client that left before the answer, as in nginx. */
const CLIENT_CLOSED = 499;

interface Route {
  readonly url: string;
  readonly verb: OpenAiVerb;
  readonly answer: (model: CharterModel, call: Call, request: FastifyRequest) => Promise<Answer>;
  readonly format: EventFormat;
}

export interface OpenAiRoutesOptions extends RoutesOptions {
  /** As `predicted`, for completions. They take far longer than predictions may. */
  readonly completed?: RoutesOptions['predicted'];
  readonly clock: Clock;
}

/** The POST routes of OpenAI's API, and those that are translated to them. */
export function serveOpenAi(server: FastifyInstance, options: OpenAiRoutesOptions): void {
  const { model: find, drain, predicted, completed, clock } = options;
  const routes = routesOf(options);
  const send = (reply: FastifyReply, given: Answer): FastifyReply => {
    const { errorOf } = routes.find(({ url }) => url === reply.request.routeOptions.url)?.format ?? COMPLETION_EVENTS;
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
      (isCompletion(route) ? completed : predicted)?.(label, code, (clock.monotonic() - start) / 1000);
    });
    const { name, version } = splitName(modelNameIn(body));
    const model = find(name);
    admitOrigin(reply, model === undefined ? (options.models?.() ?? []) : [model]);
    if (model === undefined) return send(reply, errorAnswer(404, noSuchModel(name.slice(0, 253))));
    label = name;
    const refusal = checkApiKey(model, request.headers);
    if (refusal !== undefined) return send(reply, refusal);
    const closed = closeSignalOf(reply);
    const pending = answer(
      model,
      { verb, version, body, needsReceipt: asksForReceipt(request), signal: closed },
      request,
    );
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
    for (const route of routes) {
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
  const signed = (model: CharterModel, call: Call): Call => ({
    ...call,
    needsReceipt: call.needsReceipt || signsAlways(model),
  });
  const asking = (model: CharterModel) => (call: Call) => answer(model, call);
  const direct: Route['answer'] = (model, call) => answer(model, call);
  const respond: Route['answer'] = (model, call, { headers }) =>
    responseAnswer(signed(model, call), asking(model), clock, sendsReferences(headers['user-agent']));
  const message: Route['answer'] = (model, call) => messageAnswer(signed(model, call), asking(model));
  const count: Route['answer'] = (model, call) => countAnswer(call, asking(model));
  return [
    ...[...OPENAI_PATHS].map(([verb, url]) => ({ url, verb, answer: direct, format: COMPLETION_EVENTS })),
    { url: '/v1/responses', verb: 'chat', answer: respond, format: RESPONSE_EVENTS },
    { url: '/v1/messages', verb: 'chat', answer: message, format: MESSAGE_EVENTS },
    { url: '/v1/messages/count_tokens', verb: 'tokenize', answer: count, format: MESSAGE_EVENTS },
  ];
}
