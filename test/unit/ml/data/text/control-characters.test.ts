import { expect, it } from 'vitest';
import { problemOf, shown, tableOf } from '../read-data.ts';

const rows = (bad: string, at: number, count = 12): string =>
  Array.from({ length: count }, (_, i) => `${i === at ? bad : i},${i % 3 === 0 ? 'red' : 'blue'},${i % 3}\n`).join('');

it.each([
  ['a NUL byte', rows('5\0', 6), 'Row 7 of train.bin has the control character 0x00. Remove it'],
  ['a separator of Hive', rows('5', 6).replaceAll(',', '\x01'), 'Row 1 of train.bin has the control character 0x01'],
  [
    'an interrupted copy',
    rows('5', 6) + '\0'.repeat(400),
    'Row 13 of train.bin has the control character 0x00. Copy it again',
  ],
  ['zeros only', '\0'.repeat(400), 'train.bin has only zero bytes'],
  ['a NUL byte far below', rows('5\0', 999, 1000), 'Row 1000 of train.bin has "5\\u0000" in column 1'],
  [
    'a NUL byte in a category',
    `${rows('5', 6, 1000)}7,red\0,0\n`,
    'has the text "red\\u0000" with a control character',
  ],
  ['a NUL byte in a label', `${rows('5', 6, 1000)}7,red,0\0\n`, 'Row 1001 of train.bin has the label "0\\u0000"'],
])('%s is named with its row', async (_, text, message) => {
  expect(await problemOf(Buffer.from(text))).toContain(message);
});

it('the end mark of DOS and form feeds are ignored', async () => {
  const text = '1,2,0\n3,4,1\n';
  const expected = shown(await tableOf(Buffer.from(text)));
  expect(shown(await tableOf(Buffer.from(`${text}\x1a`)))).toEqual(expected);
  expect(shown(await tableOf(Buffer.from(text.replace('\n', '\n\f\n'))))).toEqual(expected);
});
