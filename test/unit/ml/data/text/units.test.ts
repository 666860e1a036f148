import { expect, it } from 'vitest';
import { featuresOf } from '../../../../../src/ml/data/instances.ts';
import { featuresOf as allFeatures } from '../../learning/fleet.ts';
import { ownOf, problemOf, tableOf } from '../read-data.ts';

const table = (...cells: readonly string[]): Buffer =>
  Buffer.from(`price;label\n${cells.map((cell, i) => `${cell};${i % 3}\n`).join('')}`);

it.each([
  ['$1,200.50', '-$3', '$ 7', [1200.5, -3, 7]],
  ['1.200,50 €', '3,25€', '-7 €', [1200.5, 3.25, -7]],
  ['12.5%', '3 %', '0%', [12.5, 3, 0]],
])('%s is a number', async (one, two, three, values) => {
  const read = await tableOf(table(one, two, three));
  expect([...allFeatures(read)]).toEqual(values);
  expect(read.notes?.join()).toMatch(/Column price has numbers with [$€%], which are used without it/);
});

it('a unit must be the same in all rows, and in other tables', async () => {
  const dollars = table('$1', '$2', '$3');
  expect(await problemOf(table('$1', '€2', '$3'))).toContain(
    'Row 3 of train.bin has €2 in column 1, but other rows have numbers with $',
  );
  expect([...allFeatures(await ownOf(dollars, table('$4', '5')))]).toEqual([4, 5]);
  await expect(ownOf(dollars, table('€4'))).rejects.toThrow('must be a number with $');
  // Without the sign it could be a fraction.
  await expect(ownOf(table('1%', '2%', '3%'), table('0.04'))).rejects.toThrow('must be a number with %');
});

it('rows to predict have the numbers without the unit', async () => {
  const { schema } = await tableOf(table('1%', '2%', '3%'));
  const shape = { model: 'prices', columns: 1, vocabulary: undefined, schema };
  expect([...featuresOf([{ price: 4 }], shape)]).toEqual([4]);
});

it.each(["'12'", '="012"', '“12”', '1_200'])('%s is a category, with a warning', async (cell) => {
  const { schema, notes } = await tableOf(table(cell, cell.replace('2', '3'), cell.replace('2', '4')));
  expect(schema?.columns[0]?.kind).toBe('category');
  expect(notes?.join()).toContain('has numbers with other characters');
});
