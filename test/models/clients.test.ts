import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { AIMessageChunk, HumanMessage } from '@langchain/core/messages';
import { tool } from '@langchain/core/tools';
import { ChatOpenAI } from '@langchain/openai';
import OpenAI from 'openai';
import { zodFunction, zodResponseFormat, zodResponsesFunction, zodTextFormat } from 'openai/helpers/zod';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { z } from 'zod';
import { patient } from '../time-limits.ts';
import { MockHub } from '../unit/ml/pretrained/mock-hub.ts';
import { tinyModel } from '../unit/ml/serving/pretrained-stand.ts';
import { Flock } from '../unit/validator/flock.ts';
import { reported } from '../unit/validator/pretrained/stage.ts';
import { download } from './hub.ts';

const QUESTION = 'What is the weather in Oslo?';
const Place = z.object({ city: z.enum(['Oslo', 'Paris']) });
const A_PLACE = { city: expect.stringMatching(/^(Oslo|Paris)$/) };
const WEATHER = { name: 'get_weather', description: 'The weather in a city' };

const stack = new AsyncDisposableStack();
let baseURL: string;

/** By task, which is also the name of the Model. */
async function checkpoints(): Promise<Record<string, string>> {
  const signal = AbortSignal.timeout(patient(300_000));
  return {
    generation: await download('HuggingFaceTB/SmolLM2-135M-Instruct', signal),
    embedding: await download('sentence-transformers/all-MiniLM-L6-v2', signal),
  };
}

function keepFetchOnLoopback(): void {
  const send = fetch;
  vi.stubGlobal('fetch', (url: string | URL, init?: RequestInit) => {
    expect(new URL(url).hostname).toBe('127.0.0.1');
    return send(url, init);
  });
}

beforeAll(async () => {
  for (const name of ['LANGSMITH', 'LANGCHAIN'])
    for (const flag of ['TRACING', 'TRACING_V2']) vi.stubEnv(`${name}_${flag}`, undefined);
  const folders = Object.entries(await checkpoints());
  keepFetchOnLoopback();
  const hub = stack.use(
    await MockHub.start(
      Object.fromEntries(folders.map(([task, folder]) => [`test/${task}`, { folder, isFixed: true }])),
    ),
  );
  const models = folders.map(([task], at) => tinyModel(task, { task }, { endpoint: hub.url }, at));
  const flock = stack.use(await Flock.make());
  const bird = await flock.hatch('flock-0');
  await flock.charter([bird.member], models);
  baseURL = `${(await flock.start(bird)).running.url}/v1`;
  const pinned = models.map(async (model, at) => ({
    ...model,
    pin: await reported(flock, bird.name, ({ pretrained }) => pretrained?.pin, at),
  }));
  await flock.charter([bird.member], await Promise.all(pinned));
  for (const at of models.keys()) await reported(flock, bird.name, (model) => 'serves' in model, at);
});
afterAll(() => stack.disposeAsync());

describe("OpenAI's client", () => {
  const client = () => new OpenAI({ baseURL, apiKey: 'unused', maxRetries: 0 });
  const common = { model: 'generation', temperature: 0, parallel_tool_calls: false };
  const chat = { ...common, messages: [{ role: 'user' as const, content: QUESTION }], max_tokens: 120 };
  const response = { ...common, input: QUESTION, max_output_tokens: 120 };

  test('parses structured output', async () => {
    const { choices } = await client().chat.completions.parse({
      ...chat,
      response_format: zodResponseFormat(Place, 'place'),
    });
    expect(choices[0]!.message.parsed).toEqual(A_PLACE);
  });

  test('streams a call, and sends its result back', async () => {
    const { completions } = client().chat;
    const tools = [zodFunction({ ...WEATHER, parameters: Place })];
    const first = await completions
      .stream({ ...chat, tools, tool_choice: 'required', stream_options: { include_usage: true } })
      .finalChatCompletion();
    const { message } = first.choices[0]!;
    expect(message.tool_calls).toMatchObject([{ function: { name: WEATHER.name, parsed_arguments: A_PLACE } }]);
    const result = { role: 'tool', tool_call_id: message.tool_calls![0]!.id, content: '4 degrees' } as const;
    const next = await completions.create({
      ...chat,
      tools,
      messages: [...chat.messages, message, result],
      max_tokens: 2,
    });
    expect(next.usage!.prompt_tokens).toBeGreaterThan(first.usage!.prompt_tokens);
  });

  test('parses a structured response', async () => {
    const { output_parsed } = await client().responses.parse({
      ...response,
      text: { format: zodTextFormat(Place, 'place') },
    });
    expect(output_parsed).toEqual(A_PLACE);
  });

  test('streams a response with a call', async () => {
    const tools = [zodResponsesFunction({ ...WEATHER, parameters: Place })];
    const { output } = await client()
      .responses.stream({ ...response, tools, tool_choice: 'required' })
      .finalResponse();
    expect(output).toMatchObject([{ type: 'function_call', name: WEATHER.name, parsed_arguments: A_PLACE }]);
  });
});

describe.each([{ useResponsesApi: false }, { useResponsesApi: true }])('LangChain with %j', (api) => {
  const model = (more: object = {}) =>
    new ChatOpenAI({
      ...api,
      model: 'generation',
      apiKey: 'unused',
      configuration: { baseURL },
      temperature: 0,
      maxTokens: 120,
      maxRetries: 0,
      ...more,
    });

  test.each(['jsonSchema', 'functionCalling'])('gets structured output by %s', async (method) => {
    expect(await model().withStructuredOutput(Place, { method }).invoke(QUESTION)).toEqual(A_PLACE);
  });

  test('streams a call, runs the tool and sends its result back', async () => {
    const weather = tool(({ city }) => `4 degrees in ${city}`, { ...WEATHER, schema: Place });
    // With the option `streaming`, LangChain would download a tokenizer.
    const stream = await model().bindTools([weather], { tool_choice: WEATHER.name }).stream(QUESTION);
    let call = new AIMessageChunk('');
    for await (const chunk of stream) call = call.concat(chunk);
    expect(call.tool_calls).toMatchObject([{ name: WEATHER.name, args: A_PLACE }]);
    const messages = [new HumanMessage(QUESTION), call, await weather.invoke(call.tool_calls![0]!)];
    const next = await model({ maxTokens: 2 }).bindTools([weather]).invoke(messages);
    expect(next.usage_metadata).toMatchObject({ output_tokens: 2 });
  });
});

test('the usual requests of clients get the answers that they expect', async () => {
  const words = [join(import.meta.dirname, 'client-requests.py'), baseURL, 'generation', 'embedding'];
  const printed = await new Promise<string>((resolve) =>
    execFile('python3', words, (error, out) => resolve(out || String(error))),
  );
  expect(printed.replaceAll(/^right .*\n/gm, '')).toBe('25 of 25\n');
});
