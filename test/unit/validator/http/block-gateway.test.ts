import { get } from 'node:http';
import type { CID } from 'multiformats/cid';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { cidOf, DAG_CBOR } from '../../../../src/network/chunks/index.ts';
import { createGateway } from '../../../../src/validator/http/block-gateway.ts';

describe('a block, as from an IPFS gateway', () => {
  const bytes = Buffer.from('weights');
  const cid = cidOf(bytes);
  const blocks = (block: (cid: CID) => Promise<Uint8Array | undefined>) => {
    const http = createGateway(block);
    onTestFinished(() => http.close());
    return { http, get: (url: string) => http.inject({ url }) };
  };
  const store = () => blocks(async (wanted) => (wanted.equals(cid) ? bytes : undefined));
  const raw = { accept: 'application/vnd.ipld.raw' };

  it.each([
    ['format=raw', `/ipfs/${cid}?format=raw`, {}],
    ['Accept', `/ipfs/${cid}`, raw],
  ])('is served for %s, and can be cached without limit', async (_how, url, headers) => {
    const one = store();
    const answer = await one.http.inject({ url, headers });
    expect(answer.statusCode).toBe(200);
    expect(answer.rawPayload.equals(bytes)).toBe(true);
    expect(answer.headers).toMatchObject({
      'content-type': 'application/vnd.ipld.raw',
      'content-length': '7',
      'cache-control': 'public, max-age=29030400, immutable',
      etag: `"${cid}.raw"`,
      'x-ipfs-path': `/ipfs/${cid}`,
      'x-content-type-options': 'nosniff',
      'content-disposition': `attachment; filename="${cid}.bin"`,
    });
  });

  it('is the same block whatever base its CID is written in', async () => {
    const one = store();
    const { base58btc } = await import('multiformats/bases/base58');
    const answer = await one.get(`/ipfs/${cid.toString(base58btc)}?format=raw`);
    expect([answer.statusCode, answer.headers['x-ipfs-path']]).toEqual([200, `/ipfs/${cid}`]);
  });

  it('is not sent again to a client that has it, and HEAD gives only its size', async () => {
    const one = store();
    const url = `/ipfs/${cid}?format=raw`;
    const again = await one.http.inject({ url, headers: { 'if-none-match': `W/"x", "${cid}.raw"` } });
    expect([again.statusCode, again.body]).toEqual([304, '']);
    const head = await one.http.inject({ method: 'HEAD', url });
    expect([head.statusCode, head.headers['content-length'], head.body]).toEqual([200, '7', '']);
  });

  it.each([
    [404, 'a block that is not here', `/ipfs/${cidOf(Buffer.from('other'))}?format=raw`],
    [404, 'a CID of another kind', '/ipfs/QmdfTbBqBPQ7VNxZEYEj14VmRuZBkqFbiwReogJgS1zR1n?format=raw'],
    [404, 'the same bytes under another codec', `/ipfs/${cidOf(bytes, DAG_CBOR)}?format=raw`],
    [400, 'no CID', '/ipfs/..%2f..%2fetc%2fpasswd?format=raw'],
    [400, 'a CID without end', `/ipfs/b${'a'.repeat(90)}?format=raw`],
    [406, 'another format', `/ipfs/${cid}?format=car`],
    [406, 'no format', `/ipfs/${cid}`],
  ])('answers %i for %s, not to be cached', async (code, _what, url) => {
    const one = store();
    const answer = await one.get(url);
    expect([answer.statusCode, Object.keys(answer.json())]).toEqual([code, ['error']]);
    expect(answer.headers['cache-control'] ?? 'no-store').toBe('no-store');
    expect(answer.headers.etag).toBeUndefined();
  });

  it('is refused while too many blocks are read', async () => {
    const open = Promise.withResolvers<void>();
    const slow = blocks(async () => {
      await open.promise;
      return bytes;
    });
    const url = `/ipfs/${cid}?format=raw`;
    const asked = Array.from({ length: 17 }, () => slow.get(url));
    const first = await Promise.race(asked);
    expect(first.statusCode).toBe(503);
    open.resolve();
    const codes = (await Promise.all(asked)).map(({ statusCode }) => statusCode);
    expect(codes.filter((code) => code === 200)).toHaveLength(16);
    expect((await slow.get(url)).statusCode).toBe(200);
  });
});

describe('several blocks in one answer', () => {
  const stored = ['one', 'two', 'and three', 'four'].map((text) => Buffer.from(text));
  const cids = stored.map((bytes) => cidOf(bytes));
  const urlOf = (wanted: readonly unknown[]) => `/blocks?cids=${wanted.join(',')}`;
  const gateway = (block: Parameters<typeof createGateway>[0]) => {
    const http = createGateway(block);
    onTestFinished(() => http.close());
    return http;
  };
  /** Reads into the given memory, as the store does. */
  const store = () =>
    gateway(async (cid, memory = new Uint8Array()) => {
      const bytes = stored[cids.findIndex((one) => one.equals(cid))];
      return bytes && bytes.length <= memory.length ? memory.subarray(0, bytes.copy(memory)) : bytes;
    });

  it('come in order after their lengths, with 0 for one that is not here', async () => {
    const answer = await store().inject(urlOf([...cids.slice(0, 2), cidOf(Buffer.from('other')), ...cids.slice(2)]));
    expect([answer.statusCode, answer.headers['cache-control']]).toEqual([200, 'no-store']);
    expect(answer.body).toBe('\0\0\0\x03one\0\0\0\x03two\0\0\0\0\0\0\0\x09and three\0\0\0\x04four');
  });

  it.each([
    [200, '64 CIDs', urlOf(Array(64).fill(cids[0]))],
    [400, '65 CIDs', urlOf(Array(65).fill(cids[0]))],
    [400, 'no query', '/blocks'],
    [400, 'no CID', urlOf([])],
    [400, 'two lists', `${urlOf(cids)}&cids=${cids[0]}`],
    [400, 'a path among the CIDs', urlOf([cids[0], '../checksums'])],
    [400, 'a CID of another kind', urlOf(['QmdfTbBqBPQ7VNxZEYEj14VmRuZBkqFbiwReogJgS1zR1n'])],
  ])('answer %i for %s', async (code, _what, url) => {
    expect((await store().inject(url)).statusCode).toBe(code);
  });

  it('share the limit of concurrent reads with single blocks', async () => {
    const open = Promise.withResolvers<undefined>();
    const block = vi.fn(() => open.promise);
    const http = gateway(block);
    const asked = Promise.all(Array.from({ length: 16 }, () => http.inject(urlOf(cids))));
    await vi.waitFor(() => expect(block).toHaveBeenCalledTimes(16));
    expect((await http.inject(`/ipfs/${cids[0]}?format=raw`)).statusCode).toBe(503);
    expect((await http.inject(urlOf(cids.slice(0, 2)))).rawPayload).toEqual(Buffer.alloc(8));
    expect(block).toHaveBeenCalledTimes(16);
    open.resolve(undefined);
    await asked;
  });

  it('are not read for a client that does not take them', async () => {
    const large = Buffer.alloc(4 * 2 ** 20);
    const block = vi.fn(async () => large);
    const http = gateway(block);
    const closed = new Promise((resolve) => http.server.once('request', (_, answer) => answer.once('close', resolve)));
    const origin = await http.listen({ host: '127.0.0.1', port: 0 });
    get(`${origin}${urlOf(Array(64).fill(cids[0]))}`, { agent: false }, (answer) => answer.destroy());
    await closed;
    expect(block.mock.calls.length).toBeLessThan(16);
  });
});
