/** Groups, times and negative labels in the commands for owners who share no rows. */
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { Model, TrainingSpec } from '../../../src/api/index.ts';
import { type DataFlags, data } from '../../../src/cli/commands/data.ts';
import { compareOwnFile } from '../../../src/cli/network/study/own-check.ts';
import { printResult } from '../../../src/cli/network/study/print-result.ts';
import { fakeIo } from './fake-io.ts';
import { type Columns, csv, homeWith } from './train/files.ts';

const heat = (row: number): number => (row * 37) % 101;
const PATIENTS: Columns = {
  patient: (row) => `P${row % 30}`,
  heat,
  y: (row) => ((row % 30) ** 2 % 47) + heat(row) / 100,
};
const PRICES: Columns = {
  day: (row) => new Date(row * 86_400_000).toISOString().slice(0, 10),
  heat,
  y: (row) => (50 + 40 * Math.sin(row / 20)).toFixed(2),
};

async function shown(columns: Columns, flags: Partial<DataFlags>) {
  const io = await homeWith({ 'rows.csv': csv(columns, 150) });
  await data({ file: 'rows.csv', task: 'regression', label: 'y', ...flags }, io);
  return { out: io.written.out(), err: io.written.err() };
}

describe('murmur data', () => {
  it.each<[string, string, Columns]>([
    ['group', 'patient', PATIENTS],
    ['time', 'day', PRICES],
  ])('--schema leaves the %s to each site, unless a flag names it', async (flag, column, columns) => {
    const found = await shown(columns, { schema: true });
    expect(found.err).toContain(`as with --${flag} ${column}.`);
    expect(found.out).not.toMatch(/split:|patient/);
    const { out, err } = await shown(columns, { schema: true, [flag]: column });
    expect(TrainingSpec.parse(parse(out)).data.split).toMatchObject({ [flag]: column });
    expect(out).not.toContain('P12');
    expect(err).not.toContain(`--${flag}`);
  });

  it('leaves the groups out of the features of shared data', async () => {
    const { data } = JSON.parse((await shown(PATIENTS, { group: 'patient', output: 'json' })).out);
    expect(data).toMatchObject({ ignore: ['patient'], split: { group: 'patient' } });
    expect(data).not.toHaveProperty('splitWay');
  });

  it('refuses too few groups, and groups of conversations', async () => {
    await expect(shown({ ward: (row) => row % 2, ...PRICES }, { group: 'ward' })).rejects.toThrow('at least 3');
    const io = await homeWith({ 'chats.jsonl': '{"text": "a"}' });
    await expect(data({ file: 'chats.jsonl', task: 'generation', group: 'a' }, io)).rejects.toThrow('labelled tables');
  });
});

describe("an owner's file for a joint Model", () => {
  async function checked(columns: Columns, fields: object, nonNegative = true): Promise<string> {
    const schema = { columns: [{ name: 'heat' }], target: { offset: '20', factor: '0.05', nonNegative } };
    const spec = {
      task: 'regression',
      data: { partition: 'own', label: 'y', columnEncoding: 'extended', schema, ...fields },
    };
    const io = await homeWith({ 'rows.csv': csv(columns) });
    await compareOwnFile({ name: 'rows', uid: 'uid', spec }, { file: 'rows.csv', reading: {} }, [], io);
    return io.written.err();
  }

  it('gets a warning if its labels are negative, and predictions cannot be', async () => {
    const columns = { heat, y: (row: number) => row - 3 };
    expect(await checked(columns, {})).toContain('set data.schema.target.nonNegative to false');
    expect(await checked(columns, {}, false)).not.toContain('negative');
  });

  it('is refused before anything is signed if it has too few groups', async () => {
    const columns = { ...PATIENTS, patient: (row: number) => row % 2 };
    await expect(checked(columns, { split: { group: 'patient' } })).rejects.toThrow('at least 3');
  });

  it('needs no test file if the reference data have one', async () => {
    const fields = { source: { url: 'https://data.test/sets.zip' }, sha256: 'a'.repeat(64), split: { given: true } };
    expect(await checked(PATIENTS, fields)).toContain('has 60 rows');
  });
});

it('murmur network train shows intervals, and warns of a class that is never predicted', () => {
  const io = fakeIo();
  const model = Model.parse({
    apiVersion: 'murmuration.dev/v1alpha1',
    kind: 'Model',
    metadata: { name: 'fraud' },
    spec: { data: { source: { builtin: 'digits' } } },
  });
  const evaluation = {
    version: { age: 1 },
    isOwn: true,
    rows: 100,
    metrics: { accuracy: 0.97 },
    baseline: { metrics: { accuracy: 0.97 }, answer: 'ok' },
    intervals: { accuracy: { low: 0.91, high: 0.99 } },
    warnings: [{ reason: 'ClassNeverPredicted', message: 'The model never predicts the class "fraud" (3 rows).' }],
  };
  printResult({ model, ending: 'served', evaluation }, { where: '' }, { file: 'rows.csv' }, io);
  expect(io.written.out()).toMatch(/95 % interval.*\n! The model never predicts the class "fraud"/s);
});
