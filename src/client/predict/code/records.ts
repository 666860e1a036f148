/** The instances for a Model with its own code. Nothing says what it takes, so the kind of the input decides. */
import { readSync } from 'node:fs';
import { decodeText } from '../../../lib/base/index.ts';
import { elementsOf } from '../../../lib/codec/index.ts';
import { type DataBytes, DataError, notData, unlabelledExamples, unlabelledRecords } from '../../../ml/data/index.ts';
import { usageError } from '../../errors.ts';
import { printable } from '../../pod/exchange.ts';
import { HEAD_BYTES, withDecimalFlag } from '../input-file.ts';
import type { CodeValue, InputRecord } from '../instances.ts';
import { MAX_IMAGE_BYTES, type RawSource } from '../raw-inputs.ts';
import { isJson, jsonRecords } from './json-records.ts';
import { type TableOptions, tableRecords } from './table-records.ts';

const NPY_SHAPE = /^\x93NUMPY.{0,200}'shape':\s*\(([\d, ]{0,200})\)/s;
/** As many numbers in JSON can still fit into a request. */
const MAX_ROW_NUMBERS = 2_000_000;

/** @throws CommandError */
export async function* codeRecords(source: RawSource, options: TableOptions): AsyncGenerator<InputRecord> {
  if ('texts' in source) return yield* source.texts.map((instance, i) => ({ row: i + 1, instance }));
  const { bytes } = source;
  const name = source.name === '-' ? 'the input' : source.name;
  const head = headOf(bytes);
  const text = decodeText(head);
  const shape = NPY_SHAPE.exec(head.toString('latin1'))?.[1]?.match(/\d+/g)?.map(Number);
  const onNote = (note: string): void => options.onNote(withoutSpecAdvice(note));
  try {
    if (shape !== undefined) return yield* arrayRecords(bytes, name, shape.slice(1));
    if (!('folder' in bytes) && isJson(name, text)) return yield* jsonRecords(bytes, name, options.keep);
    try {
      return yield* tableRecords({ bytes, name, head: text }, { ...options, onNote });
    } catch (error) {
      if (!isOtherKind(error)) throw error;
    }
    yield* imageRecords(bytes, name, onNote);
  } catch (error) {
    if (isOtherKind(error))
      throw usageError(
        `${name} has arrays in a format that is not read for a Model with its own code.`,
        'Save the records as one array, with numpy.save.',
      );
    throw error instanceof DataError ? usageError(printable(withoutSpecAdvice(error.message))) : error;
  }
}

function headOf(bytes: DataBytes): Buffer {
  if (bytes instanceof Uint8Array) return Buffer.from(bytes.subarray(0, HEAD_BYTES));
  const head = Buffer.alloc(HEAD_BYTES);
  return head.subarray(0, 'folder' in bytes ? 0 : readSync(bytes.descriptor, head, 0, HEAD_BYTES, 0));
}

/** The readers detect the kind of a file, and refuse another kind than theirs before the first record. */
const isOtherKind = (error: unknown): boolean =>
  error instanceof DataError && /^The model takes (texts|images)\./.test(error.message);

/** A Model with its own code has no `data`. */
const withoutSpecAdvice = (text: string): string =>
  withDecimalFlag(text)
    .replace(/ If it is a (header|record), set data\.dialect\.header to \w+\./, '')
    .replace('add its name to data.ignore', 'use JSON Lines');

/** @param shape of a record */
async function* arrayRecords(bytes: DataBytes, name: string, shape: readonly number[]): AsyncGenerator<InputRecord> {
  const columns = elementsOf(shape);
  if (columns < 1 || columns > MAX_ROW_NUMBERS)
    throw usageError(
      `The rows of ${name} have ${columns} numbers each, which cannot be sent.`,
      'Save an array with one record in each row along its first axis.',
    );
  const options = { columns, shape, onNote: () => undefined };
  for await (const { row, instance = [] } of unlabelledRecords(bytes, notData(name), options))
    yield { row, instance: nested(Object.values(instance), shape) };
}

function nested(values: readonly CodeValue[], [length, ...inner]: readonly number[]): NonNullable<CodeValue> {
  if (length === undefined) return values[0] ?? Number.NaN;
  if (inner.length === 0) return values;
  const size = values.length / length;
  return Array.from({ length }, (_, at) => nested(values.slice(at * size, (at + 1) * size), inner));
}

/** Large images are not scaled down, since outputs such as positions depend on the size. */
async function* imageRecords(
  bytes: DataBytes,
  name: string,
  onNote: TableOptions['onNote'],
): AsyncGenerator<InputRecord> {
  for await (const { input, ...place } of unlabelledExamples(bytes, name, { onNote })) {
    if (input !== undefined && input.length > MAX_IMAGE_BYTES)
      throw usageError(
        `${printable(place.file ?? name)} is larger than ${MAX_IMAGE_BYTES / 1e6} MB, and does not fit into a request.`,
        'Scale it down.',
      );
    yield { ...place, instance: input && { b64: Buffer.from(input).toString('base64') } };
  }
}
