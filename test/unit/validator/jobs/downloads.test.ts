import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished } from 'vitest';
import { fileFetcher } from '../../../../src/ml/downloads/file-fetcher.ts';
import { hubFetcher } from '../../../../src/ml/downloads/index.ts';

async function serve(answer: RequestListener): Promise<string> {
  const server = createServer(answer).listen(0, '127.0.0.1');
  onTestFinished(() => {
    server.close().closeAllConnections();
  });
  await once(server, 'listening');
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const { signal } = new AbortController();

async function file(address: string, hosts: readonly string[]): Promise<string> {
  const fetcher = fileFetcher({}, hosts);
  onTestFinished(() => fetcher.close());
  return text((await fetcher.fetch(address, { signal })).body!);
}

async function hub(address: string, hosts: readonly string[]): Promise<string> {
  await using fetcher = hubFetcher();
  return await text((await fetcher.fetch(new URL(address), { headers: {}, signal }, hosts)).body);
}

describe.each([
  ['a file', file],
  ['a hub', hub],
])('a download for a job from %s', (_, download) => {
  it('follows a redirect only to an allowed host, and sends nothing to another', async () => {
    let requests = 0;
    const target = await serve((_, response) => response.end(`rows ${++requests}`));
    const first = await serve((_, response) => response.writeHead(302, { location: `http://${target}/b` }).end());
    const refusal = `it leads to ${target}, which is not in accepts.hosts`;
    await expect(download(`http://${first}/a`, [first])).rejects.toThrow(refusal);
    await expect(download(`http://${target}/b`, [first])).rejects.toThrow(refusal);
    expect(await download(`http://${first}/a`, [first, target])).toBe('rows 1');
  });
});
