import { createServer } from 'node:http';
import { expect, it } from 'vitest';
import { systemClock } from '../../../../src/lib/base/index.ts';
import { Http } from '../../../../src/market/chain/rpc/http.ts';
import { patient } from '../../../time-limits.ts';
import { listening, resolveOnly } from '../../network/overlay/joint/proxies.ts';

async function start(isAllowed: boolean, NO_PROXY = '') {
  resolveOnly('rpc.sites.test');
  const { port, sockets } = await listening(createServer((_, response) => response.end('7')));
  const host = `rpc.sites.test:${port}`;
  const proxy = await listening(
    createServer(({ url }, response) => response.writeHead(isAllowed ? 200 : 403).end(JSON.stringify(url))),
  );
  const env = { HTTP_PROXY: `127.0.0.1:${proxy.port}`, NO_PROXY };
  return { answer: new Http(`http://${host}`, systemClock, patient(5000), env).post({}, []), host, proxy, sockets };
}

it('reaches the endpoint through the proxy', async () => {
  const { answer, host } = await start(true);
  expect((await answer).json).toBe(`http://${host}/`);
});

it('does not connect directly when the proxy refuses', async () => {
  const { answer, sockets } = await start(false);
  expect([(await answer).status, sockets]).toEqual([403, []]);
});

it('connects directly to what NO_PROXY lists', async () => {
  const { answer, proxy } = await start(false, '.sites.test');
  expect([(await answer).json, proxy.sockets.length]).toEqual([7, 0]);
});
