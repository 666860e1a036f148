import { request } from 'undici';
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { WatchEvent } from '../../../../src/embedded/objects.ts';
import { patient } from '../../../time-limits.ts';
import { KINDS, standInServer, TOKEN } from './fakes.ts';

let served: Awaited<ReturnType<typeof standInServer>>;
beforeEach(async () => {
  served = await standInServer();
});
afterEach(() => served.close());

const watch = async (query = '', accept = 'application/json') => {
  const { url } = served.server;
  const headers = { authorization: `Bearer ${TOKEN}`, accept };
  const { body, statusCode } = await request(`${url}/api/v1/pods?watch=true${query}`, {
    dispatcher: served.dispatcher,
    headers,
    headersTimeout: patient(5_000),
  });
  return { body, statusCode };
};
const pod = (name: string) => served.objects.put(KINDS.pods, { metadata: { name } }, 'default');

test('a watch sends its headers before any event, then a line for each event', async () => {
  const { body, statusCode } = await watch('&allowWatchBookmarks=1&timeoutSeconds=7&resourceVersion=5');
  expect(statusCode).toBe(200);
  expect(served.objects.calls[0]?.options).toEqual({
    allowWatchBookmarks: true,
    timeoutSeconds: 7,
    resourceVersion: '5',
  });
  const lines = body.setEncoding('utf8')[Symbol.asyncIterator]();
  for (const name of ['a', 'b']) {
    served.objects.emit({ type: 'ADDED', object: pod(name) });
    const { value } = await lines.next();
    expect(value.endsWith('\n')).toBe(true);
    expect(JSON.parse(value)).toMatchObject({ type: 'ADDED', object: { kind: 'Pod', metadata: { name } } });
  }
  body.destroy();
});

test('a watch of tables names the columns once', async () => {
  const { body } = await watch('', 'application/json;as=Table;v=v1;g=meta.k8s.io');
  const lines = body.setEncoding('utf8')[Symbol.asyncIterator]();
  const columns: (number | undefined)[] = [];
  for (const name of ['a', 'b']) {
    served.objects.emit({ type: 'MODIFIED', object: pod(name) });
    const { object } = JSON.parse((await lines.next()).value);
    expect(object.rows[0].cells[0]).toBe(name);
    columns.push(object.columnDefinitions?.length);
  }
  expect(columns).toEqual([2, undefined]);
  body.destroy();
});

test('a watch waits for a slow reader, and ends when the reader disconnects', async () => {
  const large: WatchEvent = { type: 'ADDED', object: { ...pod('large'), data: 'x'.repeat(2 ** 20) } };
  let given = 0;
  const ended = Promise.withResolvers<void>();
  served.objects.watch = async function* () {
    try {
      for (; given < 200; given += 1) yield large;
    } finally {
      ended.resolve();
    }
  };
  const { body } = await watch();
  let before = -1;
  while (given !== before) {
    before = given;
    await new Promise((resolve) => setTimeout(resolve, 200));
  }
  // No more is sent than the socket buffers hold.
  expect(given).toBeLessThan(64);
  body.destroy();
  body.on('error', () => undefined);
  await ended.promise;
});

test('closing the server ends watches', async () => {
  const { body } = await watch();
  const ended = body.dump().catch(() => undefined);
  await served.server.close();
  await ended;
});
