/**
 * Who gets which route of port 8080. Many clusters enforce no NetworkPolicy, and a Service can lead anybody here. So a route answers only
 * through a port forward, for which the API server has checked the user's rights, unless it is declared open.
 */
import type { FastifyInstance, FastifyRequest } from 'fastify';
import { refuse } from '../json-server.ts';

const OWN_ADDRESSES: ReadonlySet<string | undefined> = new Set(['127.0.0.1', '::1', '::ffff:127.0.0.1']);
export const ONLY_FORWARDED = 'This is answered only through a port forward. Use murmur, or kubectl port-forward.';

const OPEN = Symbol('open');

/** A port forward connects from within the pod. So does a reverse proxy in a sidecar, but that names its client. */
export const isForwarded = ({ socket, headers }: FastifyRequest): boolean =>
  OWN_ADDRESSES.has(socket.remoteAddress) && (headers['x-forwarded-for'] ?? headers.forwarded) === undefined;

/** Covers the routes that are added later, too. */
export function closeRoutes(http: FastifyInstance): void {
  http.addHook('onRequest', (request, reply, done) => {
    if (request.is404 || OPEN in request.routeOptions.config || isForwarded(request)) done();
    else refuse(reply, 403, ONLY_FORWARDED);
  });
}

/** The routes that `serve` adds are for everybody who reaches the port. */
export function openRoutes(http: FastifyInstance, serve: (scope: FastifyInstance) => void): void {
  void http.register(async (scope) => {
    scope.addHook('onRoute', (route) => void Object.assign(route, { config: { ...route.config, [OPEN]: true } }));
    serve(scope);
  });
}
