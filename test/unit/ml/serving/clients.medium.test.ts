import { createOpenAI } from '@ai-sdk/openai';
import Anthropic from '@anthropic-ai/sdk';
import { generateText, stepCountIs, streamText, tool } from 'ai';
import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { clientOf, type Generate, script } from './scripted-model.ts';

const CALL = { index: 0, name: 'tide', arguments: '{"port":"Oslo"}' };
const QUESTION = { role: 'user', content: 'When is high tide?' } as const;
const SECOND_TURN = [
  QUESTION,
  { role: 'assistant', content: 'I will look.', toolCalls: [{ name: CALL.name, arguments: CALL.arguments }] },
  { role: 'tool', content: 'noon' },
];

/** A model that thinks and calls a tool, and then answers. */
async function serve() {
  const prompts: unknown[] = [];
  const generate: Generate = (request, ...rest) =>
    (prompts.push(request.prompt) === 1
      ? script({ reasoning: 'Hm.' }, { text: 'I will look.' }, { toolCalls: [CALL], finishReason: 'tool_calls' })
      : script({ text: 'At ' }, { text: 'noon.' }))(request, ...rest);
  const { baseURL } = await clientOf(generate);
  return { prompts, baseURL };
}

it.each(['whole', 'streamed'])("Anthropic's client calls a tool, with %s answers", async (kind) => {
  const { prompts, baseURL } = await serve();
  const client = new Anthropic({ baseURL: new URL(baseURL).origin, apiKey: 'unused', maxRetries: 0 });
  const ask = (...messages: Anthropic.MessageParam[]) => {
    const tools = [{ name: 'tide', input_schema: { type: 'object' as const } }];
    const body = { model: 'm', max_tokens: 20, tools, messages };
    return kind === 'whole' ? client.messages.create(body) : client.messages.stream(body).finalMessage();
  };
  const first = await ask(QUESTION);
  expect(first.stop_reason).toBe('tool_use');
  expect(first.content).toMatchObject([
    { type: 'thinking', thinking: 'Hm.' },
    { type: 'text', text: 'I will look.' },
    { type: 'tool_use', name: 'tide', input: { port: 'Oslo' } },
  ]);
  const { id } = first.content[2] as Anthropic.ToolUseBlock;
  const second = await ask(
    QUESTION,
    { role: 'assistant', content: first.content },
    { role: 'user', content: [{ type: 'tool_result', tool_use_id: id, content: 'noon' }] },
  );
  expect(second).toMatchObject({ stop_reason: 'end_turn', content: [{ text: 'At noon.' }] });
  expect(prompts[1]).toMatchObject({ messages: SECOND_TURN });
});

describe("Anthropic's API", () => {
  async function ask(fields: object, isStreamed = false) {
    const requests: Parameters<Generate>[0][] = [];
    const { baseURL } = await clientOf((request, ...rest) => {
      requests.push(request);
      return script({ text: 'Noon.' })(request, ...rest);
    });
    const { messages } = new Anthropic({ baseURL: new URL(baseURL).origin, apiKey: 'unused', maxRetries: 0 }).beta;
    const body = { model: 'm', max_tokens: 20, messages: [QUESTION], ...fields };
    const answer = await (isStreamed ? messages.stream(body).finalMessage() : messages.create(body));
    return { answer, request: requests[0]! };
  }
  const editing = (...edits: object[]) => ({ context_management: { edits } });
  const turn = (id: string) => [
    {
      role: 'assistant',
      content: [
        { type: 'thinking', thinking: 'Hm.' },
        { type: 'tool_use', id, name: 'tide', input: {} },
      ],
    },
    { role: 'user', content: [{ type: 'tool_result', tool_use_id: id, content: 'noon' }] },
  ];
  const long = { messages: [QUESTION, ...['a', 'b', 'c', 'd'].flatMap(turn)] };

  it('joins messages of one role in a row', async () => {
    const said = (role: string, content: string) => ({ role, content });
    const messages = [said('user', 'a'), said('user', 'b'), said('assistant', 'c'), said('assistant', 'd'), QUESTION];
    expect((await ask({ messages })).request.prompt).toMatchObject({
      messages: [said('user', 'a\nb'), said('assistant', 'c\nd'), QUESTION],
    });
  });

  it.each([
    { speed: 'standard' },
    editing(),
    editing({ type: 'clear_thinking_20251015', keep: 'all' }),
    editing({ type: 'clear_thinking_20251015', keep: { type: 'thinking_turns', value: 4 } }),
    editing({ type: 'clear_tool_uses_20250919' }, { type: 'compact_20260112' }),
  ])('asks the same with %j', async (fields) => {
    expect((await ask({ ...long, ...fields })).request).toEqual((await ask(long)).request);
  });

  it.each([
    { type: 'clear_thinking_20251015' },
    { type: 'clear_tool_uses_20250919', trigger: { type: 'tool_uses', value: 2 } },
    { type: 'compact_20260112', trigger: { type: 'input_tokens', value: 10 } },
  ])('refuses the edit %j, which would change the conversation', (edit) =>
    expect(ask({ ...long, ...editing(edit) })).rejects.toThrow(`The edit ${edit.type} could change`),
  );

  it.each([
    [undefined, false],
    [{ type: 'adaptive' }, false],
    [{ type: 'enabled', budget_tokens: 1024 }, true],
  ])('with an effort and thinking %j, demands a thought: %s', async (thinking, needsThinking) => {
    expect((await ask({ thinking, output_config: { effort: 'high' } })).request.template).toMatchObject({
      needsThinking,
      variables: { reasoning_effort: 'high', enable_thinking: true },
    });
  });

  it('takes a format by its earlier name', async () => {
    const schema = { type: 'object' };
    expect((await ask({ output_format: { type: 'json_schema', schema } })).request.format).toMatchObject({ schema });
  });

  it.each([false, true])('only reads the prompt with max_tokens 0 (streamed: %s)', async (isStreamed) => {
    const { answer, request } = await ask({ max_tokens: 0 }, isStreamed);
    expect(request.sampling.maxTokens).toBe(1);
    expect(answer).toMatchObject({
      content: [],
      stop_reason: 'max_tokens',
      usage: { input_tokens: 1, output_tokens: 0 },
    });
  });
});

describe("Vercel's AI SDK", () => {
  const settings = (baseURL: string) => ({
    model: createOpenAI({ baseURL, apiKey: 'unused' })('m'),
    prompt: QUESTION.content,
    tools: { tide: tool({ inputSchema: z.object({ port: z.string() }), execute: async () => 'noon' }) },
    stopWhen: stepCountIs(2),
    maxRetries: 0,
    telemetry: { isEnabled: false },
  });

  it('calls a tool with its defaults', async () => {
    const { prompts, baseURL } = await serve();
    expect((await generateText(settings(baseURL))).text).toBe('At noon.');
    expect(prompts[1]).toMatchObject({ messages: SECOND_TURN });
  });

  it('is told to stream with store: false, which works', async () => {
    const errors: unknown[] = [];
    const onError = ({ error }: { error: unknown }) => void errors.push(error);
    await streamText({ ...settings((await serve()).baseURL), onError }).consumeStream();
    expect(String(errors)).toContain('store: false');

    const { prompts, baseURL } = await serve();
    const { text } = streamText({ ...settings(baseURL), providerOptions: { openai: { store: false } } });
    expect(await text).toBe('At noon.');
    expect(prompts[1]).toMatchObject({ messages: SECOND_TURN });
  });
});
