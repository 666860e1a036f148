import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { completeSpec, requiredAfter, settingsOf, WrittenSpec } from '../../../../../src/api/index.ts';
import { readTable, suggestSchema } from '../../../../../src/ml/data/index.ts';
import { tensorFlow } from '../../../cli/pull/tensorflow.ts';
import { asked, csv, loans } from '../restore/loans.ts';
import { pull, restore, started, train } from '../restore/pulled-folders.ts';

const architecture = { preset: 'tabular' };
const LIMIT = 'income,debt,region,limit';
const limits = { architecture, task: 'regression', file: csv(LIMIT) };

describe('preset tabular', () => {
  it('learns that one exact amount decides the class', async () => {
    const rows = loans(1, 600).map((row, i) => ({ ...row, income: i % 40, outcome: i % 40 === 17 ? 'b' : 'a' }));
    const { engine } = train(await started({ architecture, file: csv('income,debt,outcome', rows) }), 40);
    expect(engine.predict([16, 17, 18].map((income) => [income, 900])).map(([, b]) => Math.round(b!))).toEqual([
      0, 1, 0,
    ]);
  });

  it('is harmed neither by an outlier in the data nor by one in a request', async () => {
    const { engine } = train(
      await started({ ...limits, file: csv(LIMIT, [...loans(), { ...loans()[0], income: 1e15 }]) }),
    );
    expect(engine.evaluate().metrics?.r2).toBeGreaterThan(0.95);
    const [usual, far, absurd] = engine.predict(
      [3800, 1e4, 1e9].map((income) => ({ income, debt: 900, region: 'east' })),
    );
    expect(absurd).toEqual(far);
    expect(absurd![0]).toBeLessThan(1.2 * usual![0]!);
  });

  it('learns despite an absurd label', async () => {
    const file = csv(LIMIT, [...loans(1, 1000), { ...loans(2)[0], limit: 99_999_999 }]);
    expect(train(await started({ ...limits, file })).engine.evaluate().metrics?.r2).toBeGreaterThan(0.9);
  });

  it.each(['manifest.cbor', 'model.json'])(
    'keeps its bins when it is restored from %s with other rows',
    async (file) => {
      const before = train(await started(limits), 2);
      const after = await restore(await pull(before), { ...limits, file: csv(LIMIT, loans(2)) }, file);
      expect(after.engine.predict(asked(LIMIT))).toEqual(before.engine.predict(asked(LIMIT)));
    },
  );

  it('refuses a table in which nothing varies', async () => {
    const file = csv(
      'debt,limit',
      loans().map((row) => ({ ...row, debt: 1 })),
    );
    await expect(started({ ...limits, file, options: { split: 'position' } })).rejects.toThrow(
      'All features are constant',
    );
  });

  it('has defaults that give way to a choice, and is refused by release 0.3.0', () => {
    const specOf = (learning: object) => {
      const written = { architecture, learning, data: { source: { builtin: 'digits' } } };
      return completeSpec(WrittenSpec.parse(written));
    };
    const choice = { batchSize: 32, optimizer: { name: 'sgd', learningRate: '0.1' } };
    expect(settingsOf(specOf({}))).toMatchObject({
      batchSize: 128,
      optimizer: { weightDecay: '0.01' },
    });
    expect(settingsOf(specOf(choice))).toMatchObject(choice);
    expect(requiredAfter('0.3.0', specOf({}))).toContain('architecture.preset');
  });
});

describe('preset tabular among owners', () => {
  const suggested = async (rows = loans()) =>
    suggestSchema(await readTable(csv(LIMIT, rows), 'loans.csv', { format: 'auto', task: 'regression' })).schema;

  it('takes its bins from the schema alone', async () => {
    const data = { source: undefined, partition: 'own', schema: await suggested() };
    const one = train(await started({ ...limits, data }));
    const other = await started({ ...limits, data, file: csv(LIMIT, loans(2)) });
    expect(other.description).toEqual(one.description);
    expect(other.engine.evaluate(one.engine.snapshot()).metrics?.r2).toBeGreaterThan(0.95);
  });

  it('suggests rounded bins without the extremes, and none for few rows', async () => {
    const { columns } = await suggested([...loans(), { ...loans()[0], income: 98_765 }]);
    expect(columns?.[0]?.factor).toBe('0.002');
    expect(columns?.[0]?.bins?.join(' ')).toMatch(/^([23]\d\d0 ?){5}$/);
    expect((await suggested(loans(1, 60))).columns?.[0]).not.toHaveProperty('bins');
  });

  it('learns with privacy from bins of the public rows', async () => {
    const given = {
      ...limits,
      data: { partition: 'own' },
      learning: { privacy: { epsilon: '8', steps: 60, samplingRate: '0.1' } },
    };
    const one = await started({ ...given, options: { ownData: csv(LIMIT, loans(2, 1000)) } });
    const other = await started({ ...given, options: { ownData: csv(LIMIT, loans(3)) } });
    expect(other.description).toEqual(one.description);
    for (let i = 0; i < 6; i++) one.engine.update(10);
    expect(one.engine.score().loss).toBeLessThan(0.5);
  });
});

it('preset tabular predicts the same in TensorFlow.js', async () => {
  const running = train(await started({ architecture, file: csv('income,debt,grade') }), 3);
  const rows = [
    [2500, 800],
    [3333, 1000],
    [1e9, -5],
  ];
  const expected = running.engine.predict(rows);
  await using folder = await mkdtempDisposable(join(tmpdir(), 'tabular-'));
  for (const [name, bytes] of Object.entries(await pull(running))) await writeFile(join(folder.path, name), bytes);
  expect((await tensorFlow(folder.path)).predict(rows)).toEqual(
    expected.map((row) => row.map((value) => expect.closeTo(value, 4))),
  );
});
