import { tmpdir } from 'node:os';
import { describe, expect, it } from 'vitest';
import { requiredAfter, TrainingSpec } from '../../../../../src/api/index.ts';
import { seeded } from '../../../../../src/lib/base/index.ts';
import {
  allRows,
  type Dataset,
  DEFAULT_DATA_LIMITS,
  featuresOf,
  fitCodes,
  readRows,
  readTable,
  type TableSpec,
  tableSchema,
} from '../../../../../src/ml/data/index.ts';
import { wordsOf } from '../../../../../src/ml/data/words/split-words.ts';
import { instancesIn } from '../../../../../src/ml/serving/request-body.ts';
import { fileOf, type Row, tickets } from './tables.ts';

const SPEC: TableSpec = { format: 'auto', missing: 'fill', columnEncoding: 'extended', words: ['comment'] };
const ROWS = tickets(200);
const TRAIN = allRows({ rows: 150 });
const HELD_OUT = allRows({ rows: 200 }).subarray(150);

const read = (rows: readonly Row[], spec: Partial<TableSpec> = {}) =>
  readTable(fileOf(rows), 'rows.csv', { ...SPEC, ...spec });
const fitted = (shared: Dataset, train = TRAIN): Dataset =>
  fitCodes({ shared, scale: undefined }, { train, hasRepeats: false }).shared;

it.each([
  ['Not GOOD, Cafe\u0301!', ['not', 'good', 'not good', 'café', 'good café']],
  ['Всё\r\nхорошо', ['всё', 'хорошо', 'всё хорошо']],
  ['很好。ok👍', ['很', '好', '很 好', 'ok', '好 ok', '👍', 'ok 👍']],
  [' - ', []],
])('splits %j into words and pairs', (text, words) => {
  expect([...wordsOf(text)]).toEqual(words);
});

describe('the effects of words', () => {
  it('depend on neither the labels nor the words of held-out rows', async () => {
    const changed = ROWS.map((row, i) => (i < 150 ? row : { ...row, comment: 'only held out', label: 'low' }));
    const [one, other] = [fitted(await read(ROWS)), fitted(await read(changed))];
    expect(other.schema?.columns[0]).toEqual(one.schema?.columns[0]);
    expect(other.read(TRAIN)).toEqual(one.read(TRAIN));
  });

  it('do not give a training row its own label', async () => {
    const random = seeded(1);
    const rows = tickets(400).map((row) => ({ ...row, label: Number(random() < 0.5) }));
    const table = fitted(await read(rows), allRows({ rows: 400 }));
    const sums = table.read(allRows(table)).filter((_, at) => at % table.columns === 0);
    const median = sums.toSorted()[200]!;
    expect(rows.filter(({ label }, row) => Number(sums[row]! > median) === label).length).toBeLessThan(0.62 * 400);
  });

  it('do not give a training row the label of its group', async () => {
    const random = seeded(1);
    const patients = tickets(100).map(({ comment }, id) => ({
      comment: `${comment} p${id}`,
      label: Number(random() < 0.5),
    }));
    const rows = patients.flatMap(({ comment, label }) => [1, 2, 3, 4, 5].map((visit) => ({ comment, visit, label })));
    const values = Float64Array.from(rows.keys(), (row) => Math.floor(row / 5));
    const table = fitted({ ...(await read(rows)), splitBy: { kind: 'group', values } }, allRows({ rows: 500 }));
    const sums = table.read(allRows(table)).filter((_, at) => at % table.columns === 0);
    const median = sums.toSorted()[250]!;
    expect(rows.filter(({ label }, row) => Number(sums[row]! > median) === label).length).toBeLessThan(0.7 * 500);
  });

  it('give a held-out row the features that it gets in a request, also with gaps and two texts', async () => {
    const rows = ROWS.map((row, i) => ({ title: ['', 'NA', 'late again', `t${i}`][i % 4]!, ...row }));
    const table = fitted(await read(rows, { words: ['comment', 'title'] }));
    const shape = {
      model: 'm',
      columns: table.columns,
      vocabulary: undefined,
      schema: tableSchema.parse(table.schema),
    };
    expect(featuresOf(rows.slice(150), shape)).toEqual(table.read(HELD_OUT));
  });

  it('are the same if the words do not fit into memory', async () => {
    const context = { limits: { ...DEFAULT_DATA_LIMITS, memoryBytes: 500 }, scratch: tmpdir() };
    const onDisk = fitted(await readTable(fileOf(ROWS), 'rows.csv', SPEC, context));
    expect(onDisk.read(allRows(onDisk))).toEqual(fitted(await read(ROWS)).read(allRows(onDisk)));
    onDisk.close();
  });

  it('get a note if no word repeats', async () => {
    const table = fitted(await read(ROWS.map((row, i) => ({ ...row, comment: `t${i}` }))));
    expect(table.notes?.[0]).toContain('No word of column comment is in 10 training rows');
  });
});

it('tells rows apart by their text, but not by its letter case or line breaks', async () => {
  const texts = ['"a b\r\nc"', '"A b\nc"', 'a b d'];
  const { keys } = await read(texts.map((comment, i) => ({ comment, amount: 1, label: i % 2 })));
  expect([keys![0] === keys![1], keys![0] === keys![2]]).toEqual([true, false]);
});

it('names the texts to predict in which no word is known', async () => {
  const { schema } = fitted(await read(ROWS));
  const rows = [schema!.columns[0]!.words![0]!, 'unheard of'].map((comment) => ({ comment, amount: 1 }));
  expect(readRows(rows, { model: 'm', schema, allowsUnknown: false, spec: {} }).unknown).toEqual([
    { column: 'comment', value: 'unheard of', instances: [1] },
  ]);
});

it('takes a long text in a request', async () => {
  const instances = [{ comment: 'great '.repeat(5000), amount: 1 }];
  const schema = fitted(await read(ROWS)).schema!;
  expect(instancesIn(JSON.stringify({ instances }), { schema }).instances).toEqual(instances);
});

it.each<[Partial<TableSpec>, string]>([
  [{ words: ['label'] }, 'also the label'],
  [{ ignore: ['comment'] }, 'also left out'],
  [{ categories: ['comment'] }, 'also in data.categories'],
  [{ words: ['remark'] }, 'data.words'],
])('refuses a column of words that has another use or does not exist: %j', async (spec, message) => {
  await expect(read(ROWS, spec)).rejects.toThrow(message);
});

it('is refused by release 0.4.0, in a spec and in a version', async () => {
  const spec = TrainingSpec.parse({ data: { source: { builtin: 'digits' }, ...SPEC } });
  expect(requiredAfter('0.4.0', spec)).toContain('data.words');
  expect(fitted(await read(ROWS)).schema?.columns[0]).toMatchObject({ kind: 'text', fill: null });
});

it.each([
  [{ columnEncoding: undefined }, 'data.words requires data.columnEncoding'],
  [{ schema: { columns: [{ name: 'amount' }], classes: ['a', 'b'] } }, 'data.words cannot be used with data.schema'],
])('refuses data.words with %j', (fields, message) => {
  const data = { source: { configMap: { name: 'rows' } }, ...SPEC, ...fields };
  expect(TrainingSpec.safeParse({ data }).error?.issues[0]?.message).toContain(message);
});
