import { describe, expect, it } from 'vitest';
import { type HeldOutReport, SplitRecord, TrainingSpec } from '../../../../../src/api/index.ts';
import { senseOf } from '../../../../../src/ml/data/groups/column-sense.ts';
import {
  concatRows,
  DEFAULT_DATA_LIMITS,
  prepareData,
  readRawExamples,
  type SplitBasis,
  withoutRepeats,
  withoutUnused,
} from '../../../../../src/ml/data/index.ts';
import { resamplingOf } from '../../../../../src/ml/learning/task/resampling.ts';
import { heldOutRows } from '../../../../../src/ml/learning/thread/held-out-rows.ts';
import { heldOutCondition, heldOutStatus } from '../../../../../src/operator/model/held-out-status.ts';
import type { RecentReport } from '../../../../../src/operator/model/world.ts';
import { leaksAfter } from '../../../../../src/validator/learn/data/split/agree-split.ts';
import { scratch } from '../read-data.ts';
import { csvOf, dice, IDS, independentOf, type Row, visitsOf } from './made-up.ts';

const context = { limits: DEFAULT_DATA_LIMITS, scratch };
const source = { claim: { claimName: 'data', path: 'data' } };

interface Given {
  readonly data?: object;
  readonly split?: object;
  readonly others?: object;
  readonly basis?: SplitBasis;
  readonly own?: readonly Row[];
  readonly file?: Buffer;
}

function modelOf({ data, split, others }: Given) {
  const fields = { source, label: 'ill', split: { testRows: 40, findGroups: true, ...split }, ...data };
  const spec = TrainingSpec.parse({ learning: { earlyStopping: {} }, data: fields, ...others });
  return { uid: 'uid', name: 'rows', probeSeed: 1, spec };
}

/** Reads and splits as a validator does. */
async function read(rows: readonly Row[], given: Given = {}) {
  const { basis = 'none', own, file = csvOf(rows) } = given;
  const init = { model: modelOf(given), data: file, split: basis, ownData: own && csvOf(own) };
  const tables = await (init.model.spec.data.text === undefined ? prepareData : readRawExamples)(init, context);
  const table = 'digests' in tables.shared ? tables.shared.digests : tables.shared;
  const split = heldOutRows(table, init);
  const cellsOf = (some: Int32Array, column: string) => new Set(Array.from(some, (row) => rows[row]?.[column]));
  const heldOut = concatRows(split.test, split.validation);
  return {
    ...{ ...split, table, tables, heldOut, cellsOf },
    features: table.schema?.columns.map(({ name }) => name),
    onBothSides: (column: string) =>
      [...cellsOf(heldOut, column)].filter((one) => cellsOf(split.train, column).has(one)),
  };
}

const FEATURES = ['age', 'sex', 'height', 'weight', 'pressure', 'marker'];
const numbered = visitsOf({ column: 'lfd', id: IDS.from1001, patients: 50, isShuffled: true });
const reportsOf = (columns: object | undefined) =>
  [
    { node: 'a', report: { heldOut: { testRows: 1, validationRows: 1, ...columns } satisfies HeldOutReport } },
  ] as RecentReport[];

