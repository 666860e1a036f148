import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { TRUNCATED_HEADER } from '../../api/index.ts';
import { RECEIPT_HEADER, receiptHeaderOf } from '../../network/audit/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import { errorAnswer } from './answers.ts';
import { checkApiKey } from './api-key.ts';
import { bodyText } from './body-text.ts';
import { admitOrigin } from './browsers.ts';
import type { Drain } from './drain.ts';
import { shownMetadata } from './shown-metadata.ts';
import { inSiteTerms, termsOf, unclearTerms } from './site-terms.ts';
import type { Answer, Call } from './types.ts';
import { computesLong, openAiModelOf } from './verbs.ts';
import { splitName } from './version-names.ts';

/** Has the CID of the version that answered, or `training`. */
const VERSION_HEADER = 'murmuration-version';
const WARNING_HEADER = 'murmuration-warning';
const RETRY_AFTER_SECONDS = 2;
const CLOSED = new DOMException('This operation was aborted', 'AbortError');

export interface RoutesOptions {
  readonly model: (name: string) => CharterModel | undefined;
  /** All models, to find the origins that any of them admits. Default: none. */
  readonly models?: () => readonly CharterModel[];
  readonly answer: (model: CharterModel, call: Call) => Promise<Answer>;
  readonly drain: Pick<Drain, 'begin' | 'isDraining'>;
  /** Called after each answer to a request for predictions. `model` is empty if there is no such model. */
  readonly predicted?: ((model: string, code: number, seconds: number) => void) | undefined;
}

/** `call` is the last part of the path of a POST: `digits:predict` or `1200:predict`. */
type Request = FastifyRequest<{
  Params: { name?: string; version?: string; call?: string };
  Querystring: { mapping?: unknown };
}>;

export const mappingChoiceOf = ({ query: { mapping } }: Request): string | undefined =>
  mapping === undefined ? undefined : String(mapping);

export const noSuchModel = (name: string): string =>
  `This validator has no model "${name}". kubectl get models lists them.`;

/** The methods besides GET, HEAD and POST. */
export const UNUSED_METHODS = ['PUT', 'PATCH', 'DELETE', 'OPTIONS'];

/** The answer to another method at a path that takes only POST. */
export const onlyPost = ({ method }: FastifyRequest): Answer =>
  errorAnswer(405, `This address does not take ${method}. Send a POST request with a JSON body.`);

/**
 * `GET /v1/models/<name>`, `GET /v1/models/<name>/metadata` and `POST /v1/models/<name>:predict`, all also with `@<version>` or
 * `/versions/<version>` after the name.
 */
export function servePredictions(server: FastifyInstance, options: RoutesOptions): void {
  const { model: find, answer, drain, predicted } = options;

  const send = (reply: FastifyReply, given: Answer): FastifyReply => sendAnswer(reply, given, drain);

  /** The model that a POST is for, or its refusal. */
  const admit = (request: Request): CharterModel | Answer => {
    const { name, verb } = targetOf(request);
    if (verb !== 'predict') return errorAnswer(404, `Only POST /v1/models/${name}:predict is served.`);
    const model = find(name);
    if (model === undefined) return errorAnswer(404, noSuchModel(name));
    return checkApiKey(model, request.headers) ?? model;
  };

  const post = {
    // Before the body is read.
    onRequest: (request: Request, reply: FastifyReply, done: () => void): void => {
      const admitted = admit(request);
      if ('status' in admitted) send(reply, admitted);
      else done();
    },
    handler: async (request: Request, reply: FastifyReply) => {
      // Again, since the charter may have changed while the body was read.
      const admitted = admit(request);
      if ('status' in admitted) return send(reply, admitted);
      const body = typeof request.body === 'string' ? request.body : '';
      const signal = signalFor(admitted, reply);
      const { version } = targetOf(request);
      const needsReceipt = asksForReceipt(request);
      const call = inSiteTerms(
        admitted,
        { verb: 'predict', version, body, needsReceipt, signal },
        mappingChoiceOf(request),
      );
      return send(reply, 'status' in call ? call : await answer(admitted, call));
    },
    onResponse: (request: Request, reply: FastifyReply, done: () => void): void => {
      // Model names from clients must not create new time series.
      predicted?.(find(targetOf(request).name)?.name ?? '', reply.statusCode, reply.elapsedTime / 1000);
      done();
    },
  };

  const get = (verb: Call['verb']) => async (request: Request, reply: FastifyReply) => {
    const { name: id = '', version: inPath } = request.params;
    if ((inPath ?? id).endsWith(':predict')) return send(reply, onlyPost(request));
    const { name, version } = inPath === undefined ? splitName(id) : { name: id, version: inPath };
    const model = find(name);
    if (model === undefined) return send(reply, errorAnswer(404, noSuchModel(name)));
    const terms = termsOf(model, mappingChoiceOf(request));
    if (terms.kind === 'no-such-validator') return send(reply, unclearTerms(name, terms));
    const given = await answer(model, { verb, version, body: '', signal: signalFor(model, reply) });
    if (given.status !== 200) return send(reply, given);
    if (verb === 'metadata') return send(reply, { ...given, body: shownMetadata(given.body, model.spec, terms) });
    if (model.spec.architecture.pretrained === undefined) return send(reply, given);
    return send(reply, { ...given, body: JSON.stringify({ ...JSON.parse(given.body), ...openAiModelOf(id) }) });
  };

  server.register(async (http) => {
    prepareScope(http, drain);
    http.addHook('onRequest', (request: Request, reply, done) => {
      const model = find(splitName(targetOf(request).name).name);
      admitOrigin(reply, model === undefined ? (options.models?.() ?? []) : [model]);
      done();
    });
    for (const path of ['/v1/models/:name', '/v1/models/:name/versions/:version']) {
      http.get(path, get('status'));
      http.get(`${path}/metadata`, get('metadata'));
    }
    for (const url of ['/v1/models/:call', '/v1/models/:name/versions/:call']) {
      http.post(url, post);
      http.route({
        method: UNUSED_METHODS,
        url,
        handler: (request: Request, reply) =>
          targetOf(request).verb === 'predict' ? send(reply, onlyPost(request)) : reply.callNotFound(),
      });
    }
  });
}

