import { tmpdir } from 'node:os';
import { gzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { DEFAULT_DATA_LIMITS, readConversations, safe } from '../../../../../src/ml/data/index.ts';
import { tokenize } from '../../../../../src/ml/learning/thread/lora/sequences.ts';
import { openCheckpoint, openDecoder, type TokenSequence } from '../../../../../src/ml/pretrained/index.ts';
import { modelFolder } from './engines.ts';

const context = { limits: DEFAULT_DATA_LIMITS, scratch: tmpdir() };
async function read(file: string | Buffer, text?: string[]) {
  const rows = [];
  for await (const row of readConversations(Buffer.from(file), safe`rows`, { format: 'auto', text }, context))
    rows.push(row);
  return rows;
}

describe('readConversations', () => {
  const lines = '{"text":"Grüße"}\r\n\r\n{"prompt":"a","completion":"b"}\r\n';
  it.each([
    ['JSON Lines', lines],
    ['UTF-16', Buffer.from(`\ufeff${lines}`, 'utf16le')],
    ['gzip', gzipSync(lines)],
    ['an array', '[{"text":"Grüße"},\n{"prompt":"a","completion":"b"}]'],
  ])('reads %s', async (_, file) => {
    expect(await read(file)).toMatchObject([
      { prompt: '', completion: 'Grüße' },
      { prompt: 'a', completion: 'b' },
    ]);
  });

  it.each(['id,title,body\n1,A,"b, c"\n', '{"body":"b, c","title":"A"}'])('joins data.text in %j', async (file) => {
    expect(await read(file, ['title', 'body'])).toMatchObject([{ completion: 'A\nb, c' }]);
  });

  it.each([
    ['{"text":"a"}\n{"body":"b"}', /Row 2 of rows is not \{"text"/],
    ['{"text":"a"}\n{"text":', /Row 2 of rows is not valid JSON/],
    ['{"messages":[{"role":"user"}]}', /Row 1 .* message 1/],
    ['title,body\na,b\n', /no header with the columns "text".*data.text/],
  ])('refuses %j', (file, message) => expect(read(file)).rejects.toThrow(message));
});

describe('tokenize', async () => {
  const model = await openDecoder(await openCheckpoint(modelFolder('llama')));
  const idsOf = ({ tokens, predicted }: TokenSequence) => Array.from(predicted, (at) => tokens[at]!);
  const counted = (sequences: readonly TokenSequence[]) => model.tokenizer.decode(sequences.flatMap(idsOf));

  it('counts only the turns of the assistant, with their end tokens', () => {
    const messages = ['one', 'two', 'three', 'four', 'five'].map((content, turn) => {
      return { role: turn % 2 ? 'assistant' : 'user', content };
    });
    const { sequences } = tokenize(model, { row: 1, messages });
    expect(counted(sequences)).toBe('two\nfour\n');
    expect(sequences.flatMap(idsOf).filter((id) => id === model.endTokens[0])).toHaveLength(2);
  });

  it('counts only the completion of a prompt, and truncates it', () => {
    expect(counted(tokenize(model, { row: 1, prompt: 'Why?', completion: ' So.' }).sequences)).toBe(' So.');
    const { sequences, isTruncated } = tokenize(model, { row: 1, prompt: 'Why?', completion: ' So.'.repeat(200) });
    expect([isTruncated, sequences[0]!.tokens.length]).toEqual([true, model.contextLength]);
    expect(tokenize(model, { row: 1, prompt: 'Why?'.repeat(200), completion: 'So.' }).sequences).toEqual([]);
  });

  it('splits a long text so that every token after the first is predicted once', () => {
    const completion = 'Starlings fly in flocks. '.repeat(30);
    const { sequences } = tokenize(model, { row: 1, prompt: '', completion });
    const all = model.tokenizer.encode(completion, { addSpecialTokens: true });
    expect(sequences.length).toBeGreaterThan(2);
    expect(sequences.flatMap(idsOf)).toEqual([...all.slice(1), model.endTokens[0]]);
  });
});
