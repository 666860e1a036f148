import type { Lora } from '../../../../api/index.ts';
import { TOKENIZATION, type Tokenization } from '../../../../lib/base/index.ts';
import { BadInputError, type Conversation, DataError, fromData, type SafeText, safe } from '../../../data/index.ts';
import type { DecoderText, TokenSequence } from '../../../pretrained/index.ts';
import { differ, INHERITED_TOKENS_NOTE, OLD_TOKENS_NOTE } from '../inherited-tokens.ts';
import { maxTokensOf, pieceTokensOf, tokenize } from './sequences.ts';

/** Comparing two tokenizations doubles the time of a row. */
const MAX_COMPARED_ROWS = 10_000;

export interface TokenizedRows {
  readonly rows: number;
  /** The tokens in all sequences, and in the longest one. */
  readonly tokens: number;
  readonly longest: number;
  /** The number of rows that lose what follows the first `limit` tokens. */
  readonly tooLong: number;
  readonly limit: number;
  readonly notes: readonly SafeText[];
}

/** Hands each sequence of a file to `take`, and counts what became of the rows. @throws DataError */
export async function tokenizeRows(
  model: DecoderText & Pick<Lora, 'maxLength'>,
  conversations: AsyncIterable<Conversation>,
  { file, tokenization = TOKENIZATION }: { readonly file: SafeText; readonly tokenization?: Tokenization },
  take: (sequences: readonly TokenSequence[], conversation: Conversation) => void,
): Promise<TokenizedRows> {
  const limit = maxTokensOf(model);
  let [rows, tokens, longest, tooLong, split, truncated, empty, plain] = [0, 0, 0, 0, 0, 0, 0, 0];
  let bad = 0;
  let isOutdated = false;
  const ofReader = new Set<SafeText>();
  for await (const conversation of conversations) {
    const {
      sequences,
      isTruncated,
      notes = [],
    } = await inRow(conversation.row, conversation.file ?? file, () => tokenize(model, conversation, tokenization));
    if (tokenization !== TOKENIZATION && rows < MAX_COMPARED_ROWS && conversation.isBad !== true)
      isOutdated ||= await differ(async () => [sequences, tokenize(model, conversation).sequences]);
    if (model.hasChatTemplate && 'prompt' in conversation && conversation.prompt !== '') plain++;
    if (conversation.isBad === true) bad++;
    else if (sequences.length === 0) empty++;
    else if (sequences.length > 1 && 'prompt' in conversation) split++;
    else if (isTruncated) truncated++;
    if (isTruncated) tooLong++;
    rows++;
    for (const note of [...(conversation.notes ?? []), ...notes]) ofReader.add(note);
    for (const sequence of sequences) {
      tokens += sequence.tokens.length;
      longest = Math.max(longest, sequence.tokens.length);
    }
    take(sequences, conversation);
  }
  if (tokens === 0 && bad > 0)
    throw new DataError(
      'DataMalformed',
      safe`${file} has nothing to learn but rows that are marked as bad. Add good ones.`,
    );
  if (tokens === 0) {
    throw new DataError(
      'DataMalformed',
      safe`${file} has nothing to learn. It needs texts, or completions or messages with the role "assistant" within the first ${limit} tokens.`,
    );
  }
  const note = (rows: number, what: SafeText): SafeText[] => (rows === 0 ? [] : [safe`Rows ${what}: ${rows}.`]);
  const notes = [
    ...ofReader,
    ...(isOutdated ? [tokenization === 1 ? INHERITED_TOKENS_NOTE : OLD_TOKENS_NOTE] : []),
    ...note(
      bad,
      tokenization >= 3
        ? safe`that were left out, because they are marked as bad`
        : safe`that are marked as bad, but are learned until you set data.tokenization to 3`,
    ),
    ...note(
      plain,
      safe`with a text in "prompt", which are learned for /v1/completions and not for chat (for chat, write "messages")`,
    ),
    ...note(split, safe`that were split into pieces of at most ${pieceTokensOf(model)} tokens`),
    ...note(truncated, safe`that were truncated to ${limit} tokens`),
    ...note(empty, safe`that were left out, because they have no text or answer within ${limit} tokens`),
  ];
  return { rows, tokens, longest, tooLong, limit, notes };
}

/** Names the row whose input the model refuses. */
export async function inRow<T>(row: number, file: SafeText, act: () => T | Promise<T>): Promise<T> {
  try {
    return await act();
  } catch (error) {
    if (!(error instanceof BadInputError)) throw error;
    throw new DataError('DataMalformed', safe`Row ${row} of ${file} cannot be used. ${fromData(error.message)}`, {
      cause: error,
    });
  }
}
