import type { Dataset, ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { ByteReader, type ByteSource, unpacked } from '../files/byte-source.ts';
import { isContent, zipEntries } from '../files/zip.ts';
import { concat, fromData, notData, type SafeText, safe } from '../safe-text.ts';
import { pairOf } from './array-names.ts';
import { readNpyHeader } from './npy.ts';
import { readLabels } from './read-labels.ts';
import { type ArrayOptions, type OpenArray, readRecords } from './read-records.ts';

export interface NpzOptions extends ArrayOptions {
  /** Name of the array of labels; absent or `last`: one of the usual names. */
  readonly label?: string | undefined;
}

const MAX_ARRAYS = 1000;

/**
 * Reads a file from numpy.savez with an array of records and one of labels, or with one array that has the labels in a column.
 * @throws DataError
 */
export async function readNpz(source: ByteSource, wanted: NpzOptions, context: ReadContext): Promise<Dataset> {
  const names = await namesIn(source, context);
  const [only] = names;
  if (names.length === 1 && only !== undefined && wanted.label !== only) {
    return readSingle(arrayIn(source, only, context), safe`array ${fromData(only)} of ${source.name}`, wanted, context);
  }
  const { label, features } = pairOf(names, wanted.label ?? 'last', source.name);
  const labels = await arrayIn(source, label, context)((array) => readLabels(array, wanted, context));
  const table = await readRecords(arrayIn(source, features, context), labels, wanted, context);
  const left = names.filter((name) => name !== label && name !== features);
  if (left.length === 0) return table;
  const note = safe`The records are in array ${fromData(features)}, the labels in array ${fromData(label)}. Not used: ${fromData(left.slice(0, 8).join(', ').slice(0, 200))}.`;
  return { ...table, notes: [note, ...(table.notes ?? [])] };
}

/**
 * Reads a file from numpy.save with one array, which has the labels in the column that data.label names.
 * @throws DataError
 */
export function readNpy(source: ByteSource, wanted: NpzOptions, context: ReadContext): Promise<Dataset> {
  return readSingle(npyArray(source, context), source.name, wanted, context);
}

/** The array of a file from `numpy.save`. */
export const npyArray =
  (source: ByteSource, { limits }: ReadContext): OpenArray =>
  async (use) => {
    await using reader = new ByteReader(unpacked(source, limits));
    return await use({ reader, ...(await readNpyHeader(reader, source.name)), name: source.name });
  };

async function readSingle(open: OpenArray, name: SafeText, wanted: NpzOptions, context: ReadContext): Promise<Dataset> {
  const { label = 'last' } = wanted;
  const column = await open(async ({ shape }) => {
    const [, width = 0] = shape;
    const at = { first: 0, last: width - 1 }[label] ?? Number(label) - 1;
    if (shape.length === 2 && width >= 2 && Number.isInteger(at) && at >= 0 && at < width) return at;
    throw new DataError(
      'DataShapeMismatch',
      concat(
        safe`${name} is a single array of shape (${notData(shape.join(', '))}). Either save records and labels with numpy.savez(file, x=..., y=...), `,
        'or save an array with two dimensions and set data.label to the column with the labels: first, last or its number.',
      ),
    );
  });
  return readRecords(open, { column }, wanted, context);
}

export async function namesIn(source: ByteSource, context: ReadContext): Promise<string[]> {
  const names: string[] = [];
  for await (const { path } of zipEntries(source, context.limits)) {
    if (path.endsWith('.npy') && isContent(path)) names.push(path.slice(0, -'.npy'.length));
    if (names.length > MAX_ARRAYS) {
      throw new DataError(
        'DataMalformed',
        safe`${source.name} has more than ${MAX_ARRAYS} arrays. Save only the records and the labels.`,
      );
    }
  }
  return names;
}

export const arrayIn =
  (source: ByteSource, wanted: string, context: ReadContext): OpenArray =>
  async (use) => {
    for await (const entry of zipEntries(source, context.limits)) {
      if (entry.path !== `${wanted}.npy`) continue;
      const name = safe`array ${notData(wanted)} of ${source.name}`;
      await using reader = new ByteReader(entry.bytes());
      return await use({ reader, ...(await readNpyHeader(reader, name)), name });
    }
    throw new DataError('DataMalformed', safe`${source.name} has no array "${notData(wanted)}".`);
  };
