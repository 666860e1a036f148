import Fastify, { type FastifyInstance, type FastifyReply } from 'fastify';

const mib = 1024 * 1024;

/** A server without routes. The body of every error is {"error": "..."}, as TensorFlow Serving's. */
export function createServer(): FastifyInstance {
  const http = Fastify({
    logger: false,
    bodyLimit: 4 * mib,
    requestTimeout: 30_000,
    forceCloseConnections: true,
    // The name of a Model, with the CID of a version and a verb.
    routerOptions: { maxParamLength: 400 },
  });
  http.setNotFoundHandler((request, reply) =>
    refuse(reply, 404, `Nothing is served at ${request.method} ${request.url.slice(0, 200)}.`),
  );
  http.setErrorHandler<Error & { readonly statusCode?: number }>((error, _request, reply) =>
    refuse(reply, error.statusCode ?? 500, error.message),
  );
  return http;
}

/** Replies with an error in the form of all errors. */
export const refuse = (reply: FastifyReply, code: number, error: string): FastifyReply =>
  reply.code(code).send({ error });
