import type { FastifyInstance } from 'fastify';
import { request } from 'undici';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { silent, systemClock } from '../../../src/lib/base/index.ts';
import { Broadcast } from '../../../src/ui/broadcast.ts';
import { Sessions } from '../../../src/ui/sessions.ts';
import { sharedPage } from '../../../src/ui/shared-page.ts';
import { TokenCheck } from '../../../src/ui/token-check.ts';
import { Watches } from '../../../src/ui/watches.ts';
import { StillClock } from '../lib/kube/clock.ts';

let http: FastifyInstance;
let url: string;
let valid: Set<string>;
let now: number;
let clock: StillClock;
beforeEach(async () => {
  valid = new Set(['mine', 'yours']);
  now = 0;
  clock = new StillClock();
  const watches = new Watches({
    clock: systemClock,
    log: silent,
    makeFeed: (token, namespace) => {
      const states = new Broadcast();
      states.send('state', JSON.stringify(`what ${token} may see in ${namespace}`));
      return { run: async () => undefined, size: 0, states, curves: new Broadcast() };
    },
  });
  const tokens = new TokenCheck({ now: () => now, ask: async (token) => valid.has(token) });
  http = sharedPage({
    namespace: 'default',
    tokens,
    sessions: new Sessions(() => now),
    watches,
    connect: () => expect.unreachable(),
    clock,
  });
  http.addHook('onClose', () => watches.close());
  url = await http.listen({ host: '127.0.0.1', port: 0 });
});
afterEach(() => http.close());

type Headers = Readonly<Record<string, string>>;

const signIn = (token: string, headers: Headers = {}) =>
  http.inject({ method: 'POST', url: '/default/session', payload: { token }, headers });
const cookieOf = async (token: string): Promise<string> =>
  String((await signIn(token)).headers['set-cookie']).split(';')[0] ?? '';

/** The status, and the text up to the first state. */
async function live(headers: Headers, namespace = 'default') {
  const { statusCode, body } = await request(`${url}/${namespace}/live`, { headers });
  let text = '';
  for await (const part of body) {
    text += part;
    if (text.includes('event: state')) break;
  }
  return { code: statusCode, text };
}

it('shows nothing of the cluster without a token', async () => {
  expect(await live({})).toMatchObject({ code: 401 });
  expect(await live({ cookie: 'murmuration-session=guessed' })).toMatchObject({ code: 401 });
  expect(await live({ authorization: 'Bearer wrong' })).toMatchObject({ code: 401 });
  expect((await http.inject('/')).headers.location).toBe('default/');
  expect((await http.inject('/default/')).statusCode).toBe(200);
});

it('shows each viewer what their token may read, whether it comes from the form or from a proxy', async () => {
  const mine = await live({ cookie: await cookieOf('mine') });
  expect(mine.text).toContain('event: access\ndata: "session"');
  expect(mine.text).toContain('what mine may see in default');
  const yours = await live({ authorization: 'Bearer yours' }, 'birds');
  expect(yours.text).toContain('event: access\ndata: "proxy"');
  expect(yours.text).toContain('what yours may see in birds');
});

it('keeps the token to itself: the browser gets a cookie that scripts and other sites cannot use', async () => {
  const { statusCode, headers, body } = await signIn('mine', { origin: 'https://page.example' });
  expect([statusCode, body]).toEqual([204, '']);
  expect(headers['set-cookie']).toMatch(/^murmuration-session=[\w-]{32}; Path=\/; HttpOnly; SameSite=Strict; Secure$/);
  expect((await signIn('mine', { origin: 'http://127.0.0.1:8400' })).headers['set-cookie']).not.toContain('Secure');
});

it('says that a token is wrong, and gives no session', async () => {
  const { statusCode, headers, body } = await signIn('wrong');
  expect([statusCode, headers['set-cookie']]).toEqual([401, undefined]);
  expect(body).toBe('The cluster rejects this token. It is wrong, or it has expired.');
});

it('asks for a new token when the old one has expired, after 12 hours, and after signing out', async () => {
  const [expired, old] = [await cookieOf('yours'), await cookieOf('mine')];
  valid.delete('yours');
  expect(await live({ cookie: expired })).toMatchObject({ code: 401 });
  expect(await live({ cookie: old })).toMatchObject({ code: 200 });
  now = 12 * 3_600_000;
  expect(await live({ cookie: old })).toMatchObject({ code: 401 });
  const left = await cookieOf('mine');
  await http.inject({ method: 'DELETE', url: '/default/session', headers: { cookie: left } });
  expect(await live({ cookie: left })).toMatchObject({ code: 401 });
});

it('gives the place of a closed page to the next one', async () => {
  const headers = { authorization: 'Bearer mine' };
  for (const namespace of ['a', 'b', 'c', 'd']) expect(await live(headers, namespace)).toMatchObject({ code: 200 });
  await expect.poll(async () => (await live(headers, 'e')).code).toBe(200);
});

it('can be used by no other site', async () => {
  const cookie = await cookieOf('mine');
  expect(await live({ cookie, 'sec-fetch-site': 'cross-site' })).toMatchObject({ code: 403 });
  const form = { 'content-type': 'text/plain' };
  const sent = await http.inject({
    method: 'POST',
    url: '/default/session',
    payload: '{"token":"mine"}',
    headers: form,
  });
  expect(sent.statusCode).toBe(415);
  const link = { 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'navigate' };
  expect((await http.inject({ url: '/default/', headers: link })).statusCode).toBe(200);
});

it.each([
  ['its address', (_: number) => '192.0.2.1'],
  ['made-up addresses before its own', (turn: number) => `198.51.100.${turn}, 192.0.2.1`],
  ['changing ports', (turn: number) => `192.0.2.1:${4000 + turn}`],
  ['IPv6 and changing ports', (turn: number) => `[2001:db8::1]:${4000 + turn}`],
  ['text that is no address', (turn: number) => `name-${turn}`],
])('limits the wrong tokens of one client behind a proxy, not of others: %s', async (_, forwardedFor) => {
  const codes: number[] = [];
  for (let turn = 0; turn < 25; turn += 1) {
    codes.push((await signIn(`wrong-${turn}`, { 'x-forwarded-for': forwardedFor(turn) })).statusCode);
  }
  expect(codes.slice(20)).toEqual([401, 429, 429, 429, 429]);
  const other = { 'x-forwarded-for': '192.0.2.2' };
  expect((await signIn('mine', other)).statusCode).toBe(204);
  expect(await live({ ...other, authorization: 'Bearer yours' })).toMatchObject({ code: 200 });
});

it('tells proxies not to buffer events, and sends a heartbeat every 5 s until the page is closed', async () => {
  const { headers, body } = await request(`${url}/default/live`, { headers: { authorization: 'Bearer mine' } });
  expect(headers['x-accel-buffering']).toBe('no');
  await clock.pass(10_000);
  let text = '';
  for await (const part of body) {
    text += part;
    if (text.endsWith('event: heartbeat\ndata: 1\n\n'.repeat(2))) break;
  }
  await expect.poll(() => clock.timers).toBe(0);
});
