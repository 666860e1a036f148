import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { TrainingSpec } from '../../../src/api/index.ts';
import { type DataFlags, data } from '../../../src/cli/commands/data.ts';
import { modelFolder } from '../ml/learning/lora/engines.ts';
import { fakeIo } from './fake-io.ts';

const folder = mkdtempSync(join(tmpdir(), 'data-command-'));
afterAll(() => rmSync(folder, { recursive: true }));

async function shown(text: string, flags: Partial<DataFlags> = {}): Promise<string> {
  writeFileSync(join(folder, 'train.csv'), text);
  const io = fakeIo({ folder });
  await data({ file: 'train.csv', ...flags }, io);
  return io.written.out();
}
const json = async (text: string, flags: Partial<DataFlags> = {}) =>
  JSON.parse(await shown(text, { ...flags, output: 'json' }));

const PETS = 'colour,weight,kind\nred,5.1,dog\nblue,4.9,cat\n';

describe('murmur data --schema', () => {
  const rows = Array.from(
    { length: 40 },
    (_, i) => `${i === 0 ? 'teal' : 'red'},${1234.5 + i},${i % 2 ? 'dog' : 'cat'}`,
  );
  const table = ['colour,weight,kind', ...rows].join('\n');

  it.each(['1.1', '1.2'] as const)('prints names that are text in YAML %s', async (version) => {
    const text = await shown(`x,y,country,on\n${'1,2,NO,yes\n3,5,DK,no\n4,1,12:30,no\n'.repeat(10)}`, {
      schema: true,
      label: 'on',
    });
    expect(parse(text, { version }).data).toMatchObject({
      label: 'on',
      schema: {
        columns: [{ name: 'x' }, { name: 'y' }, { categories: ['12:30', 'DK', 'NO'] }],
        classes: ['no', 'yes'],
      },
    });
  });

  it('prints the notes on the file', async () => {
    const io = fakeIo({ folder: join(import.meta.dirname, '../ml/data/exports') });
    await data({ file: 'city_case.csv', schema: true }, io);
    expect(io.written.err()).toMatch(/^! Categories .*ROME/m);
  });

  it('prints a valid spec with rounded values, and without rare categories', async () => {
    writeFileSync(join(folder, 'train.csv'), table);
    const io = fakeIo({ folder });
    await data({ file: 'train.csv', schema: true, missing: 'fill' }, io);
    expect(TrainingSpec.parse(parse(io.written.out())).data).toMatchObject({ partition: 'own', label: 'kind' });
    expect(parse(io.written.out()).data.schema).toEqual({
      columns: [
        { name: 'colour', categories: ['red'] },
        { name: 'weight', offset: '1250', factor: '0.09' },
      ],
      classes: ['cat', 'dog'],
    });
    expect(io.written.err()).toMatch(/^! Categories with fewer than 10 rows .*: 1 of colour\./m);
  });

  it('scales the labels of a regression, and has only classes for texts', async () => {
    const { data: ofWeights } = await json(table, { schema: true, task: 'regression', label: 'weight' });
    expect(ofWeights.schema.target).toEqual({ offset: '1250', factor: '0.09', nonNegative: true });
    const { data: ofTexts } = await json(table, { schema: true, text: ['colour'], label: 'kind' });
    expect(ofTexts.schema).toEqual({ classes: ['cat', 'dog'] });
  });
});

