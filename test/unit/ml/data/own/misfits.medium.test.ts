import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { type OwnReading, TrainingSpec } from '../../../../../src/api/index.ts';
import {
  DEFAULT_DATA_LIMITS,
  misfitsOf,
  prepareData,
  readRawExamples,
  readTable,
} from '../../../../../src/ml/data/index.ts';
import { suggestSchema } from '../../../../../src/ml/data/suggest-schema.ts';
import { scratch } from '../read-data.ts';
import { type Change, inCents, LOAN_DATA, loans } from './loans.ts';

const context = { limits: DEFAULT_DATA_LIMITS, scratch };
const kinds = { hasQuantities: true, isRegression: false };
const SHARED = { partition: 'own', source: { configMap: { name: 'shared' } } };

async function read(file: string, fields: object, reference?: string, ownReading?: OwnReading) {
  const spec = TrainingSpec.parse(fields);
  const init = { model: { spec }, data: Buffer.from(reference ?? file), ownData: Buffer.from(file), ownReading };
  const tables = await prepareData(init, context);
  const own = tables.own ?? tables.shared;
  const compared = { own, reference: tables.own && tables.shared, schema: spec.data.schema };
  return { own, misfits: misfitsOf({ ...compared, ...kinds, isRegression: spec.task === 'regression' }) };
}

describe.each([
  ['a schema', LOAN_DATA, undefined],
  ['a reference file', SHARED, loans(9, 300)],
])('compared with %s', (_, data, reference) => {
  const misfits = async (change: Change) => (await read(loans(3, 600, change), { data }, reference)).misfits;

  it.each<[string, Change, RegExp]>([
    ['cents', inCents, /^Column income has values around \d{6} ± \d{5}, but .* \d{4} ± \d{3}\./],
    ['thousands', ({ income }) => ({ income: income / 1000 }), /^Column income/],
    ['a twelfth', ({ debt }) => ({ debt: debt / 12 }), /^Column debt/],
    ['years of birth', ({ age }) => ({ age: 2026 - age }), /^Column age/],
    ['the other sign', ({ debt }) => ({ debt: -debt }), /^Column debt/],
    ['cents in the last rows', (loan, row) => (row > 570 ? inCents(loan, row) : {}), /^Column income/],
    ['a code for missing values', (_loan, row) => (row % 30 ? {} : { age: -999 }), /^Column age/],
    ['only zeros', () => ({ age: 0 }), /^Column age .* --unknown age=0/],
    ['swapped columns', ({ income, debt }) => ({ income: debt, debt: income }), /^Columns income and debt .* swapped/],
  ])('a file with %s gets a warning', async (_name, change, says) => {
    expect(await misfits(change)).toEqual([expect.stringMatching(says)]);
  });

  it.each<[string, Change]>([
    ['the same customers', () => ({})],
    ['only the richest', ({ income }) => income > 4200 && {}],
    ['only the poorest', ({ income }) => income < 1800 && {}],
    ['one class', ({ outcome }) => outcome === 'late' && {}],
    ['students', ({ income }, row) => ({ age: 18 + (row % 6), income: income / 3 })],
    ['twice the incomes', ({ income }) => ({ income: 2 * income })],
    ['some without debts', (_loan, row) => (row % 3 ? {} : { debt: 0 })],
    ['two millionaires', (_loan, row) => (row < 2 ? { income: 1e6 } : {})],
  ])('an owner with %s gets none', async (_name, change) => {
    expect(await misfits(change)).toEqual([]);
  });
});

it.each(['digits', 'spambase'])('owners of one class of %s get no warning', async (name) => {
  const bytes = gunzipSync(readFileSync(new URL(`../../../../../data/${name}.csv.gz`, import.meta.url)));
  const reference = await readTable(bytes, name, { format: 'csv', missing: 'drop' });
  const { schema } = suggestSchema(reference);
  for (const rows of Map.groupBy(reference.labels.keys(), (row) => reference.labels[row]).values()) {
    for (const count of [30, Math.min(500, rows.length)]) {
      const own = { ...reference, rows: count, read: (at: Int32Array) => reference.read(at.map((i) => rows[i]!)) };
      expect([...misfitsOf({ own, reference, ...kinds }), ...misfitsOf({ own, schema, ...kinds })]).toEqual([]);
    }
  }
});

it('the labels of a regression are compared too', async () => {
  const data = { ...LOAN_DATA, schema: { columns: LOAN_DATA.schema.columns, target: { offset: '9', factor: '0.4' } } };
  const file = loans(1, 50, ({ debt }) => ({ outcome: debt }));
  expect((await read(file, { task: 'regression', data })).misfits).toEqual([expect.stringMatching(/^Column outcome/)]);
});

it('arrays are compared as a whole', async () => {
  const { own: table } = await read(loans(1, 50), { data: LOAN_DATA });
  const own = { ...table, schema: undefined };
  expect([1, 5000, 1e6].map((scale) => misfitsOf({ own, scale, ...kinds }).length)).toEqual([1, 0, 1]);
});

const withColumn = (column: object, more: object = {}) => ({
  data: { partition: 'own', label: 'y', schema: { columns: [{ name: 'x', ...column }], classes: ['a', 'b'] }, ...more },
});

it('unknown categories that are filled in get a warning', async () => {
  const spec = withColumn({ categories: ['male', 'female'], fill: 'male' }, { missing: 'fill' });
  expect((await read('x,y\nm,a\nf,b\n,a\nmale,b\n', spec)).misfits).toEqual([
    expect.stringMatching(/^Column x .* 50 %/),
  ]);
});

describe('dates', () => {
  const start = Date.UTC(2024, 0) / 1000;
  const column = { kind: 'date', offset: String(start), factor: '0.000001' };
  const firstDay = ({ own }: Awaited<ReturnType<typeof read>>) =>
    new Date((start + own.read(Int32Array.of(0))[0]!) * 1000).toISOString().slice(0, 10);
  const ambiguous = 'x,y\n03/04/2024,a\n05/04/2024,b\n';

  it('all have the order that one of them shows', async () => {
    const found = await read(`${ambiguous}13/04/2024,b\n`, withColumn(column));
    expect([firstDay(found), found.misfits]).toEqual(['2024-04-03', []]);
  });

  it('get a warning if nothing tells their order', async () => {
    expect((await read(ambiguous, withColumn(column))).misfits).toEqual([expect.stringContaining('dialect.dates')]);
  });

  it("and labels are read as their owner says, under the Model's schema", async () => {
    const spec = withColumn(column, { dialect: { dates: 'monthFirst' } });
    const found = await read(ambiguous.replace('y', 'z'), spec, undefined, {
      label: 'z',
      dialect: { dates: 'dayFirst' },
    });
    expect([firstDay(found), found.misfits]).toEqual(['2024-04-03', []]);
    expect(found.own.schema).toEqual((await read(ambiguous, spec)).own.schema);
  });
});

it('texts have the label column that their owner names', async () => {
  const data = { partition: 'own', text: ['body'], label: 'team', schema: { classes: ['a', 'b'] } };
  const spec = TrainingSpec.parse({ architecture: { pretrained: { hub: 'tiny/model' } }, data });
  const file = Buffer.from('queue,body,team\nb,hello,a\na,good day,a\n');
  const { shared } = await readRawExamples({ model: { spec }, data: file, ownReading: { label: 'queue' } }, context);
  expect([[...shared.digests.labels], shared.schema?.label]).toEqual([[1, 0], 'team']);
  shared.close();
});
