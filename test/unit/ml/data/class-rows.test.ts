import { expect, it } from 'vitest';
import { DEFAULT_DATA_LIMITS, inspectData, type TableSpec } from '../../../../src/ml/data/index.ts';
import { LabelCounts } from '../../../../src/ml/data/inspect/class-rows.ts';
import { npy, zip } from './data-files.ts';
import { jpeg } from './images/jpeg-files.ts';
import { scratch } from './read-data.ts';

/** The first row has the class that is numbered last. */
const LABELS = ['ok', 'fraud', 'ok', 'ok', 'ok', 'fraud', 'ok', 'ok', 'ok', 'ok', 'ok', 'ok'];
const table = (input: string): Buffer =>
  Buffer.from(['input,verdict', ...LABELS.map((label, row) => `${input}${row % 3},${label}`)].join('\n'));
const numbers = LABELS.map((label) => Number(label === 'ok'));
const arrays = zip({ 'x.npy': npy([12, 1], numbers), 'y.npy': npy([12], numbers) });
const images = zip(Object.fromEntries(LABELS.map((label, row) => [`${label}/${row}.jpg`, jpeg('baseline')])));

it.each<[string, string, Buffer, Partial<TableSpec>]>([
  ['table', 'a.csv', table(''), { label: 'verdict' }],
  ['texts', 'a.csv', table('paid with card '), { label: 'verdict', text: ['input'] }],
  ['arrays', 'a.npz', arrays, {}],
  ['images', 'a.zip', images, {}],
])('an inspection counts the rows of each class: %s', async (kind, name, file, fields) => {
  const spec: TableSpec = { ...fields, format: 'auto' };
  const found = await inspectData(file, name, { spec }, { limits: DEFAULT_DATA_LIMITS, scratch });
  expect(found).toMatchObject({ kind, classRows: [2, 10] });
});

/** 2000 rows, of which a sample holds only some. Every hundredth has the rare class, in each of its spellings in turn. */
function largeTable(rare: readonly string[], usual: string): Buffer {
  const rows = Array.from({ length: 2000 }, (_, row) => {
    const label = row % 100 === 0 ? rare[(row / 100) % rare.length] : usual;
    return `${row % 7},5;${'x'.repeat(5000)};${label}`;
  });
  return Buffer.from(['amount;remark;verdict', ...rows, '1,5;without a label;'].join('\n'));
}

it.each<[string, string[], string]>([
  ['names in two Unicode forms', ['gef\u00e4lscht', 'gefa\u0308lscht'], 'ok'],
  ['names that differ in letter case', ['OK'], 'ok'],
  ['class numbers', ['0', '0,0'], '1'],
  ['other numbers', ['-1'], '+1'],
])('the rows of a large table are all counted: %s', async (_, rare, usual) => {
  const spec: TableSpec = { format: 'auto', label: 'verdict', ignore: ['remark'], missing: 'drop' };
  const found = await inspectData(largeTable(rare, usual), 'a.csv', { spec }, { limits: DEFAULT_DATA_LIMITS, scratch });
  expect(found.notes).toContainEqual(expect.stringMatching(/^A sample of \d+ rows/));
  expect(found.classRows).toEqual([20, 1980]);
});

it.each([
  ['too many', Array.from({ length: 10_000 }, (_, label) => String(label))],
  ['too long', ['x'.repeat(1001)]],
])('labels that are %s to be counted give no numbers', (_, further) => {
  const counts = new LabelCounts();
  for (const label of LABELS) counts.add(label);
  expect(counts.ofClasses(['fraud', 'ok'], 'point')).toEqual([2, 10]);
  for (const label of further) counts.add(label);
  expect(counts.ofClasses(['fraud', 'ok'], 'point')).toEqual([]);
});
