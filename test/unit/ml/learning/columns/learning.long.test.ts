import { describe, expect, it } from 'vitest';
import { readTable, suggestSchema } from '../../../../../src/ml/data/index.ts';
import { convertWeights, needsConversion } from '../../../../../src/ml/learning/model/convert-weights.ts';
import { pull, type Running, restore, started, train } from '../restore/pulled-folders.ts';
import { extended, fileOf, gaps, hourly, products, type Row, tickets } from './tables.ts';

const answers = ({ engine }: Running, rows: readonly Row[]) => engine.predict(rows);

function accuracyOf(running: Running, rows: readonly Row[]): number {
  const { classes = [], label = '' } = running.description.schema ?? {};
  const predicted = answers(running, rows).map((shares) => classes[shares.indexOf(Math.max(...shares))]);
  return rows.filter((row, i) => row[label] === predicted[i]).length / rows.length;
}

function r2Of(running: Running, rows: readonly Row[]): number {
  const labels = rows.map(({ orders }) => Number(orders));
  const mean = labels.reduce((sum, label) => sum + label) / labels.length;
  const errors = answers(running, rows).reduce((sum, [value], i) => sum + (value! - labels[i]!) ** 2, 0);
  return 1 - errors / labels.reduce((sum, label) => sum + (label - mean) ** 2, 0);
}

/** A Model without shared data, whose schema was suggested for these rows. */
async function declared(rows: readonly Row[], task: 'classification' | 'regression') {
  const spec = { format: 'auto', task, missing: 'fill', columnEncoding: 'extended' } as const;
  const { schema } = suggestSchema(await readTable(fileOf(rows), 'rows.csv', spec));
  return { source: undefined, partition: 'own', label: Object.keys(rows[0]!).at(-1), schema };
}

describe('being empty', () => {
  it.each([
    ['categories', ['car', 'car', 'house']],
    ['yes and no', ['yes', 'yes', 'no']],
    ['numbers', [1, 2, 2, 2, 3]],
    ['dates', ['2024-01-01', '2024-01-02', '2024-01-03']],
  ])('is learned among %s, also with a schema', async (_, values) => {
    const rows = gaps(values);
    for (const data of [{}, await declared(rows, 'classification')]) {
      const running = train(await started(extended(rows, 'classification', data)), 20);
      expect(accuracyOf(running, gaps(values, 2))).toBeGreaterThan(0.95);
    }
  });

  it('is learned with learning.privacy, and no private row changes the description', async () => {
    const withCodes = (seed: number, codes: number) => {
      const skus = products(codes, 1500, seed);
      return gaps([1, 2, 3], seed, 1500).map((row, i) => ({ sku: skus[i]!.sku!, ...row }));
    };
    const given = {
      ...extended(withCodes(1, 300), 'classification', { partition: 'own' }),
      learning: { privacy: { epsilon: '8', steps: 100, samplingRate: '0.1' } },
    };
    const one = await started({ ...given, options: { ownData: fileOf(withCodes(2, 400)) } });
    const other = await started({ ...given, options: { ownData: fileOf(withCodes(3, 50)) } });
    expect(other.description).toEqual(one.description);
    for (let i = 0; i < 10; i++) one.engine.update(10);
    expect(accuracyOf(one, withCodes(4, 300))).toBeGreaterThan(0.9);
  });

  it('starts without effect if a new export has the first gaps and a new category', async () => {
    const rows = gaps(['car', 'house']);
    const before = train(await started(extended(rows)), 20);
    const added = gaps(['boat'], 2, 100).map((row, i) => (i % 4 === 0 ? { ...row, income: '' } : row));
    const after = await started(extended([...rows, ...added]));
    expect(after.description.columns).toBe(before.description.columns + 2);
    expect(needsConversion(before.description, after.description)).toBe(true);
    const snapshot = before.engine.snapshot();
    const tensors = convertWeights(snapshot.tensors, before.description, after.description, true);
    expect(after.engine.evaluate({ ...snapshot, tensors }).accuracy).toBeGreaterThan(0.9);
  });
});

describe('a date', () => {
  const [past, next] = [hourly(0, 1008, '+09:00'), hourly(1008, 168, '-05:00')];

  it.each([false, true])(
    'gives the orders of the next week by the local hour, and none below 0 (schema: %s)',
    async (hasSchema) => {
      const data = hasSchema ? await declared(past, 'regression') : {};
      const running = train(await started(extended(past, 'regression', data)), 60);
      expect(r2Of(running, next)).toBeGreaterThan(0.9);
      expect(Math.min(...answers(running, next).flat())).toBe(0);
    },
  );
});

