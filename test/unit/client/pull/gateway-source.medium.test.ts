import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, expect, it, onTestFinished } from 'vitest';
import { type BlockOptions, fetchBlocks, type Source } from '../../../../src/client/pull/fetch-blocks.ts';
import { gatewaySource } from '../../../../src/client/pull/gateway-source.ts';
import { cidOf } from '../../../../src/network/chunks/index.ts';
import { createGateway } from '../../../../src/validator/http/block-gateway.ts';

const chunksOf = (count: number, size: number) =>
  Array.from({ length: count }, (_, index) => {
    const content = Buffer.alloc(size, `chunk ${index} `);
    return { cid: cidOf(content), bytes: size, index, content };
  });
const chunks = chunksOf(80, 100);
const all = chunks.map(({ index }) => index);

interface Pod extends Omit<Source, 'name'> {
  readonly port: number;
  readonly urls: readonly string[];
  readonly connections: () => number;
}

/** A real gateway. `meddle` takes over its answers for several blocks. */
async function pod(held = chunks, meddle?: (answer: Buffer, response: ServerResponse) => void): Promise<Pod> {
  const gateway = createGateway(async (cid) => held.find((one) => one.cid.equals(cid))?.content);
  const urls: string[] = [];
  let connections = 0;
  const server = createServer(async ({ url = '' }, response) => {
    urls.push(url);
    const { statusCode, rawPayload } = await gateway.inject(url);
    if (meddle && url.startsWith('/blocks')) meddle(rawPayload, response);
    else response.writeHead(statusCode).end(rawPayload);
  }).on('connection', () => connections++);
  onTestFinished(() => server.close().closeAllConnections());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return { port: (server.address() as AddressInfo).port, urls, connections: () => connections };
}

/** Returns the indexes of the chunks, and the pod that each came from. */
async function pull(pods: Readonly<Record<string, Pod>>, options: Partial<BlockOptions> = {}, wanted = chunks) {
  const got: number[] = [];
  const from: string[] = [];
  await fetchBlocks(
    wanted,
    Object.entries(pods).map(([name, { ranges }]) => ({ name, ranges })),
    {
      ...gatewaySource({ to: async (name) => pods[name]!.port, refusal: () => undefined }),
      onBlock: async ({ index = -1 }, bytes, source) => {
        expect(wanted[index]!.content.equals(bytes)).toBe(true);
        got.push(index);
        from[index] = source;
      },
      wait: async () => undefined,
      signal: new AbortController().signal,
      ...options,
    },
  );
  return { got: got.sort((a, b) => a - b), from };
}

const sizesOf = ({ urls }: Pod) => urls.map((url) => url.split(',').length);
const FRAME = 104;

describe('chunks from gateways', () => {
  it('come in a few requests, from all validators', async () => {
    const [a, b] = [await pod(), await pod()];
    expect((await pull({ a, b })).got).toEqual(all);
    expect([sizesOf(a), sizesOf(b)]).toEqual([Array(4).fill(10), Array(4).fill(10)]);
  });

  it.each([
    [64, 640, 16],
    [4, 20, 2 ** 20],
  ])('are at most %i in a request, of %i with %i bytes', async (most, count, size) => {
    const many = chunksOf(count, size);
    const a = await pod(many);
    expect((await pull({ a }, {}, many)).got).toHaveLength(count);
    expect(sizesOf(a)).toEqual(Array(count / most).fill(most));
  });

  it('use their connections again', async () => {
    const many = chunksOf(64 * 16, 16);
    const a = await pod(many, (answer, response) => response.write(answer, () => setTimeout(() => response.end(), 20)));
    await pull({ a }, {}, many);
    expect(a.connections()).toBeLessThanOrEqual(8);
  });

  it('are asked only of those who are said to hold them', async () => {
    const a: Pod = { ...(await pod(chunks.slice(0, 33))), ranges: [[0, 33]] };
    const b: Pod = { ...(await pod(chunks.slice(33))), ranges: [[33, 80]] };
    expect((await pull({ a, b })).got).toEqual(all);
    expect([a, b].map((one) => sizesOf(one).reduce((sum, size) => sum + size))).toEqual([33, 47]);
  });

  it('come in batches from validators that each hold some, if nobody knows which', async () => {
    const [a, b] = [await pod(chunks.filter((_, at) => at % 2)), await pod(chunks.filter((_, at) => at % 2 === 0))];
    expect((await pull({ a, b })).got).toEqual(all);
    expect([a.urls.length, b.urls.length]).toEqual([8, 8]);
  });

  it('come singly from a validator that refuses batches', async () => {
    const a = await pod(chunks, (_, response) => response.writeHead(404).end());
    expect((await pull({ a })).got).toEqual(all);
  });

  const third = 2 * FRAME;
  it.each<[string, (answer: Buffer, response: ServerResponse) => void]>([
    ['has a wrong byte', (answer, response) => response.end(answer.fill(0, third + 9, third + 10))],
    ['is too short', (answer, response) => response.end(answer.fill(99, third + 3, third + 4))],
    ['claims 4 GiB', (answer, response) => response.write(answer.fill(255, third, third + 4))],
    ['is cut off', (answer, response) => response.end(answer.subarray(0, third + 50))],
    ['never comes', (answer, response) => response.write(answer.subarray(0, third))],
  ])('are kept up to one that %s, and the rest comes from elsewhere', async (what, meddle) => {
    const closed: Promise<unknown>[] = [];
    const a = await pod(chunks, (answer, response) => {
      closed.push(new Promise((resolve) => response.once('close', resolve)));
      meddle(answer, response);
    });
    const { got, from } = await pull({ a, b: await pod() }, what === 'never comes' ? { giveUpMs: 3000 } : {});
    expect(got).toEqual(all);
    expect(from.slice(0, 10).join('')).toBe('aabbbbbbbb');
    await Promise.all(closed);
  });

  it('are not asked again of a validator that has sent wrong bytes', async () => {
    const a = await pod(chunks, (answer, response) => response.end(answer.fill(0, 9, 10)));
    await expect(pull({ a })).rejects.toThrow('a: sent data that does not match the CID');
    expect(a.urls.length).toBeLessThanOrEqual(4);
  });

  it('are not followed by further bytes', async () => {
    const a = await pod(chunks, (answer, response) => response.write(Buffer.concat([answer, answer])));
    expect((await pull({ a })).got).toEqual(all);
  });

  it('end the pull with the reason if nobody has one of them', async () => {
    await expect(pull({ a: await pod(chunks.toSpliced(7, 1)) })).rejects.toThrow(
      `Block ${chunks[7]!.cid} could not be downloaded. a: 404 This validator does not have block`,
    );
  });

  it('are no longer awaited when the command ends', async () => {
    const stop = new AbortController();
    const a = await pod(chunks, () => stop.abort(new Error('stopped')));
    await expect(pull({ a }, { signal: stop.signal })).rejects.toThrow('stopped');
  });
});
