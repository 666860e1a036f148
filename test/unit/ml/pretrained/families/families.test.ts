/** For each family, chats have the same tokens in training, in serving and in transformers. See record.py. */
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { DEFAULT_DATA_LIMITS, readConversations, safe } from '../../../../../src/ml/data/index.ts';
import { tokensOf } from '../../../../../src/ml/inference/tokens.ts';
import { learnedTurns } from '../../../../../src/ml/learning/thread/lora/learned-turns.ts';
import { DECODER_FAMILIES, openDecoderText } from '../../../../../src/ml/pretrained/decoder/open-decoder.ts';
import { type DecoderText, Decoding, openCheckpoint } from '../../../../../src/ml/pretrained/index.ts';
import { completionCallIn } from '../../../../../src/ml/serving/openai/completion-request.ts';
import { scratch } from '../../data/read-data.ts';

interface Message {
  readonly role: string;
  readonly content: string;
  readonly reasoning_content?: string;
  readonly tool_calls?: readonly { readonly function: { readonly name: string; readonly arguments: object } }[];
}

interface Chat {
  readonly messages: readonly Message[];
  readonly tools?: readonly object[];
}

interface RecordedModel {
  readonly family: string;
  readonly files: Readonly<Record<string, string>>;
  readonly answers: Record<string, readonly Record<'prompt' | 'promptWithoutThinking' | 'whole', string>[] | null>;
}

const recordedIn = (file: string | URL): { chats: Record<string, Chat>; models: readonly RecordedModel[] } =>
  JSON.parse(readFileSync(file, 'utf8'));
const MADE_UP = recordedIn(new URL('recorded.json', import.meta.url));
const { chats, models } = process.env.RECORDED_CHATS ? recordedIn(process.env.RECORDED_CHATS) : MADE_UP;

async function open({ family, files }: RecordedModel): Promise<DecoderText> {
  const folder = mkdtempSync(join(scratch, family));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  return openDecoderText(await openCheckpoint(folder, { hasWeights: false }));
}

/** The prompt of a request. There, the arguments of a call are a text. */
function served(model: DecoderText, request: object): string {
  const body = JSON.stringify({ model: 'any', ...request }, (key, value) =>
    key === 'arguments' ? JSON.stringify(value) : value,
  );
  return tokensOf(completionCallIn(body, 'chat', 0).requests[0]!, model).join(' ');
}

/** What training makes of a file with this row. */
async function learned(model: DecoderText, row: Chat) {
  const context = { limits: DEFAULT_DATA_LIMITS, scratch };
  const rows = readConversations(Buffer.from(JSON.stringify(row)), safe`rows.jsonl`, { format: 'auto' }, context);
  const { sequences, notes } = learnedTurns(model, (await rows.next()).value, model.contextLength, 3);
  const turns = sequences.flatMap(({ tokens, spans }) =>
    spans.map(([start, end]) => ({ prompt: tokens.slice(0, start), answer: tokens.slice(start, end) })),
  );
  return { turns, notes: notes.join(' ') };
}

/** What a client gets if the model writes these tokens. */
function parsed(model: DecoderText, { prompt, answer }: Record<'prompt' | 'answer', readonly number[]>) {
  const sampling = { temperature: 0, seed: 0, maxTokens: 1000 };
  const shape = { toolFormat: model.toolFormat(false), isJson: false };
  const decoding = new Decoding({ ...model, vocabulary: 2 ** 20 }, prompt, sampling, shape);
  const end = answer.findIndex((token) => model.endTokens.includes(token));
  const steps = answer.slice(0, end + 1).map((token) => decoding.accept({ token }));
  const calls = steps.flatMap(({ toolCalls = [] }) => toolCalls);
  return {
    content: steps.map(({ text }) => text).join(''),
    thought: steps.map(({ reasoning }) => reasoning).join(''),
    call: calls[0] && { name: calls[0].name, arguments: JSON.parse(calls.map((call) => call.arguments).join('')) },
  };
}

it('each family is recorded with the template in this folder', () => {
  const templates = Object.fromEntries(
    MADE_UP.models.map(({ family, files }) => [family, files['chat_template.jinja']]),
  );
  for (const family of DECODER_FAMILIES)
    expect(templates[family]).toBe(readFileSync(new URL(`${family}.jinja`, import.meta.url), 'utf8'));
});

