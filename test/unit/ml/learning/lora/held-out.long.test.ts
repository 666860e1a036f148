import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { homeWith } from '../../../cli/train/files.ts';
import { fileOf } from '../columns/tables.ts';
import { started } from '../restore/pulled-folders.ts';

const reviews = (first: number, length: number) =>
  Array.from({ length }, (_, i) => ({
    author: `A${(first + i) % 30}`,
    text: `the crow ${first + i}`,
    mood: i % 2 ? 'good' : 'bad',
  }));

describe.each([
  ['LoRA', { lora: { rank: 2 } }],
  ['a head', {}],
])('%s', (_, pretrained) => {
  const start = (data: object, options: object = {}) =>
    started({
      file: fileOf(reviews(0, 120)),
      encoder: 'bert',
      pretrained,
      data: { text: ['text'], label: 'mood', ...data },
      options: { split: 'none', ...options },
    });

  it('tests on all rows of a test file, unless the spec asks for fewer', async () => {
    const { folder } = await homeWith({
      'set/train.csv': fileOf(reviews(0, 60)),
      'set/test.csv': fileOf(reviews(60, 50)),
    });
    const options = { data: { folder: join(folder, 'set') } };
    expect((await start({ split: { given: true } }, options)).engine.split.testRows).toBe(50);
    expect((await start({ split: { given: true, testRows: 20 } }, options)).engine.split.testRows).toBe(20);
  });

  it('holds out whole groups of own texts', async () => {
    const own = { source: undefined, partition: 'own', schema: { classes: ['bad', 'good'] } };
    const { engine } = await start({ ...own, split: { group: 'author', testRows: 12 } });
    expect(engine.analyze(engine.snapshot()).resampled).toEqual({ unit: 'group', count: 3 });
  });
});
