import { writeFile } from 'node:fs/promises';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { linePrompt } from '../../../src/cli/chat/line-prompt.ts';
// Loaded here, so that no test spends its time limit on them.
import '../../../src/cli/commands/chat.ts';
import '../../../src/cli/commands/data.ts';
import '../../../src/cli/commands/embed.ts';
import '../../../src/cli/commands/predict.ts';
import { WrittenSpec } from '../../../src/api/index.ts';
import { FakeCluster } from './pull/fake-cluster.ts';

interface Asked {
  readonly pod: string;
  readonly path: string;
  readonly key: unknown;
  readonly body: { input: string[]; instances: unknown[]; messages: { content: string }[] };
}

const version = { cid: 'bafyreibase', age: 0 };
const architecture = { pretrained: { hub: 'a/b' } };
const serving = { apiKeySecretRef: { name: 'key', key: 'key' } };
const source = { configMap: { name: 'rows', key: 'rows.csv' } };
const specs = {
  minilm: { task: 'embedding', architecture, serving },
  smol: { task: 'generation', architecture },
  tickets: { architecture, data: { source, text: ['subject', 'body'] } },
  digits: { architecture: {}, data: { source } },
};

let cluster: FakeCluster;
let asked: Asked[];
let answer: (request: Asked, response: ServerResponse) => unknown;

const server = createServer(async (request, response) => {
  const [, pod = '', path = ''] = /^\/([^/]+)(.*)$/.exec(request.url ?? '') ?? [];
  if (request.method === 'GET') {
    const own = path.includes('digits') ? { columns: 2 } : { modality: 'text', dimensions: 2, contextLength: 64 };
    return void response.end(JSON.stringify({ version, ...own, ...(path.includes('tickets') && specs.tickets.data) }));
  }
  asked.push({ pod, path, key: request.headers['x-api-key'], body: JSON.parse(await text(request)) });
  answer(asked.at(-1)!, response);
});

const refuse = (response: ServerResponse, status: number, message: string, code?: string) =>
  response.writeHead(status).end(JSON.stringify({ error: { message, code } }));
const embed = ({ body }: Asked, response: ServerResponse) =>
  response.end(JSON.stringify({ data: body.input.map(({ length }) => ({ embedding: [length, 0.5] })) }));
const piece = (content: string) => `data: ${JSON.stringify({ choices: [{ delta: { content } }] })}\n\n`;
const DONE = 'data: [DONE]\n\n';

beforeAll(async () => {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  cluster = await FakeCluster.start({
    pods: () => new Map(['a', 'b'].map((pod) => [pod, { url: `${url}/${pod}`, blocksUrl: url }])),
    models: () =>
      Object.entries(specs).map(([name, spec]) => ({
        name,
        uid: name,
        spec: WrittenSpec.parse(spec),
      })),
    charter: '',
    authority: '',
  });
  await writeFile(join(cluster.folder, 'key'), 'secret\n');
  await writeFile(join(cluster.folder, 'rows.csv'), 'body,team,subject\n"Where, then?",cards,Card\nNow,loans,Rate\n');
});
beforeEach(() => {
  asked = [];
  cluster.io = {};
});
afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
  server.closeAllConnections();
  server.close();
});

