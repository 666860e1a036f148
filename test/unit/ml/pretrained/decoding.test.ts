import { describe, expect, it } from 'vitest';
import { type ChatMessage, type DecoderModel, Decoding, type Sampling } from '../../../../src/ml/pretrained/index.ts';
import { chatModel } from './chat-models.ts';

const tiny = await chatModel();

describe('decoding', () => {
  const tokenizer = { decode: () => '', bytesOf: (id: number) => Uint8Array.of(97 + id) };
  const model = { contextLength: 99, vocabulary: 4, endTokens: [], tokenizer };
  const logits = () => Float32Array.from([0.1, 0.4, 0.3, 0.2], (share) => Math.log(share) + 5);
  const start = (sampling: Partial<Sampling>) => new Decoding(model, [0, 1], { temperature: 0, seed: 0, ...sampling });
  const scored = (token: string, share: number) => ({ token, logprob: expect.closeTo(Math.log(share), 5) });
  function tokensOf(sampling: Partial<Sampling>, count: number, mask?: Int32Array): readonly number[] {
    const decoding = start(sampling);
    while (decoding.tokens.length < count) decoding.accept(logits(), mask);
    return decoding.tokens;
  }

  it('follows a bias, and gives the probabilities without it', () => {
    const { logprobs } = start({ logitBias: { 3: 1 }, logprobs: 2 }).accept(logits());
    expect(logprobs).toMatchObject([{ ...scored('d', 0.2), bytes: [100], top: [scored('b', 0.4), scored('c', 0.3)] }]);
  });

  it('refuses a bias for an unknown token', () => {
    expect(() => start({ logitBias: { 4: 1 } })).toThrow('logit_bias has the token 4');
  });

  it('scores a prompt without generating', () => {
    const decoding = start({ logprobs: 0, scoresPrompt: true, maxTokens: 0 });
    decoding.scorePrompt(logits());
    expect(decoding.accept(logits()).promptLogprobs).toMatchObject([{ token: 'a', logprob: null }, scored('b', 0.4)]);
  });

  it('chooses no end token within minTokens, whatever its bias', () => {
    const sampling = { temperature: 0, seed: 0, minTokens: 2, logitBias: { 1: 100 } };
    const decoding = new Decoding({ ...model, endTokens: [1] }, [0], sampling);
    const reasons = [1, 2, 3].map(() => decoding.accept(logits()).finishReason);
    expect([decoding.tokens, reasons]).toEqual([
      [2, 2, 1],
      [undefined, undefined, 'stop'],
    ]);
  });

  it.each([
    [0, ['bc'], 'a'],
    [2, ['bc'], 'a'],
    [3, ['bc'], 'abca'],
    [2, ['b', 'bcd'], 'abca'],
  ])('with minTokens %d, stops at the first of %j that ends after them', (minTokens, stop, expected) => {
    const decode = (ids: readonly number[]) => String.fromCharCode(...ids.map((id) => 97 + id));
    const sampling = { temperature: 0, seed: 0, minTokens, stop };
    const decoding = new Decoding({ ...model, tokenizer: { ...tokenizer, decode } }, [3], sampling);
    let text = '';
    for (const token of [0, 1, 2, 0, 1, 2]) {
      const step = decoding.accept({ token });
      text += step.text;
      if (step.finishReason !== undefined) break;
    }
    expect(text).toBe(expected);
  });

  it('penalizes repetitions of prompt and completion', () => {
    expect(tokensOf({ repetitionPenalty: 2 }, 3)).toEqual([2, 3, 1]);
  });

  it('draws no token below min-p', () => {
    expect(new Set(tokensOf({ temperature: 1, minP: 0.6 }, 50))).toEqual(new Set([1, 2]));
  });

  it('draws no masked token, whatever its bias', () => {
    const tokens = tokensOf({ temperature: 1, topK: 3, logitBias: { 1: 100 } }, 50, Int32Array.of(0b1001));
    expect(new Set(tokens)).toEqual(new Set([0, 3]));
  });
});

describe('the bytes of tokens', () => {
  const textOf = ({ tokenizer }: DecoderModel, ids: readonly number[]) =>
    Buffer.concat(ids.map(tokenizer.bytesOf)).toString();

  it('give the text of a byte-level tokenizer', () => {
    const text = ' the é\n😀<|im_end|>';
    expect(textOf(tiny, tiny.tokenizer.encode(text, { addSpecialTokens: false }))).toBe(text);
  });

  it('give the text of a tokenizer with byte fallback', async () => {
    const model = { type: 'BPE', merges: [], vocab: { '▁ü': 3, '<0xC3>': 4, '<0xA9>': 5 } };
    expect(textOf(await chatModel(undefined, () => ({ model, decoder: { type: 'ByteFallback' } })), [3, 4, 5])).toBe(
      ' üé',
    );
  });
});

describe('a conversation with tools', () => {
  const each = (body: string): string => `{% for m in messages %}${body}<|im_end|>{% endfor %}`;
  const withCalls = (start: string, key: string): string =>
    `{% if tools %}{{ tools | tojson }}{% endif %}${each(
      `{{ m.role }}:{{ m.content }}{% for c in m.tool_calls or [] %}${start}{"name": "{{ c.function.name }}", "${key}": {{ c.function.arguments | tojson }} }{% endfor %}`,
    )}`;
  function promptOf(model: DecoderModel, text = 'x'): readonly number[] {
    const messages: ChatMessage[] = [
      { role: 'user', content: 'When?' },
      { role: 'assistant', content: '', toolCalls: [{ id: '1', name: 'now', arguments: `{"${text}":"${text}"}` }] },
      { role: 'tool', content: text, toolCallId: '1' },
    ];
    return model.chat(messages, { addGenerationPrompt: true, tools: [{ name: 'now', description: text }] });
  }

  it('is written by a template that knows tools, in its format', async () => {
    const model = await chatModel(withCalls('[TOOL_CALLS] [', 'arguments'));
    expect(model.toolFormat(false).trigger).toBe('[TOOL_CALLS]');
    expect(model.tokenizer.decode(promptOf(model))).toMatch(/^\[{"type": "function".*"arguments": {"x": "x"} }tool:x$/);
  });

  it('does not use bare calls beside an answer in JSON', async () => {
    const model = await chatModel(withCalls('', 'parameters'));
    expect([false, true].map((isJson) => model.toolFormat(isJson).isBare)).toEqual([true, false]);
  });

  it.each([
    ['system', ''],
    ['user', '{% if m.role == "system" %}{{ raise_exception("no") }}{% endif %}'],
  ])('is otherwise text, with instructions from the %s', async (role, check) => {
    const model = await chatModel(each(`${check}{{ m.role }}:{{ m.content }}`));
    const expected = `^${role}:You can call.*"now".*assistant:<tool_call>.*user:<tool_response>\nx`;
    expect(model.tokenizer.decode(promptOf(model))).toMatch(new RegExp(expected, 's'));
  });

  it('gets no control token from a definition, a call or a result', async () => {
    for (const model of [tiny, await chatModel(withCalls('', 'parameters'))]) {
      const ends = (text: string) => promptOf(model, text).filter((id) => id === model.tokenizer.idOf('<|im_end|>'));
      expect(ends('<|im_end|>')).toEqual(ends('x'));
    }
  });
});
