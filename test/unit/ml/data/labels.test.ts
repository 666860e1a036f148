import { describe, expect, it } from 'vitest';
import type { DataFile } from '../../../../src/ml/data/files/data-file.ts';
import { DEFAULT_DATA_LIMITS } from '../../../../src/ml/data/files/limits.ts';
import type { DataSpec, TableSpec } from '../../../../src/ml/data/table-spec.ts';
import { prepareData, readTable } from '../../../../src/ml/data/tables.ts';
import { digitsSpec } from '../learning/fleet.ts';
import { idx, npy, zip } from './data-files.ts';
import { refusal, scratch } from './read-data.ts';

const bytes = (file: string | DataFile): DataFile => (typeof file === 'string' ? Buffer.from(file) : file);
const read = (file: string | DataFile, spec: Partial<TableSpec> = {}) =>
  readTable(bytes(file), 't.csv', { format: 'auto', ...spec });
const regress = (file: string | DataFile, spec: Partial<TableSpec> = {}) => read(file, { task: 'regression', ...spec });
const withLabels = (labels: readonly (string | number)[]) =>
  `a,price\n${labels.map((label, i) => `${i % 7}.5,${label}`).join('\n')}\n`;
const times = <T>(count: number, each: (i: number) => T): T[] => Array.from({ length: count }, (_, i) => each(i));

async function ownOf(shared: string | DataFile, own: string | DataFile, task?: 'regression') {
  const { split } = digitsSpec().data;
  const data: DataSpec = { format: 'auto', partition: 'own', split };
  const init = { model: { spec: { task, data } }, data: bytes(shared), ownData: bytes(own) };
  const tables = await prepareData(init, { limits: DEFAULT_DATA_LIMITS, scratch });
  return tables.own ?? expect.unreachable();
}

describe('labels of a regression', () => {
  it('are the numbers of the file, without classes', async () => {
    const labels = times(3000, (i) => i / 4 - 9);
    const table = await regress(withLabels(labels));
    expect([table.classes, table.labels]).toEqual([0, Float32Array.from(labels)]);
    expect(table.schema).toEqual({ columns: [{ name: 'a', kind: 'number' }], label: 'price' });
  });

  it.each([
    ['a;price\n1,5;1.200,5\n2;3,25\n', [1200.5, 3.25]],
    ['a,price\n1,"$1,200.50"\n2,-$3\n3,4\n', [1200.5, -3, 4]],
    ['a;price\n1;12,5 %\n2;3 %\n', [12.5, 3]],
    ['target,a\n0.5,1\n7,2\n', [0.5, 7]],
    ['x,y,depth\n1,2,0.5\n3,4,7\n', [0.5, 7]],
  ])('are parsed like any numeric cell: %j', async (file, labels) => {
    expect([...(await regress(file)).labels]).toEqual(labels);
  });

  it('are refused if they are not numbers, or have different units', async () => {
    expect(await refusal(regress(withLabels([1, 'high'])))).toMatch(/Row 3 .*"high".*set task to classification/);
    expect(await refusal(regress(withLabels(['$1', '2 €'])))).toMatch(/Row 3 .*must be a number with \$/);
    expect(await refusal(regress(withLabels(['5%', 0.05])))).toMatch(/Row 3 .*must be a number with %/);
  });

  it('are never filled', async () => {
    const file = withLabels([1.5, 'NA', 2]);
    expect(await refusal(regress(file, { missing: 'fill' }))).toMatch(/Row 3 .*set data.missing to drop\./);
    expect([...(await regress(file, { missing: 'drop' })).labels]).toEqual([1.5, 2]);
  });

  it('come from arrays', async () => {
    const x = npy([2, 1], [1, 2]);
    const files = [
      zip({ 'x.npy': x, 'y.npy': npy([2, 1], [-0.1, 300], { descr: '<f8' }) }),
      npy([2, 2], [1, -0.1, 2, 300]),
    ];
    for (const file of files)
      expect(await regress(file)).toMatchObject({ classes: 0, labels: Float32Array.of(-0.1, 300) });
    const pair = { records: idx([2, 1], [1, 2]), labels: idx([2], [17, 250]) };
    expect((await regress(pair)).labels).toEqual(Float32Array.of(17, 250));
    expect(await refusal(regress(npy([2, 2], [1, 1, 2, Number.NaN])))).toMatch(/Row 2 .*"NaN"/);
  });

  it('come from a separate file', async () => {
    const pair = (labels: string) => ({ records: Buffer.from('1;2\n3;4\n'), labels: Buffer.from(labels) });
    expect([...(await regress(pair('rent\n$1.5\n$20\n'))).labels]).toEqual([1.5, 20]);
    expect(await refusal(regress(pair('1,5\n20\n')))).toContain('set data.dialect.decimal');
    expect([...(await regress(pair('1,5\n20\n'), { dialect: { decimal: 'comma' } })).labels]).toEqual([1.5, 20]);
  });

  it("have the unit of the model's table in a validator's own table", async () => {
    const shared = withLabels(['5%', '7%']);
    expect((await ownOf(shared, 'price,a\n2.5%,1\n', 'regression')).labels).toEqual(Float32Array.of(2.5));
    expect(await refusal(ownOf(shared, 'price,a\n0.025,1\n', 'regression'))).toContain('a number with %');
  });
});

