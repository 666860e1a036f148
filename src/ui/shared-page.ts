/**
 * Serves the page to everybody who has a token of the cluster. Each viewer sees what the token may read.
 *
 * The token comes from a proxy, as `Authorization: Bearer`, or from the sign-in form. Then it stays here, and the browser gets a
 * cookie with the id of a session. Browsers send this cookie only from pages of the name under which the viewer has signed in, so
 * no other page can use it, whatever its name is made to point to.
 */
import { isIP } from 'node:net';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { Clock } from '../lib/base/index.ts';
import { Refusal, type Viewer } from './ask-model.ts';
import { Broadcast } from './broadcast.ts';
import { serveModels } from './model-routes.ts';
import { pageServer, sendEvents } from './server.ts';
import type { Sessions } from './sessions.ts';
import type { Checked, Source, TokenCheck } from './token-check.ts';
import type { Watches } from './watches.ts';

export interface SharedPageOptions {
  /** Shown first. */
  readonly namespace: string;
  readonly tokens: Pick<TokenCheck, 'check'>;
  readonly sessions: Sessions;
  readonly watches: Watches;
  /** A connection with this token, and no other credentials, until the signal. */
  readonly connect: (token: string, namespace: string, signal: AbortSignal) => Omit<Viewer, 'namespace'>;
  readonly clock: Clock;
}

type Place = { readonly Params: { readonly place: string } };

const cookieName = 'murmuration-session';
/** After this time a page has to reconnect, so that it ends with its session. ms */
const MAX_STREAM_MS = 3_600_000;
const namespacePattern = /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/;

const refusals: Readonly<Record<Exclude<Checked, 'accepted'>, readonly [code: number, text: string]>> = {
  refused: [401, 'The cluster rejects this token. It is wrong, or it has expired.'],
  busy: [429, 'Too many wrong tokens came from your address. Try again in a minute.'],
};

/** The caller listens, and closes it. */
export function sharedPage({
  namespace,
  tokens,
  sessions,
  watches,
  connect,
  clock,
}: SharedPageOptions): FastifyInstance {
  const http = pageServer(16_384);
  // Cross-origin JSON needs a CORS preflight, which this server never allows.
  http.removeContentTypeParser('text/plain');
  http.addHook('preHandler', async ({ headers, params }, reply) => {
    const isForeign = ['cross-site', 'same-site'].includes(String(headers['sec-fetch-site']));
    if (isForeign && headers['sec-fetch-mode'] !== 'navigate') return refuse(reply, 403, 'Open this page by itself.');
    const { place } = params as Partial<Place['Params']>;
    if (place !== undefined && !namespacePattern.test(place)) return refuse(reply, 404, 'There is no such namespace.');
    return undefined;
  });
  http.get('/', (_, reply) => reply.redirect(`${namespace}/`));

  http.get<Place>('/:place/live', async (request, reply) => {
    const proxied = bearerOf(request);
    const token = proxied ?? sessions.tokenOf(sessionOf(request));
    if (token === undefined) return refuse(reply, 401, 'You see what your token may read in this cluster.');
    const { place } = request.params;
    const checked = await tokens.check(token, place, proxied === undefined ? undefined : sourceOf(request));
    if (checked !== 'accepted') return refuse(reply, ...refusals[checked]);
    // The browser has disconnected in the meantime, so there would be no `close` event.
    if (reply.raw.destroyed) return reply.hijack();
    const subscription = watches.join(token, place);
    if (subscription === undefined) return refuse(reply, 503, 'Too many pages are open. Close some, or wait.');
    reply.raw.once('close', subscription.leave);
    const access = new Broadcast();
    access.send('access', JSON.stringify(proxied === undefined ? 'session' : 'proxy'));
    const signal = AbortSignal.any([subscription.signal, AbortSignal.timeout(MAX_STREAM_MS)]);
    sendEvents(reply, { access, state: subscription.feed.states, curves: subscription.feed.curves }, clock, signal);
    return reply;
  });

  serveModels(http, async (request, place, signal) => {
    const proxied = bearerOf(request);
    const token = proxied ?? sessions.tokenOf(sessionOf(request));
    if (token === undefined) throw new Refusal(401, 'You are not signed in. Reload the page.');
    const checked = await tokens.check(token, place, proxied === undefined ? undefined : sourceOf(request));
    if (checked !== 'accepted') throw new Refusal(...refusals[checked]);
    return { ...connect(token, place, signal), namespace: place, id: token };
  });

  http.post<Place & { readonly Body: { readonly token: string } }>(
    '/:place/session',
    { schema: { body: { type: 'object', required: ['token'], properties: { token: { type: 'string' } } } } },
    async (request, reply) => {
      const token = request.body.token.trim();
      const checked = await tokens.check(token, request.params.place, sourceOf(request));
      if (checked !== 'accepted') return refuse(reply, ...refusals[checked]);
      return reply
        .header('set-cookie', cookieOf(request, sessions.begin(token)))
        .code(204)
        .send();
    },
  );

  http.delete('/:place/session', (request, reply) => {
    const id = sessionOf(request);
    const token = sessions.tokenOf(id);
    sessions.end(id);
    if (token !== undefined) watches.end(token);
    return reply
      .header('set-cookie', `${cookieOf(request, '')}; Max-Age=0`)
      .code(204)
      .send();
  });
  return http;
}

const refuse = (reply: FastifyReply, code: number, text: string): FastifyReply =>
  reply.code(code).type('text/plain; charset=utf-8').send(text);

/** A proxy appends the address of its client to X-Forwarded-For. Earlier entries come from the client, which can forge them. */
function sourceOf({ ip, headers }: FastifyRequest): Source {
  const last =
    String(headers['x-forwarded-for'] ?? '')
      .split(',')
      .at(-1)
      ?.trim() ?? '';
  // Some load balancers add the client's port, as in 192.0.2.1:4711 or [2001:db8::1]:4711.
  const [, v4, v6] = /^(?:([\d.]+)|\[([^\]]+)\]):\d+$/.exec(last) ?? [];
  const address = v4 ?? v6 ?? last;
  return { peer: ip, forwardedFor: isIP(address) === 0 ? undefined : address };
}

const bearerOf = ({ headers }: FastifyRequest): string | undefined =>
  /^Bearer +(\S+) *$/i.exec(headers.authorization ?? '')?.[1];

const sessionOf = ({ headers }: FastifyRequest): string =>
  new RegExp(`(?:^|; *)${cookieName}=([\\w-]+)`).exec(headers.cookie ?? '')?.[1] ?? '';

/** The Origin header tells whether the browser uses HTTPS, also behind a proxy. */
const cookieOf = ({ headers }: FastifyRequest, id: string): string =>
  `${cookieName}=${id}; Path=/; HttpOnly; SameSite=Strict${headers.origin?.startsWith('https:') === true ? '; Secure' : ''}`;
