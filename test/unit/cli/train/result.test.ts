/** What `train` prints for the analysis of a real learner. */
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { Model, ModelEvaluation, specOf, TrainingSpec } from '../../../../src/api/index.ts';
import { printResult } from '../../../../src/cli/train/print-result.ts';
import { seeded } from '../../../../src/lib/base/index.ts';
import { engine } from '../../ml/learning/fleet.ts';
import { fakeIo } from '../fake-io.ts';
import { modelAt } from '../versions/objects.ts';
import { type Columns, csv, homeWith, train } from './files.ts';

const ROWS = 800;
const random = seeded(1);
const noise = (): string => random().toFixed(3);
/** Nothing tells the 28 rows of fraud from the others. */
const RARE: Columns = { a: noise, b: noise, label: (row) => (row % 29 === 0 ? 'fraud' : 'ok') };

/** As it reaches the command. */
async function evaluationOf(columns: Columns, split: object = {}): Promise<ModelEvaluation> {
  const data = { source: { configMap: { name: 'a', key: 'a.csv' } }, split: { testRows: 160, ...split } };
  const spec = TrainingSpec.parse({ architecture: { preset: 'logistic' }, data });
  const learner = await engine({ spec, data: Buffer.from(csv(columns, ROWS)) });
  for (let update = 0; update < 20; update++) learner.update();
  const sent = JSON.stringify({ version: { age: 20 }, isOwn: false, ...learner.analyze(learner.snapshot()) });
  return ModelEvaluation.parse(JSON.parse(sent));
}

function printed(evaluation: ModelEvaluation, flags: { output?: 'json' } = {}, model = modelAt({})): string {
  const io = fakeIo();
  const found = {
    kind: 'table',
    task: 'classification',
    data: {},
    rows: ROWS,
    notes: [],
    classes: ['fraud', 'ok'],
    classRows: [28, 772],
  } as const;
  const cluster = { flags: {}, isNew: false };
  const run = { settings: { file: 'rare.csv', ...flags }, cluster, earlier: undefined, found, isPretrained: false };
  printResult(run, { model, ending: 'served', evaluation, seconds: {} }, io);
  return io.written.out();
}

const rare = await evaluationOf(RARE);

it('says what the validators have left out for its few rows, and does not advise on that class', async () => {
  const columns: Columns = { a: noise, label: (row) => (row < 4 ? `rare${row}` : row % 2 ? 'ill' : 'well') };
  const spec = TrainingSpec.parse({ data: { source: { configMap: { name: 'a', key: 'a.csv' } } } });
  const { input } = await engine({ spec, data: Buffer.from(csv(columns, ROWS)) });
  const model = modelAt({});
  const status = { ...model.status, data: { notes: [...input.notes!] } };
  const text = printed(await evaluationOf(columns), {}, { ...model, status });
  expect(text).toContain('become the class (other): 4 of 6. To keep their names, set --classes to 6.');
  expect(text).not.toContain('"(other)"');

  const [, flag = '', count = ''] = /set (--\w+) to (\d+)/.exec(text)!;
  const { out } = await train(await homeWith({ 'a.csv': csv(columns, ROWS) }), 'a.csv', '--dry-run', flag, count);
  const advised = await engine({
    spec: TrainingSpec.parse(specOf(Model.parse(parse(out)))),
    data: Buffer.from(csv(columns, ROWS)),
  });
  expect(advised.input.schema?.classes).toEqual(['ill', 'rare0', 'rare1', 'rare2', 'rare3', 'well']);
});

it('says which categories the validators have left out', async () => {
  const columns: Columns = { ward: (row) => (row === 0 ? 'attic' : 'ab'[row % 2]), ...RARE };
  const spec = TrainingSpec.parse({ data: { source: { configMap: { name: 'a', key: 'a.csv' } } } });
  const { input } = await engine({ spec, data: Buffer.from(csv(columns, ROWS)) });
  const model = modelAt({});
  const status = { ...model.status, data: { notes: [...input.notes!, 'Another note.'] } };
  expect(printed(rare, {}, { ...model, status })).toMatch(/^(?!.*Another note).*count as "other": 1 of/s);
});

describe('the result for a rare class that is never predicted', () => {
  it('names the class of each F1, and has intervals', () => {
    const text = printed(rare);
    expect(text).toMatch(/^ {2}F1 of "ok" +0\.9\d+ +0\.9\d+ to [\d.]+ +0\.9\d+$/m);
    expect(text).toMatch(/CLASS +ROWS +PREDICTED +PRECISION +RECALL +F1\n +fraud +\d +0 +- +0\.000 \(.*\) +0\.000\n/);
  });

  it('warns, and names the flags that help', () => {
    const text = printed(rare);
    expect(text).toMatch(/^! The model never predicts the class "fraud".*--class-weights balanced.*fraud=0\.035$/m);
    expect(text).toMatch(/^! There are too few rows to judge the class "fraud".*--test-rows 400.*evaluate rows/m);
  });

  it('does not advise class weights to a Model that has them', () => {
    const model = modelAt({ spec: { learning: { classWeights: { balanced: true } } } });
    expect(printed(rare, {}, model)).toContain('has class weights already');
  });

  it('keeps the meaning of f1 in JSON, and has the new figures beside it', () => {
    const result = JSON.parse(printed(rare, { output: 'json' }));
    expect(result).toMatchObject({
      metrics: { f1: result.classes[1].f1.value },
      f1Class: 'ok',
      classes: [{ name: 'fraud', predicted: 0, f1: { value: 0 } }, { name: 'ok' }],
      resampled: { unit: 'row', count: 160 },
    });
    expect(Object.keys(result.intervals).sort()).toEqual(Object.keys(result.metrics).sort());
    for (const [name, value] of Object.entries<number>(result.metrics))
      expect([result.intervals[name].low <= value, value <= result.intervals[name].high], name).toEqual([true, true]);
  });

  it('names the class of F1 also if validators of an earlier release have measured it', () => {
    const { intervals, resampled, classes, warnings, ...earlier } = rare;
    expect(printed(earlier)).toMatch(/rows +always "ok"\n.*F1 of "ok"/s);
  });
});

describe('the result', () => {
  it('is about all of many classes, but lists only some', async () => {
    const evaluation = await evaluationOf({ a: noise, b: noise, label: (row) => `c${row % 40}` });
    expect(evaluation.classes).toHaveLength(20);
    expect(printed(evaluation)).toMatch(/macro F1.*For 10 of 40 classes.*too few rows to judge .* and 3\d more/s);
  });

  it.each([
    [{ group: 'machine' }, / rows in 8 groups:.*With only 8 groups/s],
    [{ time: 'day' }, / rows in 10 periods:/],
    [{ time: 'year' }, / rows in 1 period:.*One period gives no confidence intervals/s],
  ])('says what its intervals rest on with the split %j', async (split, text) => {
    const columns: Columns = { machine: (row) => row % 40, day: (row) => row, year: (row) => Math.floor(row / 160) };
    expect(printed(await evaluationOf({ ...columns, ...RARE }, split))).toMatch(text);
  });
});
