import { gzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import type { ModelData } from '../../../../../src/api/index.ts';
import { checkRuns, readerOf, skipStruct } from '../../../../../src/ml/data/parquet/bounds.ts';
import { zip } from '../data-files.ts';
import { ownOf, problemOf, shown, tableOf } from '../read-data.ts';
import { CALCULATED, fixture, workbook } from './fixtures.ts';

type Data = Partial<ModelData>;
const given = (data: Data = {}) => ({ data: { classes: 2, ...data } });
const read = async (file: Buffer | string, data: Data = {}) => {
  const table = await tableOf(Buffer.from(file), given(data));
  return {
    ...shown(table),
    schema: table.schema,
    notes: table.notes,
    names: table.schema?.columns.map(({ name }) => name),
  };
};
const problem = (file: Buffer | string, data: Data = {}) => problemOf(Buffer.from(file), given(data));

const lines = fixture('birds.jsonl').toString();
const array = JSON.stringify(JSON.parse(`[${lines.trim().replaceAll('\n', ',')}]`), undefined, 2);

describe.each<[string, ModelData['format'], Buffer, number]>([
  ...['snappy', 'gzip', 'zstd', 'brotli', 'encodings'].map((name): [string, 'parquet', Buffer, number] => [
    `${name}.parquet`,
    'parquet',
    fixture(`${name}.parquet`),
    5,
  ]),
  ['Parquet in a zip', 'parquet', zip({ 'train.parquet': fixture('snappy.parquet') }), 5],
  ['JSON Lines', 'jsonl', Buffer.from(lines), 5],
  ['gzipped JSON Lines with a blank line', 'jsonl', gzipSync(`\n${lines}`), 6],
  ['JSON Lines from PowerShell', 'jsonl', Buffer.from(`\ufeff${lines.replaceAll('\n', '\r\n')}`, 'utf16le'), 5],
  ['a JSON array', 'jsonl', Buffer.from(array), 5],
  ['an Excel workbook', 'xlsx', fixture('birds.xlsx'), 6],
])('%s', (_, format, file, rowWithGap) => {
  it('gives the same rows, schema and notes as CSV', async () => {
    const csv = await read(fixture('birds.csv'), { missing: 'fill' });
    expect(csv.schema?.columns.map(({ kind }) => kind)).toEqual([
      'number',
      'number',
      'number',
      'category',
      'boolean',
      'date',
    ]);
    expect(await read(file, { missing: 'fill' })).toEqual(csv);
    expect(await read(file, { missing: 'fill', format })).toEqual(csv);
  });

  it('names a row as the user sees it', async () => {
    expect(await problem(file)).toMatch(new RegExp(`Row ${rowWithGap} of .*train.bin has an empty cell`));
  });

  it('is refused if the spec names another format', async () => {
    expect(await problem(file, { format: 'csv' })).toMatch(/^DataFormatUnknown: .* but data\.format is csv/);
  });
});

it('reads typed numbers right if the shared table has a decimal comma', async () => {
  const own = await ownOf(
    Buffer.from('a;label\n1,5;0\n2,5;1\n'),
    Buffer.from('{"a": 1.234, "label": 1}\n'),
    given({ dialect: { decimal: 'comma' } }),
  );
  expect(shown(own).features).toEqual([Math.fround(1.234)]);
});

describe('Parquet', () => {
  it('has decimals, dates, zones, unsigned numbers and float16', async () => {
    const csv =
      'price,day,zoned,unsigned,half,label\n-1.25,1970-01-02,1970-01-01 00:00,4000000000,0.5,0\n300.1,1970-01-04,1970-01-01 00:02,0,-2,1';
    expect(await read(fixture('types.parquet'))).toEqual(await read(csv));
  });

  it("leaves out pandas' index without a name, and puts one with a name first", async () => {
    const unnamed = await read(fixture('unnamed-index.parquet'));
    expect(unnamed).toMatchObject({ names: ['wing'], labels: [1, 0, 0] });
    expect(unnamed.notes).toContain('The index that pandas saved without a name is left out.');
    expect(await read(fixture('named-index.parquet'))).toMatchObject({
      names: ['ring', 'wing'],
      schema: { label: 'species' },
    });
  });

  it('expands lists of one length into columns', async () => {
    expect(await read(fixture('lists.parquet'), { ignore: ['place', 'tags'], missing: 'fill' })).toMatchObject({
      names: ['embedding[0]', 'embedding[1]', 'embedding[2]'],
      features: [1, 2, 3, 4, 2, 6, 7, 2, 9],
    });
  });

  it.each<[string, Buffer, Data, RegExp]>([
    ['a nested column', fixture('lists.parquet'), {}, /Column "place" of train.bin has nested values.*data\.ignore/],
    [
      'uneven lists',
      fixture('lists.parquet'),
      { ignore: ['place'] },
      /Row 2 of train.bin has 2 values in column "tags"/,
    ],
    ['another codec', fixture('lz4.parquet'), {}, /^DataFormatUnknown: .* LZ4_RAW.*snappy/],
    ['no end', fixture('snappy.parquet').subarray(0, -1), {}, /^DataTruncated/],
  ])('with %s is refused', async (_, file, data, says) => expect(await problem(file, data)).toMatch(says));

  it('counts a repeated text each time against the limit for unpacked files', async () => {
    const limits = { freelyUnpackedBytes: 1024 * 1024 };
    expect(await problemOf(fixture('repeated.parquet'), { limits })).toMatch(
      /^DataTooLarge: .* unpacks to more than 1 MiB/,
    );
  });

  it('refuses runs and lists that are longer than their page, before they are decoded', () => {
    expect(() => checkRuns(Uint8Array.of(20, 1), 1, 10)).not.toThrow();
    expect(() => checkRuns(Uint8Array.of(0xfe, 0xff, 0xff, 0xff, 0x07, 1), 1, 10)).toThrow('wrong number of values');
    expect(() => skipStruct(readerOf(Uint8Array.of(0x19, 0xfc, 0xff, 0xff, 0xff, 0x0f, 0)))).toThrow('too large');
  });
});

describe('JSON Lines', () => {
  it.each<[string, string, string]>([
    ['keys that the first line lacks', '{"a":1,"y":0}\n{"a":2,"b":3,"y":1}', 'a,b,y\n1,,0\n2,3,1'],
    ['keys in another order', '{"a":1,"b":2,"y":0}\n{"y":1,"b":4,"a":3}', 'a,b,y\n1,2,0\n3,4,1'],
    ['keys that are numbers', '{"a":1,"2024":2,"7":0}\n{"a":3,"2024":4,"7":1}', 'a,2024,7\n1,2,0\n3,4,1'],
    ['keys that objects inherit', '{"a":1,"y":0}\n{"a":2,"constructor":3,"y":1}', 'a,constructor,y\n1,,0\n2,3,1'],
    ['NaN, as Python writes it', '{"a":NaN,"y":"a NaN"}\n{"a":2,"y":"b"}', 'a,y\n,a NaN\n2,b'],
    ['lists', '{"v":[1,2],"y":0}\n{"v":null,"y":1}', 'v[0],v[1],y\n1,2,0\n,,1'],
    ['carriage returns as line ends', '{"a":1,"y":0}\r{"a":2,"y":1}', 'a,y\n1,0\n2,1'],
    ['rows that are lists', '[1.5,2,0]\n[3.5,4,1]\n', '1.5,2,0\n3.5,4,1'],
  ])('can have %s', async (_, json, csv) => {
    expect(await read(json, { missing: 'fill' })).toEqual(await read(csv, { missing: 'fill' }));
  });

  it('are read across the parts of a large file', async () => {
    const records = Array.from({ length: 9000 }, (_, i) => ({ a: i % 7, text: `], "${i % 3}\\`, label: i % 2 }));
    const table = await read(records.map((record) => JSON.stringify(record)).join('\n'));
    expect(table.rows).toBe(9000);
    expect((await read(JSON.stringify(records))).features.join()).toBe(table.features.join());
  });

  it('can have nested values in a column that is ignored', async () => {
    expect(await read('{"a":1,"m":{"x":1},"y":0}\n{"a":2,"y":1}', { ignore: ['m'] })).toMatchObject({
      features: [1, 2],
    });
  });

  it.each<[string, string, RegExp]>([
    ['a broken line', '{"a":1,"y":0}\n\n{"a":2,"y"', /Row 3 of train.bin is not valid JSON/],
    ['a comment', '// birds\n{"a":1,"y":0}\n{"a":2,"y":1}', /Row 1 of train.bin is not valid JSON/],
    ['a line that is no record', '{"a":1,"y":0}\n7', /Row 2 of train.bin is not a record/],
    ['an object for each column', '{"a":{"0":1},"y":{"0":0}}', /Column "a" .* nested .*orient="records"/],
    ['uneven lists', '{"v":[1],"y":0}\n{"v":[1,2],"y":1}', /Row 2 of train.bin has 2 values in column "v"/],
    ['an array without an end', '[{"a":1,"y":0},{"a":2,"y":1}', /^DataTruncated/],
    ['a very long line', `{"a":[${'[],'.repeat(2_000_000)}`, /^DataTooLarge: Row 1 /],
  ])('with %s are refused', async (_, file, says) => expect(await problem(file)).toMatch(says));
});

describe('an Excel workbook', () => {
  const sheets = fixture('sheets.xlsx');

  it('is read from the first visible sheet with a table, below its title', async () => {
    const { notes, ...table } = await read(sheets);
    expect(await read('day,days,share,label\n1970-01-02,3,0.25,finch\n1970-01-04,5,0.5,raven')).toMatchObject(table);
    expect(notes?.slice(0, 2)).toEqual([
      'The table is sheet Counts. Not used: About, Lookup (hidden), Errors, Formulas. To use another sheet, set data.dialect.sheet.',
      'Row 1 above the table is left out.',
    ]);
  });

  it('has the saved values of formulas, shared texts, dates and times', async () => {
    const csv = 'sum,day,at,label\n2,1970-01-01 12:00,06:00:00,aA\n3,1970-01-02 12:00,12:00:00,b & 🐦';
    expect(await read(workbook(...CALCULATED))).toEqual(await read(csv));
  });

  it.each<[string, RegExp]>([
    ['errors', /Row 4 of train.bin has "#DIV\/0!" in column/],
    ['Formulas', /Row 4 of train.bin has a formula in column 2 that was never calculated/],
    ['Other', /has no sheet "Other"; its sheets are About, Lookup, Counts/],
  ])('is refused with sheet %s', async (sheet, says) =>
    expect(await problem(sheets, { dialect: { sheet } })).toMatch(says),
  );

  it.each<[string, string, RegExp]>([
    ['a text without an end', `<row><c><v>${'1'.repeat(2_000_000)}`, /a text is too long/],
    ['deep XML', '<a>'.repeat(100), /nested too deeply/],
    ['a cell far to the right', '<row><c r="ZZZZ1"><v>1</v></c></row>', /too many cells/],
  ])('is refused with %s', async (_, rows, says) => expect(await problem(workbook(rows))).toMatch(says));
});
