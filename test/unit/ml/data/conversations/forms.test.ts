import { readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  type Conversation,
  conversationFormOf,
  DataError,
  DEFAULT_DATA_LIMITS,
  readConversations,
  safe,
} from '../../../../../src/ml/data/index.ts';
import { tarGz, zip } from '../data-files.ts';

const context = { limits: DEFAULT_DATA_LIMITS, scratch: tmpdir() };
const opened = (file: string | Buffer) => [Buffer.from(file), safe`rows`, { format: 'auto' }, context] as const;
const read = async (file: string | Buffer) =>
  (await Readable.from(readConversations(...opened(file))).toArray()).map((row: Conversation) =>
    'messages' in row ? row.messages.map(({ role, content }) => `${role}: ${content}`) : row.prompt + row.completion,
  );
const saved = (name: string): Buffer => readFileSync(join(import.meta.dirname, name));

const PAIRS = [0, 1, 2, 3, 4].map((n) => [`What is ${n} plus 3?`, `It is\n${n + 3}.`] as const);
const lines = (rowOf: (question: string, answer: string) => object, pairs = PAIRS): string =>
  pairs.map((pair) => JSON.stringify(rowOf(...pair))).join('\n');
const chat = (question: unknown, answer: unknown) => [
  { role: 'user', content: question },
  { role: 'assistant', content: answer },
];
const parts = (text: string) => text.split('\n').map((line) => ({ type: 'text', text: line }));
const alpaca = (instruction: string, output: string) => ({ instruction, input: '', output });
const quoted = (text: string): string => `"${text.replaceAll('"', '""')}"`;

describe('a fine-tuning file', () => {
  it.each(
    Object.entries({
      'content parts': lines((q, a) => ({ messages: chat(parts(q), parts(a)) })),
      ShareGPT: lines((q, a) => ({
        id: 1,
        conversations: [
          { from: 'Human', value: q },
          { from: 'gpt', value: a, weight: 1 },
        ],
      })),
      Gemini: lines((q, a) => ({
        contents: [
          { role: 'user', parts: parts(q) },
          { role: 'model', parts: parts(a) },
        ],
      })),
      Alpaca: JSON.stringify(
        PAIRS.map(([q, a]) => alpaca(q, a)),
        null,
        1,
      ),
      Dolly: lines((q, a) => ({ Instruction: q, Context: null, Response: a, category: 'sums' })),
      'CSV from Excel': Buffer.from(
        `\ufeffId;Question;Answer\r\n${PAIRS.map(([q, a]) => `1;${q};"${a}"\r\n`).join('')}`,
        'utf16le',
      ),
      'JSON in cells': `id,messages\n${PAIRS.map(([q, a]) => `1,${quoted(JSON.stringify(chat(q, a)))}\n`).join('')}`,
      Excel: saved('faq.xlsx'),
      'messages in Parquet': saved('messages.parquet'),
      'content parts in Parquet': saved('parts.parquet'),
      'Alpaca in Parquet': saved('alpaca.parquet'),
      'a zip with a test file': zip({ 'README.md': 'Sums', 'test.json': '{"text":"no"}', 'train.json': lines(alpaca) }),
      'parts in a tar': tarGz({
        'a.jsonl': Buffer.from(lines(alpaca, PAIRS.slice(0, 2))),
        'b.jsonl': Buffer.from(lines(alpaca, PAIRS.slice(2))),
      }),
    }),
  )('gives the same chats as %s, and is recognized', async (_, file) => {
    expect(await read(file)).toEqual(PAIRS.map(([q, a]) => [`user: ${q}`, `assistant: ${a}`]));
    expect(await conversationFormOf(...opened(file))).toBeDefined();
  });

  it('keeps the system prompt, the history and the input', async () => {
    expect(await read('{"system":"s","history":[["a","b"]],"instruction":"c","input":"d","output":5}')).toEqual([
      ['system: s', 'user: a', 'assistant: b', 'user: c\n\nd', 'assistant: 5'],
    ]);
  });

  it.each([
    [
      'A text, with "one quote\r\n  and two lines.\r\n\r\n\r\nMore.',
      ['A text, with "one quote\n  and two lines.', 'More.'],
    ],
    [Buffer.from('Grüße aus Köln\nund Bonn\n', 'latin1'), ['Grüße aus Köln', 'und Bonn']],
    [zip({ 'one.txt': 'One.', 'two.md': 'Two.', 'LICENSE.txt': 'No.' }), ['One.', 'Two.']],
    ['Text\n"a, b"\n', ['a, b']],
    ['instruction,output,text\na,b,c\n', ['c']],
    ['prompt,completion\nWhy?, So.\n', ['Why? So.']],
  ])('is read as texts (%#)', async (file, texts) => expect(await read(file)).toEqual(texts));

  it.each([
    ['{"prompt":"a","chosen":"b","rejected":"c"}', /Row 1 .* has preferences .*samples.code.preferences/],
    ['{"messages":[{"role":"user","content":[{"type":"image_url"}]}]}', /not text, such as an image, in message 1/],
    [`id,messages\n1,"[{'role': 'user'}]"\n`, /Row 2 .* syntax of Python/],
    [zip({ 'a.jsonl': '{"text":"a"}', 'b.jsonl': '{"text":{}}' }), /Row 1 of b.jsonl in rows has no text/],
  ])('is refused with the cause (%#)', (file, message) => expect(read(file)).rejects.toThrow(message));

  it.each([
    'input,output\n1,2\n3,4\n',
    'calls,messages,plan\n1,2,a\n3,4,b\n',
    `question,answer\n${'Is it so?,yes\nIs it not?,no\n'.repeat(5)}`,
    'text,label\nMy card was charged two times,billing\n',
    '{"text":"My card was charged two times","label":"billing"}',
    'ham\tSee you at the station later\nspam\tYou have won a large prize\n',
    '5.1 3.5 1.4 0.2 setosa\n7.0 3.2 4.7 1.4 versicolor\n',
  ])('is not seen in the table %j', async (file) => expect(await conversationFormOf(...opened(file))).toBeUndefined());

  it('is read or refused if its Parquet is damaged', async () => {
    const whole = saved('parts.parquet');
    const property = fc.asyncProperty(fc.nat(whole.length - 1), fc.nat(255), async (at, byte) => {
      await read(Buffer.from(whole).fill(byte, at, at + 1)).catch((error) => expect(error).toBeInstanceOf(DataError));
    });
    await fc.assert(property, { seed: 1, numRuns: 300, unbiased: true });
  });
});
