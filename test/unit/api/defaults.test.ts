import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { violatedRules } from '../../../src/api/cel.ts';
import {
  API_VERSION,
  completeSpec,
  customResourceDefinition,
  fieldAt,
  hasCommonRounds,
  isAsynchronous,
  KINDS,
  loraSettingsOf,
  type Model,
  ModelSpec,
  settingsOf,
  shownDefaults,
  specOf,
  specWarnings,
  TrainingSpec,
  WrittenSpec,
  withValue,
  writtenFormOf,
} from '../../../src/api/index.ts';
import { withCommonRounds } from '../../../src/api/model/common-rounds.ts';
import { applyDefaults, mergePatch } from '../../../src/embedded/fields/index.ts';
import type { Schema } from '../../../src/embedded/resource.ts';
import { declaredFeatures } from '../../../src/ml/data/index.ts';
import { headSettings } from '../../../src/ml/learning/head/head-settings.ts';
import { agreedSpecOf, manifestProblems } from '../../../src/network/joint/index.ts';
import { withLocalFields } from '../network/joint/signed-spec.ts';

const SCHEMA = customResourceDefinition('Model').spec.versions[0]?.schema.openAPIV3Schema as Schema;
const data = { source: { configMap: { name: 'rows' } } };
const pretrained = { hub: 'a/b', revision: 'a'.repeat(40) };
const PLAIN = { data: { source: { builtin: 'digits' } } };
const TABLE = { data };
const HEAD = { architecture: { pretrained }, data: { ...data, text: ['text'] } };
const LORA = { ...HEAD, architecture: { pretrained: { ...pretrained, lora: { rank: 8 } } } };
const CHAT = { task: 'generation', architecture: LORA.architecture, data };
const OWN = { data: { partition: 'own', schema: { columns: [{ name: 'x' }], classes: ['a', 'b'] } } };
const SCALED = { data: { ...OWN.data, schema: { ...OWN.data.schema, columns: [{ name: 'x', factor: '2' }] } } };
const CODE = { code: { runtime: 'torch' } };
const KINDS_OF_MODEL = { PLAIN, TABLE, HEAD, LORA, CHAT, OWN, SCALED, CODE };

/** A Model as the API server stores it. */
const created = (spec: object): Model =>
  applyDefaults(SCHEMA, { apiVersion: API_VERSION, kind: 'Model', metadata: { name: 'one' }, spec }) as Model;
const edited = (model: Model, spec: object): Model => applyDefaults(SCHEMA, mergePatch(model, { spec })) as Model;
const inEffect = (spec: object, changes: object = {}): ModelSpec =>
  specOf(created(mergePatch(spec, changes) as object));

