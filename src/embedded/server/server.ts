/** Starts the HTTPS server, with authentication, routes and error handling. */
import type { AddressInfo } from 'node:net';
import Fastify, { type FastifyInstance, type FastifyReply, type FastifyRequest, type onSendHookHandler } from 'fastify';
import { badRequest, StatusError } from '../status-error.ts';
import { serveResource } from './api.ts';
import type { Certificate } from './certificate.ts';
import { type Authenticator, type User, userOf } from './credentials.ts';
import { serveDocuments } from './documents.ts';
import { toStatusError, unauthorized } from './error-status.ts';
import { resourcePath } from './path.ts';
import { type Cluster, type RequestContext, resourceNotFound, respond, syncSoon } from './request.ts';
import { serveUpgrades } from './upgrade.ts';

export interface ServerOptions extends Cluster {
  readonly credentials: Authenticator;
  readonly certificate: Certificate;
  /** Default: any free port. */
  readonly port?: number;
}

export interface RunningServer {
  readonly url: string;
  readonly port: number;
  /** Certificate of the server, PEM. */
  readonly ca: string;
  /** Closes all connections, including watches and port-forwards. */
  close(): Promise<void>;
}

/** Longer than clients keep idle connections, so that none is closed while a request is being sent. */
const KEEP_ALIVE_MS = 120_000;

/** Created once, since creating an error takes longer than many requests. */
const DISCONNECTED = new Error('the client disconnected');

/** Paths that need no token, as in Kubernetes. */
const PUBLIC_PATHS = new Set(['/healthz', '/livez', '/readyz', '/version']);

declare module 'fastify' {
  interface FastifyRequest {
    user?: User;
  }
}

export async function startServer(options: ServerOptions): Promise<RunningServer> {
  const { port = 0, certificate, credentials, log } = options;
  const http = Fastify({
    logger: false,
    https: { key: certificate.key, cert: certificate.certificate },
    keepAliveTimeout: KEEP_ALIVE_MS,
    forceCloseConnections: true,
    // The error handler converts this to a Status.
    frameworkErrors: (error, _request, reply) => fail(error, reply),
  }) as unknown as FastifyInstance;
  const closing = new AbortController();

  // Responses are not compressed: over loopback, compression takes longer than sending.
  // Handlers read bodies themselves, so that those of proxied requests can be streamed.
  http.removeAllContentTypeParsers();
  http.addContentTypeParser('*', (_request, _payload, done) => done(null));
  http.addHook('onRequest', async (request) => {
    // Compare the route, since the path may contain dot segments.
    if (PUBLIC_PATHS.has(request.routeOptions.url ?? '')) return;
    const user = userOf(request.headers.authorization, credentials);
    if (user === undefined) throw unauthorized();
    request.user = user;
  });
  http.setErrorHandler((error, request, reply) => {
    fail(error, reply);
    // Status errors are not logged, even if a pod cannot be reached.
    if (!(error instanceof StatusError))
      log.error({ err: error, method: request.method, path: request.url.split('?')[0] }, 'a request failed');
  });
  http.setNotFoundHandler((_request, reply) => {
    fail(resourceNotFound(), reply);
  });

  serveDocuments(http, options);
  const resources = async (request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> => {
    const { pathname, searchParams } = pathOf(request);
    const info = resourcePath(pathname);
    if (info === undefined || request.user === undefined) throw resourceNotFound();
    const gone = new AbortController();
    reply.raw.on('close', () => gone.abort(DISCONNECTED));
    const signal = AbortSignal.any([gone.signal, closing.signal]);
    const context: RequestContext = {
      cluster: options,
      request,
      reply,
      info,
      query: searchParams,
      user: request.user,
      signal,
    };
    return serveResource(context);
  };
  // Reads and refusals wait too, since they show the writes of others.
  const onSend: onSendHookHandler = (_request, reply, _payload, done) => {
    if (reply.statusCode >= 500 || options.objects.isSynced()) done();
    else syncSoon(options.objects).then(() => done(), done);
  };
  http.all('/api/:version/*', { onSend }, resources);
  http.all('/apis/:group/:version/*', { onSend }, resources);

  const endUpgraded = serveUpgrades(http.server, options, credentials);
  // Tokens give full access, so the server should not be reachable from other machines.
  const url = await http.listen({ host: '127.0.0.1', port });
  return {
    url,
    port: (http.server.address() as AddressInfo).port,
    ca: certificate.certificate,
    close: async () => {
      closing.abort();
      endUpgraded();
      await http.close();
    },
  };
}

/** @throws StatusError if the request has no valid path */
function pathOf({ url }: FastifyRequest): URL {
  const path = URL.parse(url, 'https://localhost');
  if (path === null) throw badRequest('the request has no valid path');
  return path;
}

function fail(error: unknown, reply: FastifyReply): void {
  const { status, code } = toStatusError(error);
  respond(reply, status, code);
}
