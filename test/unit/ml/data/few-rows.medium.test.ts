import { describe, expect, it } from 'vitest';
import { seeded } from '../../../../src/lib/base/index.ts';
import { coarsened } from '../../../../src/ml/data/few-rows/coarsened.ts';
import { usualMoments } from '../../../../src/ml/data/few-rows/usual-moments.ts';
import { DEFAULT_DATA_LIMITS } from '../../../../src/ml/data/files/limits.ts';
import {
  allRows,
  newCategories,
  profileOf,
  readTable,
  suggestSchema,
  type TableSpec,
  tableSpecOf,
  vetClasses,
  vetColumns,
} from '../../../../src/ml/data/index.ts';
import { safe } from '../../../../src/ml/data/safe-text.ts';
import { fileOf, type Row } from '../learning/columns/tables.ts';
import { MARKERS, markedVisits, markersIn } from './marked-visits.ts';

const BY_PATIENT = { splitWay: { kind: 'group', column: 'patient' }, ignore: ['patient'] } as const;
const read = (rows: readonly Row[], spec: object = {}) =>
  readTable(fileOf(rows), safe`rows.csv`, { format: 'auto', ...spec } as TableSpec);
const repeated = (counts: Readonly<Record<string, number>>): string[] =>
  Object.entries(counts).flatMap(([name, count]) => new Array<string>(count).fill(name));
const plans = (counts: Readonly<Record<string, number>>): Row[] =>
  repeated(counts).map((plan, i) => ({ plan, age: 20 + (i % 50), label: i % 2 ? 'yes' : 'no' }));
const labelled = (counts: Readonly<Record<string, number>>): Row[] =>
  repeated(counts).map((label, age) => ({ age, label }));
const grouped = (values: readonly number[]) =>
  ({ splitBy: { kind: 'group', values: Float64Array.from(values) } }) as const;

describe('the categories of a column', () => {
  it('are those of ten rows, and the other rows have none of them', async () => {
    const { table } = vetColumns(await read(plans({ nine: 9, ten: 10, usual: 500 })));
    expect(table.schema?.columns[0]).toEqual({
      name: 'plan',
      kind: 'category',
      categories: ['ten', 'usual'],
      open: false,
    });
    expect([...table.read(Int32Array.of(0, 9, 19))]).toEqual([0, 0, 20, 1, 0, 29, 0, 1, 39]);
  });

  it.each([
    [{ a: 5, b: 4, usual: 50 }, false],
    [{ a: 5, b: 5, usual: 490 }, true],
    [{ a: 5, b: 5, usual: 491 }, false],
    [{ a: 5, b: 4 }, true],
  ])('are open if ten people and 2 %% of the rows have another: %o', async (counts, open) => {
    expect(vetColumns(await read(plans(counts))).table.schema?.columns[0]?.open).toBe(open);
  });

  it('need ten patients, or half of a few machines', async () => {
    const among = async (groups: number, holders: number) => {
      const rows = plans({ rare: 60, usual: 600 }).map((row, i) => ({
        patient: i % (i < 60 ? holders : groups),
        ...row,
      }));
      return vetColumns(await read(rows, BY_PATIENT)).table.schema?.columns[0]?.categories?.includes('rare');
    };
    expect([await among(50, 9), await among(50, 10), await among(6, 2), await among(6, 3)]).toEqual([
      false,
      true,
      false,
      true,
    ]);
  });

  it('do not count the cells that were filled with one of them', async () => {
    const { table } = vetColumns(await read(plans({ '': 50, jane: 2, john: 1 }), { missing: 'fill' }));
    expect(table.schema?.columns[0]).toEqual({
      name: 'plan',
      kind: 'category',
      categories: [],
      open: true,
      empty: 'neutral',
    });
  });

  it('keep their places if the layers need that', async () => {
    const { table } = vetColumns(await read(plans({ jane: 2, usual: 50 })), true);
    expect(table.schema?.columns[0]?.categories).toEqual(['(unused 1)', 'usual']);
    expect([...table.read(Int32Array.of(0))]).toEqual([0, 0, 20]);
  });
});

describe('a file that is read by a schema', () => {
  const schema = { columns: [{ name: 'plan', categories: ['usual'] }, { name: 'age' }], classes: ['no', 'yes'] };
  const own = (data: object = {}) => ({
    ...tableSpecOf({ label: 'label', schema, split: {}, ...data } as never, undefined),
    own: {},
  });

  it('may have rare categories that the schema lacks, and the schema stays closed', async () => {
    const table = await read(plans({ a: 9, b: 9, usual: 30 }), own());
    expect([table.rows, table.misfits, table.read(Int32Array.of(0))[0]]).toEqual([48, [], 0]);
    expect(table.schema?.columns[0]?.open).toBeUndefined();
  });

  it('may have one that a single patient has many times', async () => {
    const rows = plans({ rare: 30, usual: 90 }).map((row, i) => ({ patient: i < 30 ? 0 : i, ...row }));
    const spec = own({ split: { group: 'patient' } });
    expect((await read(rows, spec)).rows).toBe(120);
    const context = { limits: DEFAULT_DATA_LIMITS, scratch: '' };
    expect(await newCategories(fileOf(rows), safe`rows.csv`, { ...spec, format: 'auto' }, context)).toEqual([[], []]);
  });

  it.each([
    { Usal: 10, usual: 300 },
    { a: 9, b: 9, usual: 17 },
  ])('is refused for another spelling: %o', async (counts) => {
    await expect(read(plans(counts), own())).rejects.toThrow('which must be one of usual');
  });

  it('may have any category in an open column, with a warning of a frequent one', async () => {
    const open = { ...schema, columns: schema.columns.with(0, { ...schema.columns[0]!, open: true } as never) };
    const table = await read(plans({ Usal: 50, usual: 50 }), own({ schema: open }));
    expect(table.misfits).toEqual([expect.stringContaining('unknown categories in 50 % of the rows')]);
  });

  it('gives rare labels to the class (other), and is refused for a frequent one', async () => {
    const spec = own({ schema: { columns: [{ name: 'age' }], classes: ['flu', '(other)'] } });
    expect([...(await read(labelled({ flu: 1, gout: 9 }), spec)).labels]).toEqual([0, ...new Array(9).fill(1)]);
    await expect(read(labelled({ flu: 1, Flue: 10 }), spec)).rejects.toThrow('has class "Flue"');
  });
});

