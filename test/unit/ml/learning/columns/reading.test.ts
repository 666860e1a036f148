import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { requiredAfter, TrainingSpec } from '../../../../../src/api/index.ts';
import {
  allRows,
  featuresOf,
  fitCodes,
  type Instance,
  keysOf,
  readTable,
  type TableSpec,
  tableSchema,
} from '../../../../../src/ml/data/index.ts';
import { keyColumnsOf } from '../../../../../src/ml/data/row-keys.ts';
import { homeWith, train } from '../../../cli/train/files.ts';
import { fileOf, gaps, products, type Row } from './tables.ts';

const EXTENDED = { format: 'auto', missing: 'fill', columnEncoding: 'extended' } as const;
const read = (rows: readonly Row[], spec: Partial<TableSpec> = {}) =>
  readTable(fileOf(rows), 'rows.csv', { ...EXTENDED, ...spec });

const MIXED: readonly Row[] = [
  { size: 1, pool: 'good', sold: 'yes', at: '2024-03-31 23:30 -05:00', label: 'a' },
  { size: 3, pool: 'poor', sold: 'no', at: '2024-04-01 04:30', label: 'b' },
  { size: '', pool: 'NA', sold: '', at: '', label: 'a' },
];

describe('the extended encoding', () => {
  it('marks empty cells, and reads hour, weekday and month as the cell has them', async () => {
    const table = await read(MIXED);
    expect([0, 1, 2].map((row) => table.read(Int32Array.of(row)).join(' '))).toEqual([
      '1 0 1 0 0 1 0 0 23 7 3 0',
      '3 0 0 1 0 0 0 0 4 1 4 0',
      '2 1 0 0 1 0.5 1 0 4 1 4 1',
    ]);
  });

  it('leaves the keys of rows as they are', async () => {
    const [basic, table] = [await read(MIXED, { columnEncoding: undefined }), await read(MIXED)];
    expect([keysOf(table), keyColumnsOf(table)]).toEqual([keysOf(basic), keyColumnsOf(basic)]);
  });

  it('gives a code the key that it has as a category', async () => {
    const rows = products(400, 1200);
    const [few, many] = [await read(rows.slice(0, 50)), await read(rows)];
    expect([few, many].map(({ schema }) => schema?.columns[0]?.codes !== undefined)).toEqual([false, true]);
    expect([keysOf(many).slice(0, 50), keyColumnsOf(many)]).toEqual([keysOf(few), keyColumnsOf(few)]);
  });

  it('leaves out only the rows without a label', async () => {
    const { rows, notes } = await read([...MIXED, { ...MIXED[0], label: '' }]);
    expect(rows).toBe(3);
    expect(notes).toContain('Rows without a label are left out: 1.');
  });

  it('is refused by release 0.4.0, in a spec and in each column', async () => {
    const spec = TrainingSpec.parse({ data: { source: { builtin: 'digits' }, columnEncoding: 'extended' } });
    expect(requiredAfter('0.4.0', spec)).toContain('data.columnEncoding');
    const earlierColumn = z.object({ fill: z.union([z.number(), z.string()]).optional() });
    const numbers = [1, 2, 3].map((size) => ({ size, label: size % 2 }));
    for (const { schema } of [await read(MIXED), await read(numbers, { missing: undefined })]) {
      expect(tableSchema.parse(schema)).toEqual(schema);
      expect(schema?.columns.filter((column) => earlierColumn.safeParse(column).success)).toEqual([]);
    }
  });

  it('predicts from the features that it trains on, and gives an unknown category none', async () => {
    const table = await read(MIXED);
    const { columns, schema } = table;
    const rows = [...MIXED, { ...MIXED[1], pool: 'olympic' }];
    const features = featuresOf(rows as Instance[], { model: 'm', vocabulary: undefined, columns, schema });
    expect(features.slice(0, 3 * columns)).toEqual(table.read(allRows(table)));
    expect(features.slice(3 * columns).join(' ')).toBe('3 0 0 0 0 0 0 0 4 1 4 0');
  });
});

describe('codes', () => {
  const rows = products(300, 1200, 1, 3);
  const TRAINED = 1000;
  async function fitted(given: readonly Row[]) {
    const train = Int32Array.from({ length: TRAINED }, (_, row) => row);
    return fitCodes({ shared: await read(given), scale: undefined }, { train, hasRepeats: false }).shared;
  }
  const relabelled = (isChanged: (row: number) => boolean) =>
    rows.map((row, i) => (isChanged(i) ? { ...row, label: row.label === 'class0' ? 'class1' : 'class0' } : row));

  it('get effects from no held-out row', async () => {
    const unseen = { ...rows[0], sku: 'only held out' };
    const [before, after] = [await fitted(rows), await fitted([...relabelled((row) => row >= TRAINED), unseen])];
    expect(after.schema?.columns[0]).toEqual(before.schema?.columns[0]);
    expect(after.read(allRows(before))).toEqual(before.read(allRows(before)));
    expect([...after.read(Int32Array.of(rows.length)).slice(0, 3)]).toEqual([0, 0, 0]);
  });

  it('give a training row features that do not depend on its own label', async () => {
    const [before, after] = [await fitted(rows), await fitted(relabelled((row) => row === 7))];
    expect(after.schema).not.toEqual(before.schema);
    expect(after.read(Int32Array.of(7))).toEqual(before.read(Int32Array.of(7)));
  });

  it('are not read from a column of identifiers', async () => {
    await expect(read(rows.map((row, i) => ({ ...row, sku: `P${i}` })))).rejects.toThrow('Add it to data.ignore');
  });
});

describe('murmur train', () => {
  async function dataOf(rows: readonly Row[], ...flags: readonly string[]) {
    const { out, err } = await train(
      await homeWith({ 'rows.csv': fileOf(rows) }),
      'rows.csv',
      '--dry-run',
      '-o',
      'json',
      ...flags,
    );
    expect(out, err).not.toBe('');
    return JSON.parse(out).spec.data;
  }
  const rows = products(300, 1200).map((row, i) => ({ order: `O-${i}`, ...row }));

  it('uses codes, and leaves out identifiers', async () => {
    expect(await dataOf(rows)).toMatchObject({ columnEncoding: 'extended', missing: 'fill', ignore: ['order'] });
  });

  it('leaves codes out with --column-encoding basic', async () => {
    const data = await dataOf(rows, '--column-encoding', 'basic');
    expect(data.ignore).toEqual(['order', 'sku']);
    expect(data.columnEncoding).toBe('basic');
  });

  it('keeps the rows with empty cells if others have no label', async () => {
    const some = gaps(['car', 'house']).map((row, i) => (i % 50 === 49 ? { ...row, repaid: '' } : row));
    expect(await dataOf(some, '--keep', 'given')).toMatchObject({ missing: 'fill' });
  });
});
