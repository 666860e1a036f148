import { z } from 'zod';
import type { Checkpoint } from './checkpoint.ts';

const token = (otherwise: string) =>
  z.union([z.string(), z.object({ content: z.string() }).transform(({ content }) => content)]).default(otherwise);

const settings = z.object({
  tokenizer_class: z.string().nullish(),
  added_tokens_decoder: z.record(z.string(), z.looseObject({ content: z.string() })).default({}),
  do_lower_case: z.boolean().default(true),
  tokenize_chinese_chars: z.boolean().default(true),
  strip_accents: z.boolean().nullable().default(null),
  unk_token: token('[UNK]'),
  cls_token: token('[CLS]'),
  sep_token: token('[SEP]'),
  pad_token: token('[PAD]'),
  mask_token: token('[MASK]'),
});

/**
 * Older BERT models have only vocab.txt. This is the tokenizer.json that transformers makes of it.
 * @returns undefined if there is no such file, or if it belongs to another kind of tokenizer
 */
export async function readWordPieces(checkpoint: Checkpoint): Promise<object | undefined> {
  const lines = await checkpoint.text('vocab.txt');
  if (lines === undefined) return undefined;
  const config = (await checkpoint.json('tokenizer_config.json', settings)) ?? settings.parse({});
  if (!/^(Distil)?BertTokenizer(Fast)?$/.test(config.tokenizer_class ?? 'BertTokenizer')) return undefined;
  const tokens = lines.replace(/\r?\n$/, '').split(/\r?\n/);
  const vocab = Object.fromEntries(tokens.map((piece, id) => [piece, id]));
  const { unk_token, cls_token, sep_token, pad_token, mask_token } = config;
  const special = [unk_token, cls_token, sep_token, pad_token, mask_token].filter((one) => Object.hasOwn(vocab, one));
  return {
    added_tokens: [
      ...special.map((content) => ({ id: vocab[content], content, special: true, normalized: false })),
      ...Object.entries(config.added_tokens_decoder).map(([id, added]) => ({ ...added, id: Number(id) })),
    ],
    normalizer: {
      type: 'BertNormalizer',
      clean_text: true,
      handle_chinese_chars: config.tokenize_chinese_chars,
      strip_accents: config.strip_accents,
      lowercase: config.do_lower_case,
    },
    pre_tokenizer: { type: 'BertPreTokenizer' },
    model: { type: 'WordPiece', vocab, unk_token, continuing_subword_prefix: '##', max_input_chars_per_word: 100 },
    post_processor: { type: 'BertProcessing', cls: [cls_token, vocab[cls_token]], sep: [sep_token, vocab[sep_token]] },
    decoder: { type: 'WordPiece', prefix: '##', cleanup: true },
  };
}
