import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { type SplitRecord, TrainingSpec } from '../../../../src/api/index.ts';
import {
  concatRows,
  type DataFile,
  DEFAULT_DATA_LIMITS,
  prepareData,
  readRawExamples,
  withoutRepeats,
} from '../../../../src/ml/data/index.ts';
import { heldOutRows } from '../../../../src/ml/learning/thread/held-out-rows.ts';
import { leaksAfter } from '../../../../src/validator/learn/split/agree-split.ts';
import { scratch } from './read-data.ts';

const context = { limits: DEFAULT_DATA_LIMITS, scratch };
const source = { claim: { claimName: 'data', path: 'data' } };
const range = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, at) => from + at);

/** The label of a row is its number, by which tests recognize it. */
const csv = (rows: readonly number[], by: (row: number) => unknown = () => 1): Buffer =>
  Buffer.from(['by,x,y', ...rows.map((row) => `${by(row)},${row / 7},${row}`)].join('\n'));
const machine = (row: number): string => `M${row % 40}`;
const day = (row: number): string => new Date(Math.floor(row / 3) * 86_400_000).toISOString().slice(0, 10);

function folder(files: Readonly<Record<string, Buffer>>): DataFile {
  const root = mkdtempSync(join(scratch, 'sets-'));
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), content);
  }
  return { folder: root };
}

function modelOf(split: object, data: object = {}, others: object = {}) {
  const fixed = { task: 'regression', learning: { earlyStopping: {} } };
  const spec = TrainingSpec.parse({ ...fixed, data: { source, label: 'y', split, ...data }, ...others });
  return { uid: 'uid', name: 'rows', probeSeed: 1, spec };
}

async function splitOf(file: DataFile, split: object, basis: SplitRecord | 'none' = 'none', data: object = {}) {
  const model = modelOf(split, { ignore: ['by'], ...data });
  const { shared } = await prepareData({ model, data: file }, context);
  const { test, validation, train, summary } = heldOutRows(shared, { model, split: basis });
  const numbers = (rows: Int32Array) => Array.from(rows, (row) => shared.labels[row] as number).sort((a, b) => a - b);
  return { test: numbers(test), validation: numbers(validation), train: numbers(train), summary, table: shared };
}

describe('data.split.group', () => {
  const split = { group: 'by', testRows: 96 };
  const machinesOf = (rows: readonly number[]) => new Set(rows.map(machine));

  it('puts no group into two sets', async () => {
    const { test, validation, train } = await splitOf(csv(range(0, 480), machine), split);
    expect([test, validation, train].map((rows) => machinesOf(rows).size)).toEqual([8, 4, 28]);
    expect(machinesOf([...test, ...validation, ...train]).size).toBe(40);
  });

  it('never holds out a group that an earlier export has trained on, however it is spelled', async () => {
    const first = await splitOf(csv(range(0, 480), machine), split);
    const fewer = range(1000, 1200).filter((row) => machine(row) !== machine(first.test[0]!));
    const next = await splitOf(
      csv(fewer, (row) => machine(row).toLowerCase()),
      split,
      first.summary.record,
    );
    const trained = machinesOf(first.train);
    expect([...next.test, ...next.validation].filter((row) => trained.has(machine(row)))).toEqual([]);
    expect(leaksAfter({ split: first.summary.record }, next.summary)).toEqual([]);
  });

  it('leaves the held-out groups out of own data', async () => {
    const model = modelOf(split, { ignore: ['by'], partition: 'own' });
    const files = { data: csv(range(0, 480), machine), ownData: csv(range(1000, 1040), machine) };
    const { shared, own } = await prepareData({ model, ...files }, context);
    const { test, validation } = heldOutRows(shared, { model, split: 'none' });
    expect(withoutRepeats(own!, shared, concatRows(test, validation)).rows).toBe(28);
  });

  it('is read beside texts', async () => {
    const model = modelOf(split, { text: ['x'] }, { architecture: { pretrained: { hub: 'a/b' } } });
    const { shared } = await readRawExamples({ model, data: csv(range(0, 480), machine) }, context);
    shared.close();
    expect(new Set(shared.digests.splitBy?.values).size).toBe(40);
  });

  it('refuses too few groups, and does not split at random instead', async () => {
    await expect(
      splitOf(
        csv(range(0, 480), (row) => row % 2),
        split,
      ),
    ).rejects.toThrow('leave no group to train on');
  });

  it('refuses rows without a group, or leaves them out with a note', async () => {
    const file = csv(range(0, 480), (row) => (row === 5 ? '' : machine(row)));
    await expect(splitOf(file, split)).rejects.toThrow(/Row 7 .* has no group in column by/);
    const { table } = await splitOf(file, split, 'none', { missing: 'fill' });
    expect(table.rows).toBe(479);
    expect(table.notes).toContain('Rows without a group in column by are left out: 1.');
  });
});

