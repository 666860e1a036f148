import { withConnection } from '../../client/cluster/connection.ts';
import { askEmbeddings } from '../../client/embed/ask-embeddings.ts';
import { usageError } from '../../client/errors.ts';
import { plural } from '../../client/numbers.ts';
import { printable } from '../../client/pod/exchange.ts';
import { batchesOf } from '../../client/predict/batches.ts';
import { modelId } from '../../client/predict/describe.ts';
import { openInput } from '../../client/predict/input-file.ts';
import { RAW_BATCH_ROWS, type RawSource, rawRecords } from '../../client/predict/raw-inputs.ts';
import { type InferenceOptions, Servers } from '../../client/predict/servers.ts';
import { jsonPrinter, tablePrinter } from '../embed/print-embeddings.ts';
import type { OutputFlags } from '../flags.ts';
import type { Io } from '../io.ts';

/** Flags of `murmur embed`. */
export interface EmbedFlags extends InferenceOptions, OutputFlags {
  readonly texts: readonly string[];
  readonly file?: string;
  readonly column?: readonly string[];
  readonly sheet?: string;
}

const PROGRESS_INTERVAL_MS = 10_000;

/** Prints the embeddings of texts or images. If a validator fails, the next one continues: all have the same weights. */
export async function embed(flags: EmbedFlags, io: Io): Promise<void> {
  const { model, column: columns, sheet } = flags;
  const { signal } = io;
  const source = await sourceOf(flags, io);
  await withConnection(flags, io, async (connection) => {
    const servers = await Servers.of('embed', flags, connection, io);
    const { modality, version, dimensions } = await servers.ask(async ({ metadata }) => ({ value: metadata }), signal);
    const printer =
      flags.output === 'json' ? jsonPrinter(io, { model, version, dimensions }) : tablePrinter(io, modality);
    const onNote = (note: string): void => void io.err.write(`${printable(note)}\n`);
    let [done, toldAt] = [0, io.now()];
    for await (const batch of batchesOf(rawRecords(source, { modality, columns, sheet, onNote }), RAW_BATCH_ROWS)) {
      const vectors = await servers.ask((server) => askEmbeddings(server, modelId(flags), batch, signal), signal);
      for (const [i, record] of batch.entries()) printer.add(record, vectors[i] ?? null);
      done += batch.length;
      if (io.now() - toldAt < PROGRESS_INTERVAL_MS) continue;
      toldAt = io.now();
      io.err.write(` · ${plural(done, modality)} embedded\n`);
    }
    if (done === 0) throw usageError(`The input has no ${modality}s.`, 'See murmur embed --help');
    printer.end();
  }).finally(() => ('close' in source ? source.close() : undefined));
}

async function sourceOf({ model, texts, file, column, sheet }: EmbedFlags, io: Io): Promise<RawSource> {
  if (texts.length > 0) {
    if ((file ?? column ?? sheet) === undefined) return { texts };
    throw usageError(
      'Texts cannot be given together with --file, --column or --sheet.',
      'Give either texts or a file.',
    );
  }
  if (file === undefined && io.openPrompt !== undefined)
    throw usageError('There is nothing to embed.', `Give texts or --file: murmur embed ${model} 'Where is my card?'`);
  return openInput(file ?? '-', io, { readsRequests: false });
}
