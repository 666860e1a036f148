import { createHash } from 'node:crypto';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { expect, it, onTestFinished } from 'vitest';
import { inheritedEnv } from '../../../../../src/embedded/kubelet/pod/inherited-env.ts';
import type { DataFile } from '../../../../../src/ml/data/index.ts';
import { hubFetcher } from '../../../../../src/ml/downloads/index.ts';
import { type LoadFilesOptions, loadFiles } from '../../../../../src/validator/learn/data/load-files.ts';
import { digits } from '../../flock.ts';

const csv = Buffer.from('a,label\n1,0\n2,1\n');
const packed = gzipSync(csv);
const sha256 = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex');
const bytesOf = (file: DataFile): Buffer => Buffer.from(file as Uint8Array);

/** A server on this machine; gives its origin. */
async function serve(answer: (request: IncomingMessage, response: ServerResponse) => void): Promise<string> {
  const server = createServer(answer).listen(0, '127.0.0.1');
  await new Promise((resolve) => server.once('listening', resolve));
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function load(url: string, digest: string, options: Partial<LoadFilesOptions> = {}): Promise<Buffer> {
  const model = digits({ data: { source: { url }, sha256: digest, classes: 2 } });
  const { data, release } = await loadFiles(model, { mounts: '/nowhere', ...options }, new AbortController().signal);
  const bytes = bytesOf(data);
  await release?.();
  return bytes;
}

it('takes a .csv.gz that is served with Content-Encoding: gzip as it is stored', async () => {
  const origin = await serve((_, response) => response.writeHead(200, { 'content-encoding': 'gzip' }).end(packed));
  expect(await load(`${origin}/good.csv.gz`, sha256(packed))).toEqual(packed);
});

it('takes a .csv that the server compresses on the way as it is stored', async () => {
  const origin = await serve((request, response) => {
    const canUnpack = /gzip/.test(request.headers['accept-encoding'] ?? '');
    if (canUnpack) response.writeHead(200, { 'content-encoding': 'gzip' }).end(packed);
    else response.end(csv);
  });
  expect(await load(`${origin}/good.csv`, sha256(csv))).toEqual(csv);
});

it('follows a redirect, and says which sha256 it found where it is another one', async () => {
  const origin = await serve((request, response) => {
    if (request.url === '/moved') response.writeHead(302, { location: '/good.csv' }).end();
    else response.end(csv);
  });
  expect(await load(`${origin}/moved`, sha256(csv))).toEqual(csv);
  await expect(load(`${origin}/moved`, '0'.repeat(64))).rejects.toThrow(`has sha256 ${sha256(csv)}`);
});

it('sends the password of an address, and shows neither it nor the query in an error', async () => {
  const origin = await serve((request, response) => {
    const isAnn = request.headers.authorization === `Basic ${Buffer.from('ann:hunter2').toString('base64')}`;
    response.writeHead(isAnn && request.url === '/good.csv' ? 200 : 403).end(csv);
  });
  const secret = origin.replace('http://', 'http://ann:hunter2@');
  expect(await load(`${secret}/good.csv`, sha256(csv))).toEqual(csv);
  const refused = load(`${secret}/other/?X-Signature=deadbeef#part`, sha256(csv));
  await expect(refused).rejects.toThrow(`${origin}/other/ answered with status 403`);
  await expect(refused).rejects.not.toThrow(/hunter2|deadbeef/);
});

it('shows neither password nor query where the connection breaks', async () => {
  const origin = await serve((request) => request.socket.destroy());
  const loading = load(`${origin.replace('//', '//ann:hunter2@')}/good.csv?X-Signature=deadbeef`, sha256(csv));
  await expect(loading).rejects.toThrow(`${origin}/good.csv cannot be read`);
  await expect(loading).rejects.not.toThrow(/hunter2|deadbeef/);
});

it('goes through the proxy of HTTP_PROXY, but not to hosts of NO_PROXY', async () => {
  const asked: string[] = [];
  const proxy = await serve((request, response) => {
    asked.push(request.url ?? '');
    response.end(csv);
  });
  const direct = Buffer.from('a,label\n3,0\n');
  const url = `${await serve((_, response) => response.end(direct))}/good.csv`;
  expect(await load(url, sha256(csv), { env: { HTTP_PROXY: proxy } })).toEqual(csv);
  expect(asked).toEqual([url]);
  expect(await load(url, sha256(direct), { env: { http_proxy: proxy, NO_PROXY: '127.0.0.1' } })).toEqual(direct);
  expect(asked).toHaveLength(1);
});

it('names a proxy that cannot be used, without its password', async () => {
  const url = `${await serve((_, response) => response.end(csv))}/good.csv`;
  const loading = load(url, sha256(csv), { env: { HTTP_PROXY: 'http://ann:hunter2@:x' } });
  await expect(loading).rejects.toThrow('HTTP_PROXY or HTTPS_PROXY is not the address of a proxy');
  await expect(loading).rejects.not.toThrow('hunter2');
});

it('needs no usable proxy for data that are not downloaded', async () => {
  const options = { mounts: '/nowhere', env: { HTTPS_PROXY: 'ftp://127.0.0.1' } };
  const { data, release } = await loadFiles(digits(), options, new AbortController().signal);
  await release?.();
  expect(data).toBeDefined();
});

it('reaches a hub through the proxy of the machine in the embedded cluster, and the machine itself directly', async () => {
  const proxy = await serve((_, response) => response.end('proxy'));
  const local = await serve((_, response) => response.end('direct'));
  // The same server, under an address that is not known as local.
  const hub = local.replace('127.0.0.1', '[::ffff:7f00:1]');
  const answer = async (url: string, env: Record<string, string>): Promise<string> => {
    await using fetcher = hubFetcher(env);
    return text((await fetcher.fetch(new URL(url), { headers: {}, signal: new AbortController().signal })).body);
  };
  const env = inheritedEnv({ http_proxy: new URL(proxy).host, no_proxy: 'example.org' });
  expect([await answer(hub, env), await answer(local, env)]).toEqual(['proxy', 'direct']);
  expect(env.NO_PROXY?.split(',')).toEqual(expect.arrayContaining(['example.org', '.svc', '.cluster.local']));
  const ofPod = await serve((_, response) => response.end('proxy of the pod'));
  expect(await answer(hub, { ...env, HTTP_PROXY: ofPod })).toBe('proxy of the pod');
});
