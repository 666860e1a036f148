import { expect, it } from 'vitest';
import type { TableSpec } from '../../../../../src/ml/data/table-spec.ts';
import { readTable } from '../../../../../src/ml/data/tables.ts';

const read = (text: string | Uint8Array, terms: Partial<TableSpec> = {}) =>
  readTable(Buffer.from(text), 'pets.csv', { format: 'auto', ...terms });
const kinds = async (text: string) => (await read(text)).schema?.columns.map(({ name, kind }) => `${name} ${kind}`);

it('labels with accents are one class, whichever way the accents are encoded', async () => {
  const { schema, labels } = await read('age,label\n1,rene\u0301\n2,ren\u00e9\n3,max\n4,rene\u0301\n');
  expect(schema?.classes).toEqual(['max', 'ren\u00e9']);
  expect([...labels]).toEqual([1, 1, 0, 1]);
});

it.each([
  ['full-width digits', '\uff11', '1'],
  ['Arabic digits', '\u0661', '1'],
  ['a typographic minus', '\u22121', '-1'],
  ['an invisible character', 'cat\u200b', 'cat'],
  ['a non-breaking space', 'red\u00a0cat', 'red cat'],
])('a label with %s is the same class as without', async (_, odd, plain) => {
  const { schema, classes, labels } = await read(`age,label\n1,${odd}\n2,0\n3,${plain}\n`);
  expect([classes, labels[0]]).toEqual([2, labels[2]]);
  expect(schema?.classes ?? ['0', '1']).toContain(plain);
});

it('numbers can have Arabic digits', async () => {
  const table = await read('age,label\n\u0661\u0662,0\n\u0663\u066b\u0665,1\n');
  expect([...table.read(Int32Array.of(0, 1))]).toEqual([12, 3.5]);
});

it('labels can have a decimal comma', async () => {
  const { labels, schema } = await read('a;b;label\n1,5;2,5;1,0\n3,5;4,5;0,0\n');
  expect([[...labels], schema?.classes]).toEqual([[1, 0], undefined]);
});

it.each(['1\u00a0234,50', '1 234,50', '1’234.50'])('%s has a thousands separator', async (cell) => {
  expect((await read(`price;label\n${cell};0\n${cell};1\n`)).read(Int32Array.of(0))).toEqual(Float32Array.of(1234.5));
});

it('text in another encoding than windows-1252 is refused if it cannot be decoded', async () => {
  const japanese = Buffer.from('89ea8fe79575', 'hex');
  const table = Buffer.concat([Buffer.from('age,kind\n1,cat\n2,'), japanese, Buffer.from('\n')]);
  await expect(read(table)).rejects.toThrow('set data.dialect.encoding');
});

it('a missing quote is reported, although a later one seems to close the cell', async () => {
  const text = 'age,colour,label\n1,"red",0\n2,"blue,1\n3,red,0\n4,blue",1\n5,"red",0\n';
  await expect(read(text)).rejects.toThrow('Row 3 of pets.csv has a quote that is not closed');
  expect((await read('age,remarks,label\n1,"red,\nor blue, or\ngreen",0\n2,"blue",1\n')).rows).toBe(2);
});

it('a header that is repeated below is left out', async () => {
  const table = 'age,weight,label\n1,2.5,0\n3,4.5,1\n';
  expect((await read(table + table)).rows).toBe(4);
  // Equal records of a table of texts are no header.
  expect((await read('red,cat\nblue,dog\nred,cat\n')).rows).toBe(3);
});

it('true and false can be mixed with 1 and 0', async () => {
  const table = await read('member,label\ntrue,0\n0,1\n1,0\nfalse,1\n');
  expect(table.schema?.columns).toEqual([{ name: 'member', kind: 'boolean' }]);
  expect([...table.read(Int32Array.of(0, 1, 2, 3))]).toEqual([1, 0, 1, 0]);
});

it('columns with the same name get numbers, so that each can be named', async () => {
  const { schema, notes } = await read('a,a,a.1,a,label\n1,2,3,4,0\n5,6,7,8,1\n');
  expect(schema?.columns.map(({ name }) => name)).toEqual(['a', 'a.2', 'a.1', 'a.3']);
  expect(notes).toContain('Some columns have the same name as another one. They are called a.2, a.3.');
  // As in release 0.1.0, the last column is the label.
  expect((await read('label,a,label\n0,5,1\n1,6,0\n')).labels[0]).toBe(1);
});

it('a row that groups columns is left out above their names', async () => {
  const table = 'length,width,label,price\n1,2,cat,5\n3,4,dog,6\n';
  const { schema, notes } = await read(`Size,,,Money\n${table}`);
  expect(schema).toEqual((await read(table)).schema);
  expect(notes).toContain('Row 1 above the table is left out.');
});

it.each([
  ['an index without a name, in a table of texts', ',kind,colour,label\nrow1,cat,grey,yes\nrow2,dog,black,no\n', 2],
  ['a column without a name, above units', 'length,,label\ncm,kg,kg\n1,2,cat\n3,4,dog\n', 2],
])('a header is not such a row if it has %s', async (_, text, rows) => {
  const table = await read(text);
  expect(table.rows).toBe(rows);
  expect(table.schema?.label).toBe('label');
});