describe('murmur embed', () => {
  const murmur = (...words: string[]) => cluster.murmur('embed', 'minilm', '--api-key-file', 'key', ...words);

  it('shows the first values of each text, and sends the API key', async () => {
    answer = embed;
    expect((await murmur('one', 'a\u001b[2J')).out).toBe(
      'ROW  TEXT   EMBEDDING\n1    one     3.0000  0.5000\n2    a [2J   5.0000  0.5000\n',
    );
    expect(asked[0]?.key).toBe('secret');
  });

  it('sends lines in batches, waits for a busy validator, and continues with another if it fails', async () => {
    cluster.io = { readInput: async () => `[1] a\r\n\n${'abc\n'.repeat(69)}` };
    answer = (request, response) => {
      if (asked.length === 1) return refuse(response, 429, 'Busy.');
      return asked.length === 3 ? refuse(response, 503, 'Stopping.') : embed(request, response);
    };
    const { embeddings } = JSON.parse((await murmur('-o', 'json')).out);
    expect(embeddings).toHaveLength(70);
    expect(embeddings.slice(0, 2)).toEqual([
      { row: 1, embedding: [5, 0.5] },
      { row: 3, embedding: [3, 0.5] },
    ]);
    expect(asked.map(({ pod, body }) => `${pod}${body.input.length}`)).toEqual(['a32', 'a32', 'a32', 'b32', 'b6']);
  });

  it('reads a column of a table, and does not take a table for lines', async () => {
    answer = embed;
    await murmur('--file', 'rows.csv', '--column', 'body');
    expect(asked[0]?.body.input).toEqual(['Where, then?', 'Now']);
    expect(await murmur('--file', 'rows.csv')).toMatchObject({
      code: 2,
      err: expect.stringContaining('--column NAME'),
    });
  });

  it('refuses an answer with too few vectors, and names the command for another task', async () => {
    answer = (_, response) => response.end('{"data": []}');
    expect(await murmur('one')).toMatchObject({ code: 1, out: '', err: expect.stringContaining('unexpected format') });
    expect((await cluster.murmur('embed', 'smol', 'one')).err).toContain('Use: murmur chat smol');
  });
});

describe('murmur chat', () => {
  it('sends its settings, and keeps control characters from the terminal', async () => {
    const hostile = '\u001b]0;x\u0007\u009b2J\r\u202e';
    answer = (_, response) => response.end(piece('a\n\tb') + piece(hostile) + DONE);
    const flags = ['--system', 'Be brief.', '--max-tokens', '9', '--temperature', '0', '--seed', '0'];
    expect((await cluster.murmur('chat', 'smol', 'Hi', ...flags)).out).toBe('a\n\tb]0;x2J\n');
    expect(asked[0]?.body).toMatchObject({
      ...{ max_tokens: 9, temperature: 0, seed: 0 },
      messages: [{ role: 'system', content: 'Be brief.' }, { content: 'Hi' }],
    });
    const { out } = await cluster.murmur('chat', 'smol', 'Hi', '-o', 'json');
    expect(out).toMatch(/^[\n -~]+$/);
    expect(JSON.parse(out).text).toBe(`a\n\tb${hostile}`);
  });

  it('continues the text with a model that has no chat template', async () => {
    answer = ({ path }, response) =>
      path === '/v1/completions'
        ? response.end(`data: {"choices": [{"text": " upon"}]}\n\n${DONE}`)
        : refuse(response, 400, 'Use plain text.', 'no_chat_template');
    expect((await cluster.murmur('chat', 'smol', 'Once')).out).toBe(' upon\n');
    expect(asked[1]?.body).toMatchObject({ prompt: 'Once', max_tokens: 16 });
    expect((await cluster.murmur('chat', 'smol', 'Once', '--system', 'x')).err).toContain('Leave out --system');
  });

  it('fails if the stream ends early, and does not start again', async () => {
    answer = (_, response) => response.end(piece('Half'));
    expect(await cluster.murmur('chat', 'smol', 'Hi')).toMatchObject({ code: 1, out: 'Half\n' });
    expect(asked).toHaveLength(1);
  });

  it('remembers a conversation, without what Ctrl-C has stopped or what no longer fits', async () => {
    const keys = new PassThrough();
    const screen = Object.assign(new PassThrough(), { isTTY: true });
    const closed = Promise.withResolvers<void>();
    const shown: unknown[] = [];
    const write = (data: unknown) => {
      shown.push(data);
      if (data === 'endless') keys.write('\u0003');
    };
    cluster.io = { openPrompt: () => linePrompt(keys, screen), out: { write } };
    answer = ({ body: { messages } }, response) => {
      const last = messages.at(-1)?.content;
      if (last === 'two') return response.on('close', closed.resolve).write(piece('endless'));
      if (messages.length > 3) return refuse(response, 400, 'It is too long.', 'context_length_exceeded');
      return response.end(piece(`${last}!`) + DONE);
    };
    keys.write('one\rtwo\r');
    const ended = cluster.murmur('chat', 'smol');
    await closed.promise;
    keys.end('three\rfour\r');
    expect(await ended).toMatchObject({ code: 0, err: expect.stringContaining('no longer fit') });
    expect(shown.join('')).toBe('one!\nendless\nthree!\nfour!\n');
    expect(asked[2]?.body.messages.map(({ content }) => content)).toEqual(['one', 'one!', 'three']);
    expect(asked[4]?.body.messages.map(({ content }) => content)).toEqual(['three', 'three!', 'four']);
  });
});

