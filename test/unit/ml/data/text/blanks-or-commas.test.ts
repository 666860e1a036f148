import { expect, it } from 'vitest';
import { safe } from '../../../../../src/ml/data/index.ts';
import { dialectOf } from '../../../../../src/ml/data/text/dialect.ts';
import { rivalOfBlanks } from '../../../../../src/ml/data/text/rival-separator.ts';

it.each([
  ['labels with a number', 'order,sku,weight,label', 'O-0,P188,5274,class 1', ','],
  ['texts with the same number of words', 'review text,label', 'room 12 was fine,good', ','],
  ['decimal commas', 'width height label', '1,5 2,5 1', 'blanks'],
  ['decimal commas without a header', '1,5 2,5 1', '1,5 2,5 1', 'blanks'],
  ['decimal commas below a title', 'width,height,label', '1,5 2,5 1', 'blanks'],
  ['commas in a column', 'name age label', 'Smith,John 34 1', 'blanks'],
  ['commas in a column and its name', 'last,first age label', 'Smith,John 34 1', 'blanks'],
  ['commas in a column without a header', 'Smith,John 34 1', 'Smith,John 34 1', 'blanks'],
  ['commas in a column below a title', 'Patients seen in May, 2024', 'Smith,John 34 1', 'blanks'],
  ['commas in a column beside names of rows', 'last,first age label', '7 Smith,John 34 1', 'blanks'],
])('tells commas from blanks for %s', (_, first, row, separator) => {
  const lines = [first, ...Array<string>(100).fill(row)].map((text, i) => ({ text, row: i + 1 }));
  expect(dialectOf(lines, safe`rows.txt`).separator).toBe(separator);
});

it.each([
  ['words beside commas', 'red car,class 1', 'red car,class 1', ','],
  ['these below a title', 'Cars', 'red car,class 1', ','],
  ['words beside tabs', 'size\tlabel', 'size 1\tclass 1', '\t'],
  ['words beside semicolons', 'a 1 2 3;b 4 5 6', 'a 1 2 3;b 4 5 6', ';'],
  ['decimal commas', 'a 1,5 b', 'a 1,5 b', undefined],
  ['a header without commas', 'name age label', 'Smith,John 34 1', undefined],
  ['numbers before a tab', '18.0 8 307.0\tford', '18.0 8 307.0\tford', undefined],
  ['a tab at the end', 'a 1 b\t', 'a 1 b\t', undefined],
])('knows what else could separate %s', (_, first, row, rival) => {
  const lines = [first, ...Array<string>(100).fill(row)].map((text, i) => ({ text, row: i + 1 }));
  expect(rivalOfBlanks(lines)).toBe(rival);
});
