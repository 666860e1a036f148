import { hasOwnProbe, type Lora } from '../../../../api/index.ts';
import type { Tokenization } from '../../../../lib/base/index.ts';
import {
  asOwn,
  type Conversation,
  type DataFile,
  type Dataset,
  fileNameOf,
  groupingOf,
  keyOfText,
  keysOf,
  noOwnData,
  notData,
  OWN_DATA,
  type RawExamples,
  type ReadContext,
  readConversations,
  readRawExamples,
  type SafeText,
  TableBuilder,
  type Tables,
} from '../../../data/index.ts';
import type { DecoderModel, EncoderModel } from '../../../pretrained/index.ts';
import { checkModality } from '../check-modality.ts';
import { decoderTokenization, inheritedTokensNotes } from '../inherited-tokens.ts';
import type { EngineOptions } from '../prepared.ts';
import { maxTokensOf } from './sequences.ts';
import { writeTokens } from './token-rows.ts';
import { inRow, tokenizeRows } from './tokenize-rows.ts';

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
  /** Of all rows. With `learning.privacy` it is the limit, since a lack of memory would reveal the longest private row. */
  readonly longest: number;
}

/** The token sequences of a language model. Their labels are the numbers of predicted tokens. @throws DataError */
export async function decoderTables(
  model: DecoderModel & Pick<Lora, 'maxLength'>,
  options: EngineOptions,
  context: ReadContext,
): Promise<LoraTables> {
  const { data } = options.model.spec;
  const read = (file: DataFile | undefined, name: SafeText, isOwn: boolean): Promise<InputTable> => {
    if (file === undefined) throw noOwnData();
    const spec = isOwn ? asOwn(data, options.ownReading) : data;
    const tokenization = decoderTokenization(options);
    return sequenceTable(model, readConversations(file, name, { ...spec, tokenization }, context), name, {
      ...context,
      tokenization,
    });
  };
  const shared = await read(options.data, notData(options.dataName ?? fileNameOf(data.source)), hasOwnProbe(data));
  const hasBoth = data.partition === 'own' && !hasOwnProbe(data);
  return withOwn(shared, privateLength(options, maxTokensOf(model)), async () =>
    hasBoth ? read(options.ownData, OWN_DATA, true) : undefined,
  );
}

async function sequenceTable(
  model: DecoderModel & Pick<Lora, 'maxLength'>,
  conversations: ReturnType<typeof readConversations>,
  file: SafeText,
  { tokenization, ...context }: ReadContext & { readonly tokenization: Tokenization },
): Promise<InputTable> {
  const builder = new TableBuilder({ file, shape: [maxTokensOf(model)], classes: 0, kind: 'float32' }, context);
  const keys: number[] = [];
  const pieceOf: number[] = [];
  const { tokens, longest, notes } = await tokenizeRows(
    model,
    conversations,
    { file, tokenization },
    (sequences, row) => {
      const [key, firstPiece] = [keyOf(row), keys.length];
      for (const sequence of sequences) {
        keys.push(key);
        pieceOf.push(firstPiece);
        writeTokens(builder.next, sequence);
        builder.add(sequence.predicted.length);
      }
    },
  ).catch((error: unknown) => {
    builder.discard();
    throw error;
  });
  const table = { ...builder.finish({ notes }), keys: Float64Array.from(keys), pieceOf: Int32Array.from(pieceOf) };
  return { table, tokens, longest };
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
  const read = async (examples: RawExamples, file: SafeText): Promise<InputTable> => {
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
    const { digests } = examples;
    const table = { ...builder.finish({ schema, notes }), keys: keysOf(digests), ...groupingOf(digests) };
    return { table, tokens, longest };
  };
  try {
    const table = await read(shared, notData(options.dataName ?? fileNameOf(data.source)));
    return await withOwn(table, privateLength(options, model.maxTokens), async () => own && read(own, OWN_DATA));
  } finally {
    shared.close();
    own?.close();
  }
}

const privateLength = ({ model }: EngineOptions, limit: number): number | undefined =>
  model.spec.learning.privacy && limit;

async function withOwn(
  shared: InputTable,
  longest: number | undefined,
  readOwn: () => Promise<InputTable | undefined>,
): Promise<LoraTables> {
  const own = await readOwn().catch((error: unknown) => {
    shared.table.close();
    throw error;
  });
  return {
    shared: shared.table,
    ...(own && { own: own.table }),
    scale: 1,
    meanTokens: shared.tokens / shared.table.rows,
    longest: longest ?? Math.max(shared.longest, own?.longest ?? 0),
  };
}
