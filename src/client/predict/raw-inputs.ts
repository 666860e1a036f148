/** The texts and images that `predict` and `embed` send to a pretrained model. */
import { createReadStream } from 'node:fs';
import { decodeText, isRecord } from '../../lib/base/index.ts';
import {
  BadInputError,
  type DataBytes,
  DataError,
  type Instance,
  instanceRecords,
  notData,
  type RowMapping,
  smallerPhoto,
  type UnlabelledExample,
  type UnlabelledExampleOptions,
  unlabelledExamples,
} from '../../ml/data/index.ts';
import { usageError } from '../errors.ts';
import { parseJson } from '../pod/exchange.ts';
import type { InputFile } from './input-file.ts';
import type { InputRecord } from './instances.ts';

/** Inputs of one request. A transformer answers them within seconds. */
export const RAW_BATCH_ROWS = 32;
/** In base64, this fits into the 4 MiB of a request. Larger files are scaled down. */
export const MAX_IMAGE_BYTES = 3_000_000;
const MAX_LINE_LENGTH = 1024 * 1024;
const TABLE_NAME = /\.(csv|tsv|jsonl?|ndjson|parquet|xlsx)(\.gz)?$/i;

/** Texts from the command line, or a file. */
export type RawSource = InputFile | { readonly texts: readonly string[] };

export interface RawOptions extends UnlabelledExampleOptions {
  readonly modality: 'text' | 'image';
  /** Columns that the user has named. They replace `text`. */
  readonly columns?: readonly string[] | undefined;
}

/** Each text as a string, and each image as `{b64}`. A file without columns has a text on each line. @throws CommandError */
export async function* rawRecords(
  source: RawSource,
  options: RawOptions,
  ofRequests?: RowMapping,
): AsyncGenerator<InputRecord> {
  const { modality, columns } = options;
  if (modality === 'image' && ('texts' in source || columns !== undefined))
    throw usageError(
      'The model takes images, not texts.',
      'Give --file a PNG, JPEG or WebP file, a folder or an archive.',
    );
  if ('texts' in source) return yield* source.texts.map((instance, i) => ({ row: i + 1, instance }));
  const given = columns === undefined ? requestIn(source) : undefined;
  const name = source.name === '-' ? 'the input' : source.name;
  const text = columns ?? (/\.txt$/i.test(name) ? undefined : options.text);
  if (given === undefined && modality === 'text' && text === undefined) return yield* lineRecords(source.bytes, name);
  try {
    if (given !== undefined) {
      const schema = { columns: (options.text ?? []).map((name) => ({ name, kind: 'text' }) as const) };
      return yield* instanceRecords(
        given as readonly Instance[],
        notData(name),
        { schema, onNote: options.onNote },
        ofRequests,
      );
    }
    for await (const example of unlabelledExamples(source.bytes, name, { ...options, text }))
      yield await recordOf(example);
  } catch (error) {
    if (!(error instanceof DataError || error instanceof BadInputError)) throw error;
    throw usageError(columns === undefined ? error.message : error.message.replaceAll('data.text', '--column'));
  }
}

/** The instances of a request, or a list of texts, in JSON. The validator checks them. */
function requestIn({ instances, bytes }: InputFile): readonly InputRecord['instance'][] | undefined {
  if (instances === undefined || !(bytes instanceof Uint8Array)) return undefined;
  const value = parseJson(Buffer.from(decodeText(bytes)));
  if (isRecord(value) && Array.isArray(value.instances)) return value.instances;
  return Array.isArray(value) && value.every((one) => typeof one === 'string') ? value : undefined;
}

async function recordOf({ input, ...place }: UnlabelledExample): Promise<InputRecord> {
  if (!(input instanceof Uint8Array)) return { ...place, instance: input };
  const file = input.length <= MAX_IMAGE_BYTES ? input : await smallerPhoto(input);
  return { ...place, instance: { b64: Buffer.from(file).toString('base64') } };
}

async function* lineRecords(bytes: DataBytes, name: string): AsyncGenerator<InputRecord> {
  const notLines = () =>
    usageError(
      `The model takes texts, and ${name} is not a file with a text on each line.`,
      'For a table, name the column with the texts: --column NAME',
    );
  if ('folder' in bytes || TABLE_NAME.test(name)) throw notLines();
  for await (const { row, line } of linesOf(bytes, MAX_LINE_LENGTH, notLines)) yield { row, instance: line };
}

/** The lines of a file that are not empty. @param notLines the error for a longer line, or for a file that is not text */
export async function* linesOf(
  bytes: Exclude<DataBytes, { readonly folder: string }>,
  maxLength: number,
  notLines: () => Error,
): AsyncGenerator<{ readonly row: number; readonly line: string }> {
  const parts: AsyncIterable<string> | readonly string[] =
    bytes instanceof Uint8Array
      ? [decodeText(bytes)]
      : createReadStream('', { fd: bytes.descriptor, start: 0, autoClose: false, encoding: 'utf8' });
  let [row, rest] = [0, ''];
  for await (const part of parts) {
    const lines = (rest + part).split('\n');
    if (part.includes('\0') || lines.some((line) => line.length > maxLength)) throw notLines();
    rest = lines.pop() ?? '';
    for (const line of lines) {
      row++;
      if (line.trim() !== '') yield { row, line: line.replace(/\r$/, '') };
    }
  }
  if (rest.trim() !== '') yield { row: row + 1, line: rest };
}
