import { gzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { tar, tarGz, zip } from '../data-files.ts';
import { problemOf, shown, tableOf } from '../read-data.ts';

const table = Buffer.from('a,b,label\n1,2,0\n3,4,1\n');
const other = Buffer.from('a,b\n5,6\n');
const expected = { features: [1, 2, 3, 4], labels: [0, 1] };

describe('a table in an archive', () => {
  it.each([
    ['a zip', zip({ 'train.csv': table })],
    [
      'a zip from macOS',
      zip({ 'data/': '', 'data/train.csv': table, '__MACOSX/data/._train.csv': other }, { deflate: true }),
    ],
    ['a zip with a description', zip({ 'README.txt': other, 'train.data': table, 'train.names': other })],
    ['a zip with a gzip', zip({ 'train.csv.gz': gzipSync(table) })],
    ['a tar', tar({ './train.csv': table })],
    ['a tar.gz', tarGz({ 'train.csv': table })],
  ])('is read from %s', async (_, archive) => {
    expect(shown(await tableOf(archive))).toMatchObject(expected);
    expect(shown(await tableOf(archive, { limits: { memoryBytes: 8 } }))).toMatchObject(expected);
  });

  it('is the one for training if there are several', async () => {
    const read = await tableOf(zip({ 'test.csv': other, 'train.csv': table, 'sample_submission.csv': other }));
    expect(shown(read)).toMatchObject(expected);
    expect(read.notes?.[0]).toBe('The table is train.csv in train.bin. Not used: test.csv, sample_submission.csv.');
  });

  it('has its labels and names in other files, as the human activity data of UCI', async () => {
    const files = {
      'har/README.txt': other,
      'har/activity_labels.txt': Buffer.from('1 WALKING\n2 SITTING\n'),
      'har/features.txt': Buffer.from('1 mean()-X\n2 energy()-1,8\n3 energy()-1,8\n'),
      'har/features_info.txt': Buffer.from('Features\n========\n'),
      'har/test/X_test.txt': Buffer.from('  9.0e+000  9.0e+000  9.0e+000\n'),
      'har/test/y_test.txt': Buffer.from('1\n'),
      'har/train/Inertial Signals/acc_x_train.txt': Buffer.from('  1.0e+000 2.0e+000\n'),
      'har/train/X_train.txt': Buffer.from('  1.5e+000 -2.5e-001  3.0e+000\n -4.0e+000  5.0e+000  6.0e+000\n'),
      'har/train/subject_train.txt': Buffer.from('7\n8\n'),
      'har/train/y_train.txt': Buffer.from('1\n2\n'),
    };
    const read = await tableOf(zip(files), { data: { classes: 2 } });
    expect(shown(read)).toMatchObject({ features: [1.5, -0.25, 3, -4, 5, 6], labels: [1, 0] });
    expect(read.schema).toEqual({
      columns: ['mean()-X', 'energy()-1,8', 'energy()-1,8.1'].map((name) => ({ name, kind: 'number' })),
      classes: ['SITTING', 'WALKING'],
    });
    expect(await problemOf(zip({ ...files, 'har/features.txt': Buffer.from('1 mean()-X\n') }))).toContain(
      'har/train/X_train.txt in train.bin has 3 columns, but the file with their names beside it has 1',
    );
  });

  it('is in the folder for training if there are several', async () => {
    expect(shown(await tableOf(zip({ 'test/data.csv': other, 'train/data.csv': table })))).toMatchObject(expected);
  });

  it('is refused if there are several for training; errors in a table name archive and file', async () => {
    expect(await problemOf(zip({ 'red.csv': table, 'white.csv': table }))).toMatch(
      /^DataMalformed: train\.bin has 2 tables: red\.csv, white\.csv\. Use an archive with only the table/,
    );
    expect(await problemOf(zip({ 'a.csv': Buffer.from('1,2,0\n1,2\n3,4,1\n') }))).toContain(
      'Row 2 of a.csv in train.bin',
    );
  });
});
