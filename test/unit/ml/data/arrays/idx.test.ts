import { gzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import type { DataFile } from '../../../../../src/ml/data/files/data-file.ts';
import { featuresOf } from '../../learning/fleet.ts';
import { idx } from '../data-files.ts';
import { problemOf, shown, tableOf } from '../read-data.ts';

describe('idx', () => {
  const records = idx([3, 2, 2], [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 255]);
  const labels = idx([3], [2, 0, 1]);
  const data = { labels: { file: 'labels.idx' } };

  it.each([
    ['plain', records, labels],
    ['gzipped', gzipSync(records), gzipSync(labels)],
  ])('reads records and labels, %s', async (_, one, two) => {
    const table = await tableOf({ records: one, labels: two }, { data });
    expect(shown(table)).toMatchObject({ rows: 3, shape: [2, 2], labels: [2, 0, 1] });
    expect([table.kind, table.read(Int32Array.of(2)).at(-1)]).toEqual(['uint8', 255]);
  });

  it('reads big-endian numbers of other types', async () => {
    const table = await tableOf({ records: idx([2, 2], [-1, 2.5, 3, 1e9], 0x0d), labels: idx([2], [0, 1]) });
    expect([...featuresOf(table)]).toEqual([-1, 2.5, 3, 1e9]);
    expect([...featuresOf(await tableOf({ records: idx([1, 2], [-300, 7], 0x0b), labels: idx([1], [0]) }))]).toEqual([
      -300, 7,
    ]);
  });

  it.each<[string, DataFile, RegExp]>([
    ['a file without labels', records, /^DataMalformed: .*Set data\.labels\.file/],
    [
      'images as labels',
      { records, labels: records },
      /^DataShapeMismatch: .* \(3, 2, 2\), but labels must be one number/,
    ],
    ['too few labels', { records, labels: idx([2], [0, 1]) }, /^DataShapeMismatch/],
    [
      'a label out of range',
      { records, labels: idx([3], [0, 9, 1]) },
      /^LabelOutOfRange: Row 2 of labels\.idx has label 9/,
    ],
    ['an incomplete file', { records: records.subarray(0, -1), labels }, /^DataTruncated: train\.bin is incomplete/],
    ['an incomplete gzip', { records: gzipSync(records).subarray(0, -9), labels }, /^DataTruncated: .*gzip/],
    [
      'labels in another format',
      { records, labels: Buffer.from('0\n1\n2\n') },
      /^DataFormatUnknown: labels\.idx is not an IDX/,
    ],
  ])('refuses %s, and says what is wrong', async (_, file, says) => {
    expect(await problemOf(file, { data })).toMatch(says);
  });
});
