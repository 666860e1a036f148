import OpenAI from 'openai';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { apiKeyDigestOf, type CharterModel } from '../../../../src/network/membership/index.ts';
import { MockHub } from '../../ml/pretrained/mock-hub.ts';
import { largestDifference, tinyFolder, tinyRecord } from '../../ml/pretrained/recorded-encoders.ts';
import { LLAMA, tinyModel } from '../../ml/serving/pretrained-stand.ts';
import { eventually, Flock } from '../flock.ts';
import { baseOf, reported } from '../pretrained/stage.ts';

const KEY = 'sesame';
const NAME = 'flock-0';

describe("a validator, with OpenAI's client", () => {
  const stack = new AsyncDisposableStack();
  let flock: Flock;
  let url: string;
  let startFull: () => Promise<string>;
  let client: OpenAI;
  const { messages, prompt, completion } = LLAMA.cases.find((one) => one.messages !== undefined)!;
  const chat = {
    model: 'llama',
    messages: messages as OpenAI.ChatCompletionMessageParam[],
    temperature: 0,
    max_completion_tokens: 12,
  };
  const usage = { prompt_tokens: prompt.length, completion_tokens: 12, total_tokens: prompt.length + 12 };

  beforeAll(async () => {
    const hub = stack.use(await MockHub.start({ 'test/bert': tinyFolder('bert'), 'test/llama': tinyFolder('llama') }));
    flock = stack.use(await Flock.make());
    const bird = await flock.hatch(NAME);
    const llama = tinyModel(
      'llama',
      { task: 'generation', serving: { apiKeySecretRef: { name: 'keys' } } },
      { endpoint: hub.url },
      2,
    );
    const models: CharterModel[] = [
      tinyModel('bert', { task: 'embedding' }, { endpoint: hub.url }),
      { ...llama, apiKeyDigest: apiKeyDigestOf(llama.uid, KEY) },
    ];
    await flock.charter([bird.member], models);
    url = (await flock.start(bird)).running.url;
    const pins = await Promise.all([0, 1].map((i) => reported(flock, NAME, ({ pretrained }) => pretrained?.pin, i)));
    await flock.charter(
      [bird.member],
      models.map((model, i) => ({ ...model, pin: pins[i]! })),
    );
    await eventually('both models to be served', 90, async () =>
      (await flock.status(NAME)).models.every(({ serves }: { serves?: string }) => serves !== undefined)
        ? true
        : undefined,
    );
    startFull = async () => {
      const full = await flock.hatch('flock-1');
      await flock.charter(
        [bird.member, { ...full.member, storage: 1024 }],
        models.map((model, i) => ({ ...model, pin: pins[i]! })),
      );
      return (await flock.start(full)).running.url;
    };
    client = new OpenAI({ baseURL: `${url}/v1`, apiKey: KEY, maxRetries: 0 });
  });
  afterAll(() => stack.disposeAsync());

  it.each([{}, { encoding_format: 'float' } as const])('embeds as transformers does, with %j', async (format) => {
    const { texts, embeddings } = tinyRecord('bert');
    const { data, response } = await client.embeddings
      .create({ model: 'bert', input: [...texts!], ...format })
      .withResponse();
    expect(
      largestDifference(Float32Array.from(data.data.flatMap(({ embedding }) => embedding)), embeddings),
    ).toBeLessThan(1e-4);
    expect(data.usage.prompt_tokens).toBeGreaterThan(texts!.length);
    expect(response.headers.get('murmuration-version')).toBe((await baseOf(flock, NAME)).cid);
  });

  it('shortens an embedding, and scales it to length 1', async () => {
    const { texts, embeddings } = tinyRecord('bert');
    const { data } = await client.embeddings.create({ model: 'bert', input: texts![0]!, dimensions: 8 });
    const kept = embeddings[0]!.slice(0, 8);
    expect(data[0]!.embedding).toEqual(kept.map((value) => expect.closeTo(value / Math.hypot(...kept), 3)));
  });

  it('chats as transformers does', async () => {
    expect(await client.chat.completions.create(chat)).toMatchObject({
      object: 'chat.completion',
      choices: [{ message: { role: 'assistant', content: completion }, finish_reason: 'length' }],
      usage,
    });
  });

  it('tokenizes as transformers does, and back', async () => {
    const post = (path: string, body: object) =>
      client.post<{ tokens: number[] }>(`${url}/${path}`, { body: { model: 'llama', ...body } });
    expect(await post('tokenize', { messages })).toMatchObject({ tokens: prompt });
    expect(await post('v1/messages/count_tokens', { messages: [{ role: 'user', content: 'Hi' }] })).toEqual({
      input_tokens: (await post('tokenize', { messages: [{ role: 'user', content: 'Hi' }] })).tokens.length,
    });
    const continued = { continue_final_message: true, add_generation_prompt: false };
    const { tokens } = await post('tokenize', {
      messages: [...messages!, { role: 'assistant', content: 'one, two' }],
      ...continued,
    });
    expect(await post('detokenize', { tokens })).toMatchObject({
      prompt: expect.stringMatching(/assistant\none, two$/),
    });
  });

  it('tokenizes for an embedding model what it reads, without cutting it, and back', async () => {
    const post = (path: string, body: object) =>
      client.post<{ tokens: number[]; count: number; max_model_len: number; prompt: string }>(`${url}/${path}`, {
        body: { model: 'bert', ...body },
      });
    const text = 'the quick brown fox';
    const { tokens, count, max_model_len: context } = await post('tokenize', { prompt: text });
    expect(count).toBe((await client.embeddings.create({ model: 'bert', input: text })).usage.prompt_tokens);
    expect((await post('tokenize', { content: text })).tokens).toEqual(tokens.slice(1, -1));
    expect((await post('detokenize', { tokens })).prompt).toBe(`[CLS] ${text} [SEP]`);
    expect((await post('tokenize', { prompt: 'a '.repeat(context) })).count).toBe(context + 2);
    await expect(post('tokenize', { messages })).rejects.toThrow('400 This model does not chat');
    await expect(post('tokenize', { prompt: 'a'.repeat(65_537) })).rejects.toThrow('400 The text has 65537');
    await expect(post('detokenize', { tokens: [999_999] })).rejects.toThrow('400 There is no token 999999');
  });

  it('gives an answer at least min_tokens, or refuses it by name', async () => {
    // The model is made to choose its end token.
    const create = (more: object) => client.chat.completions.create({ ...chat, logit_bias: { 2: 100 }, ...more });
    expect((await create({})).usage?.completion_tokens).toBe(1);
    expect(await create({ min_tokens: 5 })).toMatchObject({
      choices: [{ finish_reason: 'stop' }],
      usage: { completion_tokens: 6 },
    });
    const tools = [{ type: 'function', function: { name: 'tide' } }];
    for (const more of [{ min_tokens: 13 }, { response_format: { type: 'json_object' } }, { tools }])
      await expect(create({ min_tokens: 5, ...more })).rejects.toMatchObject({ status: 400, param: 'min_tokens' });
    await expect(create({ min_tokens: 100_000, max_completion_tokens: null })).rejects.toThrow('lower min_tokens');
  });

  it.each(['tokenize', 'detokenize', 'v1/messages', 'v1/messages/count_tokens'])('asks for the key at /%s', (path) =>
    expect(
      client.withOptions({ apiKey: 'wrong' }).post(`${url}/${path}`, { body: { model: 'llama' } }),
    ).rejects.toMatchObject({ status: 401 }),
  );

  it('enforces a schema beside json_object', async () => {
    const format = { type: 'json_object', schema: { const: {} } } as const;
    const { choices } = await client.chat.completions.create({ ...chat, response_format: format });
    expect(choices[0]!.message.content).toBe('{}');
  });

  it('does not pretend to think', () =>
    expect(client.chat.completions.create({ ...chat, reasoning_effort: 'high' })).rejects.toThrow('does not think'));

  it('streams the same text, then the usage and [DONE]', async () => {
    const streamed = { ...chat, stream: true, stream_options: { include_usage: true } } as const;
    const final = await client.chat.completions.stream(streamed).finalChatCompletion();
    expect(final).toMatchObject({ choices: [{ message: { content: completion }, finish_reason: 'length' }], usage });
    const response = await client.chat.completions.create(streamed).asResponse();
    expect(response.headers.get('murmuration-version')).toBe((await baseOf(flock, NAME, 1)).cid);
    expect(await response.text()).toMatch(/}\n\ndata: \[DONE\]\n\n$/);
  });

  it('lists the models', async () => {
    expect((await client.models.list()).data.map(({ id }) => id)).toEqual(['bert', 'llama']);
    expect(await client.models.retrieve('llama')).toMatchObject({ id: 'llama', object: 'model' });
  });

  it("refuses in the form of OpenAI's errors", async () => {
    const create = (more: object) => client.chat.completions.create({ ...chat, ...more });
    await expect(create({ n: 0 })).rejects.toMatchObject({ status: 400, param: 'n', type: 'invalid_request_error' });
    await expect(create({ model: 'raven' })).rejects.toMatchObject({ status: 404, code: 'model_not_found' });
    await expect(create({ model: 'bert' })).rejects.toThrow(
      '400 Model "bert" has the task embedding. Use POST /v1/embeddings.',
    );
    await expect(client.embeddings.create({ model: 'bert', input: 'a', dimensions: 33 })).rejects.toMatchObject({
      param: 'dimensions',
    });
    const stranger = client.withOptions({ apiKey: 'wrong' });
    await expect(stranger.chat.completions.create(chat)).rejects.toMatchObject({
      status: 401,
      code: 'invalid_api_key',
    });
  });

  it('answers for a validator that has no room for the base', async () => {
    const other = client.withOptions({ baseURL: `${await startFull()}/v1` });
    await reported(flock, 'flock-1', ({ problem }) => problem?.reason === 'VolumeFull', 1);
    await eventually('a forwarded answer', 30, () =>
      other.embeddings.create({ model: 'bert', input: 'a' }).catch(() => undefined),
    );
    const { choices } = await other.chat.completions.stream(chat).finalChatCompletion();
    expect(choices[0]!.message.content).toBe(completion);
    await expect(other.chat.completions.create({ ...chat, n: 0 })).rejects.toMatchObject({ status: 400, param: 'n' });
  });

  it('counts requests, tokens and batches', async () => {
    await client.chat.completions.create(chat);
    await client.embeddings.create({ model: 'bert', input: 'a' });
    const metrics = await (await fetch(`${url}/metrics`)).text();
    for (const series of [
      'tokens_total{model="llama",kind="output"}',
      'first_token_seconds_count{model="llama"}',
      'completion_seconds_count{model="llama",code="200"}',
      'prediction_seconds_count{model="bert",code="200"}',
      'encoder_batch_inputs_count',
    ])
      expect(metrics).toMatch(new RegExp(`^murmuration_${series} [1-9]`, 'm'));
  });
});
