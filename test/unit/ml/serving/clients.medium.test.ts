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
