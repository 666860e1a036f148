import { join } from 'node:path';
import { expect, it } from 'vitest';
import { openDecoderText } from '../../../../src/ml/pretrained/decoder/open-decoder.ts';
import { ThoughtParser } from '../../../../src/ml/pretrained/decoder/thoughts.ts';
import { ToolCallParser } from '../../../../src/ml/pretrained/decoder/tools/call-parser.ts';
import { TOOL_FORMATS } from '../../../../src/ml/pretrained/decoder/tools/formats.ts';
import { Decoding, openCheckpoint } from '../../../../src/ml/pretrained/index.ts';

const phi3 = await openDecoderText(
  await openCheckpoint(join(import.meta.dirname, 'phi3-tokens'), { hasWeights: false }),
);

it('Phi-3 has the ids of transformers, except for adapters that have learned from others', () => {
  const idsOf = (tokenization?: 2) =>
    phi3.chat([{ role: 'user', content: 'Hi' }], { addGenerationPrompt: true, tokenization });
  expect(idsOf()).toEqual([63, 61, 65, 64]);
  expect(idsOf(2)).not.toEqual(idsOf());
});

it('a thought is no content', () => {
  const decoding = new Decoding({ ...phi3, vocabulary: 128 }, [0], { temperature: 0, seed: 0, maxTokens: 50 });
  const tokens = phi3.tokenizer.encode('<think>Hm.</think>Hi<|end|>', { addSpecialTokens: false });
  const steps = tokens.map((token) => decoding.accept({ token }));
  expect(steps.map(({ reasoning }) => reasoning).join('')).toBe('Hm.');
  expect(steps.map(({ text }) => text).join('')).toBe('Hi');
});

it.each([
  ['possible', '<think>\na < b\n</think>\n\nYes', 'a < b', 'Yes'],
  ['possible', '<think>cut </thi', 'cut </thi', ''],
  ['possible', ' The tag <think>', '', ' The tag <think>'],
  ['open', 'Hm</think>Yes</think>', 'Hm', 'Yes</think>'],
  ['closed', '<think>a</think>', '', '<think>a</think>'],
] as const)('if a thought is %s, %j is split alike wherever a token ends', (state, written, thought, answer) => {
  for (let at = 0; at <= written.length; at++) {
    const parser = new ThoughtParser(state);
    const [first, last] = [parser.push(written.slice(0, at), false), parser.push(written.slice(at), true)];
    expect([first.reasoning + last.reasoning, first.text + last.text]).toEqual([thought, answer]);
  }
});

it.each(['{"type": "function", ', '{\n  '])('a call of Llama may begin with %j', (start) => {
  const parser = new ToolCallParser(TOOL_FORMATS.find(({ isBare }) => isBare)!, false);
  const { text, toolCalls } = parser.push(`${start}"name": "tide", "parameters": {"port": "Oslo"}}`, true);
  expect([text, toolCalls[0]?.name]).toEqual(['', 'tide']);
});
