import { readdir } from 'node:fs/promises';
import { expect, it } from 'vitest';
import { loadData, type RemoteFile, safe } from '../../../../../src/ml/data/index.ts';
import { neededFiles } from '../../../../../src/ml/data/sources/needed-files.ts';
import { folderWith, modelAt } from '../../downloads/granted.ts';
import { tableOf } from '../read-data.ts';

const file = (path: string, size = 4, failure?: Error): RemoteFile => ({
  path,
  size,
  version: '1',
  async *read() {
    yield Buffer.from('rows');
    if (failure) throw failure;
  },
});
const load = (files: readonly RemoteFile[], scratch: string, data = {}) =>
  loadData(modelAt('s3://lake/a', data).spec.data, {
    dataDir: '',
    scratch,
    list: async () => files,
    fetch: () => expect.unreachable(),
  });
const images = Array.from({ length: 20 }, (_, i) => `${10 + i}.png`);

it.each([
  ['the parts of Spark', ['day=1/part-0.parquet'], ['_SUCCESS', '_temporary/part-1.parquet', '.part-0.parquet.crc']],
  ['the training split', ['en/train/0.parquet'], ['en/test/0.parquet', 'dataset_infos.json', 'plot.png']],
  [
    'the partitions of that split',
    ['train/mode=bus/0.parquet', 'train/mode=train/0.parquet'],
    ['test/mode=bus/0.parquet'],
  ],
  ['conversations', ['chats.json'], ['README.md']],
  ['images with their labels', [...images, 'metadata.csv'], ['.gitattributes']],
  ['keys that stay in the folder', ['a.csv'], ['../b.csv', 'c/../../b.csv', '/b.csv', './a.csv', 'c//b.csv']],
])('downloads only %s', (_, needed, others) => {
  const all = [...needed, ...others].toReversed().map((path) => file(path));
  expect(neededFiles(all, safe`a`).files.map(({ path }) => path)).toEqual(needed);
});

it('names the files that may have rows, but are not downloaded', async () => {
  const rows = Buffer.from('a,b\n1,0\n2,1\n');
  const table: RemoteFile = {
    ...file('train.csv', rows.length),
    async *read() {
      yield rows;
    },
  };
  const others = ['test.csv', 'train-2.csv.bz2', 'README.md', '_SUCCESS'].map((path) => file(path));
  const loaded = await load([table, ...others], await folderWith());
  const { notes } = await tableOf(loaded.file);
  expect(notes).toContain('The table is train.csv. Not used: test.csv, train-2.csv.bz2.');
  await loaded.release();
});

it('waits for the end of an export', () => {
  expect(() => neededFiles([file('part-0.csv'), file('_temporary/part-1.csv')], safe`a`)).toThrow(
    'still being written',
  );
});

it.each([
  ['There are no data at s3://lake/a', [file('_SUCCESS')], {}],
  ['such as rows.npz', [file('rows.npz')], {}],
  ['has a transaction log', [file('part-0.parquet'), file('_delta_log/0.json')], {}],
  ['is larger than', [file('0.csv'), file('1.csv', 2 ** 40)], {}],
  ['changed during the download', [file('0.csv'), file('1.csv', 3)], {}],
  ['changed during the download', [file('', 5)], {}],
  ['mount a larger volume', [file('0.csv', 4, Object.assign(new Error(), { code: 'ENOSPC' }))], {}],
  ['data.sha256 cannot be checked', [file('0.csv')], { sha256: 'a'.repeat(64) }],
  ['but data.sha256 is', [file('')], { sha256: 'a'.repeat(64) }],
])('refuses with "%s", and leaves nothing', async (words, files, data) => {
  const scratch = await folderWith();
  await expect(load(files, scratch, data)).rejects.toThrow(words);
  expect(await readdir(scratch)).toEqual([]);
});

it('deletes a copy when it is released, and that of a killed container', async () => {
  const scratch = await folderWith({ [`murmuration-copy-${process.pid}-1-a/0.csv`]: 'rows' });
  const copies = [await load([file('0.csv')], scratch), await load([file('1.csv')], scratch)];
  expect(await readdir(scratch)).toHaveLength(2);
  for (const copy of copies) await copy.release();
  expect(await readdir(scratch)).toEqual([]);
});