describe.each(models)('$family', async (recorded) => {
  const model = await open(recorded);

  describe.each(Object.entries(chats))('a chat with %s', (name, chat) => {
    const answers = chat.messages.filter(({ role }) => role === 'assistant');
    const requests = answers.map((one) => ({ ...chat, messages: chat.messages.slice(0, chat.messages.indexOf(one)) }));

    it('is learned after the prompts of serving, in the form that serving parses', async () => {
      const { turns } = await learned(model, chat);
      expect(turns.map(({ prompt }) => prompt.join(' '))).toEqual(requests.map((one) => served(model, one)));
      expect(turns.map((turn) => parsed(model, turn))).toEqual(
        answers.map(({ content, reasoning_content = '', tool_calls }) => ({
          content,
          thought: model.thinks ? reasoning_content : '',
          call: tool_calls?.[0]?.function,
        })),
      );
    });

    // For a template without tools, transformers drops them. Here they are written as text.
    const expected = recorded.answers[name];
    if (!expected) return;

    it('is served with the prompts of transformers', () => {
      const prompts = requests.map((request) => ({
        prompt: served(model, request),
        promptWithoutThinking: served(model, { ...request, chat_template_kwargs: { enable_thinking: false } }),
      }));
      expect(expected).toMatchObject(prompts);
    });

    it('is learned with the tokens of transformers, or else with a note', async () => {
      const { turns, notes } = await learned(model, chat);
      const isSame = turns.every(({ prompt, answer }, at) =>
        `${expected[at]!.whole} `.startsWith(`${[...prompt, ...answer].join(' ')} `),
      );
      const movesSystemMessage = recorded.family === 'mistral' && chat.messages[0]?.role === 'system';
      expect(isSame).toBe(!movesSystemMessage);
      expect(notes.includes('differ from those of apply_chat_template')).toBe(movesSystemMessage);
    });
  });
});

const LLAMA = MADE_UP.models.find(({ family }) => family === 'llama')!;

it('a model that can write only one call learns two only in messages of their own', async () => {
  const llama = await open(LLAMA);
  const { messages, tools } = MADE_UP.chats.tools!;
  const doubled = messages.map((one) => ({ ...one, tool_calls: one.tool_calls?.concat(one.tool_calls) ?? [] }));
  await expect(learned(llama, { messages: doubled, tools: tools! })).rejects.toThrow('one call at a time');

  const split = messages.flatMap((one) => (one.tool_calls ? [one, one] : one));
  const { turns } = await learned(llama, { messages: split, tools: tools! });
  const calls = split.flatMap(({ tool_calls = [] }) => tool_calls.map((call) => call.function));
  expect(turns.flatMap((turn) => parsed(llama, turn).call ?? [])).toEqual(calls);
});

it('a template that writes no answers is refused, until the Model brings another', async () => {
  const files = { ...LLAMA.files, 'chat_template.jinja': '{{ messages[0].content }}' };
  const mute = await open({ ...LLAMA, files });
  const chat = {
    messages: [
      { role: 'user', content: 'Who sings?' },
      { role: 'assistant', content: 'A wren.' },
    ],
  };
  await expect(learned(mute, chat)).rejects.toThrow('architecture.pretrained.chatTemplate');

  const mended = await mute.withChatTemplate(LLAMA.files['chat_template.jinja']!);
  const { turns } = await learned(mended, chat);
  expect(turns.map((turn) => parsed(mended, turn).content)).toEqual(['A wren.']);
});

it('answers are learned as a template has changed them', async () => {
  const template = '{% for message in messages %}{{ message.content | lower }}{{ eos_token }}{% endfor %}';
  const quiet = await open({ ...LLAMA, files: { ...LLAMA.files, 'chat_template.jinja': template } });
  const messages = [
    { role: 'user', content: 'Who sings?' },
    { role: 'assistant', content: 'A Wren.' },
  ];
  const { turns } = await learned(quiet, { messages });
  expect(turns.map((turn) => parsed(quiet, turn).content)).toEqual(['a wren.']);
});
