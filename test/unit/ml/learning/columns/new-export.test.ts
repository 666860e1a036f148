import { describe, expect, it } from 'vitest';
import { TrainingSpec } from '../../../../../src/api/index.ts';
import { allRows, featuresIn, readTable, type SourceColumn } from '../../../../../src/ml/data/index.ts';
import type { ModelDescription } from '../../../../../src/ml/learning/model/description.ts';
import { earlierFeaturesOf } from '../../../../../src/ml/learning/model/earlier-places.ts';
import { fitTask, targetNotes } from '../../../../../src/ml/learning/thread/fit-task.ts';
import { fileOf } from './tables.ts';

describe('a feature of a new export', () => {
  const modelOf = (columns: readonly SourceColumn[], classes = ['b', 'c']): ModelDescription => ({
    task: 'classification',
    architecture: { preset: 'tabular' },
    classes: classes.length,
    columns: featuresIn(columns),
    scaling: { factor: 1 },
    schema: { columns, classes },
  });
  const column = (fields: Partial<SourceColumn>): SourceColumn => ({
    name: 'x',
    kind: 'category',
    fill: null,
    ...fields,
  });
  const [two, gaps] = [column({ categories: ['a', 'b'] }), column({ categories: ['a'], empty: 'feature' })];
  const coded = column({ codes: ['a'], effects: [[1]] });

  it.each([
    ['a category and the marker of empty cells', two, gaps, [0, undefined], [0, undefined]],
    ['categories and an effect', two, coded, [undefined], [undefined, undefined]],
    ['categories and a calendar', two, column({ kind: 'date' }), [0, undefined, undefined, undefined], [0, undefined]],
  ])('starts anew if it has another role: %s', (_, one, other, forth, back) => {
    expect(earlierFeaturesOf(modelOf([one]), modelOf([other]))).toEqual(forth);
    const earlier = earlierFeaturesOf(modelOf([other]), modelOf([one]));
    // A place beyond the earlier features has no weights.
    expect(earlier.map((place) => (place! < featuresIn([other]) ? place : undefined))).toEqual(back);
  });

  it('keeps its weights if its column is renamed', () => {
    expect(earlierFeaturesOf(modelOf([gaps]), modelOf([{ ...gaps, name: 'y' }]))).toEqual([0, 1]);
  });

  it('follows its class if it is an effect', () => {
    const after = modelOf([{ ...coded, effects: [[1], [1], [1]] }], ['a', 'b', 'c']);
    expect(earlierFeaturesOf(modelOf([coded]), after)).toEqual([undefined, undefined, 0]);
  });
});

describe('a restored regression', () => {
  const [FREE, CLIPPED] = [
    { offset: 1, factor: 2 },
    { offset: 1, factor: 2, nonNegative: true },
  ] as const;
  async function restored(given: typeof FREE, lowest: number, target?: object) {
    const schema = target && { columns: [{ name: 'x' }], target: { offset: '1', factor: '2', ...target } };
    const data = { source: { configMap: { name: 'rows' } }, columnEncoding: 'extended', schema };
    const spec = TrainingSpec.parse({ task: 'regression', data });
    const rows = [lowest, 2.5, 4].map((y, x) => ({ x, y }));
    const table = await readTable(fileOf(rows), 'rows.csv', { format: 'auto', task: 'regression' });
    const task = fitTask(spec, table, allRows(table), given);
    return [task.output.scaling, targetNotes(spec, task, given).length];
  }

  it.each([FREE, CLIPPED])('answers as before if no label is negative: %o', async (given) => {
    expect(await restored(given, 0)).toEqual([given, 0]);
    expect(await restored(given, 0, {})).toEqual([given, 0]);
  });

  it('learns labels that are negative now, and says so', async () => {
    expect(await restored(CLIPPED, -1)).toEqual([FREE, 1]);
  });

  it('learns them with a schema only if that says so', async () => {
    await expect(restored(CLIPPED, -1, {})).rejects.toThrow('data.schema.target.nonNegative to false');
    expect(await restored(CLIPPED, -1, { nonNegative: false })).toEqual([FREE, 0]);
  });
});
