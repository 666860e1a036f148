import { readFileSync } from 'node:fs';
import { Counter, Registry } from 'prom-client';
import { describe, expect, it, onTestFinished } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { createHttp, type HttpOptions } from '../../../../src/validator/http/server.ts';
import { Stand } from '../../ml/serving/fixtures.ts';

function http(overrides: Partial<HttpOptions> = {}) {
  const made = createHttp({
    metrics: new Registry(),
    refresh: () => undefined,
    notReady: () => undefined,
    status: () => ({ name: 'flock-0' }),
    serving: new Stand().routes,
    catalog: { find: () => [], certificate: () => undefined },
    history: () => undefined,
    ...overrides,
  });
  onTestFinished(() => made.close());
  return { made, get: (url: string) => made.inject({ url }) };
}

describe('the HTTP server', () => {
  it('serves no blocks: only the gateway does, which is reachable from the pod alone', async () => {
    const answer = await http().get('/ipfs/bafkreifzjut3te7nhyekklss27nh3k72ysco7y32koao5eei66wof36n5e?format=raw');
    expect(answer.statusCode).toBe(404);
  });
});

describe('a client that has no port forward', () => {
  const catalog = { find: () => [{ name: 'digits', accuracy: 1 } as never], certificate: () => ({}) as never };
  const server = () => http({ catalog }).made.get('/added-later', async () => 'secret');
  const strangers = [
    { remoteAddress: '10.244.1.7' },
    { remoteAddress: '127.0.0.6' },
    { headers: { 'x-forwarded-for': '203.0.113.7' } },
  ];

  it.each(['/status', '/v1/models?q=', '/v1/models/digits/certificate', '/added-later'])(
    'does not get %s',
    async (url) => {
      const made = server();
      for (const stranger of strangers)
        for (const method of ['GET', 'HEAD'] as const)
          expect((await made.inject({ url, method, ...stranger })).statusCode).toBe(403);
      for (const remoteAddress of ['127.0.0.1', '::1', '::ffff:127.0.0.1'])
        expect((await made.inject({ url, remoteAddress })).statusCode).toBe(200);
    },
  );

  it('gets health, metrics, the names of language models, and what a client of predictions needs', async () => {
    const made = server();
    for (const url of ['/healthz', '/readyz', '/metrics', '/v1/models/digits', '/v1/models/digits/metadata'])
      expect((await made.inject({ url, ...strangers[0] })).statusCode, url).toBe((await made.inject(url)).statusCode);
    expect((await made.inject({ url: '/v1/models', ...strangers[0] })).json()).toEqual({ object: 'list', data: [] });
    const call = { method: 'POST', url: '/v1/models/digits:predict', body: '{}' } as const;
    expect((await made.inject({ ...call, ...strangers[0] })).body).toBe((await made.inject(call)).body);
  });
});

describe('health', () => {
  it('is always alive, and ready once there is a charter', async () => {
    let why: string | undefined = 'no charter yet';
    const { get } = http({ notReady: () => why });
    expect((await get('/healthz')).statusCode).toBe(200);
    const unready = await get('/readyz');
    expect([unready.statusCode, unready.body]).toEqual([503, 'no charter yet\n']);
    why = undefined;
    expect((await get('/readyz')).statusCode).toBe(200);
  });

  it('brings metrics up to date before they are read', async () => {
    const metrics = new Registry();
    const peers = new Counter({ name: 'peers_total', help: 'Peers.', registers: [metrics] });
    const answer = await http({ metrics, refresh: () => peers.inc(3) }).get('/metrics');
    expect(answer.body).toContain('peers_total 3');
  });
});

describe('the catalog', () => {
  const answer = { certificate: { version: 'bafy' } } as never;
  const catalog = {
    find: (words: string) => [{ name: words } as never],
    certificate: (name: string, version?: string) =>
      name === 'digits' && (version === undefined || version === 'bafy') ? answer : undefined,
  };

  it('is not published by the example Gateway', async () => {
    const [, route] = parseAllDocuments(readFileSync('manifests/serving/gateway.yaml', 'utf8'));
    const chat = { name: 'chat', spec: { architecture: { pretrained: {} } } } as never;
    const { get } = http({ catalog, serving: { ...new Stand().routes, models: () => [chat] } });
    const published: unknown[] = [];
    for (const { matches, filters } of route!.toJS().spec.rules)
      for (const { path } of matches) {
        const answer = await get(filters?.[0].urlRewrite.path.replaceFullPath ?? path.value);
        if (answer.statusCode === 200) published.push(answer.json());
      }
    expect(published).toEqual([{ object: 'list', data: [expect.objectContaining({ id: 'chat' })] }]);
  });

  it('lists models by search words', async () => {
    const { get } = http({ catalog });
    expect((await get('/v1/models')).json()).toEqual({ models: [{ name: '' }], object: 'list', data: [] });
    expect((await get('/v1/models?q=two%20words')).json()).toMatchObject({ models: [{ name: 'two words' }] });
  });

  it('gives the certificate of the newest or a given version', async () => {
    const { get } = http({ catalog });
    expect((await get('/v1/models/digits/certificate')).json()).toEqual(answer);
    expect((await get('/v1/models/digits/certificate?version=bafy')).json()).toEqual(answer);
    const other = await get('/v1/models/digits/certificate?version=other');
    expect([other.statusCode, other.json().error]).toEqual([
      404,
      'This validator knows no certificate of version other of a model "digits", or not yet.',
    ]);
    expect((await get('/v1/models/cats/certificate')).statusCode).toBe(404);
  });

  it.each([
    '/v1/models?q=a&q=b',
    `/v1/models?q=${'x'.repeat(300)}`,
    '/v1/models/digits/certificate?version=a&version=b',
  ])('refuses an invalid request: %s', async (url) => {
    const refused = await http({ catalog }).get(url);
    expect([refused.statusCode, Object.keys(refused.json())]).toEqual([400, ['error']]);
  });
});

describe('the learning curve', () => {
  it('is given for a model that is trained here, and for no other', async () => {
    const points = [{ at: 1, updates: 2, loss: 0.5, accuracy: 0.8, divergence: null }];
    const { get } = http({ history: (name) => (name === 'digits' ? { uid: 'u', points } : undefined) });
    expect((await get('/v1/models/digits/history')).json()).toEqual({ model: { name: 'digits', uid: 'u' }, points });
    const other = await get('/v1/models/letters/history');
    expect([other.statusCode, other.json().error]).toEqual([404, expect.stringContaining('"letters"')]);
  });
});
