import { expect, it } from 'vitest';
import { TrainingSpec } from '../../../../src/api/index.ts';
import { type InspectFlags, inspectFile } from '../../../../src/cli/train/inspect.ts';
import { seeded } from '../../../../src/lib/base/index.ts';
import { fileOf, type Row, tickets } from '../../ml/learning/columns/tables.ts';
import { homeWith } from './files.ts';

const ROWS = tickets(200);
const random = seeded(9);
const noise = (): number => Math.round(random() * 1000);
const withColumns = (others: (row: Row, at: number) => Row): Row[] =>
  ROWS.map((row, at) => ({ comment: row.comment!, ...others(row, at), label: row.label! }));

async function inspect(rows: readonly Row[], flags: Partial<InspectFlags> = {}, options = {}) {
  return inspectFile({ file: 'a.csv', ...flags }, await homeWith({ 'a.csv': fileOf(rows) }), options);
}

it.each<[string, (row: Row, at: number) => Row, boolean]>([
  ['a number that matters', ({ amount }) => ({ amount: amount! }), true],
  ['a category that matters', ({ amount }) => ({ size: Number(amount) > 500 ? 'large' : 'small' }), true],
  ['a date that matters', ({ amount }) => ({ day: new Date(Number(amount) * 864e5).toISOString().slice(0, 10) }), true],
  ['many columns', () => ({ a: noise(), b: noise(), c: noise(), d: noise() }), true],
  ['noise', () => ({ amount: noise(), shop: `s${noise() % 40}`, year: 2024 }), false],
  ['an identifier and a copy of the label', ({ label }, id) => ({ id, copy: `is ${label}` }), false],
])('decides between words and a pretrained model for a text beside %s', async (_, others, isUsed) => {
  const { data } = await inspect(withColumns(others));
  expect([data.words, data.text]).toEqual(isUsed ? [['comment'], undefined] : [undefined, ['comment']]);
});

it('finds a number that matters for a quantity', async () => {
  const rows = ROWS.map((row) => ({ ...row, label: Number(row.amount) + noise() + 0.5 }));
  expect(await inspect(rows)).toMatchObject({ task: 'regression', data: { words: ['comment'] } });
});

it('says how to learn from the text alone, and that works', async () => {
  expect((await inspect(ROWS)).notes).toContain(
    'To learn from the text alone, with a pretrained model, set --text to comment.',
  );
  expect((await inspect(ROWS, { text: ['comment'] })).kind).toBe('texts');
});

it.each<[string, Partial<InspectFlags>, object]>([
  ['the basic encoding', { columnEncoding: 'basic' }, {}],
  ['an invitation', {}, { isForInvitation: true }],
])('uses no words for %s', async (_, flags, options) => {
  expect((await inspect(ROWS, flags, options)).kind).toBe('texts');
});

it.each([
  [{ architecture: { pretrained: { hub: 'a/b' } }, data: { text: ['comment'] } }, ['comment']],
  [{ data: { columnEncoding: 'extended', ignore: ['comment'] } }, ['amount']],
  [{ data: { columnEncoding: 'extended', words: ['comment'] } }, ['comment', 'amount']],
])('keeps the columns of a Model that exists: %#', async (spec, columns) => {
  const earlier = TrainingSpec.parse({ ...spec, data: { source: { configMap: { name: 'a' } }, ...spec.data } });
  const found = await inspect(ROWS, {}, { earlier });
  expect([found.columns, found.data.words]).toEqual([columns, undefined]);
});

it.each([
  ['comment', { data: { columnEncoding: 'extended', words: ['comment'] } }],
  ['comment', { architecture: { pretrained: { hub: 'a/b' } }, data: { text: ['comment'] } }],
  ['label', { data: { label: 'label', ignore: ['comment'] } }],
  ['amount', { data: { ignore: ['comment'], split: { time: 'amount' } } }],
])('asks for the column %s under its name if a Model that exists needs it, and that works: %#', async (name, spec) => {
  const earlier = TrainingSpec.parse({ ...spec, data: { source: { configMap: { name: 'a' } }, ...spec.data } });
  const renamed = ROWS.map(({ [name]: cell, ...others }) => ({ other: cell!, ...others }));
  await expect(inspect(renamed, {}, { earlier })).rejects.toThrow(/has no column .* Give it this name in the file/);
  expect((await inspect(ROWS, {}, { earlier })).rows).toBe(ROWS.length);
});

const wide = (others: (row: Row, at: number) => Row): Row[] =>
  withColumns((row, at) => ({ a: noise(), b: noise(), c: noise(), d: noise(), ...others(row, at) }));

it('uses the words of names and addresses only if asked to, and says who sees words', async () => {
  const rows = wide((_, at) => ({
    customer: `Anna Maria Mill${at}`,
    address: `flat ${at} of the old mill in north street`,
    title: `a red box${at}`,
  }));
  const { data, notes } = await inspect(rows);
  expect(data).toMatchObject({ words: ['comment', 'title'], ignore: ['customer', 'address'] });
  expect(notes.join()).toContain('Whoever may pull a version sees the words that 10 or more rows or groups have');
  expect(notes).toContain('To use the words of customer, address, set --words to comment,title,customer,address.');
  const words = ['comment', 'title', 'customer', 'address'];
  expect((await inspect(rows, { words })).data.words).toEqual(words);
});

it('adds no text to those of --words, so that the same command fits the Model later', async () => {
  const rows = wide(({ comment }) => ({ answer: comment! }));
  expect((await inspect(rows, { words: ['comment'] })).data).toMatchObject({ words: ['comment'], ignore: ['answer'] });
});

it('stops at a text that only one class has, and uses its words with --keep', async () => {
  const rows = wide(() => ({})).map((row, at) => ({ ...row, comment: at % 2 ? row.comment! : '', label: at % 2 }));
  await expect(inspect(rows)).rejects.toThrow('can be read off comment');
  const { data, notes } = await inspect(rows, { keep: ['comment'] });
  expect(data.words).toEqual(['comment']);
  expect(notes.join()).toContain('Column comment gives away the label');
});

it.each(['drop', 'refuse'] as const)('loses no rows to a text with gaps with --missing %s', async (missing) => {
  const rows = wide(({ comment }, at) => ({ comment: at % 4 === 0 ? comment! : '' }));
  expect(await inspect(rows, { missing })).toMatchObject({ rows: 200, data: { ignore: ['comment'] } });
});

it('refuses --words with the basic encoding', async () => {
  await expect(inspect(ROWS, { words: ['comment'], columnEncoding: 'basic' })).rejects.toThrow('basic has no words');
});

it('refuses --words beside --text', async () => {
  await expect(inspect(ROWS, { words: ['comment'], text: ['comment'] })).rejects.toThrow('--words is for');
});
