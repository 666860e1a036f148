import { expect, it } from 'vitest';
import { DEFAULT_DATA_LIMITS, inspectData, type TableSpec } from '../../../../src/ml/data/index.ts';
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
