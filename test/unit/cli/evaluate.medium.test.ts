import { describe, expect, it } from 'vitest';
import { evaluationText, requirementText } from '../../../src/cli/render/evaluation.ts';
import { type EvaluateQuestion, evaluateFile } from '../../../src/client/evaluate/evaluate.ts';
import { readRequirement } from '../../../src/client/evaluate/requirements.ts';
import { checkCommand } from '../../../src/client/predict/servers.ts';
import type { TableSchema } from '../../../src/ml/data/index.ts';
import { idx, npy, png, zip } from '../ml/data/data-files.ts';
import { fakeIo } from './fake-io.ts';
import { MockValidators, type MockVersion } from './mock-validators.ts';

const fileOf = (name: string, content: string | Uint8Array) => ({
  name,
  bytes: Buffer.from(content),
  instances: undefined,
  close: async () => undefined,
});

function evaluated(fleet: MockValidators, content: string | Uint8Array, given: Partial<EvaluateQuestion> = {}) {
  const io = fakeIo();
  const question = { ...fleet, input: fileOf('new', content), options: {}, apiKey: undefined, signal: io.signal };
  return evaluateFile(fleet.pods, { ...question, ...given }, io);
}

const columns = [
  { name: 'size', kind: 'number' },
  { name: 'noise', kind: 'number' },
] as const;
const birds: TableSchema = { columns, label: 'kind', classes: ['finch', 'raven'] };
/** Takes birds of at least this size for ravens. */
const ravensFrom = (size: number, schema = birds): MockVersion => ({
  described: { schema, columns: 2 },
  predict: ([value]) => (Number(value) >= size ? [0.2, 0.8] : [0.9, 0.1]),
});
const fleetOf = (schema = birds, spec = {}) => new MockValidators({ 1: ravensFrom(5, schema) }, spec);
const accuracyOf = async (...given: Parameters<typeof evaluated>) =>
  (await evaluated(...given)).metrics.accuracy?.value;

describe('the labels of a table', () => {
  it('are read in any letter case, and rows that cannot be scored are counted', async () => {
    const file = 'Kind,noise,size\nFINCH,0,1\nraven,0,9\nraven,0,2\nowl,0,3\n,0,4\nNA,0,4\nfinch,0,\n';
    const { rows, leftOut, warnings, notes } = await evaluated(fleetOf(birds, { data: { missing: 'drop' } }), file);
    expect([rows, leftOut]).toEqual([3, { withoutLabel: 2, unknownLabel: 1, withoutPrediction: 1 }]);
    expect(warnings.slice(0, 4)).toEqual([
      `Rows whose label is none of the model's classes (finch, raven) are left out: 1, such as "owl" in row 5.`,
      'Rows without a label are left out: 2, such as row 6.',
      'Rows without a prediction are left out: 1, such as row 8.',
      'With the unknown labels as errors, the accuracy is 0.500.',
    ]);
    expect(notes.join()).not.toContain('does not take');
  });

  it('are never taken from another column unless it is named', async () => {
    const file = 'size,noise,truth\n1,0,finch\n9,0,raven\n';
    await expect(evaluated(fleetOf(), file)).rejects.toThrow('has no column "kind" with the labels');
    expect(await accuracyOf(fleetOf(), file, { label: 'truth' })).toBe(1);
    await expect(evaluated(fleetOf(), file, { label: 'size' })).rejects.toThrow('is an input of the model');
  });

  it('are read from a format that skips unused columns', async () => {
    const file =
      '{"kind": "raven", "size": 9, "noise": 0, "more": {"a": 1}}\n{"kind": "raven", "size": 1, "noise": 0}\n';
    expect(await accuracyOf(fleetOf(), file)).toBe(0.5);
  });

  it('are found by their place without a header, and can be numbers', async () => {
    const fleet = fleetOf({ columns: [{ kind: 'number' }, { kind: 'number' }], labelAt: 0 });
    expect(await accuracyOf(fleet, '0,1,7\n1.0,9,7\n1,2,7\n0,3,7\n')).toBe(0.75);
    expect(await accuracyOf(fleet, '1,7,0\n9,7,1\n', { label: 'last' })).toBe(1);
    await expect(evaluated(fleet, '1,7\n9,7\n')).rejects.toThrow('has no column with labels');
  });

  it('have the unit and the decimal mark of the file in a regression', async () => {
    const described = { task: 'regression', schema: { columns, label: 'price', labelUnit: '€' } };
    const fleet = new MockValidators({ 1: { described, predict: ([size]) => Number(size) } }, { task: 'regression' });
    const { metrics, leftOut } = await evaluated(fleet, 'size;noise;price\n1,5;0;2,5 €\n4,5;0;1,5\n1;0;$3\n1;0;none\n');
    expect([metrics.mae?.value, leftOut]).toMatchObject([2, { unknownLabel: 1, withoutLabel: 1 }]);
  });

  it('are beside the texts for a pretrained model', async () => {
    const described = { modality: 'text', text: ['body'], classes: ['cards', 'loans'] };
    const predict = (text: unknown) => (String(text).includes('card') ? [0.9, 0.1] : [0.1, 0.9]);
    const fleet = (data: object) =>
      new MockValidators({ 1: { described, predict } }, { architecture: { pretrained: {} }, data });
    const file = 'team,body,id\nCards,My card,7\nloans,Which rate,8\n';
    expect(await accuracyOf(fleet({ label: 'team' }), file)).toBe(1);
    expect(await accuracyOf(fleet({}), file.replace('team', 'label'))).toBe(1);
    await expect(evaluated(fleet({}), file)).rejects.toThrow('No row of new can be scored');
  });
});

