import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { type SplitRecord, type SplitWay, TrainingSpec } from '../../../../src/api/index.ts';
import { seeded } from '../../../../src/lib/base/index.ts';
import {
  concatRows,
  DataError,
  type DataFile,
  type Dataset,
  DEFAULT_DATA_LIMITS,
  prepareData,
  readRawExamples,
  withoutRepeats,
} from '../../../../src/ml/data/index.ts';
import { heldOutRows } from '../../../../src/ml/learning/thread/held-out-rows.ts';
import { leaksAfter } from '../../../../src/validator/learn/data/split/agree-split.ts';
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

/** A table without a file, with one row for each key. */
function tableOf(keys: readonly number[], kind?: SplitWay['kind'], values: readonly number[] = []): Dataset {
  return {
    ...{ rows: keys.length, columns: 1, shape: [1], classes: 0, kind: 'float32' },
    labels: new Float32Array(keys.length),
    keys: Float64Array.from(keys),
    splitBy: kind && { kind, values: Float64Array.from(values) },
    read: (rows) => Float32Array.from(rows, (row) => keys[row]!),
    close() {},
  };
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

  it('gives up no more groups than the metrics need', () => {
    const rows = range(0, 20_000);
    const table = tableOf(
      rows,
      'group',
      rows.map((row) => row % 1000),
    );
    const model = modelOf({ group: 'by', testRows: 400, validationRows: 400 });
    expect(heldOutRows(table, { model, split: 'none' }).train).toHaveLength(18_000);
  });

  it('keeps its record if the only test group has nearly all held-out rows', async () => {
    const sizes = { group: 'by', testRows: 40, validationRows: 10 };
    const first = await splitOf(
      csv(range(0, 240), (row) => row % 6),
      sizes,
    );
    const [tested, validated] = [first.test[0]! % 6, first.validation[0]! % 6];
    const rows = range(0, 240).filter((row) => row % 6 !== validated || row < 30);
    const next = await splitOf(
      csv(rows, (row) => row % 6),
      sizes,
      first.summary.record,
    );
    expect([next.summary.record.resets, new Set(next.test.map((row) => row % 6))]).toEqual([0, new Set([tested])]);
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

it.each([undefined, 'group', 'time', 'given'] as const)(
  'gives the same split with its own record as the basis, for the way %s',
  (kind) => {
    const random = seeded(7);
    const upTo = (most: number): number => 1 + Math.floor(most * random() ** 2);
    const splitOrNothing = (...given: Parameters<typeof heldOutRows>) => {
      try {
        return heldOutRows(...given);
      } catch (error) {
        if (!(error instanceof DataError)) throw error;
        return undefined;
      }
    };
    let checked = 0;
    for (let run = 0; run < 50; run++) {
      const [different, groups, hasValidationFile] = [upTo(5000), 2 + upTo(30), random() < 0.5];
      const setOf = (): number => (random() < 0.8 ? 0 : hasValidationFile && random() < 0.3 ? 1 : 2);
      const way = kind === undefined ? {} : { [kind]: kind === 'given' || 'by' };
      const model = modelOf({
        ...way,
        ...((kind !== 'given' || random() < 0.5) && { testRows: upTo(kind === 'given' ? 500 : 30) }),
        ...(random() < 0.5 && { validationRows: upTo(kind === 'given' ? 100 : 20) }),
      });
      let basis: SplitRecord | 'none' = 'none';
      for (let exports = 0; exports < 3; exports++) {
        const keys = range(0, 10 + upTo(200)).map(() => upTo(different));
        const table = tableOf(keys, kind, keys.map(kind === 'given' ? setOf : () => upTo(groups)));
        const first = splitOrNothing(table, { model, split: basis });
        if (first === undefined) continue;
        basis = first.summary.record;
        const again = heldOutRows(table, { model, split: basis });
        expect(again.summary.record).toEqual(basis);
        expect([again.test, again.validation, again.train].join(' ')).toBe(
          [first.test, first.validation, first.train].join(' '),
        );
        checked++;
      }
    }
    expect(checked).toBeGreaterThan(50);
  },
);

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
