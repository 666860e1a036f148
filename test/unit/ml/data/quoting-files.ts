/** Files about which a reader has something to say, with a marker in each place that it could quote. */
import { tmpdir } from 'node:os';
import { inspect } from 'node:util';
import type { ModelData } from '../../../../src/api/index.ts';
import {
  DataError,
  type DataFile,
  DEFAULT_DATA_LIMITS,
  misfitsOf,
  readConversations,
  safe,
} from '../../../../src/ml/data/index.ts';
import { npy, npyOfTexts, png, tarGz, zip } from './data-files.ts';
import { tablesOf } from './read-data.ts';

/** A name and a number that no message has by itself. */
export const MARKER = /jane|4711/i;

export interface Said {
  /** Of the error; absent for notes. */
  readonly reason?: string;
  readonly texts: readonly string[];
  /** The error as a logger prints it, with its causes. */
  readonly logged?: string;
}

const refused = (error: unknown): Said => {
  if (!(error instanceof DataError)) throw error;
  return { reason: error.reason, texts: [error.message], logged: inspect(error) };
};

const lines = (count: number, line: (i: number) => string): string =>
  Array.from({ length: count }, (_, i) => `${line(i)}\n`).join('');
const rows = (count = 60): string => lines(count, (i) => `${20 + (i % 37)},${['no', 'yes'][i % 2]},${i % 3}`);
const table = (more: string, header = 'age,smoker,ill\n'): string => `${header}${rows()}${more}\n`;
const withColumn = (cell: (i: number) => string, count = 60): string =>
  `age,more,ill\n${lines(count, (i) => `${20 + (i % 37)},${cell(i)},${i % 3}`)}`;

const read =
  (file: string | DataFile, data: Partial<ModelData> = {}, own?: string) =>
  async (): Promise<Said> => {
    const bytes = typeof file === 'string' ? Buffer.from(file) : file;
    const given = { data: { label: 'ill', ...(own !== undefined && { partition: 'own' as const }), ...data } };
    try {
      const tables = await tablesOf(bytes, given, own === undefined ? undefined : Buffer.from(own));
      const { shared: reference } = tables;
      const kinds = { hasQuantities: true, isRegression: false, isNonNegative: false, scale: undefined };
      const misfits = tables.own && misfitsOf({ own: tables.own, reference, schema: undefined, ...kinds });
      return { texts: [...((tables.own ?? reference).notes ?? []), ...(misfits ?? [])] };
    } catch (error) {
      return refused(error);
    }
  };

const chats = (file: string | Buffer) => async (): Promise<Said> => {
  const context = { limits: DEFAULT_DATA_LIMITS, scratch: tmpdir() };
  return Array.fromAsync(readConversations(Buffer.from(file), safe`chats`, { format: 'auto' }, context)).then(
    (all) => ({ texts: all.flatMap(({ notes = [] }) => notes) }),
    refused,
  );
};

const PICTURE = png(2, 2, [0, 1, 2, 3]);
const pictures = Object.fromEntries(['a', 'b', 'c'].flatMap((of) => [1, 2].map((i) => [`${of}/${i}.png`, PICTURE])));
const LAST = { label: 'last' };

export const QUOTING: Readonly<Record<string, () => Promise<Said>>> = {
  'a text among numbers': read(table('Jane Doe HIV positive,no,1')),
  'several faults': read(table('Jane,no,1\n30,,1\n1,2')),
  'a label out of range': read(table('30,no,4711')),
  'labels that are quantities': read(`age,ill\n${lines(200, (i) => `${i % 9},4711${i}.5`)}`),
  'a class too many': read(`age,ill\n1,a\n2,b\n3,c\n4,Jane\n`),
  'a record that is taken for the header': read(table('', 'Jane,Doe,4711x\n')),
  'such a header above a faulty cell': read(table('old,no,1', 'Jane,Doe,x\n'), LAST),
  'such a header above an identifier': read(withColumn((i) => `p${i}`).replace('more', 'Jane'), LAST),
  'an own file whose first record is taken for the header': read(table(''), {}, table('', 'Jane,Doe,ill\n')),
  'free text': read(withColumn((i) => `Jane came on day ${i} with a cough`, 1100)),
  'an ambiguous date': read(withColumn((i) => `0${1 + (i % 9)}/02/4711`)),
  'a code with leading zeros': read(withColumn((i) => `04711${i % 4}`)),
  'categories in two spellings': read(withColumn((i) => ['Jane', 'JANE'][i % 2]!)),
  'numbers with a unit': read(withColumn((i) => `4711${i} kg`)),
  'an unknown category in an own file': read(table(''), {}, table('30,Jane,1')),
  'many of them': read(table(''), { missing: 'fill' }, table(lines(20, () => '30,Jane,1'))),
  'a code for missing values in an own file': read(table(''), {}, table(lines(20, () => '4711000,no,1'))),
  'JSON with a person as a key': read('{"age":1,"ill":0}\n{"age":2,"Jane":{"x":1},"ill":1}\n'),
  'broken JSON': read('{"age":1,"ill":0}\n{"age": Jane Doe, "ill":1}\n'),
  'a label in an array': read(zip({ 'x.npy': npy([2, 1], [1, 2]), 'y.npy': npy([2], [0, 4711]) }), LAST),
  'a class in an array': read(
    zip({ 'x.npy': npy([4, 1], [1, 2, 3, 4]), 'y.npy': npyOfTexts(['a', 'b', 'c', 'Jane'], '<U') }),
    LAST,
  ),
  'a damaged image': read(tarGz({ ...pictures, 'a/Jane Doe.png': PICTURE.subarray(0, 40) }), LAST),
  'an image outside the folders': read(tarGz({ ...pictures, 'Jane Doe.png': PICTURE }), LAST),
  'a folder too many': read(tarGz({ ...pictures, 'Jane/1.png': PICTURE }), LAST),
  'a table that gives an image no label': read(
    tarGz({
      '1.png': PICTURE,
      '2.png': PICTURE,
      'Jane.png': PICTURE,
      'labels.csv': Buffer.from('file,ill\n1.png,0\n2.png,1\nJane.png,\n'),
    }),
  ),
  'a table in an archive': read(zip({ 'Jane Doe.csv': Buffer.from(table('old,no,1')) })),
  'a conversation with other keys': chats('{"Jane": "I have a cough"}\n'),
  'a conversation that is no JSON': chats('{"text": "Hello"}\n{"text": Jane}\n'),
  'a file of conversations in an archive': chats(tarGz({ 'Jane.jsonl': Buffer.from('{"text": "Hello"}\n[\n') })),
};
