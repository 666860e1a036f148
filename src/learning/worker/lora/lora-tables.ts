import { hasOwnProbe } from '../../../api/index.ts';
import { TOKENIZATION, type Tokenization } from '../../../base/index.ts';
import {
  asOwn,
  BadInputError,
  type Conversation,
  DataError,
  type DataFile,
  type Dataset,
  fileNameOf,
  keyOfText,
  keysOf,
  noOwnData,
  OWN_DATA,
  type RawExamples,
  type ReadContext,
  readConversations,
  readRawExamples,
  TableBuilder,
  type Tables,
} from '../../../data/index.ts';
import type { DecoderModel, EncoderModel } from '../../../pretrained/index.ts';
import { checkModality } from '../check-modality.ts';
import { differ, INHERITED_TOKENS_NOTE, inheritedTokensNotes, tokenizationFor } from '../inherited-tokens.ts';
import type { EngineOptions } from '../prepared.ts';
import { maxTokensOf, PIECE_TOKENS, tokenize } from './sequences.ts';
import { writeTokens } from './token-rows.ts';

/** A table of tokens or pixels. */
interface InputTable {
  readonly table: Dataset;
  /** The tokens in all rows, and in the longest one. */
  readonly tokens: number;
  readonly longest: number;
}

export interface LoraTables extends Tables {
  /** Of the shared rows. */
  readonly meanTokens: number;
  /** Of all rows. */
  readonly longest: number;
}

/** The token sequences of a language model. Their labels are the numbers of predicted tokens. @throws DataError */
export async function decoderTables(
  model: DecoderModel,
  options: EngineOptions,
  context: ReadContext,
): Promise<LoraTables> {
  const { data } = options.model.spec;
  const read = (file: DataFile | undefined, name: string, isOwn: boolean): Promise<InputTable> => {
    if (file === undefined) throw noOwnData();
    const spec = isOwn ? asOwn(data, options.ownReading) : data;
    return sequenceTable(model, readConversations(file, name, spec, context), name, {
      ...context,
      tokenization: tokenizationFor(options.split),
    });
  };
  const shared = await read(options.data, options.dataName ?? fileNameOf(data.source), hasOwnProbe(data));
  const hasBoth = data.partition === 'own' && !hasOwnProbe(data);
  return withOwn(shared, async () => (hasBoth ? read(options.ownData, OWN_DATA, true) : undefined));
}

async function sequenceTable(
  model: DecoderModel,
  conversations: ReturnType<typeof readConversations>,
  file: string,
  { tokenization, ...context }: ReadContext & { readonly tokenization: Tokenization },
): Promise<InputTable> {
  const limit = maxTokensOf(model);
  const builder = new TableBuilder({ file, shape: [limit], classes: 0, kind: 'float32' }, context);
  let [tokens, longest, split, truncated, empty, plain] = [0, 0, 0, 0, 0, 0];
  let isOutdated = false;
  const keys: number[] = [];
  try {
    for await (const conversation of conversations) {
      const { sequences, isTruncated } = await inRow(conversation.row, file, () =>
        tokenize(model, conversation, tokenization),
      );
      if (tokenization !== TOKENIZATION)
        isOutdated ||= await differ(async () => [sequences, tokenize(model, conversation).sequences]);
      if (model.hasChatTemplate && 'prompt' in conversation && conversation.prompt !== '') plain++;
      if (sequences.length === 0) empty++;
      else if (sequences.length > 1 && 'prompt' in conversation) split++;
      else if (isTruncated) truncated++;
      const key = keyOf(conversation);
      for (const sequence of sequences) {
        keys.push(key);
        writeTokens(builder.next, sequence);
        builder.add(sequence.predicted.length);
        tokens += sequence.tokens.length;
        longest = Math.max(longest, sequence.tokens.length);
      }
    }
    if (builder.rows === 0) {
      throw new DataError(
        'DataMalformed',
        `${file} has nothing to learn. It needs texts, or completions or messages with the role "assistant" within the first ${limit} tokens.`,
      );
    }
  } catch (error) {
    builder.discard();
    throw error;
  }
  const note = (rows: number, what: string): string[] => (rows === 0 ? [] : [`Rows ${what}: ${rows}.`]);
  const notes = [
    ...(isOutdated ? [INHERITED_TOKENS_NOTE] : []),
    ...note(
      plain,
      'with a text in "prompt", which are learned for /v1/completions and not for chat (for chat, write "messages")',
    ),
    ...note(split, `that were split into pieces of at most ${Math.min(PIECE_TOKENS, limit - 1)} tokens`),
    ...note(truncated, `that were truncated to ${limit} tokens`),
    ...note(empty, `that were left out, because they have no text or answer within ${limit} tokens`),
  ];
  return { table: { ...builder.finish({ notes }), keys: Float64Array.from(keys) }, tokens, longest };
}