describe('texts', () => {
  it('are predicted from --text, from the columns of data.text, and from a request', async () => {
    answer = ({ body }, response) =>
      response.end(
        JSON.stringify({ version, classes: ['no', 'yes'], predictions: body.instances.map(() => [0.25, 0.75]) }),
      );
    expect((await cluster.murmur('predict', 'tickets', '--text', 'a', '--text', 'b')).out).toMatch(/^2 +yes +0.750/m);
    await cluster.murmur('predict', 'tickets', '--file', 'rows.csv');
    cluster.io = { readInput: async () => '{"instances": ["c", "d"]}' };
    await cluster.murmur('predict', 'tickets', '--file', '-');
    expect(asked.map(({ body }) => body.instances)).toEqual([
      ['a', 'b'],
      ['Card\nWhere, then?', 'Rate\nNow'],
      ['c', 'd'],
    ]);
  });

  it('get a note with the number that were cut in all batches', async () => {
    await writeFile(join(cluster.folder, 'lines.txt'), 'a text\n'.repeat(40));
    answer = ({ body }, response) =>
      response
        .setHeader('murmuration-truncated', 3)
        .end(JSON.stringify({ version, predictions: body.instances.map(() => [0.25, 0.75]) }));
    const { err } = await cluster.murmur('predict', 'tickets', '--file', 'lines.txt');
    expect(err).toContain('reads only the first 64 tokens: 6 of 40.');
  });

  it('are refused for a model that is not pretrained', async () => {
    expect((await cluster.murmur('predict', 'digits', '--text', 'a')).err).toContain('are for pretrained models');
  });

  it('are shown by murmur data, with what to write into the Model', async () => {
    const { out } = await cluster.murmur('data', 'rows.csv', '--text', 'subject,body', '--label', 'team');
    expect(out).toMatch(/^Card Where, then\? +cards$/m);
    expect(out).toMatch(/pretrained:\n +hub: .*text:\n +- subject\n +- body/s);
  });
});

describe('--version', () => {
  it.each(['400', 'base'])('%s is sent after the name of the model by chat and embed', async (version) => {
    answer = (request, response) =>
      request.path.includes('embeddings') ? embed(request, response) : response.end(piece('Hi') + DONE);
    await cluster.murmur('chat', 'smol', 'Hello', '--version', version);
    await cluster.murmur('embed', 'minilm', 'one', '--api-key-file', 'key', '--version', version);
    expect(asked).toMatchObject([{ body: { model: `smol@${version}` } }, { body: { model: `minilm@${version}` } }]);
  });

  it('base is asked by its name by predict, since version 0 would include an existing adapter', async () => {
    answer = (_request, response) => response.end(JSON.stringify({ predictions: [[1]], version }));
    await cluster.murmur('predict', 'tickets', '--text', 'one', '--version', 'base');
    expect(asked.map(({ path }) => path)).toEqual(['/v1/models/tickets/versions/base:predict?mapping=none']);
  });

  it('is refused if it can name no version', async () => {
    expect((await cluster.murmur('chat', 'smol', 'Hello', '--version', 'best')).err).toContain('neither the CID');
  });
});
