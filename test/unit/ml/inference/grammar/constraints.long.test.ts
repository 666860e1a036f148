import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import { seeded } from '../../../../../src/lib/base/index.ts';
import { Constraints } from '../../../../../src/ml/inference/grammar/constraints.ts';
import { FORMATS } from '../../../../../src/ml/inference/grammar/ebnf/formats.ts';
import { GRAMMAR_MS } from '../../../../../src/ml/inference/grammar/grammar-thread.ts';
import { completionOf } from '../../../../../src/ml/inference/runners/completion.ts';
import type { CompletionPiece, CompletionRequest, Tools } from '../../../../../src/ml/inference/types.ts';
import { HERMES, startOfCall, TOOL_FORMATS } from '../../../../../src/ml/pretrained/decoder/tools/formats.ts';
import type { DecoderModel, ToolFormat } from '../../../../../src/ml/pretrained/index.ts';
import { ManualClock } from '../../../network/chunks/manual-clock.ts';
import { chatModel } from '../../pretrained/chat-models.ts';
import { isValid, randomSchemas } from './random-schemas.ts';

/** An end token, all bytes, and tokens that span the parts of JSON. */
const TOKENS = [
  [],
  ...Array.from({ length: 256 }, (_, byte) => [byte]),
  ...['",', '"}', '":', 'a"', '0,', '}]', 'é', 'ab'],
].map((one) => Buffer.from(one));
const tiny = await chatModel();
let toolFormat: ToolFormat = HERMES;
/** One model for all tests, since each needs a new thread. */
const bytewise: DecoderModel = {
  ...tiny,
  contextLength: 400,
  vocabulary: TOKENS.length,
  endTokens: [0],
  thinks: true,
  chat: () => [1],
  toolFormat: () => toolFormat,
  tokenizer: { ...tiny.tokenizer, addedTokens: [], bytesOf: (id) => TOKENS[id]! },
};
const shared = new Constraints(0, new ManualClock());
afterAll(() => shared.close());

