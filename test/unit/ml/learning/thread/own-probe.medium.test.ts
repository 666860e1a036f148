import { describe, expect, it, onTestFinished } from 'vitest';
import { TrainingSpec } from '../../../../../src/api/index.ts';
import { tensorsOf } from '../../../../../src/lib/codec/index.ts';
import { readTable, tableSpecOf } from '../../../../../src/ml/data/index.ts';
import type { EmbeddingKeeper, EmbeddingPlan } from '../../../../../src/ml/learning/index.ts';
import { createEngine, type Engine, type EngineOptions } from '../../../../../src/ml/learning/thread/engine.ts';
import { heldOutRows } from '../../../../../src/ml/learning/thread/held-out-rows.ts';
import { trainingRunOf } from '../../../../../src/validator/learn/run/training-run.ts';
import { png, zip } from '../../data/data-files.ts';
import { scratch } from '../../data/read-data.ts';
import { wasm } from '../fleet.ts';
import { ticketsCsv, tinyModel } from '../head/tickets.ts';
import { patients, WARD_DATA } from '../wards.ts';

const specOf = (data: object = {}, more: object = {}) =>
  TrainingSpec.parse({
    architecture: { preset: 'logistic' },
    data: { ...WARD_DATA, ...data },
    serving: { version: 'best' },
    ...more,
  });

async function learner(file: string | Uint8Array, spec = specOf(), options: Partial<EngineOptions> = {}) {
  const engine = await createEngine(wasm, {
    model: { uid: 'uid-1', name: 'wards', spec, probeSeed: 7 },
    partition: { index: 0, of: 1 },
    data: Buffer.from(file),
    ...options,
  });
  onTestFinished(() => engine.dispose());
  return engine;
}

function trained(engine: Engine, updates = 20): Engine {
  for (let i = 0; i < updates; i++) engine.update();
  return engine;
}

describe('a declared schema', () => {
  it('gives files of another order, spelling and dialect the same encoding', async () => {
    const other = patients(2, 200, ['outcome', 'secretname', 'ward', 'age'], ';').replace('outcome', 'Outcome');
    const [one, two] = [await learner(patients(1, 300)), await learner(other)];
    expect(two.input).toEqual(one.input);
    expect(one.input.scaling).toEqual({ offset: [50, 0, 0], factor: [Math.fround(0.05), 1, 1] });
    expect(one.input.schema?.classes).toEqual(['well', 'ill']);
    expect(two.evaluate(trained(one).snapshot()).accuracy).toBeGreaterThan(0.9);
  });

  it('scales the labels of a regression, fills cells and keeps large numbers apart', async () => {
    const columns = [{ name: 'at', offset: '1700000050', factor: '0.03', fill: '1700000050' }];
    const data = { label: undefined, missing: 'fill', schema: { columns, target: { offset: '100', factor: '0.02' } } };
    const rows = Array.from({ length: 100 }, (_, i) => `${2 * i},${i === 50 ? '' : 1_700_000_000 + i}`);
    const one = trained(await learner(['cost,at', ...rows].join('\n'), specOf(data, { task: 'regression' })));
    expect(one.input.targetScaling).toEqual({ offset: 100, factor: 0.02 });
    expect(one.predict([{ at: 1_700_000_010 }])[0]?.[0]).toBeCloseTo(20, 0);
  });

  it('has the classes of images, in its own order', async () => {
    const image = (shade: number) => png(2, 2, [shade, shade, shade, shade]);
    const files = Array.from({ length: 30 }, (_, i) => [
      `${i % 2 ? 'light' : 'dark'}/${i}.png`,
      image(i % 2 ? 250 : i),
    ]);
    const data = { label: undefined, missing: undefined, shape: [2, 2, 1], schema: { classes: ['light', 'dark'] } };
    const one = trained(await learner(zip(Object.fromEntries(files)), specOf(data)));
    expect(one.input.schema).toEqual({ columns: [], classes: ['light', 'dark'], image: [2, 2, 1] });
    expect(one.predict([[250, 250, 250, 250]])[0]?.[0]).toBeGreaterThan(0.9);
  });

  it('does not scale token ids', async () => {
    const spec = specOf({}, { architecture: { preset: 'text', vocabulary: 100 } });
    await expect(learner(patients(1, 50), spec)).rejects.toThrow('token ids, which cannot be scaled');
  });

  const [age, ward] = WARD_DATA.schema.columns;
  const withColumns = (...columns: unknown[]) => ({ missing: 'fill', schema: { ...WARD_DATA.schema, columns } });
  it.each<[string, string, object, RegExp]>([
    [
      'an unknown category',
      patients(1, 50) + '30,east,ill\n'.repeat(10),
      { missing: undefined },
      /"east" in column 2 \(ward\)/,
    ],
    ['an unknown class', `${patients(1, 50)}30,north,gone\n`, {}, /has class "gone"/],
    ['a missing column', patients(1, 50, ['age', 'outcome']), {}, /no column "ward"/],
    [
      'an unclear label',
      patients(1, 50, ['age', 'ward', 'outcome', 'secretname']),
      { label: undefined },
      /Set data.label/,
    ],
    ['a class without rows', patients(1, 50).replaceAll(',ill', ',well'), {}, /no row of class "ill".*reference file/],
    ['a column that it has twice', patients(1, 50), withColumns(age, age), /data.schema has "age" twice/],
    [
      'a wrong fill value',
      patients(1, 50),
      withColumns({ ...ward, fill: 'east' }),
      /"east", which must be one of north/,
    ],
  ])('names %s', async (_, file, data, says) => {
    await expect(learner(file, specOf(data))).rejects.toThrow(says);
  });
});