describe('repeated patients', () => {
  it('are held out whole, are no feature, and count as groups in intervals and the status', async () => {
    const { features, onBothSides, table, test, summary } = await read(numbered);
    expect(onBothSides('lfd')).toEqual([]);
    expect(features).toEqual(FEATURES);
    expect(resamplingOf(table, test).unit).toBe('group');
    expect(heldOutStatus(reportsOf(summary.columns), undefined).heldOut?.group).toBe('lfd');
    expect(withoutUnused({}, table.schema)({ lfd: 1, age: 2, other: 3 })).toEqual({ age: 2, other: 3 });
  });

  it('are found in an ignored column of JSON, beside one that cannot be read', async () => {
    const rows = visitsOf({ patients: 50 });
    const file = Buffer.from(rows.map((row) => JSON.stringify({ ...row, more: { a: 1 } })).join('\n'));
    const { onBothSides, features } = await read(rows, { file, data: { ignore: ['patient', 'more'] } });
    expect([onBothSides('patient'), features]).toEqual([[], FEATURES]);
  });

  it('are found beside texts', async () => {
    const rows = visitsOf({ column: 'lfd', patients: 30, visits: [12, 12] }).map(({ lfd = '', ill = '' }, at) => ({
      lfd,
      note: `Visit ${at} went well`,
      ill,
    }));
    const others = { architecture: { pretrained: { hub: 'some/encoder' } } };
    expect((await read(rows, { data: { text: ['note'] }, others })).onBothSides('lfd')).toEqual([]);
  });

  it('lose their names too, and a row without a number is kept', async () => {
    const rows = numbered.map((row, at) => ({ who: IDS.name(Number(row.lfd)), ...row, ...(at < 5 && { lfd: '' }) }));
    const { features, table } = await read(rows, { data: { ignore: ['lfd'] } });
    expect([features, table.rows]).toEqual([FEATURES, rows.length]);
    expect((await read(rows)).features).toEqual(FEATURES);
  });

  it('are not named by an income that tells them apart too', async () => {
    const rows = visitsOf({ column: 'a', id: IDS.scattered }).map(({ a = 0, ...row }) => ({
      a,
      b: 20_000 + (Number(a) % 70_001),
      ...row,
    }));
    expect((await read(rows)).features).toEqual(['b', ...FEATURES]);
  });

  it('are held out by patient and not by stay, if stays have several rows', async () => {
    const rows = visitsOf({ column: 'a', patients: 80, visits: [6, 6] }).map((row, at) => ({
      b: `S${at >> 1}`,
      ...row,
    }));
    const { onBothSides, features } = await read(rows);
    expect([onBothSides('a'), features?.includes('a')]).toEqual([[], false]);
  });

  it('stay held out in a later export that would not show them, and after a restart', async () => {
    const first = await read(numbered);
    const basis = SplitRecord.parse(JSON.parse(JSON.stringify(first.summary.record)));
    const single = visitsOf({ column: 'lfd', id: IDS.from1001, patients: 300, visits: [1, 1] });
    expect((await read(single)).summary.record.by).toBeUndefined();
    const later = await read(single, { basis });
    expect(later.features).toEqual(FEATURES);
    expect(leaksAfter({ split: basis }, later.summary)).toEqual([]);
    const trained = first.cellsOf(first.train, 'lfd');
    expect([...later.cellsOf(later.heldOut, 'lfd')].filter((patient) => trained.has(patient))).toEqual([]);
    expect((await read(numbered, { basis })).summary).toEqual(first.summary);
  });

  it('are expected in a column that is called so, although each has one row so far', async () => {
    const first = await read(visitsOf({ column: 'Patient ID', patients: 200, visits: [1, 1] }));
    const later = await read(visitsOf({ column: 'Patient ID', patients: 200 }), { basis: first.summary.record });
    expect(leaksAfter({ split: first.summary.record }, later.summary)).toEqual([]);
  });

  it('are no feature with data.split.group either, unless data.keep says so', async () => {
    expect((await read(numbered, { split: { group: 'lfd' } })).features).toEqual(FEATURES);
    const kept = await read(numbered, { split: { group: 'lfd' }, data: { keep: ['lfd'] } });
    expect([kept.features, kept.onBothSides('lfd')]).toEqual([['lfd', ...FEATURES], []]);
  });

  it('are no feature if rows are held out by time, but are counted', async () => {
    const { features, table } = await read(numbered, { split: { time: 'marker' } });
    expect([features, table.splitBy?.kind, new Set(table.groups).size]).toEqual([FEATURES, 'time', 50]);
  });

  it('are found at a site whose column is not in the agreed schema', async () => {
    const schema = { classes: ['no', 'yes'], columns: [{ name: 'marker', kind: 'number' }] };
    const { onBothSides, table } = await read(numbered, { data: { source: undefined, partition: 'own', schema } });
    expect(onBothSides('lfd')).toEqual([]);
    expect(JSON.stringify(table.schema)).not.toContain('lfd');
  });

  it('are not trained on from an own file, under whatever name, if the shared table holds them out', async () => {
    const own = visitsOf({ column: 'Fall', id: IDS.from1001, patients: 50, seed: 1 });
    const { tables, table, heldOut, cellsOf } = await read(numbered, { data: { partition: 'own' }, own });
    const left = withoutRepeats(tables.own as typeof table, table, heldOut);
    expect(left.rows).toBe(own.length - 4 * cellsOf(heldOut, 'lfd').size);
  });
});

