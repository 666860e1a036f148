// Records the features that `murmur predict` gives to cells. python/tests/tables/ checks that the Python package gives the same.
import { expect, it } from 'vitest';

import {
  DataError,
  featuresIn,
  featuresOf,
  readRows,
  type SourceColumn,
  safe,
  unlabelledRecords,
} from '../../../src/ml/data/index.ts';

import { wordsOf } from '../../../src/ml/data/words/split-words.ts';

const EMPTY = ['', 'NA', '?', 'None', '#DIV/0!'];
const NUMBERS = [
  '1.5',
  '-2e3',
  '.5',
  '1,234.5',
  "1'000",
  '１２',
  '−3',
  '0x10',
  '1_0',
  '1e39',
  'inf',
  '-999',
  '-999.0',
  ...EMPTY,
];
const AMOUNTS = ['$5', '-$1,200.50', '5 $', '5', '5 %', '€5', ''];
const TRUTHS = ['Yes', 'FALSE', '1', '0', '2', ...EMPTY];
const NAMES = ['car', 'CAR', 'Ko\u0308ln', 'car\u200b', '7', '7.0', '7,0', '007', 'boat', 'ab', 'Ab', ...EMPTY];
const DATES = [
  ...['2024-02-29', '2023-02-29', '2024/1/7 0:05', '2024-03-31T23:30:00-05:00', '2024-01-01 00:30:15.25+0530'],
  ...['2024-01-31 24:00', '2024-06-01 12:00 UTC', '1969-12-31 23:00 GMT+0100', '2024-01-31 10:00 +0100 CET'],
  ...['3.4.2024', '3/4/2024', '4/4/2024', '13/4/2024 12:15 am', '4/13/2024 1:15 PM', '4/13/2024 13:15 PM'],
  ...['31 Jan 2024', '1-September-2024, 8:00', 'Sept. 5, 2024', 'Foo 5, 2024', '20240131', 'NaT', ''],
];
const KNOWN = ['007', 'AB', 'Köln', 'None', 'ab', 'car'];
const effects = [KNOWN.map((_, i) => (i + 1) / 8), KNOWN.map((_, i) => -(i + 1) / 4)];
const NUMERIC_CODES = ['12000', '1234567890123456789', '123456789012345', '5E2'];
const NEAR_CODES = [...NUMERIC_CODES, '12E3', '12000.0', '1234567890123456790', '+123456789012345', '5e2', '500'];
const TEXTS = [
  ...[
    'Not good!',
    'good, GOOD; not',
    'not\ngood',
    "don't_stop 3.5%",
    'Café',
    'Cafe\u0301',
    'İz STRASSE ß',
    'ｇｏｏｄ ﬁne',
  ],
  ...['Всё ХОРОШО', 'ΟΔΟΣ οδος', '质量很好，谢谢。good', 'とても良い ｶﾞ', 'ดีมาก', 'अच्छा है।', 'جيد، شكرا', '𠮷野家'],
  ...[
    '👍🏽good❤️',
    '👨‍👩‍👧 5€',
    'go\u00adod\u00a0not',
    'x'.repeat(90),
    `ｅ${'\u0301'.repeat(31)}`,
    '...',
    'NA',
    '-999',
    '',
  ],
];
// Each word has an effect of its own, so the sums show any difference in how the texts are split.
const words = [...new Set(TEXTS.flatMap((text) => [...wordsOf(text)]))];
const TEXT = {
  kind: 'text',
  words,
  effects: [words.map((_, i) => i + 1), words.map((_, i) => 1 / (i + 3))],
  fill: null,
} as const;

const CASES: readonly (readonly [SourceColumn, readonly string[]])[] = [
  [{ name: 'number', kind: 'number' }, NUMBERS],
  [{ name: 'filled number', kind: 'number', fill: 2.5, missingValues: ['-999'] }, NUMBERS],
  [{ name: 'number with gaps', kind: 'number', fill: null, empty: 'feature', mean: 2.5 }, NUMBERS],
  [{ name: 'amount', kind: 'number', unit: '$', fill: null, empty: 'neutral', mean: 3 }, AMOUNTS],
  [{ name: 'share', kind: 'number', unit: '%' }, AMOUNTS],
  [{ name: 'filled truth', kind: 'boolean', fill: 1 }, TRUTHS],
  [{ name: 'truth with gaps', kind: 'boolean', fill: null, empty: 'feature', mean: 0.25 }, TRUTHS],
  [{ name: 'category', kind: 'category', categories: ['NA', ...KNOWN] }, NAMES],
  [{ name: 'filled category', kind: 'category', categories: KNOWN, fill: 'car' }, NAMES],
  [{ name: 'category with gaps', kind: 'category', categories: KNOWN, fill: null, empty: 'feature' }, NAMES],
  [{ name: 'open category', kind: 'category', categories: KNOWN, fill: 'car', open: true }, NAMES],
  [{ name: 'no common category', kind: 'category', categories: [], fill: null, empty: 'feature', open: true }, NAMES],
  [{ name: 'code', kind: 'category', codes: KNOWN, effects, fill: null }, NAMES],
  [{ name: 'code with gaps', kind: 'category', codes: KNOWN, effects, fill: null, empty: 'feature' }, NAMES],
  [{ name: 'numeric code', kind: 'category', codes: NUMERIC_CODES, effects: [[1, 2, 3, 4]], fill: null }, NEAR_CODES],
  [{ name: 'text', ...TEXT }, ['good', 'unheard of', '']],
  [{ name: 'text with gaps', ...TEXT, empty: 'feature', missingValues: ['-999'] }, [...TEXTS, 'unheard of']],
  [{ name: 'filled date', kind: 'date', fill: 1.7e9 }, DATES],
  [{ name: 'calendar', kind: 'date', dates: 'monthFirst', fill: null }, DATES],
  [{ name: 'calendar with gaps', kind: 'date', dates: 'dayFirst', fill: null, empty: 'feature', mean: 1.7e9 }, DATES],
];

/** Null if the cell is refused. */
async function featuresOfCell(column: SourceColumn, cell: string): Promise<readonly number[] | null> {
  // A row needs one value.
  const schema = { columns: [column, { name: 'other', kind: 'number' }] } as const;
  const inputs = { columns: featuresIn(schema.columns), schema };
  const file = Buffer.from(`${column.name},other\n"${cell}",0.5\n`);
  const options = {
    ...inputs,
    dialect: { header: 'present', decimal: 'point', separator: 'comma' },
    onNote() {},
  } as const;
  try {
    const [record] = await Array.fromAsync(unlabelledRecords(file, safe`rows.csv`, options));
    const { instances } = readRows([record!.instance!], { model: 'model', schema, allowsUnknown: true, spec: {} });
    return [...featuresOf(instances, { ...inputs, model: 'model', vocabulary: undefined })].slice(0, -1);
  } catch (error) {
    if (error instanceof DataError) return null;
    throw error;
  }
}

it('gives cells the features that are recorded for the Python package', async () => {
  let lines = '';
  for (const [column, texts] of CASES) {
    const cells = await Promise.all(texts.map(async (cell) => [cell, await featuresOfCell(column, cell)]));
    lines += `${JSON.stringify({ column, cells })}\n`;
  }
  await expect(lines).toMatchFileSnapshot('../../../python/tests/tables/recorded.jsonl');
});