/** All pieces of a text have its key. Answers are labels, so an example is known by what its user says, if there is one. */
function keyOf(conversation: Conversation): number {
  if (!('messages' in conversation)) return keyOfText(conversation.prompt || conversation.completion);
  const asked = conversation.messages.filter(({ role }) => role === 'user');
  return keyOfText((asked.length > 0 ? asked : conversation.messages).map(({ content }) => content).join('\n'));
}

/** The token ids or pixels of an encoder, with their labels. @throws DataError */
export async function encoderTables(
  model: EncoderModel,
  options: EngineOptions,
  context: ReadContext,
): Promise<LoraTables> {
  const { data, task } = options.model.spec;
  checkModality(model, data.text);
  const { shared, own } = await readRawExamples(options, context);
  const read = async (examples: RawExamples, file: string): Promise<InputTable> => {
    const { rows, labels, classes, schema } = examples;
    const notes = [...(await inheritedTokensNotes(model, examples)), ...(examples.notes ?? [])];
    const prepare = (row: number) => inRow(row + 1, file, async () => model.prepare(await examples.read(row)));
    const columns = model.modality === 'text' ? model.maxTokens : (await prepare(0)).length;
    const builder = new TableBuilder({ file, shape: [columns], classes, task, kind: 'float32' }, context);
    let [tokens, longest] = [0, 0];
    try {
      for (let row = 0; row < rows; row++) {
        const input = await prepare(row);
        if (input instanceof Int32Array) writeTokens(builder.next, { tokens: input, predicted: new Int32Array() });
        else builder.next.set(input);
        builder.add(labels[row] as number);
        const length = input instanceof Int32Array ? input.length : model.maxTokens;
        tokens += length;
        longest = Math.max(longest, length);
      }
    } catch (error) {
      builder.discard();
      throw error;
    }
    return { table: { ...builder.finish({ schema, notes }), keys: keysOf(examples.digests) }, tokens, longest };
  };
  try {
    const table = await read(shared, options.dataName ?? fileNameOf(data.source));
    return await withOwn(table, async () => own && read(own, OWN_DATA));
  } finally {
    shared.close();
    own?.close();
  }
}

async function withOwn(shared: InputTable, readOwn: () => Promise<InputTable | undefined>): Promise<LoraTables> {
  const own = await readOwn().catch((error: unknown) => {
    shared.table.close();
    throw error;
  });
  return {
    shared: shared.table,
    ...(own && { own: own.table }),
    scale: 1,
    meanTokens: shared.tokens / shared.table.rows,
    longest: Math.max(shared.longest, own?.longest ?? 0),
  };
}

/** Names the row whose input the model refuses. */
async function inRow<T>(row: number, file: string, act: () => T | Promise<T>): Promise<T> {
  try {
    return await act();
  } catch (error) {
    if (!(error instanceof BadInputError)) throw error;
    throw new DataError('DataMalformed', `Row ${row} of ${file} cannot be used. ${error.message}`, { cause: error });
  }
}
