import { mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { folderDigest } from '../../../../src/ml/data/files/data-digest.ts';
import { type DataFile, readTable, safe } from '../../../../src/ml/data/index.ts';
import { unlabelledRecords } from '../../../../src/ml/data/unlabelled/unlabelled-records.ts';
import { problemOf, refusal, scratch, shown } from './read-data.ts';

const EXPORTS = join(import.meta.dirname, 'exports');
const [ONE, TWO] = ['a,b,label\n1,5,x\n3,4,y\n', 'a,b,label\n7,8,y\n'];
const read = (file: DataFile) => readTable(file, 'rows', { format: 'auto' });

function folderOf(files: Readonly<Record<string, string | Buffer>>): { readonly folder: string } {
  const folder = mkdtempSync(join(scratch, 'parts-'));
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), content);
  }
  return { folder };
}

test('the Parquet files of a folder, or of its zip, are one table', async () => {
  const table = shown(await read({ folder: join(EXPORTS, 'parts.parquet') }));
  expect(table.rows).toBe(180);
  expect(shown(await read(readFileSync(join(EXPORTS, 'parts.zip'))))).toEqual(table);
});

test.each<[string, Record<string, string | Buffer>]>([
  ['columns in another order', { 'part-0.csv': ONE, 'part-1.csv': 'label,b,a\ny,8,7\n' }],
  ['no header', { 'part-0.csv': '1,5,x\n3,4,y\n', 'part-1.csv': '7,8,y\n' }],
  [
    'no rows',
    { 'part-0.csv': 'a,b,label\n', 'part-1.csv': ONE, 'part-2.csv': '', 'part-3.csv': '\n', 'part-4.csv': TWO },
  ],
  ['an index', { '0.csv': ',a,b,label\n0,1,5,x\n1,3,4,y\n', '1.csv': ',a,b,label\n0,7,8,y\n' }],
  ['gzip', { '2023.csv.gz': gzipSync(ONE), '2024.csv.gz': gzipSync(TWO) }],
  [
    'JSON Lines',
    {
      'part-0.json': '{"a":1,"b":5,"label":"x"}\n{"a":3,"b":4,"label":"y"}',
      'part-1.json': '{"a":7,"b":8,"label":"y"}',
    },
  ],
  ['a column in the names of folders', { 'label=x/part-0.csv': 'a,b\n1,5\n', 'label=y/part-0.csv': 'a,b\n3,4\n7,8\n' }],
  [
    'files for testing and unfinished files',
    { 'train-0-of-2.csv': ONE, 'train-1-of-2.csv': TWO, 'test-0-of-1.csv': ONE, '_temporary/train-2.csv': ONE },
  ],
])('parts with %s are joined', async (_, files) => {
  expect(shown(await read(folderOf(files)))).toMatchObject({ features: [1, 5, 3, 4, 7, 8], labels: [0, 1, 1] });
});

test.each<[RegExp, Record<string, string>]>([
  [/has 2 tables: red\.csv, white\.csv/, { 'red.csv': ONE, 'white.csv': TWO }],
  [/has 2 tables/, { 'rows_v1.csv': ONE, 'rows_v2.csv': ONE }],
  [/part-1\.csv in rows has the columns a, c, label/, { 'part-0.csv': ONE, 'part-1.csv': 'a,c,label\n7,8,y\n' }],
  [/has 2 of 3 parts/, { 'train-0-of-3.csv': ONE, 'train-2-of-3.csv': TWO }],
  [/transaction log/, { 'part-0.csv': ONE, '_delta_log/0.json': '{}' }],
])('files that are not one whole table are refused: %s', async (message, files) => {
  expect(await refusal(read(folderOf(files)))).toMatch(message);
});

test('a part outside of the folder is neither read nor left out', async () => {
  const { folder } = folderOf({ 'parts/part-0.csv': ONE, 'other.csv': TWO });
  symlinkSync('../other.csv', join(folder, 'parts/part-1.csv'));
  expect(await refusal(read({ folder: join(folder, 'parts') }))).toContain('has the link part-1.csv');
});

test('the limit for unpacked bytes applies to all parts together', async () => {
  const part = gzipSync('1,5,x\n3,4,y\n7,8,z\n'.repeat(200));
  const limits = { freelyUnpackedBytes: 5000, unpackedRatio: 1 };
  expect(await problemOf(folderOf({ '0.csv.gz': part, '1.csv.gz': part }), { limits })).toMatch(/^DataTooLarge/);
});

test('parts get the unit of time of the first', async () => {
  const [ns, us] = [
    readFileSync(join(EXPORTS, 'duration_ns.parquet')),
    readFileSync(join(EXPORTS, 'duration_us.parquet')),
  ];
  const { features } = shown(await read(ns));
  expect(shown(await read(folderOf({ '0.parquet': ns, '1.parquet': us }))).features).toEqual([
    ...features,
    ...features,
  ]);
});

test('a new export with the same names and sizes has another digest', async () => {
  const digestOf = (text: string) => folderDigest(folderOf({ 'part-0.csv': text }).folder);
  expect(await digestOf(ONE)).toBe(await digestOf(ONE));
  expect(await digestOf(ONE.replace('5', '6'))).not.toBe(await digestOf(ONE));
});

test('parts can be predicted', async () => {
  const parts = folderOf({ 'part-0.csv': ONE, 'part-1.csv': TWO });
  const { schema, columns } = await read(parts);
  const instances: unknown[] = [];
  for await (const { instance } of unlabelledRecords(parts, safe`rows`, { schema, columns, onNote: () => undefined }))
    instances.push(instance);
  expect(instances.flat()).toEqual([1, 5, 3, 4, 7, 8]);
});
