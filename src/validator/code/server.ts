/** The HTTP server of docs/reference/code-protocol.md. */
import { hash } from 'node:crypto';
import { Readable } from 'node:stream';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { type ListenAddress, listenHost, PORTS } from '../../api/index.ts';
import { errorMessage } from '../../lib/base/index.ts';
import type { OpenUpload } from '../../ml/data/index.ts';
import { createServer, refuse } from '../json-server.ts';
import type { KnownTensors } from './known-tensors.ts';
import { asciiJson, MAX_BODY_BYTES, NO_SESSION, resultOf, SESSION } from './messages.ts';
import { servePresence } from './presence.ts';
import type { ServingCaller } from './serving/routes.ts';
import { type CallerOfFiles, serveSiteFiles } from './site-routes.ts';
import type { TrainingPod } from './training-pod.ts';
import { bodyOf, sendStream } from './weights-body.ts';

const BYTES = 'application/octet-stream';
/** For each Model. A process has one open request, one for its presence, and one for its log. */
const MAX_REQUESTS = 7;
/** How long a request waits for the rest of an upload. */
const UPLOAD_MS = 2_000;
/** A connection that is silent for this long is closed. A request waits half as long for a task. */
const SILENCE_MS = 60_000;
const BAD_RESULT = 'The header Murmuration-Result is not JSON of at most 8 KiB with the fields of the protocol.';

/** The Model that a token belongs to. */
export interface Caller {
  readonly pod: TrainingPod;
  /** CID of `code.upload`. */
  readonly upload: string | undefined;
  readonly isFinished: boolean;
  readonly knownTensors?: () => Promise<KnownTensors>;
  readonly kept?: Omit<CallerOfFiles, 'isDismissed'>;
}

export interface CodeServerOptions {
  /** @param tokenDigest SHA-256 in hex */
  readonly callerOf: (tokenDigest: string) => Caller | undefined;
  /** @param id of the predictor. Absent: there are no serving pods */
  readonly predictorOf?: (tokenDigest: string, id: string) => ServingCaller | undefined;
  readonly uploads: OpenUpload;
}

/** As far from the port for peers as their defaults are from each other, so that validators on one machine differ in it too. */
export function codeAddress(listen: string): ListenAddress {
  const [, host = '', port = PORTS.p2p] = /^\/ip[46]\/([^/]+)\/tcp\/(\d+)/.exec(listen) ?? [];
  return { host: listenHost(host), port: Number(port) === 0 ? 0 : Number(port) + PORTS.code - PORTS.p2p };
}

export function createCodeServer(options: CodeServerOptions): FastifyInstance {
  const http = createServer();
  // Large weights may take long, and their task has a deadline of its own.
  http.server.requestTimeout = 0;
  http.server.timeout = SILENCE_MS;
  http.register(async (scope) => serveTrainingPods(scope, options));
  http.register(async (scope) => {
    if (options.predictorOf === undefined) return;
    // It loads the serving of all kinds of models, which takes longer than a small simulation.
    const { serveServingPods } = await import('./serving/routes.ts');
    const identify = (request: FastifyRequest) =>
      options.predictorOf?.(tokenDigestOf(request), (request.params as { readonly id: string }).id);
    serveServingPods(scope, identify);
    scope.get('/v1/predictors/:id/code', (request, reply) =>
      sendUpload(identify(request)?.upload, options.uploads, reply),
    );
  });
  return http;
}

function tokenDigestOf({ headers }: FastifyRequest): string {
  const [, token] = /^Bearer (\S+)$/.exec(headers.authorization ?? '') ?? [];
  return token === undefined ? '' : hash('sha256', token);
}

async function sendUpload(upload: string | undefined, uploads: OpenUpload, reply: FastifyReply): Promise<FastifyReply> {
  if (upload === undefined) return refuse(reply, 404, 'The Model has no code.upload.');
  const left = new AbortController();
  reply.raw.once('close', () => left.abort());
  const timer = setTimeout(() => left.abort(new Error('not all of it has arrived')), UPLOAD_MS);
  try {
    const { size, parts } = await uploads(upload, undefined, { signal: left.signal, onPart: () => undefined });
    return reply.type(BYTES).header('content-length', size).send(Readable.from(parts));
  } catch (error) {
    const why = errorMessage(left.signal.aborted ? left.signal.reason : error);
    return refuse(reply, 503, `The upload cannot be read yet: ${why}`);
  } finally {
    clearTimeout(timer);
  }
}

function serveTrainingPods(http: FastifyInstance, { callerOf, uploads }: CodeServerOptions): void {
  const identify = (request: FastifyRequest): Caller | undefined => callerOf(tokenDigestOf(request));
  const unknown = 'No Model of this validator has this token, or not yet.';
  const requests = new WeakMap<TrainingPod, number>();
  // Before a body is read.
  http.addHook('onRequest', async (request, reply) => {
    const pod = identify(request)?.pod;
    if (pod === undefined) return refuse(reply, 401, unknown);
    const count = (change: number) => requests.set(pod, (requests.get(pod) ?? 0) + change);
    if ((requests.get(pod) ?? 0) >= MAX_REQUESTS) return refuse(reply, 503, 'This Model has too many open requests.');
    count(1);
    reply.raw.once('close', () => count(-1));
  });
  http.removeAllContentTypeParsers();
  // The route reads the body itself.
  http.addContentTypeParser('*', (_request, _body, done) => done(null));

  servePresence(http, (request) => identify(request)?.pod);
  serveSiteFiles(http, (request) => {
    const { pod, kept } = identify(request) ?? {};
    return pod && kept && { ...kept, isDismissed: (session) => pod.isDismissed(session) };
  });

  http.get('/v1/tensors', async (request) => (await identify(request)?.knownTensors?.()) ?? {});

  http.get('/v1/code', (request, reply) => sendUpload(identify(request)?.upload, uploads, reply));

  http.post('/v1/next', async (request, reply) => {
    const caller = identify(request);
    if (caller === undefined) return refuse(reply, 401, unknown);
    const { 'murmuration-session': session, 'murmuration-result': header = '{}' } = request.headers;
    if (typeof session !== 'string' || !SESSION.test(session)) return refuse(reply, 400, NO_SESSION);
    if (request.headers['transfer-encoding'] !== undefined)
      return refuse(reply, 411, 'The request must have the header Content-Length.');
    const bytes = Number(request.headers['content-length'] ?? 0);
    if (bytes > MAX_BODY_BYTES)
      return refuse(reply, 413, `The body has ${bytes} bytes, but the limit is ${MAX_BODY_BYTES}.`);
    if (caller.isFinished) return reply.header('murmuration-task', asciiJson({ id: 'finished', do: 'stop' })).send();
    const result = resultOf(String(header));
    if (result === undefined) {
      caller.pod.fail(`The code has broken the protocol. ${BAD_RESULT}`);
      return refuse(reply, 400, BAD_RESULT);
    }
    const left = new AbortController();
    reply.raw.once('close', () => left.abort());
    const task = await caller.pod.next(session, { result, body: bodyOf(request.raw, bytes) }, left.signal);
    if (task === undefined) return reply.code(204).send();
    const headers = { 'murmuration-task': asciiJson(task.fields) };
    return task.body === undefined ? reply.headers(headers).send() : sendStream(reply, task.body, headers);
  });
}
