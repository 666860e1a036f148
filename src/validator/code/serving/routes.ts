/** The routes for serving pods. See docs/reference/code-protocol.md. */
import type { Socket } from 'node:net';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import { jsonIfValid } from '../../../lib/codec/index.ts';
import { refuse } from '../../json-server.ts';
import { NO_SESSION, SESSION } from '../messages.ts';
import { sendStream } from '../weights-body.ts';
import { type ServingPod, servingResult } from './serving-pod.ts';

/** For the outputs of one batch. */
const MAX_RESULT_BYTES = 64 * 1024 * 1024;

/** The predictor that a token and an id belong to. */
export interface ServingCaller {
  readonly pod: ServingPod;
  /** CID of its upload. */
  readonly upload: string | undefined;
  /** What the script needs to build its model as in training. */
  readonly settings: () => object;
}

/** Both directions have the length of their JSON in four bytes, then the JSON, and then the bytes of tensors. */
function framed(fields: object, body: readonly Uint8Array[]): Buffer {
  const json = Buffer.from(JSON.stringify(fields));
  return Buffer.concat([Buffer.from(Uint32Array.of(json.length).buffer), json, ...body]);
}

export function serveServingPods(
  http: FastifyInstance,
  identify: (request: FastifyRequest) => ServingCaller | undefined,
): void {
  const unknown = 'This validator does not serve this code, or not yet.';
  /** The sessions whose end each connection shows. */
  const watched = new WeakMap<Socket, Set<string>>();
  // Before a body is read.
  http.addHook('onRequest', (request, reply, done) => (identify(request) ? done() : void refuse(reply, 401, unknown)));
  http.removeAllContentTypeParsers();
  http.addContentTypeParser('*', { parseAs: 'buffer', bodyLimit: MAX_RESULT_BYTES }, (_request, body, done) =>
    done(null, body),
  );

  http.get('/v1/predictors/:id/settings', async (request) => identify(request)?.settings());

  http.post('/v1/predictors/:id/next', { bodyLimit: MAX_RESULT_BYTES }, async (request, reply) => {
    const pod = identify(request)?.pod;
    if (pod === undefined) return refuse(reply, 401, unknown);
    const { body, socket } = request;
    const session = String(request.headers['murmuration-session'] ?? '');
    if (!SESSION.test(session)) return refuse(reply, 400, NO_SESSION);
    const bytes = Buffer.isBuffer(body) && body.length >= 4 ? body : Buffer.alloc(4);
    const end = 4 + bytes.readUInt32LE();
    const result = jsonIfValid(bytes.toString('utf8', 4, end), servingResult);
    if (result === undefined)
      return refuse(reply, 400, 'The body must begin with the length of a result, and its JSON.');
    if (socket.destroyed) return reply.code(204).send();
    const sessions = watched.get(socket) ?? new Set();
    if (!sessions.has(session)) socket.once('close', () => pod.lose(session));
    watched.set(socket, sessions.add(session));
    const task = await pod.next(session, result, bytes.subarray(end));
    if (task === undefined) return reply.code(204).send();
    const { fields, body: sent } = task;
    if (!('bytes' in sent)) return reply.type('application/octet-stream').send(framed(fields, sent));
    const head = framed(fields, []);
    return sendStream(reply, {
      bytes: head.length + sent.bytes,
      async *[Symbol.asyncIterator]() {
        yield head;
        yield* sent;
      },
    });
  });
}
