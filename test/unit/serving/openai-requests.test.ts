import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { BadInputError } from '../../../src/data/index.ts';
import { completionCallIn, embeddingsRequestIn, modelNameIn } from '../../../src/serving/openai/requests.ts';
import { rawInputOf } from '../../../src/serving/pretrained/instances.ts';
import { batchIn } from '../../../src/serving/request-body.ts';

const messages = [{ role: 'user', content: 'Hello' }];
const chat = (more: object) => completionCallIn(JSON.stringify({ model: 'm', messages, ...more }), 'chat', 7);
const complete = (prompt: unknown) => completionCallIn(JSON.stringify({ model: 'm', prompt }), 'completions', 7);

describe('a request for a completion', () => {
  it('gives each parameter to the sampler', () => {
    const given = {
      temperature: 0.5,
      top_p: 0.9,
      top_k: 4,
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
    const prompts = ['a', ['a'], [1, 2], [[1, 2]]].map((prompt) => complete(prompt).prompt);
    expect(prompts).toEqual([{ text: 'a' }, { text: 'a' }, { tokens: [1, 2] }, { tokens: [1, 2] }]);
    expect(() => complete(['a', 'b'])).toThrow('"prompt" is not valid. Send one text, or one list of token ids.');
  });

  it('accepts null, and values that ask for nothing', () => {
    expect(
      chat({ n: 1, tools: [], logprobs: false, response_format: { type: 'text' }, stop: null, audio: null }),
    ).toEqual(chat({}));
  });

  it.each([
    ['n', 2],
    ['tools', [{ type: 'function' }]],
    ['logprobs', true],
    ['response_format', { type: 'json_object' }],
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
    [{ model: 'm', input: 'a' }, embeddingsRequestIn],
    [{ model: 'm', messages }, (body) => completionCallIn(body, 'chat', 0)],
    [{ model: 'm', prompt: 'a' }, (body) => completionCallIn(body, 'completions', 0)],
    ...([{ modality: 'image' }, { modality: 'text' }, { modality: 'text', text: ['text', 'role'] }] as const).map(
      (kind) =>
        [
          {},
          (body: string) =>
            batchIn(body, (column) => column === 'text', '').batch.map((one, i) => rawInputOf(one, i, kind)),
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
  });
});
