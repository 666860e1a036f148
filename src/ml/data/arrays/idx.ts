import type { Dataset, ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { ByteReader, type ByteSource, unpacked } from '../files/byte-source.ts';
import { safe } from '../safe-text.ts';
import { numbersOf } from './elements.ts';
import { readLabels } from './read-labels.ts';
import { type ArrayOptions, type OpenArray, readRecords } from './read-records.ts';
import { truncated } from './record-array.ts';

/** Types of numbers by the third byte of an IDX file. They are stored in big-endian order. */
const TYPES: Readonly<Record<number, string>> = { 8: 'u1', 9: 'i1', 11: 'i2', 12: 'i4', 13: 'f4', 14: 'f8' };
const MAX_DIMENSIONS = 8;

/** Whether a file starts like an IDX file. */
export const isIdx = (head: Buffer): boolean =>
  head.length >= 4 &&
  head[0] === 0 &&
  head[1] === 0 &&
  TYPES[head[2] ?? 0] !== undefined &&
  (head[3] ?? 0) >= 1 &&
  (head[3] ?? 0) <= MAX_DIMENSIONS;

/**
 * Reads a file of records and a file of labels in the IDX format of MNIST (http://yann.lecun.com/exdb/mnist/), plain or gzipped.
 * @throws DataError
 */
export async function readIdx(
  records: ByteSource,
  labels: ByteSource,
  wanted: ArrayOptions,
  context: ReadContext,
): Promise<Dataset> {
  const found = await arrayIn(labels, context)((array) => readLabels(array, wanted, context));
  return readRecords(arrayIn(records, context), found, wanted, context);
}

export const arrayIn =
  (source: ByteSource, context: ReadContext): OpenArray =>
  async (use) => {
    const { name } = source;
    await using reader = new ByteReader(unpacked(source, context.limits));
    const head = Buffer.from(await reader.take(4));
    const element = isIdx(head) ? numbersOf(TYPES[head[2] ?? 0] ?? '', false) : undefined;
    if (element === undefined) {
      throw new DataError('DataFormatUnknown', safe`${name} is not an IDX file, the format of MNIST. Fix data.format.`);
    }
    const dimensions = head[3] ?? 0;
    const sides = await reader.take(4 * dimensions);
    if (sides.length < 4 * dimensions) throw truncated(name);
    const shape = Array.from({ length: dimensions }, (_, i) => sides.readUInt32BE(4 * i));
    return await use({ reader, shape, isFortranOrder: false, element, name });
  };
