import { KubeConfig } from '@kubernetes/client-node';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { exchange, MAX_JSON_BYTES, parseJson } from '../../../../src/client/pod/exchange.ts';
import { ForwardFallback } from '../../../../src/client/pod/forward-fallback.ts';
import { Tunnels } from '../../../../src/client/pod/tunnels.ts';
import { HttpTransport } from '../../../../src/lib/kube/index.ts';
import { askAsNobody, isRoot } from '../../../other-user.ts';
import { StillClock } from '../../lib/kube/clock.ts';
import { WalledCluster } from './walled-cluster.ts';

let cluster: WalledCluster;
let clock: StillClock;
let tunnels: Tunnels;
let transport: ForwardFallback;
beforeEach(async () => {
  cluster = await WalledCluster.start();
  clock = new StillClock();
  const config = new KubeConfig();
  config.loadFromString(cluster.kubeconfig);
  tunnels = new Tunnels(config, 'test');
  transport = new ForwardFallback({
    transport: new HttpTransport({ config, clock }),
    tunnels,
    namespace: 'test',
    clock,
  });
});
afterEach(async () => {
  await tunnels.close();
  await transport.close();
  await cluster[Symbol.asyncDispose]();
});

async function ask(
  pod: string,
  more: { readonly body?: string; readonly isSlow?: boolean; readonly signal?: AbortSignal } = {},
) {
  const { signal } = new AbortController();
  const wish = { path: '/v1/models?q=a', accept: 'application/json', maxBytes: MAX_JSON_BYTES, signal, ...more };
  const { status, bytes } = await exchange({ transport, namespace: 'test', pod }, wish);
  return { status, json: parseJson(bytes) };
}

async function waitForProxy(): Promise<void> {
  await expect.poll(() => cluster.hanging).toBe(1);
  await clock.pass(250);
}

it('opens no port forward while the pod proxy works', async () => {
  cluster.proxy = 'works';
  expect(await ask('a')).toMatchObject({ status: 200, json: { path: '/v1/models?q=a' } });
  expect([cluster.asked, clock.timers]).toEqual([{ proxy: 1, forward: 0 }, 0]);
});

it('sends the request through a port forward when the pod proxy has hung for 250 ms, and cancels the first one', async () => {
  const asking = ask('a', { body: '{"instances":[]}' });
  await waitForProxy();
  expect(await asking).toEqual({
    status: 200,
    json: { method: 'POST', path: '/v1/models?q=a', body: '{"instances":[]}' },
  });
  await expect.poll(() => cluster.hanging).toBe(0);
});

it('does not wait for the pod proxy again, for any pod', async () => {
  await Promise.all([ask('a'), waitForProxy()]);
  expect([(await ask('a')).status, (await ask('b')).status]).toEqual([200, 200]);
  expect(cluster.asked.proxy).toBe(1);
});

it('falls back at once when the API server says that it cannot reach the pod', async () => {
  cluster.proxy = 'refuses';
  expect((await ask('a')).status).toBe(200);
});

it('returns to the pod proxy when the port forward fails', async () => {
  cluster.proxy = 'refuses';
  await ask('a');
  cluster.proxy = 'works';
  cluster.forward = 'forbidden';
  expect((await ask('b')).status).toBe(200);
});

it('repeats a request through a port forward if the validator asks for that', async () => {
  cluster.proxy = 'works';
  cluster.answer = () => (cluster.asked.forward === 0 ? [403, { error: 'Use a port forward.' }] : [200, {}]);
  expect((await ask('a')).status).toBe(200);
});

it('takes an error of the validator as its answer', async () => {
  cluster.proxy = 'works';
  cluster.answer = () => [503, { error: 'The model is loading.' }];
  expect(await ask('a')).toEqual({ status: 503, json: { error: 'The model is loading.' } });
  expect(cluster.asked.forward).toBe(0);
});

it('takes an error in the format of OpenAI as its answer', async () => {
  cluster.proxy = 'works';
  cluster.answer = () => [503, { error: { message: 'The model is loading.' } }];
  expect([(await ask('a')).status, cluster.asked.forward]).toEqual([503, 0]);
});

it('sends a slow request on the other route only if the first one fails', async () => {
  const stop = new AbortController();
  const asking = ask('a', { body: '{}', isSlow: true, signal: stop.signal });
  await expect.poll(() => cluster.hanging).toBe(1);
  expect(clock.timers).toBe(0);
  stop.abort();
  await expect(asking).rejects.toThrow();
  cluster.proxy = 'refuses';
  expect((await ask('a', { body: '{}', isSlow: true })).status).toBe(200);
});

it.runIf(isRoot)('does not lend a port forward to another user of the machine', async () => {
  expect([await askAsNobody('127.0.0.1', await tunnels.to('a', 8080)), cluster.asked.forward]).toEqual(['', 0]);
});

it('carries a large answer whole', async () => {
  cluster.proxy = 'refuses';
  const text = 'x'.repeat(4_000_000);
  cluster.answer = () => [200, { text }];
  expect(((await ask('a')).json as { text: string }).text.length).toBe(text.length);
});

it('gives the reasons of both routes, and names the permissions for a port forward', async () => {
  cluster.proxy = 'refuses';
  cluster.forward = 'forbidden';
  await expect(ask('a')).rejects.toThrow(
    'the pod proxy failed (503 error trying to reach service: Address is not allowed), and the port forward failed ' +
      '(403: you need permission to get and create pods/portforward)',
  );
});

it('waits for a slow pod proxy until the deadline if a port forward is forbidden', async () => {
  cluster.forward = 'forbidden';
  const deadline = new AbortController();
  const asking = ask('a', { signal: deadline.signal });
  await waitForProxy();
  await expect.poll(() => tunnels.refusal('a')).toBeDefined();
  expect(cluster.hanging).toBe(1);
  deadline.abort(new Error('too late'));
  await expect(asking).rejects.toThrow(/pod proxy failed \(too late\).*get and create pods\/portforward/);
});
