/** What the local and the shared server have in common: headers, files, and the event stream that updates the page. */
import Fastify, { type FastifyInstance, type FastifyReply } from 'fastify';
import type { Clock } from '../lib/base/index.ts';
import { documentText, moduleText, staticText } from './assets.ts';
import type { Broadcast } from './broadcast.ts';

/** Messages by the name of their event. */
export type Feeds = Readonly<Record<string, Broadcast>>;

/** By missing a few, the page notices a connection that has stalled. They also keep proxies from closing a silent response. ms */
const HEARTBEAT_MS = 5000;

const headers = {
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; " +
    "form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'",
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
  'cache-control': 'no-store',
};

/**
 * A server with the files of the page at `/:place/`. Who may see what is up to the caller, who adds hooks and the stream
 * `/:place/live`.
 * @param bodyLimit maximum size of a request body. bytes
 */
export function pageServer(bodyLimit: number): FastifyInstance {
  const http = Fastify({ logger: false, bodyLimit, requestTimeout: 10_000, forceCloseConnections: true });
  http.addHook('onRequest', async (_, reply) => void reply.headers(headers));
  // Relative, for proxies that serve the page under a path.
  http.get<{ Params: { place: string } }>('/:place', ({ params }, reply) =>
    reply.redirect(`./${encodeURIComponent(params.place)}/`),
  );
  http.get('/:place/', async (_, reply) => reply.type('text/html; charset=utf-8').send(await documentText()));
  http.get('/:place/style.css', async (_, reply) =>
    reply.type('text/css; charset=utf-8').send(await staticText('style.css')),
  );
  http.get('/:place/icon.svg', async (_, reply) => reply.type('image/svg+xml').send(await staticText('icon.svg')));
  http.get<{ Params: { file: string } }>('/:place/page/:file', async ({ params }, reply) => {
    const text = await moduleText(params.file);
    if (text === undefined) return reply.code(404).type('text/plain').send('There is no such file.\n');
    return reply.type('text/javascript; charset=utf-8').send(text);
  });
  return http;
}

/**
 * Server-sent events. A browser that reads slowly gets the newest message only.
 * @param signal ends the stream. The browser then asks for a new one
 */
export function sendEvents(reply: FastifyReply, feeds: Feeds, clock: Clock, signal?: AbortSignal): void {
  reply.hijack();
  const { raw } = reply;
  // Without X-Accel-Buffering, nginx holds events back until its buffer is full.
  raw.writeHead(200, { ...headers, 'content-type': 'text/event-stream; charset=utf-8', 'x-accel-buffering': 'no' });
  raw.write('retry: 1000\n\n');
  const beat = (): void => {
    // Browsers drop an event without data.
    if (!raw.writableEnded && !raw.writableNeedDrain) raw.write('event: heartbeat\ndata: 1\n\n');
    stopHeartbeat = clock.after(HEARTBEAT_MS, beat);
  };
  let stopHeartbeat = clock.after(HEARTBEAT_MS, beat);
  const stops = Object.entries(feeds).map(([event, feed]) => {
    const waiting = new Set<string>();
    const flush = (): void => {
      if (raw.writableEnded) return;
      for (const name of waiting) {
        if (raw.writableNeedDrain) return void raw.once('drain', flush);
        waiting.delete(name);
        const message = feed.newest(name);
        // JSON has no line breaks, so it is one line of an event.
        if (message !== undefined) raw.write(`event: ${event}\ndata: ${message}\n\n`);
      }
    };
    return feed.listen((name) => {
      const isBlocked = waiting.size > 0;
      waiting.add(name);
      if (!isBlocked) flush();
    });
  });
  const end = (): void => void raw.end();
  signal?.addEventListener('abort', end, { once: true });
  raw.once('close', () => {
    signal?.removeEventListener('abort', end);
    stopHeartbeat();
    for (const stop of stops) stop();
  });
}