describe('an own probe', () => {
  it('is not trained on, and has a row of a rare class', async () => {
    const spec = specOf();
    const file = `${patients(1, 400).replaceAll(',ill', ',well')}${'79,north,ill\n'.repeat(3)}`;
    const table = await readTable(Buffer.from(file), 'rows', tableSpecOf(spec.data, undefined));
    const split = heldOutRows(table, { model: { uid: 'uid-1', name: 'wards', spec, probeSeed: 7 } });
    const { train, validation, reference } = split;
    expect(split.test).toHaveLength(81);
    expect([...split.test, ...train, ...reference].sort((a, b) => a - b)).toEqual([...table.labels.keys()]);
    expect([...reference]).toEqual(expect.arrayContaining([...validation]));
    expect(reference.some((row) => table.labels[row] === 1)).toBe(true);
  });

  it('keeps notes that quote rows for the log', async () => {
    const one = trained(await learner(`${patients(1, 100)}30,secret-ward,ill\n`), 2);
    expect(JSON.stringify(one.inputWithNotes)).toContain('secret-ward');
    expect(JSON.stringify(one.input)).not.toContain('secret');
    expect(one.validate()).toBeLessThan(1);
  });

  const texts = { partition: 'own', text: ['text'], schema: { classes: ['colour', 'bank', 'animal'] } };
  const base = { cid: 'bert', folder: tinyModel('bert'), cache: scratch };
  const pretrained = (more: object = {}) =>
    TrainingSpec.parse({ architecture: { pretrained: { hub: 'tiny/model', ...more } }, data: texts });

  it('trains a head without sharing embeddings', async () => {
    const plans: EmbeddingPlan[] = [];
    const embeddings: EmbeddingKeeper = {
      begin: async (plan) => void plans.push(plan),
      ...{ next: async () => undefined, refuse: async () => {}, read: async () => undefined, write: async () => {} },
    };
    const one = await learner(ticketsCsv(45), pretrained(), { base, embeddings });
    expect(plans).toEqual([{ shared: [], own: [expect.anything()] }]);
    expect(one.input.schema?.classes).toEqual(texts.schema.classes);
    expect(trained(one).evaluate().accuracy).toBeGreaterThan(0.8);
  });

  it('trains adapters that a validator with other rows merges', async () => {
    const spec = pretrained({ lora: { rank: 2 } });
    const [one, two] = [
      await learner(ticketsCsv(30), spec, { base }),
      await learner(ticketsCsv(21, 50), spec, { base }),
    ];
    expect(two.input).toEqual(one.input);
    expect(two.merge(trained(one, 1).message()!).accepted).toBe(true);
  });
});