describe('a Model without findGroups', () => {
  it('keeps its split and features, and its condition says that they flatter', async () => {
    const split = { findGroups: undefined };
    const { features, summary, onBothSides } = await read(numbered, { split });
    expect(features).toEqual(['lfd', ...FEATURES]);
    expect(onBothSides('lfd')).not.toEqual([]);
    expect(Object.keys(summary.record)).toEqual(['seed', 'columns', 'resets', 'limit']);
    expect(heldOutCondition({ learners: [] }, reportsOf(summary.columns))).toMatchObject({
      status: 'False',
      reason: 'RepeatedGroups',
      message: expect.stringContaining('rows with the same lfd resemble each other'),
    });
  });

  it('has no such condition for a column in data.keep', async () => {
    const rows = visitsOf({ column: 'lfd', marks: 'noisy' });
    const { summary } = await read(rows, { split: { findGroups: false }, data: { keep: ['lfd'] } });
    expect(summary.columns).toBeUndefined();
  });
});

describe('other columns', () => {
  it('stay features if they have ages and postcodes', async () => {
    const rows = independentOf({ rows: 400, column: 'q', values: 40, cell: (n) => 10_115 + 37 * n });
    const { features, summary } = await read(rows);
    expect([features?.length, summary.record.by]).toEqual([8, undefined]);
  });

  it.each([
    ['patient', ['USUBJID', 'PatientenNr', 'id_del_paciente', 'пациент', '患者ID', 'pat_id']],
    ['category', ['product_id', 'Postleitzahl', 'zip_code', 'Artikelnummer', 'admission_type_id']],
    ['measure', ['patient_age', 'cost_per_patient', 'Alter']],
    [undefined, ['PT', 'patients', 'acid']],
  ])('have the sense %s by their names', (sense, names) => {
    expect(names.map(senseOf)).toEqual(names.map(() => sense));
  });
});

describe('labels that drift in time', () => {
  const { normal, shuffled } = dice(1);
  const day = (at: number): string => new Date(at * 86_400_000).toISOString().slice(0, 10);
  const series = (drift: number): Row[] =>
    shuffled(
      Array.from({ length: 200 }, (_, at) => ({ on: day(at), x: normal(), ill: drift * Math.sin(at / 9) + normal() })),
    );
  const others = { task: 'regression' };

  it('are measured on the newest rows', async () => {
    const { test, cellsOf, summary, features } = await read(series(4), { others });
    expect([...cellsOf(test, 'on')].sort()[0]).toBe(day(160));
    expect([summary.columns, features]).toEqual([{ time: 'on' }, ['on', 'x']]);
  });

  it('are not assumed, and do not end the random split of a Model that has one', async () => {
    const { record } = (await read(series(0), { others })).summary;
    expect(record.by).toBeUndefined();
    expect((await read(series(4), { others, basis: record })).summary.record.by).toBeUndefined();
  });
});

describe('a column that gives the label away', () => {
  const rows = numbered.map((row) => ({ drug: row.ill === 'yes' ? 'given' : 'not', ...row }));

  it('stops a new Model, until it is ignored or kept', async () => {
    await expect(read(rows)).rejects.toThrow(/can be read off drug, .* data.ignore. .* data.keep/);
    expect((await read(rows, { data: { ignore: ['drug'] } })).features).toEqual(FEATURES);
    expect((await read(rows, { data: { keep: ['drug'] } })).features).toEqual(['drug', ...FEATURES]);
  });

  it('does not stop a Model that has trained', async () => {
    const basis = (await read(numbered)).summary.record;
    expect((await read(rows, { basis })).table.notes?.join()).toContain('drug gives away the label');
  });
});
