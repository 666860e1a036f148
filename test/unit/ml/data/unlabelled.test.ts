import { mkdtempSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, it } from 'vitest';
import {
  type DataBytes,
  featuresOf,
  readTable,
  safe,
  type TableSpec,
  type UnlabelledOptions,
  type UnlabelledRecord,
  unlabelledRecords,
} from '../../../../src/ml/data/index.ts';
import { idx, npy, png, zip } from './data-files.ts';
import { scratch, shown } from './read-data.ts';
import { fixture } from './typed/fixtures.ts';

type File = DataBytes | string;
const bytesOf = (file: File): DataBytes => (typeof file === 'string' ? Buffer.from(file) : file);

/** Reads a file for a model that was trained on another, and converts it as a validator does. */
async function read(
  trained: File,
  file: File,
  spec: Partial<Omit<TableSpec, 'keep'>> & Pick<UnlabelledOptions, 'sheet'> = {},
) {
  const table = await readTable(bytesOf(trained), 'train', { format: 'auto', ...spec });
  const { columns, shape, schema } = table;
  const notes: string[] = [];
  const records: UnlabelledRecord[] = [];
  const instances = [];
  for await (const record of unlabelledRecords(bytesOf(file), safe`new`, {
    ...spec,
    columns,
    shape,
    schema,
    onNote: (note) => notes.push(note),
  })) {
    records.push(record);
    if (record.instance !== undefined) instances.push(JSON.parse(JSON.stringify(record.instance)));
  }
  const features = [...featuresOf(instances, { model: 'm', columns, vocabulary: undefined, schema })];
  return { trained: shown(table).features, features, instances, records, notes };
}

describe('a table to predict', () => {
  it.each(['birds.csv', 'snappy.parquet', 'birds.jsonl', 'birds.xlsx'])(
    'gives the features of training: %s',
    async (name) => {
      const { trained, features } = await read(fixture('birds.csv'), fixture(name), { missing: 'fill' });
      expect(features).toEqual(trained);
    },
  );

  const named = 'id,size,colour,label\nk,1.5,red,a\nl,2,blue,b\n';
  it.each([
    ['other order, without label', 'Colour,size\nblue,3.5\n'],
    ['label, ignored and unknown columns', 'label,id,size,note,colour\n,m,3.5,hello,blue\n'],
    ['a title, semicolons and a decimal comma', 'New birds;\nsize;colour\n3,5;blue\n'],
    ['no header', '3.5,blue\n'],
    ['nested values that the model does not take', '{"colour":"blue","meta":{"a":[]},"size":3.5}'],
  ])('can have %s', async (_, file) => {
    expect((await read(named, file, { ignore: ['id'] })).instances).toEqual([[3.5, 'blue']]);
  });

  it.each([
    ['5.5,6', '0,1.5,2,9\n1,3.5,4,9\n', ['last']],
    ['0,5.5,6,9', '0,1.5,2,9\n1,3.5,4,9\n', ['last']],
    ['0,5.5,6', '0,1.5,2\n1,3.5,4\n', undefined],
  ])('without names has the columns of training: %s', async (file, trained, ignore) => {
    expect((await read(trained, file, { label: 'first', ignore })).instances).toEqual([[5.5, 6]]);
  });

  it('has lists, if the training data had them', async () => {
    const spec = { ignore: ['place', 'tags'], missing: 'fill' as const };
    const { trained, features } = await read(fixture('lists.parquet'), fixture('lists.parquet'), spec);
    // The second row has no value.
    expect(features).toEqual(trained.toSpliced(3, 3));
  });

  it('keeps the rows that data.missing drops, without an instance', async () => {
    const { records } = await read(named, 'size,colour\n,red\n\n1,\n2,red\n', { ignore: ['id'], missing: 'drop' });
    expect(records).toEqual([{ row: 2 }, { row: 4 }, { row: 5, instance: [2, 'red'] }]);
  });

  it('is the one for testing in an archive', async () => {
    const archive = zip({ 'train.csv': named, 'test.csv': 'size,colour\n7,red\n' });
    expect(await read(archive, archive, { ignore: ['id'] })).toMatchObject({
      instances: [[7, 'red']],
      notes: ['The table is test.csv in new. Not used: train.csv.'],
    });
  });

  it.each([
    ['a column is missing', 'size,hue\n1,red\n', /new lacks columns that the model needs: colour/],
    [
      'a number is none',
      'size,colour\n1,red\nbig,red\n',
      /Row 3 of new has "big" in column size, which must be a number/,
    ],
    [
      'a column without a name can be the label or ignored',
      '7,1.5,red\n8,2,red\n',
      /new has 3 columns, but the model takes 2/,
    ],
  ])('is refused if %s', (_, file, says) => expect(read(named, file, { ignore: ['id'] })).rejects.toThrow(says));

  it('is refused if the order of day and month is unknown', async () => {
    const trained = 'day,label\n2024-01-31,0\n2024-02-01,1\n';
    await expect(read(trained, 'day\n3/4/2024\n')).rejects.toThrow(/Row 2 .* the day or the month can come first/);
    expect(await read(trained, 'day\n3/4/2024\n4/25/2024\n')).toEqual(
      await read(trained, 'day\n2024-03-04\n2024-04-25\n'),
    );
    await expect(read(trained, 'day\n3/4/2024\n4/25/2024\n25/4/2024\n')).rejects.toThrow(/Row 2 .* can come first/);
    expect((await read(trained, 'day\n3/4/2024\n', { dialect: { dates: 'dayFirst' } })).instances).toEqual([
      ['2024-04-03T00:00:00.000Z'],
    ]);
  });
});

describe('an array to predict', () => {
  const six = [1, 2, 3, 4, 5, 6];
  const trained = zip({ 'x.npy': npy([1, 2, 3], six), 'y.npy': npy([1], [0]) });

  it.each([
    ['records', npy([1, 2, 3], six)],
    ['one record', npy([2, 3], six)],
    ['flat rows with a label', npy([1, 7], [...six, 0])],
    [
      'records for testing',
      zip({ 'x_train.npy': npy([1], [0]), 'x_test.npy': npy([1, 6], six), 'y_test.npy': npy([1], [0]) }),
    ],
    ['the format IDX', idx([1, 2, 3], six)],
  ])('can have %s', async (_, file) => expect((await read(trained, file)).instances).toEqual([six]));

  it('is refused if its dimensions are in another order', () =>
    expect(read(trained, npy([1, 3, 2], six))).rejects.toThrow(
      'has shape (1, 3, 2), but the model takes records of shape (2, 3)',
    ));
});

describe('images to predict', () => {
  const photo = fixture('noise.png');
  const trained = zip({ '0/a.png': photo });
  const folder = mkdtempSync(path.join(scratch, 'predict-'));
  writeFileSync(path.join(folder, 'a.png'), photo);

  it.each<[string, DataBytes, string]>([
    ['one image', photo, 'new'],
    ['an archive', trained, '0/a.png'],
    ['a folder', { folder }, 'a.png'],
  ])('are resized as in training: %s', async (_, file, name) => {
    const found = await read(trained, file, { shape: [4, 5, 1] });
    expect(found).toMatchObject({ features: found.trained, records: [{ row: 1, file: name }] });
  });

  it('are refused by a model of a table', () =>
    expect(read('1,2,0\n3,4,1\n', png(2, 1, [1, 2]))).rejects.toThrow('does not take images'));
});