describe('murmur data', () => {
  it('states the number of named classes only if asked, since rare ones would keep their names', async () => {
    const table = `x,kind\n${'1,cat\n2,dog\n3,eel\n'.repeat(10)}`;
    expect([(await json(table, {})).data.classes, (await json(table, { classes: 3 })).data.classes]).toEqual([
      undefined,
      3,
    ]);
  });

  it('shows columns, classes and first rows as JSON', async () => {
    expect(await json(PETS)).toMatchObject({
      rows: 2,
      columns: [
        { name: 'colour', kind: 'category', categories: ['blue', 'red'] },
        { name: 'weight', kind: 'number' },
      ],
      label: { column: 'kind', classes: ['cat', 'dog'] },
      first: [
        [1, 5.1],
        [0, 4.9],
      ],
      labels: [1, 0],
      warnings: [
        expect.stringContaining('The last column, kind, is used'),
        expect.stringContaining('cat is 0, dog is 1'),
      ],
    });
  });

  it('keeps large numbers as they are', async () => {
    const { first } = await json('t,label\n1700000001,0\n1700000002,1\n1700000003,1\n');
    expect(first).toEqual([[1_700_000_001], [1_700_000_002], [1_700_000_003]]);
  });

  it('reads a second table by the columns and classes of the first', async () => {
    writeFileSync(join(folder, 'own.csv'), 'kind;WEIGHT;colour\nDog;4,5;red\n');
    const { own } = await json(PETS, { own: 'own.csv' });
    expect(own).toMatchObject({ rows: 1, first: [[1, 4.5]], labels: [1] });
    writeFileSync(join(folder, 'own.csv'), 'kind,colour\ndog,red\n');
    await expect(json(PETS, { own: 'own.csv' })).rejects.toMatchObject({
      kind: 'failed',
      message: expect.stringContaining('no column "weight" in own.csv'),
    });
    writeFileSync(join(folder, 'own.csv'), 'kind,weight,colour\nbird,1,red\n');
    await expect(json(PETS, { own: 'own.csv' })).rejects.toThrow('class "bird"');
  });

  it('names files as a volume can have them', async () => {
    writeFileSync(join(folder, 'all pets.csv'), '1,2\n3,4\n');
    writeFileSync(join(folder, 'their kinds.txt'), 'dog\ncat\n');
    const { data, warnings } = await json('', { file: 'all pets.csv', labels: 'their kinds.txt' });
    expect(data).toMatchObject({ labels: { file: 'their-kinds.txt' } });
    expect(warnings.at(-1)).toContain('rename the file to all-pets.csv');
  });

  it('prints a section that a Model takes', async () => {
    const text = await shown(PETS, { missing: 'drop', dialect: ['decimal=point'] });
    const section = parse(text.slice(text.indexOf('  data:')));
    expect(TrainingSpec.parse(section).data).toMatchObject({
      source: { configMap: { name: 'train', key: 'train.csv' } },
      label: 'kind',
      classes: 2,
      missing: 'drop',
      dialect: { decimal: 'point' },
    });
    expect(text).toContain('red     5.1     1 (dog)');
  });

  it('shows the labels of a regression, and prints its task for the Model', async () => {
    const houses = 'rooms,price\n2,99.9\n4,200.1\n';
    expect(await json(houses, { task: 'regression' })).toMatchObject({
      task: 'regression',
      label: { column: 'price', classes: [], range: { min: 99.9, mean: 150, max: 200.1 } },
      labels: [99.9, 200.1],
    });
    const text = await shown(houses, { task: 'regression', missingValues: [] });
    expect(text).toContain('price: from 99.9 to 200.1, mean 150');
    const spec = TrainingSpec.parse(parse(text.slice(text.indexOf('  task:'))));
    expect([spec.task, spec.data.classes, spec.data.missingValues]).toEqual(['regression', undefined, []]);
    await expect(shown(houses)).rejects.toThrow('set task to regression');
  });

  it('lists each problem of a file on a line', async () => {
    const row = (cell: string) => `${`${cell},`.repeat(12)}0\n`;
    await expect(shown(row('1') + row('2') + row('?'))).rejects.toThrow(/has 12 problems\..*(\n- Row 3 .*){12}$/);
  });

  it('ends with status 1 where the file is refused, and 2 where the flags are wrong', async () => {
    await expect(shown('a,label\n1,0\nx,1\n')).rejects.toMatchObject({
      kind: 'failed',
      message: expect.stringContaining('Row 3 of train.csv'),
    });
    await expect(shown(PETS, { dialect: ['decimal=dot'] })).rejects.toMatchObject({ kind: 'misused' });
    await expect(shown(PETS, { file: 'none.csv' })).rejects.toMatchObject({ kind: 'misused' });
  });
});

describe('murmur data with a fine-tuning file', () => {
  const file = `instruction,output\nGreet.,Grüße 🐦\nRepeat.,${'So. '.repeat(600)}\n`;
  const base = modelFolder('llama');

  it('marks the learned tokens, and counts the rows that are too long', async () => {
    const text = await shown(file, { base });
    expect(text).toMatch(/2 rows, \d+ tokens, generation\nToo long: 1 row /);
    expect(text).toMatch(/Greet\.[^⟦]+⟦Grüße 🐦[^⟧]+⟧/);
  });

  it('names a column that is not read', async () => {
    expect(await shown('system,prompt,completion\na,b,c\n', { base })).toContain('! "system" is not read');
  });

  it('suggests a valid Model', async () => {
    expect(TrainingSpec.parse(await json(file, { base })).task).toBe('generation');
  });
});
