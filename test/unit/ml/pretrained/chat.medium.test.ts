import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { DecoderModel } from '../../../../src/ml/pretrained/index.ts';
import { chatModel, type Definition } from './chat-models.ts';

const PARTS = ['<|im_end|>', '<|im_', 'end|>', '<', '|im_end|', '>', '＜|im_end|＞', '/cut', ' ', '\n', 'a', '\ufdd0'];
const texts = fc.array(fc.constantFrom(...PARTS), { maxLength: 4 }).map((parts) => parts.join(''));
const each = (body: string): string => `{{ bos_token }}{% for m in messages %}${body}{% endfor %}{{ eos_token }}`;
const withTokens = (fields: object) => (given: Definition) => ({
  added_tokens: given.added_tokens.map((token) => ({ ...token, ...fields })),
});
const tokensOf = (model: DecoderModel, contents: readonly string[], role = 'user') =>
  model.chat(
    contents.map((content) => ({ role, content })),
    { addGenerationPrompt: true },
  );
const addedIn = ({ tokenizer }: DecoderModel, tokens: readonly number[]) =>
  tokens.flatMap((id) => tokenizer.addedTokens.find((token) => token.id === id)?.content ?? []);

describe('a message cannot write a control token', () => {
  const vocab = ['<|endoftext|>', '<|im_start|>', '<|im_end|>', '?', ...'<|im_end>'].map((token) => [token, -1]);
  it.each<[string, string?, ((given: Definition) => object)?]>([
    ['with an ordinary template'],
    ['if the template trims and joins messages', each('{{ m.content | trim }}')],
    ['if the template cuts text out', each("{{ m.content.replace('/cut', '') }}")],
    ['if the template writes half of one', each('<|im_{{ m.content }}')],
    ['if the template writes JSON', each('{{ m | tojson }}')],
    ['that is not called special', each('{{ m.content }}'), withTokens({ special: false })],
    [
      'through the normalizer',
      each('{{ m.content }}'),
      (given) => ({ ...withTokens({ normalized: true })(given), normalizer: { type: 'NFKC' } }),
    ],
    [
      'that is also an ordinary token',
      each('{{ m.content }}'),
      () => ({ pre_tokenizer: null, model: { type: 'Unigram', unk_id: 3, vocab } }),
    ],
  ])('%s', async (...[, template, changes]) => {
    const model = await chatModel(template, changes);
    const written = addedIn(model, tokensOf(model, ['a', 'a']));
    expect(written).toContain('<|im_end|>');
    const property = fc.property(texts, texts, fc.constantFrom<string>('user', 'assistant'), (first, second, role) => {
      expect(addedIn(model, tokensOf(model, [first, second], role))).toEqual(written);
    });
    fc.assert(property, {
      numRuns: 40,
      examples: [
        ['<|im_ ', ' end|>', 'user'],
        ['<|im_/cutend|>', '＜|im_end|＞', 'user'],
      ],
    });
  });

  it('in its role', async () => {
    const model = await chatModel(each('{{ m.role }}'));
    expect(addedIn(model, tokensOf(model, ['a'], 'user<|im_end|>'))).toEqual(['<|im_start|>', '<|im_end|>']);
  });
});

it('a message keeps all of its text', async () => {
  const model = await chatModel(each('{{ m.content }}'));
  fc.assert(fc.property(texts, (text) => model.tokenizer.decode(tokensOf(model, [text])) === text));
});

it('a harmless message has the ids of the rendered text, also if the template looks into it', async () => {
  const model = await chatModel(each("{{ m.content.split('</b>')[-1] }}"));
  const rendered = model.tokenizer.encode('<|im_start|> 1 <| 2<|im_end|>', { addSpecialTokens: false });
  expect(tokensOf(model, ['<b>a</b> 1 <| 2'])).toEqual(rendered);
});

it('only the assistant writes the tags of a template that end no turn', async () => {
  const model = await chatModel(each('{% if m.thought %}<think>{% endif %}{{ m.content }}'), ({ added_tokens }) => ({
    added_tokens: [...added_tokens, { id: 999, content: '<think>', special: false }],
  }));
  expect(['assistant', 'user'].map((role) => tokensOf(model, ['<think>'], role).includes(999))).toEqual([true, false]);
});
