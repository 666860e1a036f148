import { describe, expect, it } from 'vitest';
import type { Format } from '../../../../../src/client/pull/formats.ts';
import type { Instance } from '../../../../../src/ml/data/index.ts';
import { MODELS } from '../../../cli/pull/exported-models.ts';
import { npy, png, zip } from '../../data/data-files.ts';
import { tickets, ticketsCsv } from '../head/tickets.ts';
import { asked, csv, loans } from './loans.ts';
import { type Case, pull, restore, started, train } from './pulled-folders.ts';

/** @param rows default: numbers that are token ids too */
type Trip = Case & { readonly rows?: readonly Instance[]; readonly format?: Format };

const range = (length: number): number[] => Array.from({ length }, (_, i) => i);
const table = (header: string, more: Partial<Trip> = {}): Trip => ({ file: csv(header), rows: asked(header), ...more });

function arrays(shape: readonly number[], classes = 3, descr = '<f4'): Buffer {
  const size = shape.reduce((a, b) => a * b);
  const values = range(60).flatMap((row) => range(size).map((i) => ((row % classes) + ((row >> (i % 6)) & 1)) % 4));
  return zip({
    'x.npy': npy([60, ...shape], values, { descr }),
    'y.npy': npy(
      [60],
      range(60).map((row) => row % classes),
    ),
  });
}

const images = (...folders: readonly string[]): Buffer =>
  zip(
    Object.fromEntries(
      range(20).map((i) => [`${folders[i % 2]}/${i}.png`, png(4, 4, Array(16).fill((i % 2) * 200 + i))]),
    ),
  );

const columns = [
  { name: 'income', offset: '3000', factor: '0.002' },
  { name: 'region', categories: ['south', 'north', 'east'] },
];
const schema = { columns, classes: ['repaid', 'late'] };
const own = { partition: 'own', source: undefined };
const days = Buffer.from(['text,days', ...tickets(30).map(([text], i) => `${text},${100 * (i % 3)}`)].join('\n'));

const TRIPS: Readonly<Record<string, Trip>> = {
  'three classes': table('income,debt,grade'),
  'two classes': table('income,debt,outcome'),
  pegasos: table('income,debt,outcome', { architecture: { preset: 'pegasos' }, data: { classes: 2 } }),
  regression: table('income,debt,limit', { task: 'regression' }),
  'data.scale': table('income,debt,grade', { data: { scale: '3000' } }),
  'categories, dates, missing values and large numbers': table('income,region,opened,age,stamp,grade', {
    data: { missing: 'fill' },
  }),
  'a table without a header': {
    file: Buffer.from(
      range(60)
        .map((i) => [i, i % 5, i % 2])
        .join('\n'),
    ),
  },
  'a declared schema': table('income,region,outcome', { data: { schema } }),
  'own data with a shared probe': table('income,region,outcome', {
    data: { partition: 'own' },
    options: { ownData: csv('outcome,region,income', loans(2)) },
  }),
  'own data alone': table('income,region,outcome', { data: { ...own, schema } }),
  'own data alone, for regression': table('income,region,limit', {
    task: 'regression',
    data: { ...own, schema: { columns, target: { offset: '20000', factor: '0.0003' } } },
  }),
  'arrays, pulled as onnx': { file: arrays([3, 2]), format: 'onnx' },
  'arrays of bytes': { file: arrays([6], 3, '|u1') },
  images: { file: images('day', 'night'), architecture: { preset: 'cnn' } },
  'images in numbered folders': { file: images('0', '1') },
  'token ids': { file: arrays([6]), architecture: { preset: 'text', vocabulary: 4 } },
  'a head on texts': { file: ticketsCsv(30), encoder: 'bert', data: { text: ['text'] } },
  'a head for regression': { file: days, encoder: 'bert', task: 'regression', data: { text: ['text'] } },
  'a head on images': { file: images('day', 'night'), encoder: 'vit' },
  ...Object.fromEntries(
    (
      [
        ['a sigmoid output', 'tfjs'],
        ['normalization on several axes', 'tfjs'],
        ['rectifiers, regularizers and constraints', 'keras'],
        ['residual blocks and branches of unequal depth', 'tfjs'],
        ['masked GRU and mean in a functional model', 'keras'],
      ] as const
    ).map(([name, format]) => {
      const { task, architecture, shape, columns, classes } = MODELS[name]!;
      return [
        name,
        { task, architecture, format, file: arrays(shape ?? [columns], classes || 3), learning: { localSteps: 2 } },
      ];
    }),
  ),
};

describe('a model that is pulled and restored twice', () => {
  it.each(Object.entries(TRIPS))('predicts the same and trains on: %s', async (_, { rows, format, ...given }) => {
    let before = train(await started(given));
    const instances = rows ?? range(4).map((row) => range(before.description.columns).map((i) => (row + i) % 4));
    for (const file of ['model.json', 'manifest.cbor']) {
      const folder = await pull(before, format);
      const after = await restore(folder, given, file in folder ? file : undefined);
      const predictions = before.engine.predict(instances);
      expect(after.engine.predict(instances)).toEqual(predictions);
      // Versions answer with nothing but these two.
      expect(after.description).toEqual(before.description);
      expect(after.engine.snapshot().tensors).toEqual(before.engine.snapshot().tensors);
      expect(after.engine.runtime).toBe(before.engine.runtime);

      train(after, 3);
      expect(after.engine.snapshot().tensors).not.toEqual(before.engine.snapshot().tensors);
      expect(after.engine.score().loss).toBeLessThan(1.1 * before.engine.score().loss + 0.05);
      before = after;
    }
  });
});

it('a head is refused without the pretrained model and the text columns that it was trained on', async () => {
  const given = TRIPS['a head on texts']!;
  const folder = await pull(await started(given));
  await expect(restore(folder, { ...given, encoder: 'vit' })).rejects.toThrow(/very pretrained model.*tiny\/model/);
  await expect(restore(folder, { file: given.file })).rejects.toThrow(/very pretrained model/);
  await expect(restore(folder, { ...given, data: { text: ['topic'] } })).rejects.toThrow('data.text is ["topic"]');
  await expect(restore(await pull(await started(TRIPS.regression!)), given)).rejects.toThrow(/not the .* pulled head/);
});

it('images of another size are resized to that of the pulled model, and arrays of another shape are refused', async () => {
  const larger = zip(Object.fromEntries(range(20).map((i) => [`${i % 2}/${i}.png`, png(6, 6, Array(36).fill(i))])));
  const before = await started({ file: images('0', '1') });
  const folder = await pull(before);
  expect((await restore(folder, { file: larger })).description).toEqual(before.description);
  await expect(restore(folder, { file: arrays([1, 4, 4], 2) })).rejects.toThrow(
    'shape [4,4,1], but those of the data have [1,4,4]',
  );
});

it('weights in several files are restored', async () => {
  const layers = [1100, 1000, 3].map((units) => ({ class_name: 'Dense', config: { units } }));
  const given = { file: csv('income,debt,grade'), architecture: { layers } };
  const before = await started(given);
  const folder = await pull(before);
  expect(folder).toHaveProperty(['group1-shard2of2.bin']);
  const rows = asked('income,debt,grade');
  expect((await restore(folder, given)).engine.predict(rows)).toEqual(before.engine.predict(rows));
});
