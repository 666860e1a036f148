import { once } from 'node:events';
import { PassThrough, Readable } from 'node:stream';
import { request } from 'undici';
import { expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../../src/lib/base/index.ts';
import type { TransportRequest } from '../../../src/lib/kube/index.ts';
import { Sessions } from '../../../src/ui/sessions.ts';
import { sharedPage } from '../../../src/ui/shared-page.ts';

const OWN = { host: 'page.example', origin: 'https://page.example', authorization: 'Bearer mine' };
const answerOf = (status: number, text: string) => ({
  status,
  headers: { 'content-type': 'text/html', 'set-cookie': 'a=b' },
  body: Readable.from([Buffer.from(text)]),
});

/** The operator's page in front of the pods `a` and `b`. */
function setUp(answer = (_: TransportRequest): object => answerOf(200, '<p>')) {
  const sent: (TransportRequest & { token: string })[] = [];
  const client = {
    find: async () => ({ metadata: { name: 'birds' }, spec: {} }),
    list: async () => ({
      items: ['a', 'b'].map((name) => ({ metadata: { name }, spec: {}, status: { podName: name } })),
    }),
  };
  const transportOf = (token: string) => ({
    async request(one: TransportRequest) {
      sent.push({ ...one, token });
      return answer(one);
    },
  });
  const sessions = new Sessions(() => 0);
  const http = sharedPage({
    ...{ namespace: 'default', sessions, watches: {} as never, clock: systemClock },
    tokens: { check: async (token) => (token === 'wrong' ? 'refused' : 'accepted') },
    connect: (token) => ({ client, transport: transportOf(token) }) as never,
  });
  onTestFinished(() => http.close());
  const post = (path: string, headers: object = {}, payload: object = {}) =>
    http.inject({ method: 'POST', url: `/zoo/models/${path}`, headers: { ...OWN, ...headers }, payload });
  return { http, sent, sessions, post };
}

it("asks the named model with the viewer's token and the typed key, and nothing else of the request", async () => {
  const { post, sent, sessions } = setUp();
  const cookie = `murmuration-session=${sessions.begin('yours')}`;
  await post('birds/chat', { authorization: '', cookie }, { apiKey: 'key', model: 'x', input: { model: 'x' } });
  const path = '/api/v1/namespaces/zoo/pods/a:8080/proxy/v1/chat/completions';
  expect(sent).toMatchObject([{ token: 'yours', path, body: '{"model":"birds"}' }]);
  expect(sent[0]?.headers).toEqual({ accept: '*/*', 'content-type': 'application/json', 'x-api-key': 'key' });
});

it('passes on an answer as plain text, without its headers', async () => {
  const { headers, body } = await setUp().post('birds/predict');
  expect([body, headers['content-type'], headers['set-cookie']]).toEqual([
    '<p>',
    'text/plain; charset=utf-8',
    undefined,
  ]);
});

it.each([
  ['no token', 401, 'birds/predict', { authorization: '' }, {}],
  ['a wrong token', 401, 'birds/predict', { authorization: 'Bearer wrong' }, {}],
  ['another origin', 403, 'birds/predict', { origin: 'https://page.example:8443' }, {}],
  ['a hidden origin', 403, 'birds/predict', { origin: 'null' }, {}],
  ['a form of another site', 403, 'birds/predict', { 'sec-fetch-site': 'same-site', 'sec-fetch-mode': 'navigate' }, {}],
  ['another route', 400, 'birds/certificate', {}, {}],
  ['a path as the model', 400, '..%2Fevidence/predict', {}, {}],
  ['a key of two lines', 400, 'birds/predict', {}, { apiKey: 'a\nb' }],
  ['a large input', 413, 'birds/predict', {}, { input: { text: 'a'.repeat(300_000) } }],
])('asks no validator for a request with %s', async (_, status, path, headers, payload) => {
  const { post, sent } = setUp();
  expect([(await post(path, headers, payload)).statusCode, sent]).toEqual([status, []]);
});

it('works behind a proxy that changes the host', async () => {
  expect((await setUp().post('birds/predict', { host: 'ui:80', 'sec-fetch-site': 'same-origin' })).statusCode).toBe(
    200,
  );
});

it('asks the next validator if one cannot answer', async () => {
  const { post } = setUp(({ path }) => (path.includes('/a:') ? answerOf(503, '') : answerOf(200, 'from b')));
  expect((await post('birds/evaluation')).body).toBe('from b');
});

it('limits the requests of each viewer, and cancels one whose browser has left', async () => {
  const { http, post, sent } = setUp(() => {
    const body = new PassThrough();
    body.write('data: ');
    return { status: 200, body };
  });
  const url = await http.listen({ host: '127.0.0.1', port: 0 });
  const chat = (authorization = OWN.authorization) =>
    request(`${url}/zoo/models/birds/chat`, {
      method: 'POST',
      headers: { ...OWN, authorization, 'content-type': 'application/json' },
      body: '{}',
    });
  const open = await Promise.all(Array.from({ length: 8 }, () => chat()));
  expect((await post('birds/chat')).statusCode).toBe(429);
  open.push(await chat('Bearer yours'));
  expect(open.at(-1)?.statusCode).toBe(200);
  for (const { body } of open) body.on('error', () => undefined).destroy();
  await Promise.all(sent.map(({ signal }) => once(signal, 'abort')));
  expect((await post('crows/chat')).statusCode).not.toBe(429);
});