describe('learning.baseline', () => {
  const spec = specOf({}, { learning: { baseline: true } });

  it('measures a copy that merged weights do not reach', async () => {
    const inverted = patients(1, 200).replace(/ill|well/g, (outcome) => (outcome === 'ill' ? 'well' : 'ill'));
    const wrong = trained(await learner(inverted));
    const one = trained(await learner(patients(2, 200), spec));
    one.load(wrong.snapshot());
    const { accuracy, alone } = one.evaluate();
    expect(accuracy).toBeLessThan(0.2);
    expect(alone?.accuracy).toBeGreaterThan(0.85);
  });

  it('is not reported while the copy is far behind the model', async () => {
    const resume = { ...(await learner(patients(1, 100))).snapshot(), age: 200 };
    const one = await learner(patients(1, 100), spec, { resume });
    expect(trained(one, 1).evaluate().alone).toBeUndefined();
    expect(trained(one, 10).evaluate().alone?.accuracy).toBeGreaterThan(0.8);
  });

  it('is finished after a short run, on the test rows of the model, and is the same after a restart', async () => {
    const finished = (engine: Engine) => {
      for (let result = engine.trainAlone(); ; result = engine.trainAlone()) if (result !== 'unfinished') return result;
    };
    const one = trained(await learner(patients(1, 100), spec), 1);
    const [early, weights] = [one.evaluate().alone, one.snapshot()];
    const result = finished(one);
    expect(result).toMatchObject({ rows: one.analyze(one.snapshot()).rows, metrics: one.evaluate().alone });
    expect(one.evaluate().alone?.loss).toBeLessThan(early!.loss!);
    expect(one.snapshot()).toEqual(weights);
    expect(finished(await learner(patients(1, 100), spec, { resume: weights }))).toEqual(result);
    expect(finished(await learner(patients(1, 100)))).toBe('none');
  });

  it('changes neither the weights nor what versions say of the spec', async () => {
    const [plain, one] = [await learner(patients(1, 100)), await learner(patients(1, 100), spec)];
    expect(trained(one, 3).snapshot()).toEqual(trained(plain, 3).snapshot());
    expect(trainingRunOf(spec, one.input, '')).toEqual(trainingRunOf(specOf({ probe: 'own' }), plain.input, ''));
  });
});

/** With one member, the result of each round is what that member has trained. */
function afterRounds(engine: Engine, rounds = 20): Engine {
  const { tensors } = engine.snapshot();
  for (let i = 0; i < rounds; i++) {
    const { age } = engine.update();
    engine.load({ age, tensors: tensorsOf(engine.trainedWeights(), tensors) });
  }
  return engine;
}

describe('a site in common rounds', () => {
  const learning = { commonRounds: {}, classWeights: { balanced: true } };
  const base = { cid: 'bert', folder: tinyModel('bert'), cache: scratch };
  const healthy = (rows: number) => patients(2, rows).replaceAll(',ill', ',well');
  const noColumns = { label: undefined, missing: undefined };
  const images = (count: number, classes: readonly string[]) =>
    zip(
      Object.fromEntries(
        Array.from({ length: count }, (_, i) => [`${classes[i % classes.length]}/${i}.png`, png(2, 2, [i, 9, i, 0])]),
      ),
    );
  const tables = (preset: string) => ({
    spec: specOf({}, { architecture: { preset }, learning: { ...learning, baseline: true } }),
    files: [patients(1, 600), healthy(6)],
  });
  const texts = (more: object) => ({
    spec: specOf(
      { ...noColumns, text: ['text'], schema: { classes: ['colour', 'bank', 'animal'] } },
      { architecture: { pretrained: { hub: 'tiny/model', ...more } }, learning },
    ),
    files: [
      ticketsCsv(45),
      Buffer.from(ticketsCsv(6, 50))
        .toString()
        .replace(/\b(colour|animal)\b/g, 'bank'),
    ],
  });
  const kinds = {
    'a linear model': tables('logistic'),
    'the tabular preset': tables('tabular'),
    images: {
      spec: specOf({ ...noColumns, shape: [2, 2, 1], schema: { classes: ['light', 'dark'] } }, { learning }),
      files: [images(60, ['light', 'dark']), images(6, ['dark'])],
    },
    'a head': texts({}),
    'an adapter': texts({ lora: { rank: 2 } }),
  };

  it.each(Object.entries(kinds))(
    'begins like the others with six rows of one class: %s',
    async (_, { spec, files }) => {
      const options = spec.architecture.pretrained && { base };
      const [large, small] = [await learner(files[0]!, spec, options), await learner(files[1]!, spec, options)];
      expect(trainingRunOf(spec, small.input, '')).toEqual(trainingRunOf(spec, large.input, ''));
      expect(small.snapshot()).toEqual(large.snapshot());
      expect(afterRounds(small, 2).snapshot().tensors).not.toEqual(large.snapshot().tensors);
      expect([small.validate(), small.evaluate().loss].every(Number.isFinite)).toBe(true);
    },
  );

  it('has no AUC with one class', async () => {
    const { metrics } = afterRounds(await learner(healthy(50), specOf({}, { learning }))).evaluate();
    expect(metrics).toMatchObject({ accuracy: 1 });
    expect(metrics?.auc ?? Number.NaN).toBeNaN();
  });

  it('trains on all rows that are neither test nor validation rows', async () => {
    const spec = specOf({}, { learning });
    const table = await readTable(Buffer.from(patients(1, 6)), 'rows', tableSpecOf(spec.data, undefined));
    const { test, validation, train } = heldOutRows(table, { model: { uid: 'u', name: 'wards', spec, probeSeed: 7 } });
    expect([test.length, validation.length, train.length]).toEqual([2, 1, 3]);
  });
});
