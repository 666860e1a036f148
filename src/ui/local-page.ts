/**
 * Serves the page to one person on loopback. A random token is part of every path, so that neither other users of the machine
 * nor other web pages can read it. The Host header must name this machine, so that no foreign name can be pointed to it.
 */
import { timingSafeEqual } from 'node:crypto';
import type { Clock } from '../lib/base/index.ts';
import type { Viewer } from './ask-model.ts';
import { serveModels } from './model-routes.ts';
import { type Feeds, pageServer, sendEvents } from './server.ts';

export interface LocalPageOptions {
  readonly token: string;
  /** 0 for a free port. */
  readonly port: number;
  readonly feeds: Feeds;
  readonly viewer: Viewer;
  readonly clock: Clock;
}

export interface RunningPage {
  /** Where it is served; with the token, if it has one. */
  readonly url: string;
  close(): Promise<void>;
}

/** Names of this machine that no DNS server can change. */
const loopbackHosts = new Set(['127.0.0.1', 'localhost', '[::1]']);

/** @throws if the port is taken */
export async function serveLocalPage({ token, port, feeds, viewer, clock }: LocalPageOptions): Promise<RunningPage> {
  const http = pageServer(1024);
  http.addHook('onRequest', async (request, reply) => {
    const [, given = ''] = request.url.split(/[/?]/);
    if (!loopbackHosts.has((request.headers.host ?? '').replace(/:\d+$/, ''))) {
      return reply.code(421).type('text/plain').send('Open the address that murmur ui has printed.\n');
    }
    if (!isSame(given, token)) {
      return reply
        .code(404)
        .type('text/plain')
        .send(
          'There is no page here. Open the whole address that murmur ui has printed: it is new after each start.\n',
        );
    }
    return undefined;
  });
  http.get('/:place/live', (_, reply) => sendEvents(reply, feeds, clock));
  serveModels(http, async () => ({ ...viewer, id: token }));
  const origin = await http.listen({ host: '127.0.0.1', port });
  return { url: `${origin}/${token}/`, close: () => http.close() };
}

const isSame = (given: string, token: string): boolean => {
  const [a, b] = [Buffer.from(given), Buffer.from(token)];
  return a.length === b.length && timingSafeEqual(a, b);
};
