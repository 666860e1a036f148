import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { readTable, type TableSpec } from '../../../../src/ml/data/index.ts';
import { suggestSchema } from '../../../../src/ml/data/suggest-schema.ts';
import { ownOf, refusal, shown, tableOf } from './read-data.ts';

const file = (name: string): Buffer => readFileSync(new URL(`./exports/${name}`, import.meta.url));
const read = (content: Buffer | string, spec: Partial<TableSpec> = {}) =>
  readTable(Buffer.from(content), 'rows', { format: 'auto', ...spec });
const TWO = { data: { classes: 2 } };

test('codes with leading zeros get a note, and are distinct categories once its advice is followed', async () => {
  const { notes = [] } = await read(file('leading_zeros.parquet'));
  const [, name = ''] = /Column (\w+) is read as numbers, so "0\d+" is .* data\.categories/.exec(notes.join()) ?? [];
  const { schema } = await read(file('leading_zeros.parquet'), { categories: [name] });
  expect(schema?.columns.find((column) => column.name === name)?.categories).toHaveLength(5);
});

test('all columns that lose leading zeros are named', async () => {
  const { notes = [] } = await read('a,b,c,d,e,y\n007,007,007,007,007,0\n010,010,010,010,010,1\n');
  expect(notes.filter((note) => note.includes('is read as numbers'))).toHaveLength(3);
  expect(notes).toContain('These columns lose leading zeros too: d, e.');
});

describe('dates that were exported as numbers', () => {
  const withCells = (name: string, ...cells: string[]) =>
    read(`${name},y\n${cells.map((cell, row) => `${cell},${row % 2}\n`).join('')}`);

  test.each([
    ['date', ['45322', '45400'], `"45322" is 2024-01-31 in Excel's day numbers`],
    ['VisitDate', ['45322.75', '45400.5'], '"45322.75" is 2024-01-31'],
    ['created_at', ['20240131', '20231201'], '"20240131" is 2024-01-31.'],
  ])('stay a quantity in the column %s, and get a note', async (name, cells, words) => {
    const { notes = [], schema } = await withCells(name, ...cells);
    expect([schema?.columns[0]?.kind, notes.join()]).toEqual(['number', expect.stringContaining(words)]);
  });

  test('are dates once the advice is followed', async () => {
    const { notes = [], schema } = await withCells('date', '2024-01-31', '2024-04-18');
    expect([schema?.columns[0]?.kind, notes.join()]).toEqual(['date', expect.not.stringContaining('seems to have')]);
  });

  test.each([
    ['salary', '45322', '45400'],
    ['updates', '45322', '45400'],
    ['date', '1999', '2024'],
    ['day', '1', '31'],
  ])('are not seen in a column %s with %s and %s', async (name, ...cells) => {
    expect(String((await withCells(name, ...cells)).notes)).not.toContain('seems to have dates');
  });
});

describe('durations', () => {
  const [ns, us] = [file('duration_ns.parquet'), file('duration_us.parquet')];

  test("of a validator's own file are converted to the unit of the shared one", async () => {
    expect(shown(await ownOf(ns, us, TWO))).toEqual(shown(await read(ns)));
    expect(shown(await ownOf(us, ns, TWO))).toEqual(shown(await read(us)));
  });

  test('are converted to the unit of a suggested schema', async () => {
    const given = { data: { schema: suggestSchema(await read(us)).schema } };
    expect(shown(await tableOf(ns, given))).toEqual(shown(await tableOf(us, given)));
  });

  test('keep the numbers that earlier releases read, and a note names their unit', async () => {
    const table = await read(us);
    expect(shown(table).features).toContain(343_000_000);
    expect(table.notes).toContainEqual(expect.stringMatching(/ in us\./));
  });
});

describe('a replacement character', () => {
  const texts = [
    'city,label\nKöln,ä\nMünchen,ä\nZ@rich,ö@\n',
    '{"c":"Köln","label":"ä"}\n{"c":"München","label":"ä"}\n{"c":"Z@rich","label":"ö@"}',
  ];

  test('is text in a Parquet file', async () => {
    expect((await read(file('replacement_char.parquet'))).rows).toBe(60);
  });

  test.each(texts)('is text where the file has it, and an error where it has an invalid byte: %#', async (text) => {
    expect((await read(text.replaceAll('@', '\ufffd'))).schema?.classes).toEqual(['ä', 'ö\ufffd']);
    const damaged = Buffer.from(Buffer.from(text).map((byte) => (byte === 0x40 ? 0xfc : byte)));
    expect(await refusal(read(damaged))).toContain('not valid UTF-8');
  });
});

describe('a repeated header', () => {
  test('is left out of a table of texts, with a note', async () => {
    const { rows, schema, notes } = await read(file('joined_exports.csv'));
    expect([rows, schema?.classes]).toEqual([16, ['leaves', 'stays']]);
    expect(notes).toContainEqual(expect.stringContaining('Row 10 repeats the header'));
  });

  test('is left out also in another letter case, or with a separator at the end', async () => {
    const text = file('joined_exports.csv').toString();
    for (const other of [text.replace('outcome', 'Outcome'), text.replaceAll('\n', ',\n')])
      expect(await read(other)).toMatchObject({ rows: 16, classes: 2 });
  });

  test.each([{ dialect: { header: 'absent' } }, { classes: 3 }] as const)(
    'is a record with %j, as in release 0.3.0',
    async (spec) => {
      expect(await read(file('joined_exports.csv'), spec)).toMatchObject({ rows: 18, classes: 3 });
    },
  );

  test.each([
    ['a byte order mark', '\ufeffa,b,label\n1,5,x\n3,4,y\n'],
    ['a title', 'Export\na,b,label\n1,5,x\n3,4,y\n'],
    ['an index', ',a,b,label\n0,1,5,x\n1,3,4,y\n'],
  ])('is left out with %s', async (_, text) => {
    expect(shown(await read(text + text))).toMatchObject({ features: [1, 5, 3, 4, 1, 5, 3, 4], labels: [0, 1, 0, 1] });
  });
});

describe('the sign -', () => {
  test.each([undefined, 'drop', 'fill'] as const)('is a class beside +, with missing: %s', async (missing) => {
    expect(await read(file('signs.csv'), { missing })).toMatchObject({ rows: 12, schema: { classes: ['+', '-'] } });
  });

  test('is a class in an own file that has no +', async () => {
    const own = await ownOf(file('signs.csv'), Buffer.from('dose,hours,reaction\n1,2,-\n3,4,-\n'), TWO);
    expect([...own.labels]).toEqual([1, 1]);
  });

  test('is a category beside +, and missing elsewhere', async () => {
    expect((await read('rh,age,label\n+,30,a\n-,40,b\n')).schema?.columns[0]?.categories).toEqual(['+', '-']);
    expect(await refusal(read('city,age,label\nRome,30,a\n-,40,b\n'))).toContain('data.missing');
  });
});

test('an ARFF file is named also after a long description', async () => {
  const text = `${'% a made-up set of plants\n'.repeat(500)}@relation plants\n@data\n1,2,x\n`;
  expect(await refusal(read(text))).toContain('is an ARFF file');
});
