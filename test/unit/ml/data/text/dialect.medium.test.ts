import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { safe } from '../../../../../src/ml/data/index.ts';
import { readTable } from '../../../../../src/ml/data/tables.ts';
import type { Separator } from '../../../../../src/ml/data/text/cells.ts';
import { dialectOf } from '../../../../../src/ml/data/text/dialect.ts';
import { featuresOf } from '../../learning/fleet.ts';

const linesOf = (text: string) => text.split('\n').map((line, i) => ({ text: line, row: i + 1 }));

describe('separator and decimal mark', () => {
  it.each<[string, string, Separator, string]>([
    ['numbers between commas', '1,2,0\n3,4,1', ',', 'point'],
    ['commas and blanks', '1, 2, 0\n3, 4, 1', ',', 'point'],
    ['dates with a time', '2024-01-02 10:00,5,0\n2024-01-03 11:00,6,1', ',', 'point'],
    ['decimal commas', '1,5;2,5;0\n3,5;4,5;1', ';', 'comma'],
    ['decimal commas beside text', 'size;colour;kind\n5,1;red;cat\n4,9;blue;dog', ';', 'comma'],
    ['texts with blanks', 'a long name,1\nanother name,0', ',', 'point'],
    ['texts with commas', '"a, b"\t1\n"c, d"\t0', '\t', 'point'],
    ['groups of three digits', '1.234.567;1\n2.345.678;0', ';', 'comma'],
    ['aligned columns', '  1.5   2  0\n 10.5  -2  1', 'blanks', 'point'],
  ])('are detected for %s', (_, text, separator, decimal) => {
    expect(dialectOf(linesOf(text), safe`f`)).toEqual({ separator, decimal });
  });
});

/** A random table in a random format, and its content. */
const table = fc
  .record({
    rows: fc.array(
      fc.record({
        cells: fc.tuple(fc.integer({ min: -99_999, max: 99_999 }), fc.integer({ min: 101, max: 99_999 })),
        colour: fc.constantFrom('red', 'dark blue', 'grün'),
        kind: fc.constantFrom('cat', 'dog', 'cow'),
      }),
      { minLength: 6, maxLength: 30 },
    ),
    separator: fc.constantFrom(',', ';', '\t', '|'),
    hasDecimalComma: fc.boolean(),
    isQuoted: fc.boolean(),
    lineEnd: fc.constantFrom('\n', '\r\n', '\r'),
    encoding: fc.constantFrom('utf8', 'marked', 'utf16le', 'latin1'),
    title: fc.constantFrom('', 'Measured by somebody', 'Measured in spring;'),
    hasIndex: fc.boolean(),
    order: fc.shuffledSubarray([0, 1, 2, 3], { minLength: 4 }),
  })
  .map((way) => {
    const { rows, separator, hasDecimalComma, isQuoted, lineEnd, encoding, title, hasIndex, order } = way;
    const isComma = hasDecimalComma && separator !== ',';
    // Always with two decimals, since three could be a group of thousands.
    const number = (value: number) => (Math.trunc(value) + 0.25).toFixed(2).replace('.', isComma ? ',' : '.');
    const quote = (cell: string) => (isQuoted ? `"${cell}"` : cell);
    const names = ['length', 'width', 'colour', 'label'];
    const lines = [
      [...(hasIndex ? [''] : []), ...order.map((at) => names[at] ?? '')],
      ...rows.map(({ cells, colour, kind }, row) => {
        const all = [number(cells[0]), number(cells[1]), colour, kind];
        return [...(hasIndex ? [String(row)] : []), ...order.map((at) => all[at] ?? '')];
      }),
    ].map((line) => line.map(quote).join(separator));
    const text = [...(title === '' ? [] : [title, '']), ...lines, ''].join(lineEnd);
    const bytes = encoding === 'marked' ? Buffer.from(`\uFEFF${text}`) : Buffer.from(text, encoding as 'utf8');
    return { rows, bytes, order, text };
  });

describe('a random table', () => {
  it('gives the same result in every format', async () => {
    await fc.assert(
      fc.asyncProperty(table, async ({ rows, bytes, order }) => {
        const read = await readTable(bytes, 't', { format: 'auto', label: 'label' });
        const columns = read.schema?.columns ?? [];
        expect(columns.map(({ name }) => name)).toEqual(
          order.filter((at) => at < 3).map((at) => ['length', 'width', 'colour'][at]),
        );
        const features = featuresOf(read);
        const classes = [...new Set(rows.map(({ kind }) => kind))].sort();
        expect([...read.labels]).toEqual(rows.map(({ kind }) => classes.indexOf(kind)));
        const colours = [...new Set(rows.map(({ colour }) => colour))].sort();
        let start = 0;
        for (const { name, categories } of columns) {
          rows.forEach(({ cells, colour }, row) => {
            const at = row * read.columns + start;
            if (categories !== undefined) {
              expect([...features.slice(at, at + categories.length)]).toEqual(
                colours.map((one) => Number(one === colour)),
              );
            } else {
              expect(features[at]).toBe(Math.trunc(cells[name === 'length' ? 0 : 1]) + 0.25);
            }
          });
          start += categories?.length ?? 1;
        }
      }),
      { seed: 7, numRuns: 300 },
    );
  });
});
