/** Shows what a language model will learn from a fine-tuning file. */
import { existsSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { failed } from '../../client/errors.ts';
import { plural } from '../../client/numbers.ts';
import { printable } from '../../client/pod/exchange.ts';
import { type Conversation, notData } from '../../ml/data/index.ts';
import type { TokenizedRows } from '../../ml/learning/compute.ts';
import type { DecoderText, Tokenizer, TokenSequence } from '../../ml/pretrained/index.ts';
import type { Io } from '../io.ts';

/** The default of `--base` for generation: a chat model that trains on a laptop's processor. */
export const CHAT_MODEL = 'HuggingFaceTB/SmolLM2-135M-Instruct';

interface Span {
  readonly text: string;
  readonly learned: boolean;
}

export interface ConversationSummary extends Omit<TokenizedRows, 'notes'> {
  /** The first row that has something to learn, as the model reads it. */
  readonly rendered: readonly Span[];
  readonly warnings: readonly string[];
}

/** The folder of a model, if `--base` names one and not a repository of the hub. */
export const baseFolder = (base: string, io: Pick<Io, 'folder'>): string | undefined =>
  [resolve(io.folder, base)].find((folder) => existsSync(join(folder, 'config.json')));

/** Loads the tokenizer and the chat template of a model, without its weights. @throws CommandError */
export async function decoderTextOf(base: string, io: Io): Promise<DecoderText> {
  const { openCheckpoint, openDecoderText, PretrainedError } = await import('../../ml/pretrained/index.ts');
  const { downloadFromHub } = await import('../../client/hub.ts');
  const scratch = await mkdtemp(join(tmpdir(), 'murmur-tokenizer-'));
  try {
    const folder =
      baseFolder(base, io) ?? (await downloadFromHub({ repository: base, scratch, hasWeights: false }, io));
    return await openDecoderText(await openCheckpoint(folder, { hasWeights: false }));
  } catch (error) {
    if (!(error instanceof PretrainedError)) throw error;
    throw failed(error.message, 'Name a model of the hub or a folder with --base. HF_TOKEN and HF_ENDPOINT are used.');
  } finally {
    await rm(scratch, { recursive: true });
  }
}

/** Tokenizes all rows as a validator does. @throws DataError */
export async function summarizeConversations(
  model: DecoderText & { readonly maxLength?: number | undefined },
  conversations: AsyncIterable<Conversation>,
  file: string,
): Promise<ConversationSummary> {
  const { tokenizeRows } = await import('../../ml/learning/compute.ts');
  let rendered: readonly Span[] | undefined;
  const { notes, ...counts } = await tokenizeRows(model, conversations, { file: notData(file) }, ([first]) => {
    rendered ??= first && spansOf(first, model.tokenizer);
  });
  return { ...counts, rendered: rendered ?? [], warnings: notes };
}

function spansOf({ tokens, predicted }: TokenSequence, tokenizer: Tokenizer): readonly Span[] {
  const added = new Map(tokenizer.addedTokens.map(({ id, content }) => [id, content]));
  const spans: { text: string; readonly learned: boolean }[] = [];
  // Decoding leaves out control tokens, and a character can consist of several tokens.
  let [start, before] = [0, ''];
  for (const [at, id] of tokens.entries()) {
    const control = added.get(id);
    if (control !== undefined) start = at + 1;
    const decoded = start > at ? '' : tokenizer.decode([...tokens.subarray(start, at + 1)]).replace(/\uFFFD{1,4}$/, '');
    const [text, learned, last] = [control ?? decoded.slice(before.length), predicted.includes(at), spans.at(-1)];
    if (last?.learned === learned) last.text += text;
    else spans.push({ text, learned });
    before = decoded;
  }
  return spans;
}

/** The counts, a rendered row and the warnings. Pure. */
export function conversationsText(file: string, summary: ConversationSummary): readonly string[] {
  const { rows, tokens, tooLong, limit, rendered, warnings } = summary;
  const marked = rendered.map(({ text, learned }) => (learned ? `⟦${text}⟧` : text)).join('');
  return [
    `${file}: ${plural(rows, 'row')}, ${plural(tokens, 'token')}, generation`,
    `Too long: ${plural(tooLong, 'row')} of more than ${limit} tokens`,
    '',
    'The first row as the model reads it. It learns the tokens in ⟦ ⟧:',
    ...marked.split('\n').map((line) => `  ${printable(line)}`),
    ...(warnings.length === 0 ? [] : ['', ...warnings.map((warning) => `! ${warning}`)]),
  ];
}