/** Makes a scope of routes read bodies as text, and count its requests for the drain. */
export function prepareScope(http: FastifyInstance, drain: RoutesOptions['drain']): void {
  // Every body is JSON, as for TensorFlow Serving: `curl -d` declares it as a form. It stays text, so that it can be forwarded.
  http.removeAllContentTypeParsers();
  http.addContentTypeParser(
    '*',
    { parseAs: 'buffer' },
    async ({ headers, routeOptions }: FastifyRequest, body: Buffer) => bodyText(body, headers, routeOptions.bodyLimit),
  );
  countForDrain(http, drain);
}

export function countForDrain(http: FastifyInstance, drain: RoutesOptions['drain']): void {
  http.addHook('onRequest', (_request, reply, done) => {
    reply.raw.once('close', drain.begin());
    done();
  });
}

/** Any value of the header asks for one, so that a mistyped value does not give an unsigned answer. */
export const asksForReceipt = ({ headers }: FastifyRequest): boolean => headers[RECEIPT_HEADER] !== undefined;

export function setHeaders(
  reply: FastifyReply,
  { status, served, receipt, warning, truncated }: Answer,
  drain: RoutesOptions['drain'],
): void {
  if (served !== undefined) reply.header(VERSION_HEADER, served);
  if (warning !== undefined) reply.header(WARNING_HEADER, warning);
  if (truncated !== undefined) reply.header(TRUNCATED_HEADER, truncated);
  if (receipt !== undefined) reply.header(RECEIPT_HEADER, receiptHeaderOf(receipt));
  if (status === 401) reply.header('www-authenticate', 'Bearer');
  if (status === 405) reply.header('allow', 'POST');
  if (status === 429) reply.header('retry-after', RETRY_AFTER_SECONDS);
  if (drain.isDraining) reply.header('connection', 'close');
}

export function sendAnswer(reply: FastifyReply, answer: Answer, drain: RoutesOptions['drain']): FastifyReply {
  setHeaders(reply, answer, drain);
  return reply.code(answer.status).type('application/json; charset=utf-8').send(answer.body);
}

/** Aborted when the response is sent, or the client has left. */
export function closeSignalOf({ raw }: FastifyReply): AbortSignal {
  const closed = new AbortController();
  if (raw.destroyed) closed.abort();
  // With a reason, it does not have to make an error with a stack for each request.
  else raw.once('close', () => closed.abort(CLOSED));
  return closed.signal;
}

/** Undefined for a model that answers too quickly to be cancelled. */
export const signalFor = (model: CharterModel, reply: FastifyReply): AbortSignal | undefined =>
  computesLong(model) ? closeSignalOf(reply) : undefined;

function targetOf({ params: { name, call = '' } }: Request): {
  readonly name: string;
  readonly version?: string;
  readonly verb: string | undefined;
} {
  const colon = call.lastIndexOf(':');
  const [what, verb] = colon === -1 ? [call] : [call.slice(0, colon), call.slice(colon + 1)];
  return name === undefined ? { ...splitName(what), verb } : { name, version: what, verb };
}
