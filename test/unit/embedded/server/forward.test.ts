import { duplexPair, PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { KubeConfig, PortForward } from '@kubernetes/client-node';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { WebSocket } from 'ws';
import { serveSpdyForward } from '../../../../src/embedded/server/pods/spdy-forward.ts';
import { readFrames } from '../../../../src/embedded/server/spdy/frames.ts';
import { KINDS, standInServer, TOKEN } from './fakes.ts';
import { Compressor, data, open } from './spdy-client.ts';

let served: Awaited<ReturnType<typeof standInServer>>;
beforeEach(async () => {
  served = await standInServer();
  const ports = [{ name: 'http', containerPort: 80 }];
  const ready = { conditions: [{ type: 'Ready', status: 'True' }] };
  const web = { metadata: { name: 'web' }, spec: { containers: [{ name: 'c', ports }] }, status: ready };
  served.objects.put(KINDS.pods, web, 'default');
  served.objects.put(
    KINDS.services,
    { metadata: { name: 'web' }, spec: { selector: { a: 'b' }, ports: [{ port: 8080, targetPort: 'http' }] } },
    'default',
  );
});
afterEach(() => served.close());

const ROOT = '/api/v1/namespaces/default';

describe('a proxied request', () => {
  /** Echoes each request. */
  const echo = () =>
    served.pods.serve(80, (socket) => {
      socket.once('data', (bytes: Buffer) => {
        const body = bytes.toString().replace(/\r\n/g, '\n');
        socket.end(`HTTP/1.1 201 Created\r\nx-of: the pod\r\ncontent-length: ${body.length}\r\n\r\n${body}`);
      });
    });

  test.each(['pods/web:80', 'pods/web', 'pods/http:web:80', 'services/web:8080', 'services/web'])(
    'to %s arrives unchanged, without the token',
    async (target) => {
      await echo();
      const headers = { 'x-mine': 'yes', 'content-type': 'text/odd' };
      const {
        code,
        headers: got,
        text: payload,
      } = await served.call('PUT', `${ROOT}/${target}/proxy/a%2Fb?c=d`, 'body', headers);
      expect([code, got['x-of']]).toEqual([201, 'the pod']);
      expect(payload).toMatch(/^PUT \/a%2Fb\?c=d HTTP\/1\.1\n[\s\S]*x-mine: yes\n[\s\S]*\n\nbody$/);
      expect(payload).not.toContain(TOKEN);
    },
  );

  test.each([
    ['pods/web:81', 503, /connection refused/],
    ['pods/web:none', 400, /has no port "none"/],
    ['pods/nobody:80', 404, /pods "nobody" not found/],
    ['pods/https:web:443', 400, /to http only/],
    ['services/web:1', 503, /no service port "1" found/],
  ])('to %s is refused', async (target, code, says) => {
    const answer = await served.call('GET', `${ROOT}/${target}/proxy/`);
    expect([answer.code, answer.json.message]).toEqual([code, expect.stringMatching(says)]);
  });

  test.each([
    ['is terminating', { deletionTimestamp: '2026-01-01T00:00:00Z' }, 'True'],
    ['is not ready', {}, 'False'],
  ])('to a Service does not reach a pod that %s', async (_, metadata, status) => {
    await echo();
    const get = async () => (await served.call('GET', `${ROOT}/services/web:8080/proxy/`)).code;
    expect(await get()).toBe(201);
    const spec = { containers: [{ name: 'c', ports: [{ name: 'http', containerPort: 80 }] }] };
    const conditions = [{ type: 'Ready', status }];
    served.objects.put(KINDS.pods, { metadata: { name: 'web', ...metadata }, spec, status: { conditions } }, 'default');
    expect(await get()).toBe(503);
  });

  test('to a pod that does not speak HTTP is answered by the server', async () => {
    await served.pods.serve(80, (socket) => socket.end('what?'));
    expect((await served.call('GET', `${ROOT}/pods/web:80/proxy/`)).json.message).toMatch(
      /error trying to reach service/,
    );
  });
});

describe('a port-forward of a client library', () => {
  const dial = async (port: number, input: PassThrough, pod = 'web') => {
    const config = new KubeConfig();
    const { url, ca } = served.server;
    const cluster = { name: 'test', server: url, caData: Buffer.from(ca).toString('base64'), skipTLSVerify: false };
    config.loadFromClusterAndUser(cluster, { name: 'test', token: TOKEN });
    const [output, errors] = [new PassThrough(), new PassThrough()];
    const socket = await new PortForward(config).portForward('default', pod, [port], output, errors, input);
    if (typeof socket === 'function') throw new Error('no connection was opened');
    socket.onclose = () => {
      output.end();
      errors.end();
    };
    return { output, errors };
  };

  test('forwards all data from the pod, and ends when the pod closes the connection', async () => {
    await served.pods.serve(80, (socket) => {
      socket.once('data', (bytes) => socket.end(Buffer.concat([bytes, Buffer.alloc(5e6, 'x')])));
    });
    const input = new PassThrough();
    const { output } = await dial(80, input);
    input.write('hello ');
    expect(await text(output)).toBe(`hello ${'x'.repeat(5e6)}`);
  });

  test('reports why it fails', async () => {
    const { errors } = await dial(81, new PassThrough());
    expect(await text(errors)).toMatch(/error forwarding port 81 to pod web: .*connection refused/);
    await expect(dial(80, new PassThrough(), 'nobody')).rejects.toMatchObject({
      message: expect.stringContaining('404'),
    });
  });
});

describe('a port-forward of kubectl', () => {
  test('pairs streams by request id, forwards data, and reports failures', async () => {
    await served.pods.serve(80, (socket) => socket.pipe(socket));
    const [client, server] = duplexPair();
    const cluster = { ...served, clock: { now: () => 0, after: () => () => undefined }, random: () => 0 };
    const silent = { debug() {}, info() {}, warn() {}, error() {} };
    const pod = { namespace: 'default', name: 'web' };
    const ended = serveSpdyForward({ ...cluster, resources: served.resources, log: silent }, pod, server);
    const compressor = new Compressor();
    const headers = (streamtype: string, port: number) => ({ streamtype, port: `${port}`, requestid: `${port}` });
    client.write(open(1, await compressor.write(headers('error', 80)), 1));
    client.write(open(3, await compressor.write(headers('error', 81)), 1));
    client.write(open(5, await compressor.write(headers('data', 81))));
    client.write(open(7, await compressor.write(headers('data', 80))));
    client.write(Buffer.concat([data(7, 'hello'), data(7, '', true), data(5, '', true)]));
    const received: Record<number, string> = {};
    const last = new Set<number>();
    for await (const frame of readFrames(client)) {
      if (frame.type !== 'data') continue;
      received[frame.stream] = (received[frame.stream] ?? '') + frame.bytes;
      if (frame.last) last.add(frame.stream);
      if (last.size === 4) break;
    }
    expect(received).toEqual({
      1: '',
      3: expect.stringMatching(/^error forwarding port 81 to pod web: .*connection refused$/),
      5: '',
      7: 'hello',
    });
    await ended;
  });
});

test.each([
  ['nobody', 'pods/web/portforward?ports=80', 'v4.channel.k8s.io', 401],
  ['a protocol that is not spoken', 'pods/web/portforward?ports=80', 'v9.channel.k8s.io', 400],
  ['no port', 'pods/web/portforward', 'v4.channel.k8s.io', 400],
  ['a port that is none', 'pods/web/portforward?ports=80,x', 'v4.channel.k8s.io', 400],
  ['exec', 'pods/web/exec?command=ls', 'v5.channel.k8s.io', 405],
  ['the proxy', 'pods/web:80/proxy/', 'v4.channel.k8s.io', 400],
  ['a Service', 'services/web/portforward', 'v4.channel.k8s.io', 404],
])('a WebSocket of %s is refused before the upgrade', async (who, path, protocol, code) => {
  const authorization = who === 'nobody' ? '' : `Bearer ${TOKEN}`;
  const { url, ca } = served.server;
  const socket = new WebSocket(`${url.replace('https', 'wss')}${ROOT}/${path}`, protocol, {
    ca,
    headers: { authorization },
  });
  const refusal = await new Promise((resolve) => {
    socket.on('unexpected-response', (_, answer) => resolve(answer.statusCode));
    socket.on('open', () => resolve('opened'));
  });
  expect(refusal).toBe(code);
  socket.on('error', () => undefined);
  socket.terminate();
});

test('logs are streamed as they are written, with the requested options', async () => {
  served.pods.log = async function* () {
    yield Buffer.from('one\n');
    yield Buffer.from('two\n');
  };
  const { text: payload } = await served.call('GET', `${ROOT}/pods/web/log?tailLines=2&follow=true&container=c`);
  expect(payload).toBe('one\ntwo\n');
  expect(served.pods.asked).toEqual([{ pod: 'web', tailLines: 2, follow: true, container: 'c' }]);
});
