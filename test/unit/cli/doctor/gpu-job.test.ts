import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { run } from '../../../../src/cli/run.ts';
import { fakeIo } from '../fake-io.ts';

/** Runs the command against an API server on which the Job's pod has this status and log. */
async function doctor(status: object, log: readonly string[] = [], stop?: AbortController) {
  const jobs: string[] = [];
  const server = createServer(async (request, response) => {
    const { url = '', method = '' } = request;
    const body = JSON.parse((await text(request)) || '{}');
    if (url.includes('/jobs')) jobs.push(method);
    if (url.includes('/log?')) return response.end(log.map((line) => `2026-01-01T00:00:00Z ${line}\n`).join(''));
    const metadata = { name: 'check', uid: '1', resourceVersion: '1' };
    const items = url.includes('job-name') ? [{ metadata, status }] : [];
    return response.setHeader('content-type', 'application/json').end(JSON.stringify({ ...body, metadata, items }));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const home = mkdtempSync(join(tmpdir(), 'murmur-test-'));
  onTestFinished(() => {
    server.close();
    rmSync(home, { recursive: true });
  });
  const cluster = {
    server: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    'insecure-skip-tls-verify': true,
  };
  const config = {
    clusters: [{ name: 'test', cluster }],
    users: [{ name: 'test', user: {} }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
    'current-context': 'test',
  };
  writeFileSync(join(home, 'config'), JSON.stringify(config));
  let now = 0;
  const wait = async () => {
    now += 200_000;
    stop?.abort();
  };
  const io = fakeIo({
    env: { HOME: home, KUBECONFIG: join(home, 'config') },
    now: () => now,
    wait,
    ...(stop && { signal: stop.signal }),
  });
  const code = await run(['doctor', '--gpu', '--image', 'gpu:1'], io);
  expect(jobs, io.written.out() + io.written.err()).toEqual(['POST', 'DELETE']);
  return `${code} ${io.written.out()}`;
}

const ended = (phase: string, reason: string) => ({
  phase,
  containerStatuses: [{ state: { terminated: { reason } } }],
});

it('prints the findings of the Job', async () => {
  const result = JSON.stringify({ findings: [{ check: 'gpu', level: 'ok', message: '9 tokens/s' }] });
  expect(await doctor(ended('Succeeded', 'Completed'), ['Measuring.', result, 'noise'])).toMatch(/^0 .*9 tokens/);
});

it.each([
  [/^1 .*without a result: OOMKilled/, ended('Failed', 'OOMKilled')],
  [
    /^1 .*gpu:1 does not start/,
    { containerStatuses: [{ image: 'gpu:1', state: { waiting: { reason: 'ImagePullBackOff' } } }] },
  ],
  [
    /^1 .*Insufficient.*free GPU/s,
    { conditions: [{ type: 'PodScheduled', status: 'False', message: 'Insufficient' }] },
  ],
])('says %s', async (expected, status) => {
  expect(await doctor(status)).toMatch(expected);
});

it('deletes the Job after Ctrl-C', async () => {
  expect(await doctor({ phase: 'Running' }, [], new AbortController())).not.toContain('fine');
});