type Logits = (position: number) => Float32Array | Promise<Float32Array>;
const random = seeded(1);
const ENDING = Float32Array.from(TOKENS, (bytes) => (/["\]}]|^$/.test(bytes.toString()) ? 0.03 : 0));
const babbling: Logits = () => ENDING.map((bias) => bias + random());
const wanting =
  (text: string): Logits =>
  (at) =>
    ENDING.with((Buffer.from(text)[at] ?? -1) + 1, 1);

function answer(fields: Partial<CompletionRequest>, logits: Logits, constraints = shared) {
  const request = { prompt: { tokens: [1] }, sampling: { temperature: 0, seed: 0 }, ...fields };
  const job = { request, signal: new AbortController().signal, adapter: undefined, onPiece: () => undefined };
  return constraints.using(bytewise, job, async (constraint) => {
    const completion = completionOf(bytewise, { ...job, constraint });
    const pieces: CompletionPiece[] = [];
    while (pieces.at(-1)?.finishReason === undefined) pieces.push(await completion.accept(await logits(pieces.length)));
    const calls: string[] = [];
    for (const delta of pieces.flatMap(({ toolCalls = [] }) => toolCalls))
      calls[delta.index] = (calls[delta.index] ?? delta.name) + delta.arguments;
    return { text: pieces.map(({ text }) => text).join(''), calls, reason: pieces.at(-1)?.finishReason };
  });
}

describe('a schema', () => {
  it.each([
    ['random schemas', randomSchemas(2000)],
    ['formats', [...FORMATS.keys()].flatMap((format) => Array(50).fill({ type: 'string', format }))],
  ])('makes all finished answers of a random model valid: %s', async (_, schemas) => {
    let finished = 0;
    for (const schema of schemas) {
      const { text, reason } = await answer({ format: { schema } }, babbling);
      if (reason === 'length') continue;
      finished += 1;
      expect(isValid(schema, text), `${text} for ${JSON.stringify(schema)}`).toBe(true);
    }
    expect(finished).toBeGreaterThan(0.8 * schemas.length);
  });

  const person = z.object({ mail: z.email().max(100), age: z.int().optional(), at: z.iso.datetime().nullable() });
  it.each<[object, string[], string[]]>([
    [{ type: 'object' }, ['{}', '{"a": [1.5e-3,null, {"é":"\\u00e9\\n😀"}]}'], ['[]', '{"a": 01}', '{"a": "\t"}']],
    [
      { type: 'number', minimum: -0.5, exclusiveMaximum: 12.25 },
      ['-0.5', '0', '12', '12.249'],
      ['-0.51', '12.25', '1.'],
    ],
    [{ type: 'integer', exclusiveMinimum: 7, maximum: 1234 }, ['8', '999', '1234'], ['7', '1235', '8.5']],
    [{ type: 'string', minLength: 2, maxLength: 3 }, ['"é😀\\""', '"ab"'], ['"😀"', '"abcd"', '"\\ud83d\\ude00"']],
    [{ type: 'string', format: 'date' }, ['"2024-02-29"'], ['"2100-02-29"', '"2024-04-31"']],
    [{ type: 'string', pattern: '^[а-я]+\\_' }, ['"да_ 1"'], ['"da_"']],
    [{ enum: ['aca', 'aac', 'aaa'] }, ['"aca"', '"aac"', '"aaa"'], ['"acc"']],
    [{ type: 'array', items: { $ref: '#' } }, ['[]', '[[[]], []]'], ['[[1]]']],
    [{ enum: [121, 112, 111] }, ['121', '112', '111'], ['122']],
    [{ type: 'string', pattern: '@', minLength: 3 }, ['"me@home"'], ['"home"', '"@"']],
    [
      z.toJSONSchema(person),
      ['{"mail": "erika.mustermann@example.co.uk", "at": "2024-01-31T10:00:00Z"}'],
      ['{"mail": "a@c.de"}'],
    ],
  ])('lets a model write what is valid, and nothing else: %#', async (schema, valid, invalid) => {
    for (const text of [...valid, ...invalid])
      expect((await answer({ format: { schema } }, wanting(text))).text === text, text).toBe(valid.includes(text));
  });

  it.each([
    [{ description: 'a'.repeat(2 ** 17) }, 'more than 131072 characters'],
    [{ type: 'array', minItems: 1, items: { $ref: '#' } }, 'contains itself'],
  ])('is refused as bad input: %#', async (schema, message) => {
    const error = { name: 'BadInputError', message: expect.stringContaining(message) };
    await expect(answer({ format: { schema } }, babbling)).rejects.toMatchObject(error);
  });

  it('is not cut by a stop text', async () => {
    const request = { format: { schema: {} }, sampling: { temperature: 0, seed: 0, stop: [','] } };
    expect((await answer(request, wanting('[1,2]'))).text).toBe('[1,2]');
  });

  it('stalls no stream with another schema while it is compiled, and is given up after a deadline', async () => {
    const clock = new ManualClock();
    const constraints = new Constraints(0, clock);
    onTestFinished(() => constraints.close());
    const slow = { anyOf: [...'abcdefgh'].map((letter) => ({ type: 'string', pattern: `^${letter}{0,4000}$` })) };
    let other: Promise<unknown> | undefined;
    const logits: Logits = (at) => {
      other ??= answer({ format: { schema: slow } }, babbling, constraints).catch((error) => error.message);
      return wanting('"goes on"')(at);
    };
    const { text } = await answer({ format: { schema: { type: 'string' } } }, logits, constraints);
    await clock.pass(GRAMMAR_MS);
    expect([text, await other]).toEqual(['"goes on"', expect.stringContaining('too busy')]);
  });
});

describe('tools', () => {
  const parameters = { type: 'object', properties: { q: { type: 'string' } }, required: ['q'] };
  const definitions = [{ name: 'find', parameters }, { name: 'now' }];
  const withTools = (choice: Tools['choice'], isParallel = true) => ({ tools: { definitions, choice, isParallel } });
  const query = '{"q": "} \\" é <tool_call>"}';
  const callsIn = (format: ToolFormat): string =>
    startOfCall(format, 'find') +
    query +
    (format.between ? `${format.between}now${format.afterName}{}` : '') +
    format.end;

  it.each(TOOL_FORMATS)('are called after $trigger, and what only looks like that is text', async (format) => {
    toolFormat = format;
    onTestFinished(() => {
      toolFormat = HERMES;
    });
    const almost = format.trigger.slice(0, -1).repeat(2);
    const text = format.isBare ? '' : almost;
    const calls = [`find${query}`, ...(format.between ? ['now{}'] : [])];
    expect(await answer(withTools('auto'), wanting(` ${text}${callsIn(format)}`))).toEqual({
      text,
      calls,
      reason: 'tool_calls',
    });
    const plain = `${almost}é${format.isBare ? format.trigger : almost}`;
    expect(await answer(withTools('auto'), wanting(plain))).toEqual({ text: plain, calls: [], reason: 'stop' });
  });

  it('apply after a thought, as a schema does', async () => {
    const thinking = {
      prompt: { messages: [{ role: 'user', content: 'a' }] },
      template: { variables: { enable_thinking: true } },
    };
    const thought = '<think>\nPerhaps <tool_call> helps.\n</think>\n\n';
    for (const choice of ['auto', 'required'] as const) {
      const called = await answer({ ...thinking, ...withTools(choice) }, wanting(thought + callsIn(HERMES)));
      expect(called).toEqual({ text: '', calls: [`find${query}`, 'now{}'], reason: 'tool_calls' });
    }
    const json = { ...thinking, format: { schema: parameters } };
    expect((await answer(json, wanting(thought + query))).text).toBe(query);
    expect((await answer(json, wanting(`${thought}No.`))).text).toMatch(/^\{/);
  });

  it('are called if that is required', async () => {
    expect(await answer(withTools('required', false), wanting('No.'))).toMatchObject({
      text: '',
      reason: 'tool_calls',
    });
  });

  it('are called once if one is named, or calls may not be parallel', async () => {
    expect((await answer(withTools({ name: 'now' }), wanting(callsIn(HERMES)))).calls).toEqual(['now{}']);
    expect((await answer(withTools('auto', false), wanting(callsIn(HERMES)))).calls).toEqual([`find${query}`]);
  });

  it('are an alternative to an answer in JSON', async () => {
    const request = { ...withTools('auto'), format: { schema: parameters } };
    expect(await answer(request, wanting(query))).toEqual({ text: query, calls: [], reason: 'stop' });
    expect((await answer(request, wanting(callsIn(HERMES)))).calls).toHaveLength(2);
  });

  it('must include the one that is named', async () => {
    await expect(answer(withTools({ name: 'other' }), babbling)).rejects.toThrow('not in tools');
  });
});
