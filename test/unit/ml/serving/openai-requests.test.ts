import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { BadInputError } from '../../../../src/ml/data/index.ts';
import { completionCallIn } from '../../../../src/ml/serving/openai/completion-request.ts';
import { embeddingsRequestIn, modelNameIn } from '../../../../src/ml/serving/openai/requests.ts';
import { responseRequestIn } from '../../../../src/ml/serving/openai/responses/request.ts';
import { rawInputOf } from '../../../../src/ml/serving/pretrained/instances.ts';
import { batchIn } from '../../../../src/ml/serving/request-body.ts';

const messages = [{ role: 'user', content: 'Hello' }];
const chat = (more: object) =>
  completionCallIn(JSON.stringify({ model: 'm', messages, ...more }), 'chat', 7).requests[0]!;
const complete = (prompt: unknown, n = 1) =>
  completionCallIn(JSON.stringify({ model: 'm', prompt, n }), 'completions', 7).requests;
const respond = (more: object) => responseRequestIn(JSON.stringify({ model: 'm', input: 'Hello', ...more }));
const schema = { type: 'object', properties: { city: { type: 'string' } } };
const definition = { name: 'weather', parameters: schema, strict: true };
const tool = { type: 'function', function: definition };

describe('a request for a completion', () => {
  it('gives each parameter to the sampler', () => {
    const given = {
      temperature: 0.5,
      top_p: 0.9,
      top_k: 4,
      min_p: 0.1,
      repetition_penalty: 1.1,
      logit_bias: { 5: -100 },
      logprobs: true,
      top_logprobs: 2,
      frequency_penalty: 1,
      presence_penalty: -1,
      seed: 3,
      stop: 'x',
    };
    expect(chat({ ...given, max_tokens: 9 }).sampling).toEqual({
      maxTokens: 9,
      temperature: 0.5,
      topP: 0.9,
      topK: 4,
      minP: 0.1,
      repetitionPenalty: 1.1,
      logitBias: { 5: -100 },
      logprobs: 2,
      frequencyPenalty: 1,
      presencePenalty: -1,
      seed: 3,
      stop: ['x'],
    });
  });

  it('joins the parts of a message, and takes back an answer as it was given', () => {
    const parts = ['a', 'b'].map((text) => ({ type: 'text', text }));
    const given = [
      { role: 'developer', content: parts },
      { role: 'assistant', content: 'c', refusal: null, tool_calls: null },
    ];
    expect(chat({ messages: given }).prompt).toEqual({
      messages: [
        { role: 'system', content: 'a\nb' },
        { role: 'assistant', content: 'c' },
      ],
    });
  });

  it('takes one prompt, as a text or as tokens', () => {
    const prompts = ['a', ['a'], [1, 2], [[1, 2]]].map((prompt) => complete(prompt)[0]!.prompt);
    expect(prompts).toEqual([{ text: 'a' }, { text: 'a' }, { tokens: [1, 2] }, { tokens: [1, 2] }]);
  });

  it('gives each choice of a prompt its own seed, up to a limit', () => {
    const choices = complete(['a', [1]], 2).map(({ prompt, sampling }) => [prompt, sampling.seed]);
    expect(choices).toEqual([
      [{ text: 'a' }, 7],
      [{ text: 'a' }, 8],
      [{ tokens: [1] }, 7],
      [{ tokens: [1] }, 8],
    ]);
    expect(() => complete(['a', 'b'], 65)).toThrow('128 choices');
  });

  it('ignores what cannot change the answer', () => {
    expect(chat({ store: true, metadata: { app: 'shop' }, prompt_cache_key: 'a', service_tier: 'flex' })).toEqual(
      chat({}),
    );
  });

  it('accepts null, and values that ask for nothing', () => {
    expect(
      chat({ n: 1, tools: [], logprobs: false, response_format: { type: 'text' }, stop: null, audio: null }),
    ).toEqual(chat({}));
  });

  it.each([
    ['n', 129],
    ['tools', [{ type: 'function' }]],
    ['tools', [tool, tool]],
    ['tools', [{ type: 'function', function: { name: 'a"b' } }]],
    ['tool_choice', 'required'],
    ['tool_choice', tool],
    ['top_logprobs', 2],
    ['logit_bias', { word: 1 }],
    ['logit_bias', { 1: 101 }],
    ['reasoning_effort', 'much'],
    ['messages', [{ role: 'tool', content: 'a' }]],
    ['response_format', { type: 'json_schema', json_schema: {} }],
    ['temprature', 1],
    ['constructor', 1],
    ['temperature', 3],
    ['max_tokens', 0],
    ['messages', null],
    ['messages', [{ role: 'user', content: [{ type: 'image_url', image_url: {} }] }]],
  ])('refuses %s: %j by name', (param, value) => {
    expect(() => chat({ [param]: value })).toThrow(
      expect.objectContaining({ param, message: expect.stringContaining(`"${param}`) }),
    );
  });
});

