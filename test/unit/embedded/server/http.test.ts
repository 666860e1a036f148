import { get } from 'node:https';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { KINDS, standInServer, TOKEN } from './fakes.ts';

let served: Awaited<ReturnType<typeof standInServer>>;
beforeEach(async () => {
  served = await standInServer();
  served.objects.put(KINDS.pods, { metadata: { name: 'web' }, spec: {} }, 'default');
});
afterEach(() => served.close());

const PODS = '/api/v1/namespaces/default/pods';
const GADGETS = '/apis/kube.test/v1alpha1/namespaces/default/gadgets';

describe('a request', () => {
  test.each([undefined, 'Bearer wrong', `Basic ${TOKEN}`, 'Bearer', `Bearer ${TOKEN}x`])(
    'with %s is not authenticated',
    async (header) => {
      const { code, json } = await served.call('GET', PODS, undefined, { authorization: header ?? '' });
      expect([code, json.message, json.reason]).toEqual([401, 'Unauthorized', 'Unauthorized']);
    },
  );

  test('for health or version needs no authentication', async () => {
    for (const path of ['/healthz', '/livez', '/readyz', '/version'])
      expect((await served.call('GET', path, undefined, { authorization: '' })).code).toBe(200);
  });

  test.each(['/api/v1/pods/../../../healthz', '/openapi/v3/../../healthz', '//localhost/healthz', 'http://[', '*'])(
    'to %s needs authentication too',
    async (path) => {
      const { port, ca } = served.server;
      const code = await new Promise((resolve, reject) => {
        get({ port, ca, host: '127.0.0.1', path, agent: false }, (answer) => resolve(answer.statusCode)).on(
          'error',
          reject,
        );
      });
      expect(code).toBe(path === 'http://[' ? 400 : 401);
    },
  );

  test('leaves no token in the log', async () => {
    served.objects.list = () => {
      throw new Error('a fault of the server');
    };
    expect((await served.call('GET', PODS)).json).toMatchObject({ code: 500, reason: 'InternalError' });
    expect(served.log).toMatchObject([{ message: 'a request failed', path: PODS }]);
    expect(JSON.stringify(served.log)).not.toContain(TOKEN);
  });
});

describe('a write', () => {
  const body = { metadata: { name: 'new' }, data: { a: 'b' } };

  test("passes the client's options to the store", async () => {
    served.objects.warnings.push('unknown field "x"', 'with "quotes" and\nlines');
    const query = 'dryRun=All&fieldValidation=Strict';
    const { code, headers } = await served.call('POST', `${PODS}?${query}`, body, {
      'user-agent': 'kubectl/v1 (linux)',
    });
    expect(code).toBe(201);
    expect(headers.warning).toEqual(['299 - "unknown field \\"x\\""', '299 - "with \\"quotes\\" and lines"']);
    expect(served.objects.calls).toEqual([
      {
        verb: 'create',
        kind: 'Pod',
        ref: { namespace: 'default', name: 'new' },
        body,
        options: { dryRun: true, fieldManager: 'kubectl', fieldValidation: 'Strict' },
      },
    ]);
  });

  test('is accepted as JSON, YAML or a patch type that the kind supports', async () => {
    expect(
      (await served.call('POST', PODS, 'metadata: {name: yaml}', { 'content-type': 'application/yaml' })).code,
    ).toBe(201);
    const patch = (path: string, type: string, text: string) =>
      served.call('PATCH', path, text, { 'content-type': `application/${type}` });
    expect((await patch(`${PODS}/web`, 'strategic-merge-patch+json', '{}')).code).toBe(200);
    expect((await patch(`${PODS}/web?fieldManager=me&force=true`, 'apply-patch+yaml', 'spec: {}')).code).toBe(200);
    expect(served.objects.calls.map((one) => one.body).slice(1)).toEqual([
      { type: 'strategic', body: {} },
      { type: 'apply', body: { spec: {} }, force: true },
    ]);
    expect((await patch(`${PODS}/web`, 'apply-patch+yaml', 'spec: {}')).json.message).toMatch(/fieldManager: Required/);
    expect((await patch(`${GADGETS}/x`, 'strategic-merge-patch+json', '{}')).code).toBe(415);
  });

  test.each([
    ['not valid JSON', '{', 400, /the body is not valid JSON/],
    ['a name that changes what objects inherit', '{"metadata":{"__proto__":{}}}', 400, /__proto__/],
    ['nesting without end', '['.repeat(1e5) + ']'.repeat(1e5), 400, /nested deeper than/],
    ['more than three mebibytes', `"${'x'.repeat(3 * 2 ** 20)}"`, 413, /Request entity too large: limit is 3145728/],
  ])('with %s is refused', async (_, text, code, says) => {
    const answer = await served.call('POST', PODS, text);
    expect([answer.code, answer.json.message]).toEqual([code, expect.stringMatching(says)]);
    expect(served.objects.calls).toEqual([]);
  });

  test.each([
    ['dryRun=some', /dryRun: Unsupported value: "some"/],
    ['fieldValidation=strict', /supported values: "Ignore", "Warn", "Strict"/],
    [`fieldManager=${'x'.repeat(129)}`, /Too long/],
  ])('with ?%s is refused', async (query, says) => {
    expect((await served.call('POST', `${PODS}?${query}`, body)).json.message).toMatch(says);
  });
});

