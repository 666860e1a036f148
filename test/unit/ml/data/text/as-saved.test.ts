import { gzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { DataError } from '../../../../../src/ml/data/errors.ts';
import type { TableSpec } from '../../../../../src/ml/data/table-spec.ts';
import { readTable } from '../../../../../src/ml/data/tables.ts';
import { featuresOf } from '../../learning/fleet.ts';

type Terms = Partial<TableSpec>;
const read = (text: string | Uint8Array, terms: Terms = {}) =>
  readTable(typeof text === 'string' ? Buffer.from(text) : text, 'train.csv', { format: 'auto', classes: 3, ...terms });

/** Rows of rounded features, and labels. */
async function shown(text: string | Uint8Array, terms: Terms = {}) {
  const table = await read(text, terms);
  const all = [...featuresOf(table)].map((value) => Number(value.toPrecision(6)));
  const rows = Array.from({ length: table.rows }, (_, row) =>
    all.slice(row * table.columns, (row + 1) * table.columns),
  );
  return { rows, labels: [...table.labels] };
}

async function problemOf(text: string | Uint8Array, terms: Terms = {}): Promise<string> {
  const problem = await read(text, terms).catch((error: unknown) => error);
  if (problem instanceof DataError) return `${problem.reason}: ${problem.message}`;
  throw new Error(`expected a DataError, got ${JSON.stringify(problem)}`);
}

const PLAIN = 'a,b,label\n5.1,3.5,0\n4.9,3.25,1\n1200.5,2.9,2\n';
const RIGHT = {
  rows: [
    [5.1, 3.5],
    [4.9, 3.25],
    [1200.5, 2.9],
  ],
  labels: [0, 1, 2],
};
const wide = (text: string): Buffer => Buffer.from(`\uFEFF${text}`, 'utf16le');

describe('a table gives the same result', () => {
  it.each<[string, string | Uint8Array]>([
    ['with semicolons', PLAIN.replaceAll(',', ';')],
    ['with tabs', PLAIN.replaceAll(',', '\t')],
    ['with bars', PLAIN.replaceAll(',', '|')],
    ['with blanks', PLAIN.replaceAll(',', '  ')],
    ['with blanks before each row', PLAIN.replaceAll(',', '  ').replaceAll(/^/gm, '   ')],
    ['with decimal commas', PLAIN.replaceAll(',', ';').replaceAll('.', ',')],
    ['with decimal commas and blanks', PLAIN.replaceAll(',', ' ').replaceAll('.', ',')],
    ['with decimal commas in quotes', 'a,b,label\n"5,1","3,5",0\n"4,9","3,25",1\n"1200,5","2,9",2\n'],
    ['with thousands', PLAIN.replace('1200.5', '"1,200.5"')],
    ['with thousands and decimal commas', PLAIN.replaceAll(',', ';').replaceAll('.', ',').replace('1200', '1.200')],
    ['with blanks between thousands', PLAIN.replaceAll(',', ';').replaceAll('.', ',').replace('1200', '1\u00a0200')],
    ['with full-width digits', PLAIN.replace('5.1', '５.１')],
    ['with all cells in quotes', PLAIN.replaceAll(/[^,\n]+/g, '"$&"')],
    ['in UTF-16', wide(PLAIN)],
    ['in UTF-16, big-endian', wide(PLAIN).swap16()],
    ['in UTF-16 without a byte order mark', wide(PLAIN).subarray(2)],
    ['in UTF-16 with Cyrillic, Czech and emoji', wide(PLAIN.replace('a,b,', 'длина,šířka čáry 📏,'))],
    ['the same without a byte order mark', wide(PLAIN.replace('a,b,', 'a,длина 📏,')).subarray(2).swap16()],
    ['without a byte order mark, but with a lost letter', wide(PLAIN.replace('a,b,', 'a,b\uFFFD,')).subarray(2)],
    [
      'in UTF-16 with returns, and a letter with the byte of a newline',
      wide(PLAIN.replace('a,', '上,').replaceAll('\n', '\r')),
    ],
    ['as Excel writes Unicode text', wide(PLAIN.replaceAll(',', '\t').replaceAll('\n', '\r\n'))],
    ['with lines that end with a carriage return', PLAIN.replaceAll('\n', '\r')],
    ['gzipped', gzipSync(PLAIN)],
    ['with a title', `Measured in spring\n\n${PLAIN}`],
    ['with a title in its first cell', `Measured in spring,,\n${PLAIN}`],
    ['with several titles', `Measured in spring, 2019\nby two people\n\n${PLAIN}`],
    ['with a comment', `# Exported: 2018-12-03\n${PLAIN}`],
    ['with a header that is a comment', `# ${PLAIN.replaceAll(',', ' ')}`],
    ['with a separator line for Excel', `sep=;\n${PLAIN.replaceAll(',', ';')}`],
    ['with units below the header', PLAIN.replace('label\n', 'label\ncm,cm,-\n')],
    ['with empty rows', PLAIN.replaceAll('\n', '\n,,\n')],
    ['with empty columns at the end', PLAIN.replaceAll('\n', ',,\n')],
    ['with a comma after each row', PLAIN.replaceAll(/\n(?=.)/g, ',\n').replace('label,', 'label')],
    ['without a header', PLAIN.slice(PLAIN.indexOf('\n') + 1)],
    ['with a header of numbers', PLAIN.replace('a,b,label', '0,1,2')],
    ['with the index of pandas', `,a,b,label\n0,5.1,3.5,0\n1,4.9,3.25,1\n2,1200.5,2.9,2\n`],
    ['with an index, and columns without names', `,0,1,2\n0,5.1,3.5,0\n1,4.9,3.25,1\n2,1200.5,2.9,2\n`],
    ['with row names of R', `"a","b","label"\n"1",5.1,3.5,0\n"2",4.9,3.25,1\n"3",1200.5,2.9,2\n`],
    ['with the label first', 'Label,a,b\n0,5.1,3.5\n1,4.9,3.25\n2,1200.5,2.9\n'],
  ])('%s', async (_, text) => {
    expect(await shown(text)).toEqual(RIGHT);
  });

  it('with separators, quotes and line breaks in cells', async () => {
    const text = '"length, cm","a ""wide"" one","two\nlines",label\n1,2,3,0\n4,5,6,1\n';
    const table = await read(text);
    expect(table.schema?.columns.map(({ name }) => name)).toEqual(['length, cm', 'a "wide" one', 'two\nlines']);
    expect((await shown(text)).rows).toEqual([
      [1, 2, 3],
      [4, 5, 6],
    ]);
    expect(await problemOf('a,label\n"1,0\n2,1\n')).toMatch(/^DataMalformed: Row 2 .* quote that is not closed/);
  });
});

describe('labels', () => {
  const rows = '5.1,3.5,Iris-setosa\n7.0,3.2,Iris-versicolor\n6.3,3.3,Iris-virginica\n\n';

  it('can be names, which are numbered in alphabetical order', async () => {
    const table = await read(rows);
    expect([...table.labels]).toEqual([0, 1, 2]);
    expect(table.schema?.classes).toEqual(['Iris-setosa', 'Iris-versicolor', 'Iris-virginica']);
  });

  it.each(['first', '1', 'First'])('can be in column %s of a table without a header', async (label) => {
    const wine = '1,14.23,1065\n2,12.37,520\n3,12.86,630\n';
    expect(await shown(wine, { label })).toEqual({
      rows: [
        [14.23, 1065],
        [12.37, 520],
        [12.86, 630],
      ],
      labels: [0, 1, 2],
    });
    expect(await problemOf(wine)).toMatch(/^LabelOutOfRange: .*label 1065.*set data\.label to its name/);
  });

  it.each(['kind', 'KIND', '2'])('can be in column %s of a table with a header', async (label) => {
    expect(await shown('a,Kind,b\n5,0,7\n6,1,8\n', { label })).toEqual({
      rows: [
        [5, 7],
        [6, 8],
      ],
      labels: [0, 1],
    });
  });

  it.each(['label', 'class', 'Target', 'Y'])('are in the column named %s if only its cells fit', async (name) => {
    expect((await shown(`${name},a,b\n2,5,0\n1,7,1\n0,3,1\n`)).labels).toEqual([2, 1, 0]);
  });

  it.each<[string, string, number]>([
    ['a coordinate named y', 'x,y,kind\n0.5,1.25,0\n1.5,2.5,1\n0.1,0.2,2\n', 3],
    ['a feature named class', 'class,age,survived\n3,22,0\n1,38,1\n2,26,1\n3,35,0\n', 2],
    ['a feature named y, if the last column is named label', 'y,a,label\n0,5,0\n1,6,1\n', 2],
  ])('are in the last column in spite of %s', async (_, text, classes) => {
    expect((await shown(text, { classes })).rows[0]).toHaveLength(2);
    const last = text
      .trim()
      .split('\n')
      .slice(1)
      .map((row) => Number(row.at(-1)));
    expect((await shown(text, { classes })).labels).toEqual(last);
  });

  it('are in the last column if a stored Model says so, with a warning', async () => {
    const table = await read('label,a,b\n2,5,0\n1,7,1\n0,3,1\n', { label: 'last' });
    expect([...table.labels]).toEqual([0, 1, 1]);
    expect(table.notes?.join()).toContain('although there is a column label');
  });

  it('are refused if two columns could have them', async () => {
    expect(await problemOf('target,a,b\n0,5,1\n1,7,0\n', { classes: 2 })).toMatch(/Set data\.label to target or last/);
  });

  it.each<[string, string, number, number[]]>([
    ['from 1 on', '1,2,1\n3,4,2\n5,6,3\n', 3, [0, 1, 2]],
    ['of -1 and 1', '1,2,1\n3,4,-1\n', 2, [1, 0]],
    ['with a point', '1,2,0.0\n3,4,2.0\n', 3, [0, 2]],
    ['of yes and no', '1,2,yes\n3,4,no\n', 2, [1, 0]],
  ])('can be numbers %s', async (_, text, classes, labels) => {
    expect((await shown(text, { classes })).labels).toEqual(labels);
  });

  it('determine the number of classes if it is not given', async () => {
    expect((await read('1,0\n2,4\n3,1\n4,2\n', { classes: undefined })).classes).toBe(5);
    expect((await read(rows, { classes: undefined })).classes).toBe(3);
  });

  it('can be in a separate file with one line for each record', async () => {
    const file = (text: string) => ({ records: Buffer.from('  1.5e+00  2\n -3  4\n'), labels: Buffer.from(text) });
    const labelled = (text: string) => readTable(file(text), 'X.txt', { format: 'auto', labels: { file: 'y.txt' } });
    const table = await labelled('5\n2\n');
    expect([[...featuresOf(table)], [...table.labels], table.schema?.classes]).toEqual([
      [1.5, 2, -3, 4],
      [1, 0],
      ['2', '5'],
    ]);
    expect([...(await labelled('Activity\nWALKING\nSITTING\n')).labels]).toEqual([1, 0]);
    await expect(labelled('5\n')).rejects.toThrow('X.txt has 2 records, but y.txt has 1 labels');
    await expect(labelled('5\n1,2\n')).rejects.toThrow('a file of labels must have one');
  });

  it('are refused if there are more names than classes', async () => {
    expect(await problemOf(rows, { classes: 2 })).toMatch(
      /^LabelOutOfRange: Row 3 .*"Iris-virginica", but data\.classes is 2/,
    );
  });
});

describe('columns', () => {
  const text =
    'colour,size,when,isOld,label\nred,1,2024-01-31,true,0\nblue,2,2024-02-01,false,1\nred,3,2024-03-01T12:00:00Z,true,0\n';

  it('are recognised as categories, numbers, dates, or true and false', async () => {
    const table = await read(text);
    expect(table.schema?.columns.map(({ kind }) => kind)).toEqual(['category', 'number', 'date', 'boolean']);
    expect(table.schema?.columns[0]?.categories).toEqual(['blue', 'red']);
    expect((await shown(text)).rows.map((row) => [row[0], row[1], row[2], row[4]])).toEqual([
      [0, 1, 1, 1],
      [1, 0, 2, 0],
      [0, 1, 3, 1],
    ]);
    const days = (await shown(text)).rows.map((row) => row[3] as number);
    expect((days[1]! - days[0]!) / 86_400).toBeCloseTo(1, 5);
  });

  it('can be left out, and numbers can be categories', async () => {
    const table = await read('id,code,label\n7,10,0\n9,20,1\n8,10,2\n', { ignore: ['ID'], categories: ['code'] });
    expect([...featuresOf(table)]).toEqual([1, 0, 0, 1, 1, 0]);
    expect(await problemOf('a,label\n1,0\n', { ignore: ['b'] })).toContain('its columns are a, label. Set data.ignore');
  });

  it('with a word among numbers are refused, and the message says how to make them categories', async () => {
    expect(await problemOf('a,b,label\n1,2,0\n1,3+,1\n')).toMatch(/^DataMalformed: Row 3 .*"3\+" in column 2/);
    expect(await problemOf('a,b,label\nx,2,0\n1,3,1\n')).toMatch(
      /Row 2 .*"x" in column 1.* add "a" to data\.categories/,
    );
  });

  it('with too many different texts are refused', async () => {
    const names = Array.from({ length: 300 }, (_, i) => `name ${i},${i % 3}`).join('\n');
    expect(await problemOf(`name,label\n${names}\n`)).toMatch(/more than 256 different texts.*data\.ignore/);
  });

  it.each([1_700_000_001, 20_240_131.25])(
    'with large numbers such as %s keep the differences between them',
    async (start) => {
      const table = await read(`a,b,label\n${[0, 1, 2].map((i) => `${start + i},5,${i}`).join('\n')}\n`);
      const [first = 0, , second = 0, , third = 0] = featuresOf(table);
      expect([second - first, third - first]).toEqual([1, 2]);
    },
  );
});

describe('missing cells', () => {
  const text = 'a,b,label\n1,?,0\n3,4,1\n,6,1\n5,8,2\n';

  it('are refused, also in the first row', async () => {
    expect(await problemOf('1,,0\n1,2,1\n3,4,2\n')).toMatch(
      /^DataMalformed: Row 1 .*an empty cell in column 2, .*data\.missing/,
    );
  });

  it('can be dropped or filled', async () => {
    expect(await shown(text, { missing: 'drop' })).toEqual({
      rows: [
        [3, 4],
        [5, 8],
      ],
      labels: [1, 2],
    });
    expect((await read(text, { missing: 'drop' })).notes).toContain('Rows with missing cells are left out: 2.');
    expect((await shown(text, { missing: 'fill' })).rows).toEqual([
      [1, 6],
      [3, 4],
      [3, 6],
      [5, 8],
    ]);
    const colours = 'c,label\nred,0\n?,1\nred,2\nblue,0\n';
    expect((await shown(colours, { missing: 'fill' })).rows).toEqual([
      [0, 1],
      [0, 1],
      [0, 1],
      [1, 0],
    ]);
  });
});

describe('ambiguous tables: the message names the field to set', () => {
  it.each<[string, string, RegExp, Terms, unknown]>([
    [
      '1.234 among whole numbers',
      'a;b;label\n1.234;1;0\n7;2;1\n',
      /decimal to point or comma/,
      { dialect: { decimal: 'comma' } },
      1234,
    ],
    [
      '2/3/2024',
      'a,b,label\n2/3/2024,5,0\n4/5/2024,6,1\n',
      /dates to dayFirst or monthFirst/,
      { dialect: { dates: 'dayFirst' } },
      undefined,
    ],
  ])('%s', async (_, text, says, terms, value) => {
    expect(await problemOf(text)).toMatch(says);
    const table = await read(text, terms);
    if (value !== undefined) expect(featuresOf(table)[0]).toBe(value);
  });

  it('a header of whole numbers is read as a record, unless the spec says that there is a header', async () => {
    const text = '0,1,2\n5,3,0\n4,3,1\n';
    expect((await read(text)).rows).toBe(3);
    expect((await read(text)).notes?.join()).toContain('data.dialect.header');
    expect((await read(text, { dialect: { header: 'present' } })).rows).toBe(2);
  });

  it('a text that is not Unicode is read as windows-1252, unless the spec sets the encoding', async () => {
    const text = Buffer.from('gr\xf6\xdfe,label\n1,0\n', 'latin1');
    expect((await read(text)).schema?.columns[0]?.name).toBe('größe');
    expect((await read(text)).notes?.join()).toContain('data.dialect.encoding');
    expect((await read(text, { dialect: { encoding: 'iso-8859-5' } })).schema?.columns[0]?.name).toBe('grіпe');
  });
});
