/** Forwards HTTP requests to a port of a pod: `kubectl get --raw .../pods/NAME:PORT/proxy/metrics`. */
import { type IncomingMessage, request as send } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { unavailable } from '../../status-error.ts';
import type { RequestContext } from '../request.ts';
import type { Target } from './target.ts';

/** Headers that are not forwarded: hop-by-hop headers (RFC 9110, 7.6.1), and the token for the API server. */
const DROPPED_HEADERS = [
  'authorization',
  'connection',
  'host',
  'keep-alive',
  'proxy-authenticate',
  'proxy-authorization',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
];

function forwardedHeaders({ headers }: IncomingMessage): Record<string, string | string[]> {
  const named = (headers.connection ?? '').split(',').map((name) => name.trim().toLowerCase());
  const passed: Record<string, string | string[]> = {};
  for (const [name, value] of Object.entries(headers))
    if (value !== undefined && !DROPPED_HEADERS.includes(name) && !named.includes(name)) passed[name] = value;
  return passed;
}

export async function serveProxy(context: RequestContext, { pod, port }: Target): Promise<void> {
  const { cluster, request, reply, info, signal } = context;
  const connection = await cluster.pods.open(pod, port);
  connection.on('error', () => undefined);
  const { search } = new URL(request.raw.url ?? '', 'http://localhost');
  const chunked = request.headers['transfer-encoding'] === undefined ? {} : { 'transfer-encoding': 'chunked' };
  const outgoing = send({
    createConnection: () => connection,
    method: request.method,
    path: `${info.rest || '/'}${search}`,
    headers: { ...forwardedHeaders(request.raw), ...chunked, host: `${pod.name}:${port}`, connection: 'close' },
    signal,
  });
  const responded = new Promise<IncomingMessage>((resolve, reject) => {
    outgoing.once('response', resolve);
    outgoing.once('error', reject);
  });
  // The pod may respond and disconnect before it has read the whole request. Its response is still valid.
  pipeline(request.raw, outgoing).catch(() => undefined);
  const response = await responded.catch((error: Error) => {
    connection.destroy();
    throw unavailable(`error trying to reach service: ${error.message}`);
  });
  reply.hijack();
  reply.raw.writeHead(response.statusCode ?? 502, forwardedHeaders(response));
  reply.raw.flushHeaders();
  await pipeline(response, reply.raw).catch((error: unknown) => {
    cluster.log.debug({ err: error, pod: `${pod.namespace}/${pod.name}` }, 'a proxied response failed');
  });
}