describe('a Model that writes nothing but its data', () => {
  test.each(Object.entries(KINDS_OF_MODEL))('has nothing stored in learning, and gets a gate: %s', (_, spec) => {
    const model = created(spec);
    expect(model.spec.learning).toEqual({});
    expect(specOf(model).serving).toEqual({ version: 'best', gate: {} });
    expect(specWarnings(model.spec, specOf(model))).toEqual([]);
  });

  test('shows what a table gets', () => {
    expect(shownDefaults(created(TABLE).spec, inEffect(TABLE))).toEqual({
      'architecture.preset': 'tabular',
      'data.classLabels': 'names',
      'data.columnEncoding': 'extended',
      'data.missing': 'fill',
      'data.split.findGroups': 'true',
      'learning.batchSize': '128',
      'learning.compression.bits': '8',
      'learning.earlyStopping.minDelta': '0.0005',
      'learning.earlyStopping.patience': '1500',
      'learning.fanout': '1',
      'learning.localSteps': '10',
      'learning.merge': 'ageWeighted',
      'learning.optimizer.learningRate': '0.05',
      'learning.optimizer.momentum': '0.9',
      'learning.optimizer.name': 'sgd',
      'learning.optimizer.weightDecay': '0.01',
      'learning.pace': 'adaptive',
      'learning.strategy': 'gossip',
      'serving.gate': '{}',
      'versions.everyAge': '500',
    });
  });

  test.each([
    { data: { source: { configMap: { name: 'rows', key: 'rows.npz' } } } },
    { data: { shape: [8, 8, 1] } },
    { data: { columnEncoding: 'basic' } },
  ])('gets no preset for tables with %j', (changes) => {
    expect(inEffect(TABLE, changes).architecture).toEqual({});
  });

  test.each([
    ['a scaled number', [{ factor: '2' }], true],
    ['a number without a scale', [{ factor: '2' }, {}], false],
    ['a fill value', [{ factor: '2', fill: '1' }], false],
    ['2000 features', Array(400).fill({ kind: 'date', factor: '2' }), true],
    ['2002 features', [...Array(400).fill({ kind: 'date', factor: '2' }), { kind: 'boolean' }], false],
  ])('with a schema of %s', (_, some, isTable) => {
    const columns = some.map((column, at) => ({ name: `x${at}`, ...column }));
    const { architecture, data } = inEffect(OWN, { data: { schema: { columns } } });
    expect([architecture.preset, data?.columnEncoding, data?.missing]).toEqual(
      isTable ? ['tabular', 'extended', 'fill'] : [undefined, undefined, undefined],
    );
    expect(declaredFeatures({ ...data, columnEncoding: 'extended', missing: 'fill' }).length > 2000).toBe(
      columns.length > 400,
    );
  });

  test.each([
    [{ serving: { gate: { enabled: false } } }, 'serving.gate'],
    [{ serving: { version: 'latest' } }, 'serving.gate'],
    [{ learning: { earlyStopping: { enabled: false } } }, 'learning.earlyStopping'],
    [{ learning: { target: { value: '0.9' } } }, 'learning.earlyStopping'],
    [{ learning: { waitMilliseconds: 500 } }, 'learning.pace'],
    [{ data: { split: { testRows: 360 } } }, 'data.split.maxTestRows'],
  ])('with %j has no %s', (changes, path) => {
    expect([inEffect(TABLE), inEffect(TABLE, changes)].map((spec) => fieldAt(spec, path) !== undefined)).toEqual([
      true,
      false,
    ]);
  });

  test('has no gate if its code chooses by another metric than the loss', () => {
    expect(inEffect(CODE, { code: { best: { mode: 'max', metric: 'dice' } } }).serving?.gate).toBeUndefined();
  });
});

describe('common rounds', () => {
  test('are the default where rows differ between validators', () => {
    const kinds = Object.entries(KINDS_OF_MODEL).filter(([, spec]) => hasCommonRounds(inEffect(spec)));
    expect(kinds.map(([name]) => name)).toEqual(['OWN', 'SCALED', 'CODE']);
  });

  test.each([{ strategy: 'gossip' }, { strategy: 'outer' }, { fanout: 2 }, { audit: {} }, { clip: 'curvature' }])(
    'give way to learning: %j, which cannot be added later',
    (learning) => {
      expect(hasCommonRounds(inEffect(OWN, { learning }))).toBe(false);
      expect(KINDS.Model.violatedTransitions(edited(created(OWN), { learning }), created(OWN))).toHaveLength(1);
    },
  );

  test.each([undefined, 32, 8, 4])('are exact unless bits are written: %s', (bits) => {
    const spec = inEffect(CODE, { learning: { compression: { bits } } });
    expect(settingsOf(spec).bits).toBe(bits ?? 32);
    expect(specOf(writtenFormOf(spec))).toEqual(spec);
  });

  test.each([{ strategy: 'gossip' }, { secureSum: true }])('are needed for 4 bits, and not %j', (learning) => {
    const { error } = WrittenSpec.safeParse({ ...OWN, learning: { ...learning, compression: { bits: 4 } } });
    expect(error?.message).toContain('can be 4 only in common rounds');
  });

  test('need not be named for a secure sum, which never gets gossip', () => {
    const summed = (learning: object) => ({ ...OWN, learning: { secureSum: true, ...learning } });
    expect(hasCommonRounds(completeSpec(WrittenSpec.parse(summed({})), 'agreement'))).toBe(true);
    expect(WrittenSpec.safeParse(summed({ fanout: 2 })).error?.message).toContain('needs learning.commonRounds');
    expect(ModelSpec.safeParse(summed({})).success).toBe(false);
  });

  test('need not be named for privacy or code.best', () => {
    const spec = { code: { ...CODE.code, best: { mode: 'last' } }, learning: { privacy: { epsilon: '3' } } };
    expect([WrittenSpec.safeParse(spec).success, ModelSpec.safeParse(spec).success]).toEqual([true, true]);
  });

  test.each([
    [{ commonRounds: { asynchronous: true } }, true],
    [{ strategy: 'gossip' }, true],
    [{ strategy: 'gossip', commonRounds: {} }, false],
    [{ strategy: 'gossip', privacy: { epsilon: '3' } }, false],
    [{}, false],
  ])('of code with %j are asynchronous: %s', (learning, is) => {
    const spec = inEffect(CODE, { learning });
    expect([hasCommonRounds(spec), isAsynchronous(spec), settingsOf(spec).bits]).toEqual([true, is, 32]);
  });

  test.each([{ secureSum: true }, { privacy: { epsilon: '3' } }])('cannot be asynchronous with %j', (learning) => {
    const { error } = WrittenSpec.safeParse({
      ...CODE,
      learning: { ...learning, commonRounds: { asynchronous: true } },
    });
    expect(error?.message).toContain('asynchronous cannot be used with');
  });
});