describe('a deletion', () => {
  const options = async (query: string, body?: object) => {
    const { code, json } = await served.call('DELETE', `${PODS}/web${query}`, body);
    return [code, json.message ?? json.status, served.objects.calls.at(-1)?.options];
  };

  test('takes options from its query or its body', async () => {
    expect(await options('?gracePeriodSeconds=0&propagationPolicy=Orphan')).toEqual([
      200,
      'Success',
      { gracePeriodSeconds: 0, propagationPolicy: 'Orphan' },
    ]);
    served.objects.put(KINDS.pods, { metadata: { name: 'web' } }, 'default');
    const preconditions = { uid: 'u', resourceVersion: null };
    expect(
      await options('', { kind: 'DeleteOptions', gracePeriodSeconds: null, preconditions, dryRun: ['All'] }),
    ).toEqual([200, 'Success', { dryRun: true, preconditions: { uid: 'u' } }]);
  });

  test('returns the object while it still exists', async () => {
    served.objects.put(KINDS.pods, { metadata: { name: 'web', finalizers: ['x/y'] } }, 'default');
    expect((await served.call('DELETE', `${PODS}/web`)).json).toMatchObject({ kind: 'Pod', metadata: { name: 'web' } });
  });

  test('refuses unknown options', async () => {
    expect(await options('?gracePeriodSeconds=soon')).toEqual([
      400,
      expect.stringMatching(/not a whole number/),
      undefined,
    ]);
    expect(await options('', { kind: 'Pod' })).toEqual([
      400,
      expect.stringMatching(/must be a DeleteOptions/),
      undefined,
    ]);
  });
});

describe('a response', () => {
  const as = (type: string) => ({ accept: `application/json;as=${type};v=v1;g=meta.k8s.io,application/json` });

  test('is a table for kubectl get', async () => {
    const { json } = await served.call('GET', PODS, undefined, as('Table'));
    expect(json.columnDefinitions.map(({ name }: { name: string }) => name)).toEqual(['Name', 'Age']);
    expect(json.rows).toMatchObject([{ cells: ['web', '60s'], object: { kind: 'PartialObjectMetadata' } }]);
    const whole = await served.call('GET', `${PODS}/web?includeObject=Object`, undefined, as('Table'));
    expect(whole.json.rows[0].object).toMatchObject({ kind: 'Pod', spec: {} });
  });

  test('has only metadata if the client asks for that', async () => {
    const { json } = await served.call('GET', PODS, undefined, as('PartialObjectMetadataList'));
    expect(json.items).toEqual([
      {
        kind: 'PartialObjectMetadata',
        apiVersion: 'meta.k8s.io/v1',
        metadata: expect.objectContaining({ name: 'web' }),
      },
    ]);
  });

  test('is JSON if protobuf is preferred, and 406 if only protobuf is accepted', async () => {
    const protobuf = 'application/vnd.kubernetes.protobuf';
    expect((await served.call('GET', PODS, undefined, { accept: `${protobuf},application/json` })).json.kind).toBe(
      'PodList',
    );
    expect((await served.call('GET', PODS, undefined, { accept: protobuf })).code).toBe(406);
  });
});

test.each([
  ['GET', '/api/v1/nothing', 404, /the embedded cluster does not support nothing/],
  ['GET', '/apis/other.test/v1/things', 404, /could not find the requested resource/],
  ['GET', '/api/v1/pods/web', 404, /could not find/],
  ['GET', '/api/v1/namespaces/x/namespaces/y', 404, /could not find/],
  ['GET', '/api/v1/pods/%zz', 400, /.+/],
  ['POST', '/api/v1/pods', 405, /does not allow this method/],
  ['PUT', PODS, 405, /does not allow this method/],
  ['GET', `${PODS}/web/exec`, 405, /does not support "exec".*Use a kind cluster/],
  ['GET', '/somewhere', 404, /could not find/],
])('%s %s is refused with %i', async (method, path, code, says) => {
  const answer = await served.call(method, path, method === 'GET' ? undefined : {});
  expect([answer.code, answer.json]).toEqual([code, expect.objectContaining({ kind: 'Status', code })]);
  expect(answer.json.message).toMatch(says);
});