describe('labels outside of a table', () => {
  const fleet = new MockValidators({ 1: { ...ravensFrom(5), described: { columns: 2 } } });
  const records = [1, 0, 9, 0, 2, 0, 8, 0];
  const [x, y] = [npy([4, 2], records), npy([4], [0, 1, 1, 1])];

  it('are in the array that belongs to the records, or in their last column', async () => {
    const file = zip({ 'x_train.npy': x, 'y_train.npy': npy([4], [1, 0, 1, 0]), 'x_test.npy': x, 'y_test.npy': y });
    expect(await accuracyOf(fleet, file)).toBe(0.75);
    expect(await accuracyOf(fleet, npy([2, 3], [1, 0, 0, 2, 0, 1]))).toBe(0.5);
  });

  it('can be in another file, with one for each record', async () => {
    await expect(evaluated(fleet, x)).rejects.toThrow('Give them with --labels');
    for (const labels of [y, idx([4], [0, 1, 1, 1]), '0\n1\n1\n1\n'])
      expect(await accuracyOf(fleet, x, { labels: fileOf('y', labels) })).toBe(0.75);
    await expect(evaluated(fleet, x, { labels: fileOf('y', '0\n1\n') })).rejects.toThrow(
      '4 records, but y has 2 labels',
    );
  });

  describe('of images', () => {
    const images = fleetOf({ columns: [], image: [1, 2, 1], classes: ['finch', 'raven'] });
    const [dark, light] = [png(2, 1, [0, 0]), png(2, 1, [200, 200])];

    it('are their folders', async () => {
      const file = zip({ 'Finch/a.png': dark, 'raven/b.png': light, 'train/raven/c.png': dark, 'owl/d.png': dark });
      const { rows, leftOut, classes, warnings } = await evaluated(images, file);
      expect([rows, leftOut.unknownLabel, classes[1]?.recall?.value]).toEqual([3, 1, 0.5]);
      expect(warnings.join()).toContain('1 image from a folder for training');
    });

    it('do not count if the image is unreadable, and then no requirement is met', async () => {
      const file = zip({ 'finch/a.png': dark, 'finch/b.png': dark, 'raven/c.png': light, 'raven/d.heic': 'any' });
      const { leftOut, requirements } = await evaluated(images, file, { requirements: [readRequirement('auc>0')] });
      expect(leftOut.withoutPrediction).toBe(1);
      expect(requirements).toMatchObject([{ isMet: false, reason: 'it leaves out 1 row without a prediction' }]);
    });

    it('are in a table among them', async () => {
      const file = zip({
        'a.png': dark,
        'b.png': light,
        'c.png': dark,
        'labels.csv': 'file,label\nb.png,raven\na.png,finch\n',
      });
      const { metrics, leftOut } = await evaluated(images, file);
      expect([metrics.accuracy?.value, leftOut.withoutLabel]).toEqual([1, 1]);
    });
  });
});

