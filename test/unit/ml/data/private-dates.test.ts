/** With `learning.privacy`, no row of an own file may change the features of the others. */
import { expect, it } from 'vitest';
import { privacy } from '../../../../src/api/model/privacy.ts';
import { type Given, ownOf, refusal } from './read-data.ts';

const fileOf = (...days: string[]): Buffer =>
  Buffer.from(['day,label', ...days.map((day, row) => `${day},${row % 2}`)].join('\n'));

const MONTH_FIRST = fileOf('01/31/2024', '02/15/2024');
const AMBIGUOUS = ['03/04/2024', '05/06/2024'];
const DAY_FIRST = fileOf(...AMBIGUOUS, '31/01/2024');
const learning = { privacy: privacy.parse({ epsilon: '3' }) };
const data = { columnEncoding: 'extended' } as const;

/** The features of the first row. */
const firstOf = async (own: Buffer, given: Given) => (await ownOf(MONTH_FIRST, own, given)).read(Int32Array.of(0));

it('refuses a private file whose dates have another order than the public ones', async () => {
  expect(await refusal(ownOf(MONTH_FIRST, DAY_FIRST, { data, learning }))).toMatch(
    /Column day has dates that are dayFirst.* Set data\.dialect\.dates/,
  );
});

it('reads that file once the order is stated', async () => {
  const stated = { data: { ...data, dialect: { dates: 'dayFirst' } }, learning } as const;
  const own = await ownOf(fileOf('2024-01-31', '2024-02-15'), DAY_FIRST, stated);
  expect(own.rows).toBe(3);
});

it('reads a private row alike with and without a row that shows the public order', async () => {
  expect(await firstOf(fileOf(...AMBIGUOUS, '01/31/2024'), { data, learning })).toEqual(
    await firstOf(fileOf(...AMBIGUOUS), { data, learning }),
  );
});

it.each([
  ['without privacy', { data }],
  ['with the basic encoding', { learning }],
])('takes the order from the own file %s', async (_, given) => {
  expect(await firstOf(DAY_FIRST, given)).toEqual(await firstOf(fileOf('2024-04-03', '2024-06-05'), given));
});