describe('classes', () => {
  const vetted = async (counts: Record<string, number>, options = {}) =>
    vetClasses(await read(labelled(counts)), options);

  it('are merged if they are rare', async () => {
    const table = await vetted({ cold: 10, flu: 10, gout: 9, kuru: 1 });
    expect([table.schema?.classes, table.classes]).toEqual([['cold', 'flu', '(other)'], 3]);
    expect([...table.labels.slice(19)]).toEqual([1, ...new Array(10).fill(2)]);
  });

  it.each([
    ['an answer of yes or no', { no: 50, yes: 3 }, {}],
    ['grades', { 3: 2, 4: 50, 5: 50 }, {}],
    ['a name of the spec', { cold: 50, flu: 50, gout: 2 }, { named: ['gout'] }],
    ['examples for a pretrained model', { bill: 5, card: 5, loan: 12 }, { mayBeFewShot: true }],
  ])('keep their names for %s', async (_, counts, options) => {
    expect((await vetted(counts, options)).schema?.classes).toEqual(Object.keys(counts));
  });

  it('are refused if all are rare', async () => {
    await expect(vetted({ jane: 2, joan: 2, john: 2 })).rejects.toThrow('set data.classes to 3');
  });
});

describe('numbers', () => {
  const random = seeded(1);
  const usual = Float32Array.from({ length: 200 }, () => 70 + 20 * random());
  const rows = allRows({ rows: usual.length });
  const withFirst = (count: number, value: number) => usual.map((one, row) => (row < count ? value : one));
  const momentsOf = (values: Float32Array, table = {}) => {
    const read = (some: Int32Array) => Float32Array.from(some, (row) => values[row]!);
    const { mean, deviation } = usualMoments({ ...table, columns: 1, read }, rows)[0]!;
    return [mean, deviation];
  };
  const onePatient = grouped(Array.from(rows, (row) => (row < 30 ? 0 : row)));

  it('tell nothing of how extreme a few people are', () => {
    expect(momentsOf(withFirst(9, 1e9))).toEqual(momentsOf(withFirst(9, 500)));
    expect(coarsened(withFirst(4, 1e9), {}, rows)).toEqual(coarsened(withFirst(4, 500), {}, rows));
    expect(Math.max(...coarsened(withFirst(9, 987_654_321), {}, rows))).not.toBe(Math.fround(987_654_321));
    expect(momentsOf(withFirst(30, 1e9), onePatient)).toEqual(momentsOf(withFirst(30, 500), onePatient));
    expect(coarsened(withFirst(30, 987_654_321), onePatient, rows)).not.toContain(Math.fround(987_654_321));
  });

  it('are replaced by round ones, unless ten people share them', () => {
    const levels = new Set(coarsened(withFirst(10, 80.123), {}, rows));
    expect([...levels].filter((level) => usual.includes(level))).toEqual([]);
    expect(levels).toContain(Math.fround(80.123));
    expect(levels.size).toBeGreaterThan(15);
  });

  it('have no mean if fewer than ten people have one', () => {
    expect(momentsOf(usual.map((one, row) => (row < 9 ? one : Number.NaN)))).toEqual([Number.NaN, 0]);
  });
});

describe.each(['basic', 'extended'])('with the %s encoding', (columnEncoding) => {
  const spec = {
    ...BY_PATIENT,
    ignore: ['patient', 'remark', 'sku'],
    missing: 'fill',
    columnEncoding,
    label: 'diagnosis',
  };

  it('a suggested schema and a profile have nothing of one patient', async () => {
    const { schema, warnings } = suggestSchema(await read(markedVisits(), spec));
    const declared = tableSpecOf(
      { ...spec, ignore: undefined, schema, split: { group: 'patient' } } as never,
      undefined,
    );
    const table = await read(markedVisits(), { ...declared, own: {} });
    expect([table.rows, table.misfits]).toEqual([markedVisits().length, []]);
    expect(markersIn([schema, warnings, profileOf(table)])).toEqual([]);
    expect(schema.columns?.find(({ name }) => name === 'ward')?.categories).toEqual(['east', 'west']);
    expect(markersIn(markedVisits())).toEqual(Object.values(MARKERS));
  });
});

it.for([
  [8, undefined],
  [12, { value: 999, percent: 12 }],
] as const)(
  'a profile names a far value of %d patients only if rows have it, and ten people do',
  async ([patients, apart]) => {
    const random = seeded(1);
    const visits = Array.from({ length: 400 }, (_, row) => ({
      patient: `P${row >> 2}`,
      crp: (row >> 2 < patients ? 999 : Math.exp(3 * random() ** 4 + random())).toFixed(2),
      diagnosis: random() < 0.5 ? 'yes' : 'no',
    }));
    const schema = { columns: [{ name: 'crp' }], classes: ['no', 'yes'] };
    const declared = tableSpecOf(
      { ...BY_PATIENT, label: 'diagnosis', schema, split: { group: 'patient' } } as never,
      undefined,
    );
    const table = await read(visits as never, { ...declared, own: {} });
    expect(profileOf(table).columns[0]?.numbers?.apart).toEqual(apart);
  },
);
