/** Cross-origin requests (CORS), for the origins in `serving.allowedOrigins`. */
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { CharterModel } from '../../network/membership/index.ts';

const PREFLIGHT_SECONDS = 600;

export const namesOrigin = ({ spec }: CharterModel, { headers: { origin = '' } }: FastifyRequest): boolean =>
  spec.serving?.allowedOrigins?.includes(origin) === true;

/** Lets the page that has sent a request read the answer, if one of these models names its origin. */
export function admitOrigin(reply: FastifyReply, models: readonly CharterModel[]): boolean {
  if (!models.some((model) => namesOrigin(model, reply.request))) return false;
  const { origin } = reply.request.headers;
  reply.headers({ 'access-control-allow-origin': origin, 'access-control-expose-headers': '*', vary: 'Origin' });
  return true;
}

/** A preflight has no body, and so may name no model. It passes if any model names the origin. Each route decides on its answer. */
export function answerPreflights(http: FastifyInstance, models: () => readonly CharterModel[]): void {
  http.addHook('onRequest', ({ method, headers }, reply, done) => {
    const isPreflight = method === 'OPTIONS' && headers['access-control-request-method'] !== undefined;
    if (!isPreflight || !admitOrigin(reply, models())) return done();
    reply.header('access-control-allow-methods', 'GET, POST');
    reply.header('access-control-allow-headers', headers['access-control-request-headers'] ?? '');
    reply.header('access-control-max-age', PREFLIGHT_SECONDS).code(204).send();
  });
}