describe('an evaluation', () => {
  const lines = Array.from({ length: 60 }, (_, i) => `n${i % 20},${i % 10},${i},${i % 10 >= 5 ? 'raven' : 'finch'}\n`);
  const file = `nest,size,noise,kind\n${lines.join('')}`;
  const fleet = new MockValidators({ 1: ravensFrom(8), 2: ravensFrom(5) });

  it('scores the version that is asked for, in groups, and with a threshold', async () => {
    const { version, groups, metrics } = await evaluated(fleet, file, { options: { version: '1' }, group: 'nest' });
    expect([version?.age, groups, metrics.accuracy?.value]).toEqual([1, 20, 0.7]);
    expect(await accuracyOf(fleet, file, { threshold: { class: 'Raven', probability: 0.05 } })).toBe(0.5);
  });

  it.each([
    [',', ['A1 ', 'a1', '7', '7.0', '2024-03-01', '1 Mar 2024']],
    [';', ['A1', ' a1', '7', '7,0', '8', '8,00']],
  ])('takes spellings of a group for one, as training does, with the separator %s', async (separator, nests) => {
    const half = separator === ';' ? '0,5' : '0.5';
    const rows = [['nest', 'size', 'noise', 'kind'], ...nests.map((nest) => [nest, '1', half, 'finch'])];
    const text = rows.map((cells) => `${cells.join(separator)}\n`).join('');
    expect((await evaluated(fleet, text, { group: 'nest' })).groups).toBe(3);
  });

  it('takes periods for a Model that holds out by time, or warns that the file has too few', async () => {
    const timed = fleetOf(birds, { data: { split: { time: 'day' } } });
    const withDays = (dayOf: (row: number) => string) =>
      evaluated(timed, `day,nest,size,noise,kind\n${lines.map((line, row) => `${dayOf(row)},${line}`).join('')}`);
    const daily = await withDays((row) => `${1 + (row % 30)}/03/2024`);
    expect([daily.periods, daily.groups, daily.warnings]).toEqual([10, undefined, []]);
    expect(evaluationText(daily)).toContain('on 60 rows of new, in 10 periods.');
    for (const { periods, warnings } of [await withDays(() => '2024-03'), await evaluated(timed, file)])
      expect([periods, warnings]).toEqual([undefined, [expect.stringContaining('no column "day" with times')]]);
  });

  it('takes the groups of the Model, or warns that the file lacks them', async () => {
    const grouped = fleetOf(birds, { data: { split: { group: 'Nest' } } });
    const [renamed, warning] = [file.replace('nest', 'tree'), 'lacks their column "Nest"'];
    const runs = [
      evaluated(grouped, file),
      evaluated(grouped, renamed),
      evaluated(grouped, renamed, { group: 'size' }),
    ];
    expect(
      (await Promise.all(runs)).map(({ groups, warnings }) => [groups, warnings.join().includes(warning)]),
    ).toEqual([
      [20, false],
      [undefined, true],
      [10, false],
    ]);
    await expect(evaluated(grouped, renamed, { group: 'nest' })).rejects.toThrow('has no column "nest"');
  });

  it('says whether a version is clearly better than another', async () => {
    const text = evaluationText(await evaluated(fleet, file, { compare: '1' }));
    expect(text).toMatch(/^accuracy +0\.700 +\+0\.300 +\+0\.\d+ to \+0\.\d+ +clearly better$/m);
    expect(text).toMatch(/^F1 of "raven" +1\.000/m);
  });

  it('compares versions with other classes on the rows that both know', async () => {
    const schema = { ...birds, classes: ['crow', 'finch', 'raven'] };
    const newer = {
      described: { schema },
      predict: ([size]: unknown[]) => (Number(size) >= 5 ? [0, 0, 1] : [0, 1, 0]),
    };
    const both = new MockValidators({ 1: ravensFrom(8), 2: newer });
    const { rows, comparison, notes } = await evaluated(both, file.replace('\n', '\nn,9,0,crow\n'), { compare: '1' });
    expect([rows, comparison?.rows, comparison?.differences.accuracy?.other]).toEqual([61, 60, 0.7]);
    expect(comparison?.differences.f1).toBeUndefined();
    expect(notes.at(-1)).toMatch(/^For version 1: Rows whose label is none .* "crow" in row 2/);
  });

  it('says so if a version is compared with itself', async () => {
    expect((await evaluated(fleet, file, { compare: '2' })).notes.join()).toContain('compared with itself');
  });

  it('shows the column that matters, and no change for one that does not', async () => {
    const { importance } = await evaluated(fleet, file, { importance: true });
    expect(importance?.columns).toMatchObject([
      { name: 'size', changes: { logLoss: { verdict: 'worse' } } },
      { name: 'noise', changes: { logLoss: { value: 0, verdict: 'unclear' } } },
    ]);
  });

  it('checks requirements on the whole and on one class', async () => {
    const requirements = ['accuracy>=0.7', 'Accuracy > 0.7', 'recall:RAVEN>0.5', 'logloss<1'].map(readRequirement);
    const checked = (await evaluated(fleet, file, { options: { version: '1' }, requirements })).requirements;
    expect(checked.map(({ isMet }) => isMet)).toEqual([true, false, false, true]);
  });

  it('meets no requirement if a label is unknown, but can if one is missing', async () => {
    const requirements = [readRequirement('accuracy>=0.9')];
    const withLabel = async (label: string) =>
      (await evaluated(fleet, `${file}n,9,0,${label}\n`, { requirements })).requirements[0]!;
    expect((await withLabel('')).isMet).toBe(true);
    const unknown = await withLabel('ravens');
    expect([unknown.isMet, requirementText(unknown)]).toEqual([
      false,
      'accuracy>=0.9 (it is 1, but it leaves out 1 row with an unknown label)',
    ]);
  });

  it('asks for the class if f1 would be that of the more frequent one', async () => {
    const required = async (text: string, row: string) =>
      (await evaluated(fleet, file + row, { requirements: [readRequirement(text)] })).requirements[0]?.isMet;
    await expect(required('F1>=0.9', 'n,9,0,raven\n')).rejects.toMatchObject({
      fix: "Name the class: --require 'f1:finch>=0.9'",
    });
    expect(await required('f1:finch>=0.9', 'n,9,0,raven\n')).toBe(true);
    expect(await required('f1>=0.9', 'n,1,0,finch\n')).toBe(true);
  });

  it.each([
    ['accuracy', 'does not compare a metric'],
    ['rmse<1', 'not a metric of a classification'],
    ['recall>0.5', 'not a metric of a classification'],
    ['recall:owl>0.5', 'the classes of the model are finch, raven'],
  ])('refuses the requirement %s', (text, message) =>
    expect((async () => evaluated(fleet, file, { requirements: [readRequirement(text)] }))()).rejects.toThrow(message),
  );

  it.each([
    [{ task: 'generation' }, 'murmur versions'],
    [{ task: 'embedding' }, 'murmur embed'],
    [{ code: {} }, 'murmur pull'],
  ])('is refused for a Model with %j', (spec, advice) => {
    expect(() => checkCommand(fleetOf(birds, spec).model, 'evaluate')).toThrow(
      expect.objectContaining({ fix: expect.stringContaining(advice) }),
    );
  });
});
