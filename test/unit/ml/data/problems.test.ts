import { describe, expect, it } from 'vitest';
import { Refusal } from '../../../../src/ml/data/problems.ts';
import type { TableSpec } from '../../../../src/ml/data/table-spec.ts';
import { readTable } from '../../../../src/ml/data/tables.ts';
import { reportLimits } from '../../../../src/network/overlay/gossip/messages.ts';
import { npy } from './data-files.ts';

const times = <T>(count: number, each: (i: number) => T): T[] => Array.from({ length: count }, (_, i) => each(i));

async function refusalOf(file: string | Buffer, spec: Partial<TableSpec> = {}): Promise<Refusal> {
  const error = await readTable(Buffer.from(file), 't.csv', { format: 'auto', ...spec }).catch((e: unknown) => e);
  return error instanceof Refusal ? error : expect.unreachable(`not refused: ${error}`);
}

describe('a refusal', () => {
  it('starts with the fields that fix all problems, and fits into a report', async () => {
    const rows = times(300, (i) => `${i}-VHVEG,${i % 50 === 9 ? ' ' : i / 4},${i % 3 === 0 ? 'Yes' : 'No'}`);
    const file = `customerID,TotalCharges,Churn\n${rows.join('\n')}\n`;
    const { summary, problems, message } = await refusalOf(file);
    expect(summary).toBe(
      't.csv has 2 problems. To fix them, add customerID to data.ignore and set data.missing to drop or fill.',
    );
    expect(problems[1]).toMatch(
      /^Row 11 .* column 2 \(TotalCharges\).* 6 rows have this problem: 11, 61, 111, 161, \.\.\.$/,
    );
    expect(message.length).toBeLessThan(reportLimits.message);
    const fixed = await readTable(Buffer.from(file), 't.csv', {
      format: 'auto',
      ignore: ['customerID'],
      missing: 'fill',
    });
    expect(fixed.rows).toBe(300);
  });

  it('has one entry for each column and kind of problem, up to one that ends the reading', async () => {
    const rows = ['1,2,0', 'x,,1', '1,2', 'y,3,', ',4,1', 'a,b,label', '1,2,3,4', '"1,2,0'];
    const { reason, problems } = await refusalOf(`a,b,label\n${'5,6,0\n'.repeat(3)}${rows.join('\n')}\n`, {
      dialect: { header: 'present' },
    });
    expect(reason).toBe('DataMalformed');
    expect(problems).toEqual([
      expect.stringMatching(/^Row 6 .*"x" in column 1 \(a\).* 2 rows have this problem: 6, 8\.$/),
      expect.stringMatching(/^Row 6 .*empty cell in column 2 \(b\)/),
      expect.stringMatching(/^Row 7 .* has 2 columns.* 2 rows have this problem: 7, 11\.$/),
      expect.stringMatching(/^Row 8 .*must be a label.* data\.missing to drop\.$/),
      expect.stringMatching(/^Row 9 .*empty cell in column 1 \(a\)/),
      expect.stringMatching(/^Row 12 .*quote that is not closed/),
    ]);
  });

  it('names a label that is a quantity together with problems of the features', async () => {
    const { problems } = await refusalOf(
      `a,price\n${times(40, (i) => `${i === 5 ? '' : i % 3},${1000 + 17 * i}`).join('\n')}\n`,
    );
    expect(problems).toEqual([
      expect.stringContaining('empty cell'),
      expect.stringContaining('set task to regression'),
    ]);
  });

  it('advises to leave out a column of many different words and numbers', async () => {
    const rows = times(400, (i) => `${i % 4 === 0 ? `A/${i}` : 1000 + i},${i % 2}`);
    expect((await refusalOf(`Ticket,label\n${rows.join('\n')}\n`)).message).toMatch(
      /^Column Ticket .*Add it to data\.ignore\.$/,
    );
  });

  it("names all columns that differ from those of the model's table", async () => {
    const schema = { label: 'label', columns: ['a', 'b', 'c'].map((name) => ({ name, kind: 'number' as const })) };
    const { problems } = await refusalOf('a,d,label\n1,2,0\n', { schema, classes: 2 });
    expect(problems.map((problem) => /"(\w)"/.exec(problem)?.[1])).toEqual(['b', 'c', 'd']);
  });

  it('names all columns of an array that are not finite', async () => {
    const { problems } = await refusalOf(npy([2, 3], [Number.NaN, 1, 0, Number.NaN, Number.POSITIVE_INFINITY, 1]));
    expect(problems).toEqual([
      expect.stringMatching(/NaN in column 1.* 2 rows/),
      expect.stringContaining('Infinity in column 2'),
    ]);
  });

  it('is bounded for a file that is wrong throughout', async () => {
    const row = (cell: string) => `${`${cell},`.repeat(500)}0\n`;
    const { summary, problems, message } = await refusalOf(row('1').repeat(2) + row('?').repeat(400));
    expect(summary).toMatch(/^t\.csv has at least 100 problems\./);
    expect(problems).toHaveLength(100);
    expect(problems[0]).toContain('At least 200 rows have this problem');
    expect(message.length).toBeLessThan(3000);
  });
});