describe('data.split.time', () => {
  const split = { time: 'by', testRows: 30, validationRows: 15 };

  it.each<[string, (row: number) => unknown]>([
    ['dates', day],
    ['dates with the day first', (row) => day(row).split('-').reverse().join('/')],
    ['numbers around zero', (row) => (row - 280) / 8],
    ['nanoseconds', (row) => `${1_700_000_000 + row}000000000`],
  ])('holds out the newest rows by %s, and those before them for validation', async (_, time) => {
    const sets = await splitOf(csv(range(0, 300).reverse(), time), split);
    expect(sets).toMatchObject({ train: range(0, 255), validation: range(255, 270), test: range(270, 300) });
  });

  it('keeps equal times on one side', async () => {
    const { test, validation, train } = await splitOf(csv(range(0, 300), day), { ...split, testRows: 31 });
    const days = [test, validation, train].flatMap((rows) => [...new Set(rows.map(day))]);
    expect(new Set(days).size).toBe(days.length);
  });

  it('moves on with a later export, but never back to rows that were trained on', async () => {
    const { record } = (await splitOf(csv(range(0, 300), day), split)).summary;
    expect((await splitOf(csv(range(0, 360), day), split, record)).test).toEqual(range(330, 360));
    const earlier = await splitOf(csv(range(0, 285), day), split, record);
    expect([earlier.train, earlier.summary.isShort]).toEqual([range(0, 255), true]);
  });

  it('refuses what is no time', async () => {
    await expect(splitOf(csv(range(0, 300), machine), split)).rejects.toThrow('All times must be dates');
  });
});

describe('data.split.given', () => {
  const split = { given: true };
  const [train, test] = [csv(range(0, 200)), csv(range(190, 600))];

  it('tests on all rows of the test file, and trains on none of them', async () => {
    const sets = await splitOf(folder({ 'train.csv': train, 'test.csv': test }), split);
    expect(sets.test).toEqual(range(190, 600));
    expect([...sets.train, ...sets.validation].sort((a, b) => a - b)).toEqual(range(0, 190));
    expect(sets.validation).toHaveLength(20);
  });

  it('takes validation rows from their folder', async () => {
    const files = { 'split=train/0.csv': train, 'split=val/0.csv': csv(range(700, 720)), 'split=test/0.csv': test };
    const sets = await splitOf(folder(files), split);
    expect(sets).toMatchObject({ train: range(0, 190), validation: range(700, 720), table: { columns: 1 } });
  });

  it('allows more training rows, and reports another test file', async () => {
    const { record } = (await splitOf(folder({ 'train.csv': train, 'test.csv': test }), split)).summary;
    const leaksOf = async (files: Record<string, Buffer>) =>
      leaksAfter({ split: record }, (await splitOf(folder(files), split, record)).summary);
    expect(await leaksOf({ 'train.csv': csv(range(-50, 200)), 'test.csv': test })).toEqual([]);
    expect(await leaksOf({ 'train.csv': train, 'test.csv': csv(range(100, 600)) })).toEqual(['TestFileChanged']);
  });
});

it('reports another way to split as a leak', async () => {
  const file = csv(range(0, 300), day);
  const { record } = (await splitOf(file, { testRows: 30 })).summary;
  const { summary } = await splitOf(file, { testRows: 30, time: 'by' }, record);
  expect(leaksAfter({ split: record }, summary)).toEqual(['SplitChanged']);
});

it.each<[object, object, string]>([
  [{ group: 'a', time: 'b' }, {}, 'data.split.time cannot be used with data.split.group'],
  [{ group: 'a', given: true }, {}, 'data.split.group cannot be used with data.split.given'],
  [{ group: 'a' }, { users: {} }, 'cannot be used with data.users'],
  [{ time: 'a' }, { partition: 'own' }, 'own rows may be newer'],
  [{ given: true }, { source: { url: 's3://bucket/rows/' } }, 'name a zip or tar file'],
])('refuses the split %j with %j', (split, data, message) => {
  expect(() => modelOf(split, data)).toThrow(message);
});