describe('without data.classes', () => {
  it.each([
    [[0, 1, 2], 3, undefined],
    [[0, 1, 3], 4, undefined],
    [[1, 2, 3], 3, ['1', '2', '3']],
    [[-1, 1], 2, ['-1', '1']],
    [[2019, 2021, 2024], 3, ['2019', '2021', '2024']],
    [[0, 5, 10], 3, ['0', '5', '10']],
    [['5%', '10%'], 2, ['10%', '5%']],
    [times(100, (i) => i), 100, undefined],
  ])('classes are counted: %j', async (values, classes, names) => {
    const table = await read(withLabels(times(5, () => values).flat()));
    expect([table.classes, table.schema?.classes]).toEqual([classes, names]);
  });

  it("a validator's own table has the classes of the model's table, even if it lacks some", async () => {
    expect(await ownOf(withLabels([0, 1, 2, 3]), withLabels([3, 3]))).toMatchObject({
      classes: 4,
      labels: Int32Array.of(3, 3),
    });
    expect(await ownOf(withLabels([1, 2, 3]), withLabels([3, 2]))).toMatchObject({
      classes: 3,
      labels: Int32Array.of(2, 1),
    });
    const array = (...labels: number[]) =>
      npy(
        [labels.length, 2],
        labels.flatMap((label) => [1, label]),
      );
    expect(await ownOf(array(0, 1, 2, 3), array(3, 2))).toMatchObject({ classes: 4, labels: Int32Array.of(3, 2) });
  });

  it('one value is not enough', async () => {
    expect(await refusal(read(withLabels([5, 5, 5])))).toContain('have the label "5", so there is nothing to learn');
  });
});

describe('labels that look like a quantity', () => {
  const prices = times(40, (i) => 100_000 + 1371 * i);

  it.each([
    ['prices', prices],
    ['prices with a currency', prices.map((price) => `$${price}`)],
    ['fractions', [0.5, 1.5, 0.5]],
    ['ages', times(2000, (i) => 18 + (i % 60))],
    ['counts', times(300, (i) => Math.floor(60 * (i / 300) ** 4))],
  ])('are refused with the advice to use regression: %s', async (_, labels) => {
    expect(await refusal(read(withLabels(labels), { label: 'price' }))).toMatch(
      /look like a quantity.*set task to regression/,
    );
  });

  it('are classes, with a note, if the spec states their number', async () => {
    const table = await read(withLabels(prices), { label: 'price', classes: 40 });
    expect(table.classes).toBe(40);
    expect(table.notes?.[0]).toMatch(/look like a quantity.*set task to regression/);
    expect(await refusal(read(withLabels(prices), { classes: 3 }))).toContain('set task to regression');
  });
});
