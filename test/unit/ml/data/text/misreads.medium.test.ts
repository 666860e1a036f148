/** Tables that are easy to misread in silence. */
import { gzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { featuresOf as instanceFeatures } from '../../../../../src/ml/data/instances.ts';
import { tableSchema } from '../../../../../src/ml/data/schema-shape.ts';
import type { TableSpec } from '../../../../../src/ml/data/table-spec.ts';
import { readTable } from '../../../../../src/ml/data/tables.ts';
import { featuresOf } from '../../learning/fleet.ts';

const read = (file: string | Buffer, spec: Partial<TableSpec> = {}) =>
  readTable(Buffer.from(file), 't.csv', { format: 'auto', ...spec });
const times = <T>(count: number, each: (i: number) => T): T[] => Array.from({ length: count }, (_, i) => each(i));
/** A table of one column, and labels that alternate. */
const column = (cells: readonly (string | number)[], name = 'c') =>
  `${name},label\n${cells.map((cell, i) => `${cell},${i % 2}`).join('\n')}\n`;
const notesOf = async (file: string, spec: Partial<TableSpec> = {}) => (await read(file, spec)).notes ?? [];
const days = times(11, (i) => `2024-01-${10 + i}`);

describe('NA', () => {
  const regions = 'region,spend,label\nNA,1,0\nEU,NA,1\nNA,3,0\n,2,1\n';

  it('among categories is missing, and the note or refusal says how to keep it', async () => {
    const advice = 'If "NA" is a value, set data.missingValues to a list without it, such as [].';
    expect(await notesOf(regions, { missing: 'fill' })).toContain(
      `"NA" in column region is read as missing. ${advice}`,
    );
    expect((await notesOf('a,label\n1,EU\n2,NA\n3,SA\n', { missing: 'drop' })).join()).toContain(advice);
    await expect(read(regions)).rejects.toThrow(advice);
  });

  it('is a category if data.missingValues lacks it, but stays missing among numbers', async () => {
    const table = await read(regions, { missing: 'fill', missingValues: [] });
    expect(table.schema?.columns[0]?.categories).toEqual(['EU', 'NA']);
    expect([...featuresOf(table)]).toEqual([0, 1, 1, 1, 0, 2, 0, 1, 3, 0, 1, 2]);
    const shape = { model: 'm', columns: 3, vocabulary: undefined, schema: table.schema };
    expect([...instanceFeatures([['NA', 7]], shape)]).toEqual([0, 1, 7]);
  });

  it('is a class if data.missingValues lacks it', async () => {
    expect((await read('a,label\n1,EU\n2,NA\n', { missingValues: [] })).schema?.classes).toEqual(['EU', 'NA']);
  });
});

describe('missing cells', () => {
  it.each(['None', 'nil', '\\N', '.', 'NaT', '—'])('can be written %s among numbers', async (cell) => {
    expect([...featuresOf(await read(column([cell, 1, 3, cell]), { missing: 'fill' }))]).toEqual([2, 1, 3, 2]);
    expect((await read(column([1, 3, cell]), { missing: 'drop' })).rows).toBe(2);
    await expect(read(column([1, 3, cell]))).rejects.toThrow('set data.missing to drop or fill');
  });

  it('can be written None among dates and amounts, and in the first row of a table without a header', async () => {
    const kind = async (cells: string[]) =>
      (await read(column([...cells, 'None']), { missing: 'drop' })).schema?.columns[0]?.kind;
    expect([await kind(days), await kind(times(11, (i) => `$${i}`))]).toEqual(['date', 'number']);
    expect((await read('None,1,0\n2,3,1\n4,5,0\n', { missing: 'fill' })).rows).toBe(3);
  });

  it.each([[['None', 'Stone']], [['None', 'no', 'yes']], [['10%', '5%', 'None']]])(
    'are not None among the categories %j',
    async (cells) => {
      expect((await read(column(cells))).schema?.columns[0]?.categories).toEqual(cells);
    },
  );

  it('can be stated, for training and for predictions', async () => {
    const spec: Partial<TableSpec> = { missing: 'fill', missingValues: ['-999', 'unknown'] };
    const table = await read(column([-999, 1, '-999.0', 3, 'unknown']), spec);
    expect([...featuresOf(table)]).toEqual([2, 1, 2, 3, 2]);
    const shape = { model: 'm', columns: 1, vocabulary: undefined, schema: tableSchema.parse(table.schema) };
    expect([...instanceFeatures([[-999]], shape)]).toEqual([2]);
    expect([...featuresOf(await read(column([-999, 5]), { ...spec, schema: table.schema }))]).toEqual([2, 5]);
  });

  it('are counted for each column', async () => {
    const file = 'a,deck,label\n1,B,0\n,,1\n3,,0\n4,,1\n5,C,1\n';
    const most = 'Most cells of column deck are missing. If it is a feature, consider adding it to data.ignore.';
    const counts = '3 of 5 in column deck, 1 of 5 in column a.';
    expect(await notesOf(file, { missing: 'fill' })).toEqual([`Missing cells are filled: ${counts}`, most]);
    expect(await notesOf(file, { missing: 'drop' })).toEqual([
      'Rows with missing cells are left out: 3.',
      `Missing cells: ${counts}`,
      most,
    ]);
  });
});

describe('one odd cell', () => {
  it.each([
    ['dates', [...days, '0000-00-00'], 'a date'],
    ['amounts', [...times(11, (i) => `$${i}`), 'free'], 'a number with $'],
  ])('among %s is refused with its row', async (_, cells, expected) => {
    await expect(read(column(cells))).rejects.toThrow(
      `Row 13 of t.csv has "${cells[11]}" in column 1 (c), which must be ${expected}`,
    );
    expect((await read(column(cells), { categories: ['c'] })).columns).toBe(12);
    expect((await read(column(cells), { missing: 'drop', missingValues: cells.slice(11) })).columns).toBe(1);
  });
});

describe('dates', () => {
  it.each(['10:00:00+00', '12:00:00+02', '04:30:00-05:30', '10:00:00 UTC', '11:00:00 +0100 CET', '11:00 GMT+0100'])(
    'can have the time %s',
    async (time) => {
      const { schema } = await read(column(times(2, () => `2024-01-10 ${time}`)));
      expect(schema?.columns).toEqual([{ name: 'c', kind: 'date', origin: Date.UTC(2024, 0, 10, 10) / 1000 }]);
    },
  );

  it.each(['1/31/24', '31-Jan-24', '2024-01', '"Wed, 31 Jan 2024"'])(
    'such as %s are categories, with a note',
    async (cell) => {
      expect((await notesOf(column([cell, cell]))).join()).toContain(
        'To use them as dates, write them like 2024-01-31',
      );
    },
  );
});

describe('a note says that', () => {
  const identifier = [expect.stringContaining('looks like an identifier')];

  it('a column is an identifier', async () => {
    expect(await notesOf(column(times(40, (i) => `C${1000 + 7 * i}`)))).toEqual(identifier);
    const numbers = times(40, (i) => 1000 + 7 * i);
    expect(await notesOf(column(numbers, 'CustomerId'))).toEqual(identifier);
    expect(await notesOf(column(numbers, 'paid'))).toEqual([]);
    expect(await notesOf(column(times(40, (i) => `C${i % 13}`)))).toEqual([]);
  });

  it('a column gives away the class', async () => {
    const leak = [expect.stringMatching(/^Column c gives away the label in all 40 rows/)];
    expect(await notesOf(column(times(40, (i) => 1 - (i % 2))))).toEqual(leak);
    expect(await notesOf(column(times(40, (i) => (i % 2 === 0 ? 'stays' : `reason ${i % 3}`))))).toEqual(leak);
    expect(await notesOf(column(times(40, (i) => (i === 20 ? 1 : i % 2))))).toEqual([]);
  });

  it('a column gives away the quantity', async () => {
    const rows = times(40, (i) => `${(i * 7) % 11},${i * i * 0.9},${i * i}`);
    expect(await notesOf(`rooms,euros,target\n${rows.join('\n')}\n`, { task: 'regression' })).toEqual([
      expect.stringMatching(/^Column euros gives away the label/),
    ]);
  });

  it('the last row is a total', async () => {
    const file = 'town,area,target\nBern,40,100\nZug,50,200\nTotal,90,300\n';
    expect(await notesOf(file, { task: 'regression' })).toEqual([expect.stringMatching(/^Row 4 starts with "Total"/)]);
  });

  it('the last column is the labels by default', async () => {
    const rows = 'ant,8.2,0\nbee,1.1,1\nant,2.6,1\n';
    expect(await notesOf(`species,length,legs\n${rows}`)).toEqual([
      'The last column, legs, is used as the labels. If they are in column species, set data.label to it.',
    ]);
    expect((await notesOf(rows)).join()).toContain('set data.label to first');
    expect(await notesOf(`species,length,legs\n${rows}`, { label: 'legs' })).toEqual([]);
  });
});

describe('the first accent after 256 KiB', () => {
  const text = `town,label\n${'Bern,0\nBasel,1\n'.repeat(20_000)}Zürich,0\n`;

  it.each(['latin1', 'utf8'] as const)('decides on the encoding %s', async (encoding) => {
    const bytes = Buffer.from(text, encoding);
    for (const file of [bytes, gzipSync(bytes)]) {
      const { schema, notes = [] } = await read(file);
      expect(schema?.columns[0]?.categories).toEqual(['Basel', 'Bern', 'Zürich']);
      expect(notes.join().includes('read as windows-1252')).toBe(encoding === 'latin1');
    }
  });
});