describe('each field of the optimizer has its own default', () => {
  test.each([
    [PLAIN, { name: 'adam' }, { name: 'adam', learningRate: '0.001' }],
    [PLAIN, { learningRate: '0.1' }, { name: 'sgd', learningRate: '0.1', momentum: '0.9' }],
    [PLAIN, { momentum: '0.99' }, { name: 'sgd', learningRate: '0.005', momentum: '0.99' }],
    [PLAIN, { momentum: '0' }, { name: 'sgd', learningRate: '0.3', momentum: '0' }],
    [{ ...PLAIN, task: 'regression' }, { momentum: '0' }, { name: 'sgd', learningRate: '0.05', momentum: '0' }],
    [TABLE, { name: 'adam' }, { name: 'adam', learningRate: '0.001', weightDecay: '0.01' }],
    [HEAD, { learningRate: '0.1' }, { name: 'sgd', learningRate: '0.1', momentum: '0.9', weightDecay: '0.005' }],
  ])('%j with %j', (spec, optimizer, wanted) => {
    expect(settingsOf(inEffect(spec, { learning: { optimizer } })).optimizer).toEqual(wanted);
    expect(settingsOf(specOf(edited(created(spec), { learning: { optimizer } }))).optimizer).toEqual(wanted);
  });
});

describe('a written value that looks like a placeholder', () => {
  const VALUES = {
    data: { split: { testRows: 360 } },
    learning: { batchSize: 32, localSteps: 10, optimizer: { learningRate: '0.3' } },
    versions: { everyAge: 500 },
  };
  const ofLora = (spec: ModelSpec) => {
    const { learningRate, batchSize, localSteps, everyAge, testRows } = loraSettingsOf(spec);
    return [learningRate(1), batchSize, localSteps, everyAge, testRows];
  };

  test('is used by LoRA, also in an agreement', () => {
    const agreed = (spec: object) => ofLora(withLocalFields(agreedSpecOf(spec).spec, {}));
    const written = mergePatch(LORA, VALUES) as object;
    expect([ofLora(inEffect(LORA)), agreed(LORA)]).toEqual(Array(2).fill([0.001, 16, 2, 100, undefined]));
    expect([ofLora(inEffect(written)), agreed(written)]).toEqual(Array(2).fill([0.3, 32, 10, 500, 360]));
    expect(ofLora(inEffect(LORA, { learning: { optimizer: { learningRate: '0.05', momentum: '0.9' } } }))[0]).toBe(
      0.05,
    );
  });

  test('is used by a head', () => {
    const { spec } = headSettings(TrainingSpec.parse(inEffect(HEAD, VALUES)), 500);
    expect([spec.learning.optimizer.learningRate, spec.data.split.testRows]).toEqual(['0.3', 360]);
  });

  test('is used by code', () => {
    const learning = { fanout: 1, merge: 'ageWeighted', earlyStopping: { patience: 5000 } };
    expect(settingsOf(inEffect(CODE, { learning }))).toMatchObject({ fanout: 1, merge: 'ageWeighted', patience: 5000 });
  });
});

