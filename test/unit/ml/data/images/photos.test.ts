import { mkdtempSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, it } from 'vitest';
import { DEFAULT_DATA_LIMITS } from '../../../../../src/ml/data/files/limits.ts';
import type { TableSpec } from '../../../../../src/ml/data/table-spec.ts';
import { readTable } from '../../../../../src/ml/data/tables.ts';
import { png, zip } from '../data-files.ts';
import { ownOf, problemOf, refusal, scratch, shown, tableOf } from '../read-data.ts';
import { fixture } from '../typed/fixtures.ts';
import { jpeg } from './jpeg-files.ts';

const plain = (side: number, value: number): Buffer => png(side, side, new Array<number>(side * side).fill(value));
const [one, two, three] = [plain(1, 1), plain(1, 2), plain(1, 3)];
const read = (files: Parameters<typeof zip>[0], spec: Partial<TableSpec> = {}) =>
  readTable(zip(files), 'a.zip', { format: 'auto', ...spec });

describe('images of other sizes', () => {
  const expected = fixture('noise-resized.txt').toString().trim().split('\n');

  it.each(expected.map((line) => JSON.parse(line) as [number, number, number[]]))(
    'are resized to %i x %i as by Pillow, which rounds twice',
    async (height, width, pixels) => {
      const { features } = shown(await read({ '0/a.png': fixture('noise.png') }, { shape: [height, width, 3] }));
      expect(features).toHaveLength(pixels.length);
      expect(Math.max(...features.map((value, i) => Math.abs(value - (pixels[i] ?? 0))))).toBeLessThanOrEqual(1);
    },
  );

  it('get the default size without data.shape, with a note', async () => {
    const table = await read({ 'cat/1.png': plain(5, 9), 'dog/1.jpg': jpeg('baseline') });
    expect(table.shape).toEqual([64, 64, 3]);
    expect(new Set(table.read(Int32Array.of(0)))).toEqual(new Set([9]));
    expect(table.notes).toEqual([
      expect.stringMatching(/^Images are resized to a height of 64 .*: 2 of 2\. .*data\.shape/),
    ]);
  });

  it('get the default size if they are too large for a record', async () => {
    const context = { limits: { ...DEFAULT_DATA_LIMITS, columns: 20_000 }, scratch };
    expect((await readTable(zip({ '0/a.png': plain(80, 1) }), 'a', { format: 'auto' }, context)).shape).toEqual([
      64, 64, 1,
    ]);
  });

  it("get the size of the model's images in a validator's own data", async () => {
    const own = await ownOf(zip({ '0/a.png': plain(2, 1) }), zip({ '0/a.png': plain(7, 5) }));
    expect(shown(own)).toMatchObject({ shape: [2, 2, 1], features: [5, 5, 5, 5] });
  });

  it('count with their pixels against the limit for unpacked files', async () => {
    const files = zip({ '0/a.png': plain(200, 1), '0/b.png': plain(200, 1) });
    const limits = { columns: 20_000, freelyUnpackedBytes: 50_000, unpackedRatio: 1 };
    expect(await problemOf(files, { limits })).toMatch(/^DataTooLarge: .* more than 50000 pixels in all/);
  });
});

describe('folders that are splits', () => {
  it('are not taken for classes', async () => {
    const flat = { 'train/cat.1.png': one, 'train/dog.1.png': two, 'test/1.png': three };
    expect(await refusal(read(flat))).toMatch(/directly in test and train, which are splits and not classes/);
  });

  it('are left out if they have images without a class', async () => {
    const table = await read({ 'train/car/1.png': one, 'train/train/1.png': two, 'test/1.png': three });
    expect([table.schema?.classes, table.notes]).toEqual([
      ['car', 'train'],
      ['Images without a label are left out: test/1.png.'],
    ]);
  });
});

describe('a table of labels', () => {
  const images = { 'set/train/1.png': one, 'set/train/2.png': two, 'set/test/1.png': three };

  it.each<[string, string, string]>([
    ['paths', 'set/labels.csv', 'file,kind\ntrain/2.png,cat\ntrain/1.png,dog\n'],
    ['names without extension', 'set/train.csv', ',id,label,size\n0,2,cat,7\n1,1,dog,8\n'],
    ['no header', 'labels.txt', 'train/1.png dog\ntrain/2.png cat\n'],
    ['paths from Windows', 'labels.csv', 'kind;file\r\ndog;C:\\set\\train\\1.png\r\ncat;.\\train\\2.png\r\n'],
    ['JSON Lines', 'set/train/metadata.jsonl', '{"file_name":"1.png","y":"dog"}\n{"file_name":"2.png","y":"cat"}'],
  ])('in the archive can have %s', async (_, name, text) => {
    const table = await read({ ...images, 'sample_submission.csv': 'id,label\ntest/1.png,cat\n', [name]: text });
    expect(shown(table)).toMatchObject({ features: [1, 2], labels: [1, 0] });
    expect(table.schema).toEqual({ columns: [], image: [1, 1, 1], classes: ['cat', 'dog'] });
    expect(table.notes).toContain('Images without a label are left out: set/test/1.png.');
  });

  it('can be a separate file beside a folder', async () => {
    const folder = mkdtempSync(path.join(scratch, 'photos-'));
    writeFileSync(path.join(folder, '0.png'), one);
    writeFileSync(path.join(folder, '1.png'), two);
    const labels = Buffer.from('label,file\n1,0.png\n0,1.png\n');
    const table = await tableOf(
      { records: { folder }, labels },
      { data: { format: 'images', labels: { file: 'a.csv' } } },
    );
    expect(shown(table)).toMatchObject({ features: [1, 2], labels: [1, 0] });
  });

  it('has the quantities of a regression', async () => {
    const files = { 'a/1.png': one, 'b/2.png': two, 'ages.csv': 'file,age,weight\n1.png,31.5,1\n2.png,7,2\n' };
    const table = await read(files, { task: 'regression', label: 'age' });
    expect([table.classes, table.labels]).toEqual([0, Float32Array.of(31.5, 7)]);
    expect(await refusal(read({ '1/a.png': one }, { task: 'regression' }))).toMatch(/no table of labels/);
  });

  it('does not replace folders of classes, unless the spec names a column', async () => {
    const files = { 'cat/1.png': one, 'dog/2.png': two, 'meta.csv': 'file,by\n1.png,zoe\n2.png,al\n' };
    expect((await read(files)).schema?.classes).toEqual(['cat', 'dog']);
    expect((await read(files, { label: 'by' })).schema?.classes).toEqual(['al', 'zoe']);
  });

  it.each([
    [
      'an image that is missing',
      '2.png,a\n9.png,b',
      /Row 3 of labels.csv in a.zip names "9.png", but there is no such image/,
    ],
    ['an image of another folder', '2.png,a\ntest/2.png,b', /Row 3 .* no such image/],
    ['an ambiguous name', '1.png,a', /Row 2 .* can be set\/train\/1.png or set\/test\/1.png/],
    ['two labels for an image', '2.png,a\n2.png,b', /Row 3 .* another label for 2.png/],
    ['an empty label', 'train/1.png,a\n2.png,', /Row 3 .* no label for 2.png/],
  ])('with %s is refused', async (_, rows, says) => {
    expect(await refusal(read({ ...images, 'labels.csv': `file,label\n${rows}\n` }))).toMatch(says);
  });

  it('can have rows that data.missing drops', async () => {
    const table = await read({ ...images, 'labels.csv': 'file,label\n9.png,0\n2.png,1\n' }, { missing: 'drop' });
    expect(table.notes).toContain('Rows without an image or a label are left out: 1.');
  });
});
