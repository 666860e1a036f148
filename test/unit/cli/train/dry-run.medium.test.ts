import { readdir, readFile, truncate } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { modelNameOf } from '../../../../src/cli/train/new-model.ts';
import { png } from '../../ml/data/data-files.ts';
import { AGE, CHURN, type Columns, csv, homeWith, train } from './files.ts';

const dryRun = async (content: string, ...words: string[]) =>
  train(await homeWith({ 'rows.csv': content }), 'rows.csv', '--dry-run', ...words);
const price = (row: number) => 10.5 + ((row * 13) % 59);
const sentence = (row: number) => `my parcel number ${row} has not arrived yet`;
const colour = (row: number) => ['red', 'blue'][row % 2];

describe('murmur train --dry-run', () => {
  it('prints the Model that the guide shows', async () => {
    const { out, err } = await train(await homeWith({}), resolve('samples/customers.csv'), '--dry-run');
    expect(err).toContain('classification of churn (no, yes) from 5 columns');
    expect(await readFile('docs/guides/train.md', 'utf8')).toContain(`yaml\n${out}\`\`\``);
  });

  it.each<[string, Columns, string[], object]>([
    ['a label by its name', { Survived: (row) => row % 3, ...AGE, colour }, [], { data: { label: 'Survived' } }],
    ['classes in the last column', { ...AGE, colour }, [], { data: { label: 'colour', missing: 'fill' } }],
    ['a quantity', { price, ...CHURN }, ['--label', 'PRICE'], { task: 'regression', data: { label: 'price' } }],
    ['identifiers', { n: (row) => row, who: (row) => `user${row}`, ...CHURN }, [], { data: { ignore: ['n', 'who'] } }],
    [
      'rows without a label',
      { ...AGE, label: (row) => (row === 9 ? '' : row % 2) },
      ['--column-encoding', 'basic'],
      { data: { missing: 'drop' } },
    ],
    ['codes', { doors: (row) => ['2', '4', '3', '5+'][row % 4], ...CHURN }, [], { data: { categories: ['doors'] } }],
    ['texts', { id: (row) => row, colour, body: sentence }, [], { data: { text: ['body'], label: 'colour' } }],
    ['short texts', { title: (row) => `shoe ${row}x`, colour }, [], { data: { text: ['title'] } }],
    ['a base', { body: sentence, colour }, ['--base', 'a/b'], { architecture: { pretrained: { hub: 'a/b' } } }],
    ['workers', { ...AGE, colour }, ['--workers'], { learning: { workers: { admit: 'Invited' } } }],
    ['conversations', { instruction: sentence, output: sentence }, [], { task: 'generation' }],
    ['a leak that is meant', { left: (row) => row % 3, ...CHURN }, ['--keep', 'left'], { data: { label: 'churn' } }],
  ])('recognises %s', async (_, columns, words, spec) => {
    const { out, err } = await dryRun(csv(columns), ...words);
    expect(parse(out), err).toMatchObject({ spec });
  });

  it.each([
    [8, { preset: 'cnn' }],
    [64, { pretrained: { hub: 'facebook/dinov2-small' } }],
  ])('chooses the model for images of %i pixels', async (side, architecture) => {
    const image = png(side, side, Array(side * side).fill(7));
    const files = Array.from({ length: 20 }, (_, i) => [`pets/${colour(i)}/${i}.png`, image]);
    const { out, err } = await train(await homeWith(Object.fromEntries(files)), 'pets/', '--dry-run');
    expect(err).toContain('classification (blue, red) from images');
    expect(parse(out)).toMatchObject({ metadata: { name: 'pets' }, spec: { architecture } });
  });

  it.each<[string, Columns, string[], string]>([
    ['two labels', { target: colour, ...CHURN }, [], 'Set --label to one of: target, churn.'],
    ['no label', { colour, price, ...AGE }, [], 'Set --label to one of: colour, price, age.'],
    ['an unknown label', CHURN, ['--label', 'chrun'], 'its columns are age, churn. Set --label'],
    ['a label that names the rows', { ...AGE, who: (row) => `u${row}` }, ['--label', 'who'], 'these are no classes'],
    [
      'to drop many rows',
      { ...AGE, gaps: (row) => row % 2 || '', label: (row) => (row ? row % 3 : '') },
      ['--column-encoding', 'basic'],
      'the 49 %',
    ],
    ['one class', { ...AGE, label: () => 'yes' }, [], 'only the class yes'],
    ['a copy of the label', { left: (row) => row % 3, ...CHURN }, [], 'Use --ignore left.'],
    [
      'a column that only one class has',
      { refund: (row) => (row % 3 ? '' : price(row)), ...CHURN },
      [],
      '--ignore refund',
    ],
    ['a function of the quantity', { tax: (row) => Math.log(price(row)), ...AGE, target: price }, [], '--ignore tax'],
    ['a base for numbers', CHURN, ['--base', 'a/b'], 'no column of texts'],
    ['an invalid name', CHURN, ['--name', 'My_Model'], '--name my-model'],
    ['too many test rows', CHURN, ['--test-rows', '50'], 'more than half of the 60 rows'],
  ])('refuses %s', async (_, columns, words, message) => {
    expect(await dryRun(csv(columns), ...words)).toMatchObject({ out: '', err: expect.stringContaining(message) });
  });

  it('finds rare classes in a table of which it keeps only a sample', async () => {
    const label = (row: number) => (row > 4996 ? `r${row}` : colour(row));
    const { err } = await dryRun(csv({ ...AGE, padding: () => 'x'.repeat(4000), label }, 5000), '--ignore', 'padding');
    expect(err).toMatch(/5.000 rows.*\(blue, r4997, r4998, r4999, red\).*A sample of 1\d{3} rows/s);
  });
});

it('refuses a file above the limit before it reads or creates anything', async () => {
  const io = await homeWith({ 'huge.csv': '' });
  await truncate(join(io.folder, 'huge.csv'), 2 ** 32 + 1);
  expect(await train(io, 'huge.csv')).toMatchObject({ code: 2, err: expect.stringContaining('larger than 4 GiB') });
  expect(await readdir(io.folder)).toEqual(['huge.csv']);
});

it.each([
  ['Umsätze 2024.csv.gz', 'umsatze-2024'],
  ['2024.05.xlsx', 'model-2024-05'],
  ['数据.csv', 'model'],
])('names the Model of %s %s', (file, name) => expect(modelNameOf(file)).toBe(name));