const CHOICES: Readonly<Record<string, readonly unknown[]>> = {
  'architecture.preset': ['mlp', 'tabular'],
  'data.partition': ['own'],
  'data.columnEncoding': ['basic', 'extended'],
  'data.missing': ['refuse', 'drop'],
  'data.users': [{}],
  'data.split': [{ testRows: 360 }, { testRows: 50 }, { findGroups: false }, { given: true }],
  'learning.strategy': ['gossip', 'outer'],
  'learning.commonRounds': [{}],
  'learning.pace': ['fixed'],
  'learning.clip': ['curvature', 'none'],
  'learning.batchSize': [32, 128],
  'learning.localSteps': [10, 1],
  'learning.fanout': [1, 3],
  'learning.merge': ['ageWeighted', 'pooled'],
  'learning.epochs': [2],
  'learning.tokens': [{}],
  'learning.audit': [{}],
  'learning.workers': [{ admit: 'Invited' }],
  'learning.privacy': [{ epsilon: '3' }],
  'learning.earlyStopping': [{}, { patience: 5000 }, { enabled: false }, { minDelta: '0' }],
  'learning.optimizer.name': ['adam', 'sgd'],
  'learning.optimizer.learningRate': ['0.3', '0.05', '200'],
  'learning.optimizer.momentum': ['0', '0.9'],
  'versions.everyAge': [500, 7],
  'serving.version': ['latest'],
};
const specs = fc
  .tuple(
    fc.constantFrom<Record<string, unknown>>(...Object.values(KINDS_OF_MODEL)),
    fc.array(
      fc.constantFrom(
        ...Object.entries(CHOICES).flatMap(([path, values]) => values.map((value) => [path, value] as const)),
      ),
      { maxLength: 4 },
    ),
  )
  .map(
    ([spec, choices]) =>
      WrittenSpec.safeParse(choices.reduce((one, [path, value]) => withValue(one, path, value), spec)).data,
  )
  .filter((spec) => spec !== undefined);

test('the defaults of any valid spec are valid, change nothing that is written, and have a way back', () => {
  fc.assert(
    fc.property(specs, (written) => {
      const complete = completeSpec(written);
      expect(ModelSpec.parse(complete)).toEqual(complete);
      const settings = settingsOf(complete);
      for (const [name, value] of Object.entries({ ...written.learning, ...written.versions, ...written.data?.split }))
        if (name in settings && name !== 'optimizer') expect(fieldAt(settings, name), name).toBe(value);
      expect(settings.optimizer).toMatchObject(written.learning.optimizer ?? {});
      const isCommon = violatedRules([{ cel: withCommonRounds(), says: '' }], written).length === 0;
      expect(isCommon).toBe(hasCommonRounds(complete));
      const form = writtenFormOf(complete);
      expect(specOf({ ...form, spec: WrittenSpec.parse(form.spec) })).toEqual(complete);
    }),
    { numRuns: 300 },
  );
});

test('the defaults of an agreement or a job are accepted there', () => {
  const source = { url: 'https://example.org/rows.csv' };
  const onWeb = [TABLE, HEAD, LORA, CHAT].map((spec) => ({
    ...spec,
    data: { ...spec.data, source, sha256: 'a'.repeat(64) },
  }));
  for (const spec of [PLAIN, OWN, ...onWeb])
    expect([manifestProblems({ spec }), manifestProblems({ spec }, 'job')]).toEqual([[], []]);
});

test.each<[object, string[], object]>([
  [{ optimizer: { learningRate: '0.1' } }, [], HEAD],
  [{ explicit: ['batchSize'] }, ['explicit'], PLAIN],
  [
    { optimizer: { name: 'adam', learningRate: '0.05', momentum: '0.9' } },
    ['optimizer.learningRate', 'optimizer.momentum'],
    PLAIN,
  ],
  [{ optimizer: { learningRate: '0.1', momentum: '0', maxVelocity: '2' } }, ['optimizer.maxVelocity'], PLAIN],
  [{ optimizer: { name: 'sgd' } }, ['optimizer.name'], LORA],
  [
    { optimizer: { learningRate: '0.1' } },
    ['optimizer'],
    { architecture: { preset: 'pegasos' }, data: { ...PLAIN.data, classes: 2 } },
  ],
  [{ strategy: 'federated', merge: 'mean', peers: 'random', fanout: 2 }, ['merge', 'peers', 'fanout'], PLAIN],
  [{ privacy: { epsilon: '3' }, batchSize: 32 }, ['batchSize'], PLAIN],
])('the warnings for learning: %j name %j', (learning, fields, spec) => {
  const model = created({ ...spec, learning });
  const named = specWarnings(model.spec, specOf(model)).map((warning) => warning.split(' ')[0]);
  expect(named).toEqual(fields.map((field) => `learning.${field}`));
});