it('predicts negative quantities if the labels have some', async () => {
  const rows = hourly(0, 500).map((row) => ({ ...row, orders: Number(row.orders) - 10 }));
  const running = train(await started(extended(rows, 'regression')), 20);
  expect(Math.min(...answers(running, rows).flat())).toBeLessThan(-5);
});

describe('codes', () => {
  it.each([
    [400, 10_000, 2],
    [400, 10_000, 5],
    [2500, 60_000, 2],
  ])('are learned: %i in %i rows with %i classes', async (codes, rows, classes) => {
    const running = train(await started(extended(products(codes, rows, 1, classes))), 20);
    expect(accuracyOf(running, products(codes, 2000, 2, classes))).toBeGreaterThan(0.85);
  });

  it('are learned if the table has nothing else', async () => {
    const only = (seed: number) => products(400, 10_000, seed).map((row) => ({ ...row, weight: 1 }));
    expect(accuracyOf(train(await started(extended(only(1))), 20), only(2).slice(0, 4000))).toBeGreaterThan(0.85);
  });

  it('answer as before when a version is restored with other rows', async () => {
    const before = train(await started(extended(products(400, 2000, 1, 3))), 5);
    const after = await restore(
      await pull(before),
      extended(products(500, 2000, 2, 3), 'classification', { columnEncoding: undefined }),
    );
    expect(answers(after, products(500, 50, 3))).toEqual(answers(before, products(500, 50, 3)));
  });

  it('are listed in a suggested schema if they are frequent', async () => {
    const rows = [...products(300, 600), ...products(3, 300)];
    expect((await declared(rows, 'classification')).schema.columns?.[0]?.categories).toEqual(['P0', 'P1', 'P2']);
    expect((await declared(products(400, 600), 'classification')).schema.columns).toMatchObject([{ name: 'weight' }]);
  });
});

describe('a text beside a number', () => {
  const WORDS = { words: ['comment'] };
  const [rows, later] = [tickets(1500), tickets(500, 2)];
  const trained = async (data: object) => train(await started(extended(rows, 'classification', data)), 20);

  it('gives a model that beats each of them alone', async () => {
    expect(accuracyOf(await trained(WORDS), later)).toBeGreaterThan(0.9);
    const withoutAmount = later.map(({ amount: _, ...row }) => row);
    const withoutComment = later.map(({ comment: _, ...row }) => row);
    expect(accuracyOf(await trained({ ...WORDS, ignore: ['amount'] }), withoutAmount)).toBeLessThan(0.65);
    expect(accuracyOf(await trained({ ignore: ['comment'] }), withoutComment)).toBeLessThan(0.65);
  });

  it('answers as before when a version is restored with other rows', async () => {
    const before = await trained(WORDS);
    const after = await restore(await pull(before), extended(later, 'classification', { columnEncoding: undefined }));
    expect(answers(after, later)).toEqual(answers(before, later));
  });

  it('is refused for a restored version that has no words', async () => {
    const folder = await pull(await trained({ ignore: ['comment'] }));
    await expect(restore(folder, extended(rows, 'classification', WORDS))).rejects.toThrow('Remove it from data.words');
  });

  it('goes on from its weights in a new export with other words', async () => {
    const before = await trained(WORDS);
    const after = await started(extended([...rows, ...later], 'classification', WORDS));
    const snapshot = before.engine.snapshot();
    const tensors = convertWeights(snapshot.tensors, before.description, after.description, true);
    expect(after.engine.evaluate({ ...snapshot, tensors }).accuracy).toBeGreaterThan(0.85);
  });

  it('is learned from private rows, which change no word of the description', async () => {
    const given = {
      ...extended(rows, 'classification', { ...WORDS, partition: 'own' }),
      learning: { privacy: { epsilon: '8', steps: 100, samplingRate: '0.1' } },
    };
    const secret = tickets(1500, 3).map((row) => ({ ...row, comment: `${row.comment} secret` }));
    const one = await started({ ...given, options: { ownData: fileOf(secret) } });
    const other = await started({ ...given, options: { ownData: fileOf(tickets(1500, 4)) } });
    expect(other.description).toEqual(one.description);
    for (let i = 0; i < 10; i++) one.engine.update(10);
    expect(accuracyOf(one, later)).toBeGreaterThan(0.7);
  });
});