it.each(['31 Jan 2024', '31-January-2024', 'Jan 31, 2024', 'January 31 2024'])('%s is a date', async (date) => {
  const text = `born;label\n${date};cat\n1 Feb 2024;dog\n`;
  expect(await kinds(text)).toEqual(['born date']);
  const { schema, ...table } = await read(text);
  const [origin = 0] = schema?.columns.map((column) => column.origin ?? 0) ?? [];
  expect(table.read(Int32Array.of(0, 1))).toEqual(
    Float32Array.of(Date.UTC(2024, 0, 31) / 1000 - origin, Date.UTC(2024, 1, 1) / 1000 - origin),
  );
});

it('times can have AM and PM', async () => {
  const { schema, ...table } = await read(
    'at,label\n1/31/2024 12:05 AM,0\n1/31/2024 1:05 PM,1\n1/31/2024 12:05:30 p.m.,0\n',
  );
  const { kind, origin = 0 } = schema?.columns[0] ?? {};
  const times = [...table.read(Int32Array.of(0, 1, 2))].map((value) => new Date((value + origin) * 1000).toISOString());
  expect([kind, ...times]).toEqual([
    'date',
    ...['00:05:00', '13:05:00', '12:05:30'].map((at) => `2024-01-31T${at}.000Z`),
  ]);
  expect(await kinds('at,label\n1/31/2024 13:05 PM,cat\n1/31/2024 1:05 PM,dog\n')).toEqual(['at category']);
});

it.each(['31 Foo 2024', '31 Febr 2024', '30 Feb 2024'])('%s is not a date', async (date) => {
  expect(await kinds(`born;label\n${date};cat\n1 Feb 2024;dog\n`)).toEqual(['born category']);
});

it('numbers with a unit in letters are categories, with a warning', async () => {
  const notes = async (cells: readonly string[]) =>
    (
      await read(`price;label\n${cells.map((cell, i) => `${cell};${i % 2 === 0 ? 'cat' : 'dog'}`).join('\n')}\n`)
    ).notes?.join();
  expect(await notes(['12 kg', '9 kg', '7.5 kg'])).toContain('Column price has numbers with a unit, such as "12 kg"');
  expect(await notes(['1st', '2nd', '3rd'])).not.toContain('unit');
});

it('a last column in which all texts are the same is not the label', async () => {
  const text = 'width,species,remarks\n1,cat,checked\n2,dog,checked\n';
  await expect(read(text)).rejects.toThrow(/All rows of pets.csv have the label "checked".*set data.label/);
  expect((await read(text, { label: 'species' })).schema?.classes).toEqual(['cat', 'dog']);
});

it('UTF-8 with a damaged character is not taken for another encoding', async () => {
  const damaged = (text: string) => Buffer.concat([Buffer.from(text), Buffer.of(0xeb), Buffer.from(',dog\n')]);
  const { schema } = await read(damaged('id,name,label\n1,Zo\u00eb,cat\n2,Ren\u00e9,cat\n3,J\u00f6rg,cat\n4,x'), {
    ignore: ['name'],
    label: 'label',
  });
  expect(schema?.classes).toEqual(['cat', 'dog']);
  await expect(read(damaged('name,label\nZo\u00eb,cat\nRen\u00e9,cat\nJ\u00f6rg,cat\nx'))).rejects.toThrow(
    /not valid UTF-8/,
  );
});

it('a header of numbers is recognised above fractions, with a warning', async () => {
  const { rows, notes } = await read('0,1,2\n5.1,3.5,0\n4.9,3.25,1\n');
  expect(rows).toBe(2);
  expect(notes?.join()).toContain('Row 1 (0, 1, 2) is read as a header. If it is a record, set data.dialect.header');
});

it.each(['about 5.1', 'inf'])(
  'a first record with "%s" for a number is refused, and not taken for a header',
  async (cell) => {
    await expect(read(`${cell},3.5,cat\n4.9,3.25,dog\n7,3.2,dog\n`)).rejects.toThrow(
      `Row 1 of pets.csv has "${cell}" in column 1`,
    );
    // Names of columns can be numbers, such as wavelengths.
    expect((await read('octane,900.5,label\n88.5,0.25,cat\n85.25,0.5,dog\n')).rows).toBe(2);
  },
);

it.each(['about 39', 'inf', 'unknown', '#DIV/0!'])(
  'a first record with "%s" beside whole numbers and a known category is refused, and not taken for a header',
  async (cell) => {
    await expect(read(`${cell},Private,13,low\n50,Private,9,low\n38,State,7,high\n`)).rejects.toThrow(
      /Row 1 of pets.csv has .* in column 1/,
    );
  },
);

it.each(['#DIV/0!', '#REF!', '#NAME?'])('%s is a missing value, in features and labels', async (error) => {
  await expect(read(`a,label\n1,0\n${error},1\n`)).rejects.toThrow('data.missing');
  await expect(read(`a,label\n1,0\n2,${error}\n3,1\n`)).rejects.toThrow('data.missing');
});

it('a title above a table without a header is left out', async () => {
  const { rows, schema } = await read('Measured in spring,,\n5.1,3.5,cat\n4.9,3.25,dog\n');
  expect([rows, schema?.columns]).toEqual([2, [{ kind: 'number' }, { kind: 'number' }]]);
});

it('an index column can be written with fractions', async () => {
  expect((await read(',a,label\n0.0,5.1,cat\n1.0,4.9,dog\n')).schema?.columns).toEqual([{ name: 'a', kind: 'number' }]);
});
