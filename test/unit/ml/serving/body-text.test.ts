import { createHash } from 'node:crypto';
import { brotliCompressSync, deflateRawSync, deflateSync, gzipSync, zstdCompressSync } from 'node:zlib';
import { afterAll, describe, expect, it } from 'vitest';
import { systemClock } from '../../../../src/lib/base/index.ts';
import { Drain, type RoutesOptions, serveOpenAi, servePredictions } from '../../../../src/ml/serving/index.ts';
import { createServer } from '../../../../src/validator/json-server.ts';
import { SigningStand } from './receipt-stand.ts';

const PREDICT = '/v1/models/digits:predict';
const TEXT = '{"model": "digits", "instances": [[1]], "signature_name": "größe"}';
const stand = new SigningStand();

function serve(answer: RoutesOptions['answer']) {
  const http = createServer();
  const routes = { model: () => stand.model, answer, drain: new Drain(systemClock), clock: systemClock };
  servePredictions(http, routes);
  serveOpenAi(http, routes);
  afterAll(() => http.close());
  return http;
}

/** Answers with the text that the model would read, or a neighbour would be sent. */
const echo = serve(async (_model, { body }) => ({ status: 200, body: JSON.stringify(body) }));
const signing = serve((model, call) => stand.server.answer(model, call));
const coded = (coding: string) => ({ 'content-encoding': coding });
const charset = (name: string) => ({ 'content-type': `application/json; charset=${name}` });

describe.each([PREDICT, '/v1/models/digits/versions/1:predict', '/v1/chat/completions'])('%s', (url) => {
  const post = (payload: Buffer, headers: Record<string, string>) =>
    echo.inject({ method: 'POST', url, payload, headers });

  it.each([
    ['gzip', gzipSync(TEXT), coded('gzip')],
    ['X-GZIP', gzipSync(TEXT), coded('X-GZIP')],
    ['deflate', deflateSync(TEXT), coded('deflate')],
    ['deflate without its header', deflateRawSync(TEXT), coded('deflate')],
    ['br', brotliCompressSync(TEXT), coded('br')],
    ['zstd', zstdCompressSync(TEXT), coded('zstd')],
    ['what a gateway has decompressed', Buffer.from(TEXT), coded('gzip')],
    ['text with a charset as its encoding', Buffer.from(TEXT), coded('UTF-8')],
    ['Latin-1', Buffer.from(TEXT, 'latin1'), charset('"ISO-8859-1"')],
    ['UTF-8 that is declared as Latin-1', Buffer.from(TEXT), charset('ISO-8859-1')],
    ['UTF-16 with a byte order mark', Buffer.from(`\uFEFF${TEXT}`, 'utf16le'), {}],
    ['compressed UTF-16BE', gzipSync(Buffer.from(TEXT, 'utf16le').swap16()), coded('gzip')],
  ])('reads %s', async (_what, payload, headers) => {
    expect((await post(payload, headers)).json<string>().trim()).toBe(TEXT);
  });

  const large = Buffer.alloc(4 * 2 ** 20 + 1, 0xe4);
  it.each([
    ['an unknown encoding', 415, gzipSync(TEXT), coded('lz4'), 'gzip, deflate, br, zstd'],
    ['two encodings', 415, gzipSync(gzipSync(TEXT)), coded('gzip, gzip'), 'Use one of'],
    ['half of a compressed body', 400, gzipSync(TEXT).subarray(0, 30), coded('gzip'), 'cut off'],
    ['undeclared compression', 400, gzipSync(TEXT), {}, 'Content-Encoding'],
    ['undeclared Latin-1', 400, Buffer.from(TEXT, 'latin1'), {}, 'charset'],
    ['an unknown charset', 415, Buffer.from(TEXT, 'latin1'), charset('cp037'), 'cp037'],
    ['gzip that grows too much', 413, gzipSync(large), coded('gzip'), 'uncompressed'],
    ['zstd that grows too much', 413, zstdCompressSync(large), coded('zstd'), 'uncompressed'],
    ['text that is too large in UTF-8', 413, large.subarray(2 ** 21), charset('latin1'), 'UTF-8'],
  ])('refuses %s with status %i', async (_what, status, payload, headers, says) => {
    const { statusCode, body } = await post(payload, headers);
    expect([statusCode, body]).toEqual([status, expect.stringContaining(says)]);
  });

  it.each(['GET', 'PUT'] as const)('tells a client that sends %s to use POST', async (method) => {
    const { statusCode, headers, body } = await echo.inject({ method, url });
    expect([statusCode, headers.allow, body]).toEqual([405, 'POST', expect.stringContaining('Send a POST')]);
  });
});

it('does not advise POST for deleting a model', async () => {
  expect((await echo.inject({ method: 'DELETE', url: '/v1/models/digits' })).statusCode).toBe(404);
});

it('signs the uncompressed request', async () => {
  const headers = { ...coded('gzip'), 'murmuration-receipt': 'required' };
  const answer = await signing.inject({ method: 'POST', url: PREDICT, payload: gzipSync(TEXT), headers });
  const { input } = JSON.parse(String(answer.headers['murmuration-receipt']));
  expect(input).toBe(createHash('sha256').update(TEXT).digest('hex'));
});