describe('a request for a response', () => {
  it('becomes a chat with its calls, tools and format', () => {
    const { chat: body } = respond({
      instructions: 'Be brief.',
      input: [
        { role: 'user', content: [{ type: 'input_text', text: 'Hello' }] },
        ...['1', '2'].map((id) => ({ type: 'function_call', call_id: id, name: 'weather', arguments: '{}' })),
        { type: 'function_call_output', call_id: '1', output: 'rain' },
      ],
      tools: [{ type: 'function', ...definition }],
      tool_choice: { type: 'function', name: 'weather' },
      parallel_tool_calls: false,
      text: { format: { type: 'json_schema', name: 'place', schema } },
      max_output_tokens: 5,
      cache_salt: 'tenant',
    });
    expect(chat(JSON.parse(body))).toEqual({
      prompt: {
        messages: [
          { role: 'system', content: 'Be brief.' },
          ...messages,
          {
            role: 'assistant',
            content: '',
            toolCalls: ['1', '2'].map((id) => ({ id, name: 'weather', arguments: '{}' })),
          },
          { role: 'tool', content: 'rain', toolCallId: '1' },
        ],
      },
      tools: { definitions: [definition], choice: { name: 'weather' }, isParallel: false },
      format: { schema },
      cacheSalt: 'tenant',
      sampling: { maxTokens: 5, temperature: 1, seed: 7 },
    });
  });

  it('keeps the key by which it is routed', () => {
    expect(JSON.parse(respond({ prompt_cache_key: 'shop' }).chat).prompt_cache_key).toBe('shop');
  });

  it.each([
    ['previous_response_id', 'resp_1', 'not stored'],
    ['input', [{ type: 'item_reference', id: 'msg_1' }], 'whole items'],
    ['tools', [{ type: 'web_search' }], 'type function'],
    ['truncation', 'auto', '"disabled"'],
  ])('refuses %s: %j by name', (param, value, fix) => {
    expect(() => respond({ [param]: value })).toThrow(
      expect.objectContaining({ param, message: expect.stringContaining(fix) }),
    );
  });
});

describe('the readers of requests', () => {
  const names =
    'model input prompt messages stop stream_options seed n tools instances inputs b64 role content type text'.split(
      ' ',
    );
  const name = fc.constantFrom(...names, '__proto__', 'constructor');
  const { value } = fc.letrec<{ value: unknown }>((tie) => ({
    value: fc.oneof(
      { maxDepth: 4 },
      fc.constantFrom(null, true, '', 'user', 'text', '\ud800', 0, -1, 1.5, 1e300),
      fc.array(tie('value'), { maxLength: 3 }),
      fc.dictionary(name, tie('value'), { maxKeys: 3 }),
    ),
  }));
  const readers: readonly (readonly [object, (body: string) => unknown])[] = [
    [{}, modelNameIn],
    [{ model: 'm', input: 'a' }, responseRequestIn],
    [{ model: 'm', input: 'a' }, embeddingsRequestIn],
    [{ model: 'm', messages }, (body) => completionCallIn(body, 'chat', 0)],
    [{ model: 'm', prompt: 'a' }, (body) => completionCallIn(body, 'completions', 0)],
    ...([{ modality: 'image' }, { modality: 'text' }, { modality: 'text', text: ['text', 'role'] }] as const).map(
      (kind) =>
        [
          {},
          (body: string) =>
            batchIn(body, { schema: { columns: [{ name: 'text', kind: 'text' }] } }, '').instances.map((one, i) =>
              rawInputOf(one, i, kind),
            ),
        ] as const,
    ),
  ];

  it('read a body, or refuse it with a short message', () => {
    const property = fc.property(fc.dictionary(name, value, { maxKeys: 2 }), fc.nat(400), (changes, length) => {
      for (const [valid, read] of readers) {
        try {
          read(JSON.stringify({ ...valid, ...changes }).slice(0, length));
        } catch (error) {
          if (!(error instanceof BadInputError) || error.message.length > 300) throw error;
        }
      }
    });
    fc.assert(property, { seed: 1, numRuns: 300 });
  });

  it('refuse deeply nested values', () => {
    const deep = `${'['.repeat(50_000)}${']'.repeat(50_000)}`;
    for (const param of ['tools', 'response_format', 'stop', 'messages'])
      expect(() => completionCallIn(`{"model": "m", "${param}": ${deep}}`, 'chat', 0)).toThrow(BadInputError);
    const text = `{"format": {"type": "json_schema", "schema": {"const": ${deep}}}}`;
    expect(() => responseRequestIn(`{"model": "m", "input": "a", "text": ${text}}`)).toThrow('levels deep');
  });
});
