/** `POST /:place/models/:model/:route`, through which the page asks a Model. All are POSTs, since browsers name their origin. */
import { Readable } from 'node:stream';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import { askModel, type Question, Refusal, ROUTES, type Viewer } from './ask-model.ts';

type Asked = {
  readonly Params: Pick<Question, 'model' | 'route'> & { readonly place: string };
  readonly Body: Pick<Question, 'input' | 'apiKey'>;
};

/** Who has sent a request. `id` is the same for all requests of a viewer, and the signal ends the request. @throws Refusal */
export type Identify = (
  request: FastifyRequest,
  place: string,
  signal: AbortSignal,
) => Promise<Viewer & { readonly id: string }>;

const MAX_BODY_BYTES = 256 * 1024;
/** Fewer than a transport has connections, so that slow validators do not hold up the rest of the page. */
const MAX_REQUESTS = 24;
const MAX_REQUESTS_PER_VIEWER = 8;
const DEADLINE_MS = 10 * 60_000;

const schema = {
  params: {
    type: 'object',
    properties: { model: { type: 'string', pattern: '^[a-z0-9][-.a-z0-9]*$' }, route: { enum: Object.keys(ROUTES) } },
  },
  body: {
    type: 'object',
    properties: { input: { type: 'object' }, apiKey: { type: 'string', maxLength: 4096, pattern: '^\\P{Cc}*$' } },
  },
};

export function serveModels(http: FastifyInstance, identify: Identify): void {
  /** The viewer of each request under way. */
  const asking: string[] = [];
  http.post<Asked>('/:place/models/:model/:route', { schema, bodyLimit: MAX_BODY_BYTES }, async (request, reply) => {
    if (!isSameOrigin(request)) throw new Refusal(403, 'Only the page itself may send this request.');
    const stop = new AbortController();
    const { id, ...viewer } = await identify(request, request.params.place, stop.signal);
    // The browser has disconnected in the meantime, so there would be no `close` event.
    if (reply.raw.destroyed) return reply.hijack();
    if (asking.length >= MAX_REQUESTS || asking.filter((one) => one === id).length >= MAX_REQUESTS_PER_VIEWER)
      throw new Refusal(429, 'Too many requests are under way. Try again in a moment.');
    asking.push(id);
    const deadline = setTimeout(() => stop.abort(), DEADLINE_MS);
    reply.raw.once('close', () => {
      asking.splice(asking.indexOf(id), 1);
      clearTimeout(deadline);
      stop.abort();
    });
    const answer = await askModel(viewer, { ...request.body, ...request.params }, stop.signal);
    // No header of the validator is passed on, so it can neither set a cookie nor have its answer taken for a document.
    return reply.type('text/plain; charset=utf-8').header('x-accel-buffering', 'no').send(Readable.from(answer));
  });
}

/** Sec-Fetch-Site holds also where a proxy changes the Host header, but browsers send it only over HTTPS and to this machine. */
function isSameOrigin({ headers: { origin = '', host = '', 'sec-fetch-site': site } }: FastifyRequest): boolean {
  return site === undefined ? [`http://${host}`, `https://${host}`].includes(origin) : site === 'same-origin';
}
