import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import {
  ANNOTATIONS,
  API_VERSION,
  chosenTestRows,
  customResourceDefinition,
  loraSettingsOf,
  type Model,
  ModelSpec,
  TrainingSpec,
} from '../../../../src/api/index.ts';
import { applyDefaults, mergePatch } from '../../../../src/embedded/fields/index.ts';
import type { Schema } from '../../../../src/embedded/resource.ts';
import { headSettings } from '../../../../src/ml/learning/head/head-settings.ts';
import { specSha256Of } from '../../../../src/ml/learning/index.ts';
import { agreedSpecOf, withLocalFields } from '../../../../src/network/joint/index.ts';
import { encodedModels, readableModels } from '../../../../src/network/membership/charter-schemas.ts';
import { defaultedStatus, modelWarnings } from '../../../../src/operator/model/written-spec.ts';
import { effectiveSpec } from '../../../../src/operator/objects/effective-spec.ts';

const SCHEMA = customResourceDefinition('Model').spec.versions[0]?.schema.openAPIV3Schema as Schema;
const data = { source: { configMap: { name: 'rows' } }, text: ['text'] };
const PLAIN = { data: { source: { builtin: 'digits' } } };
const HEAD = { architecture: { pretrained: { hub: 'a/b' } }, data };
const LORA = { architecture: { pretrained: { hub: 'a/b', lora: { rank: 8 } } }, data };
const VALUES = {
  data: { ...data, split: { testRows: 360 } },
  learning: { batchSize: 32, localSteps: 10, optimizer: { learningRate: '0.3' } },
  versions: { everyAge: 500 },
};
const AS_WRITTEN = [0.3, 32, 10, 500, 360];
const OF_LORA = [0.001, 16, 2, 100, undefined];

/** A Model after the API server has stored it, and the operator has written its status. */
function reconciled(given: unknown): Model {
  const model = applyDefaults(SCHEMA, given) as Model;
  return { ...model, status: { ...defaultedStatus(model) } } as Model;
}
const created = (spec: object, annotations = {}): Model =>
  reconciled({ apiVersion: API_VERSION, kind: 'Model', metadata: { name: 'one', annotations }, spec });
const edited = (model: Model, spec: object): Model => reconciled(mergePatch(model, { spec }));

function settingsOf(spec: ModelSpec) {
  const { learningRate, batchSize, localSteps, everyAge, testRows } = loraSettingsOf(spec);
  return [learningRate(1), batchSize, localSteps, everyAge, testRows];
}
const inEffect = (model: Model) => settingsOf(effectiveSpec(model));
const trained = (spec: object) => TrainingSpec.parse(effectiveSpec(created(spec)));

describe('a written value that equals a default', () => {
  test('is used by LoRA, also if it is added later', () => {
    expect(inEffect(created(LORA))).toEqual(OF_LORA);
    expect(inEffect(created({ ...LORA, ...VALUES }))).toEqual(AS_WRITTEN);
    expect(inEffect(edited(created(LORA), VALUES))).toEqual(AS_WRITTEN);
  });

  test('is told from the rate of the default optimizer', () => {
    expect(inEffect(created({ ...LORA, learning: { optimizer: { learningRate: '0.05', momentum: '0.9' } } }))[0]).toBe(
      0.05,
    );
    expect(inEffect(edited(created(LORA), { learning: { optimizer: { weightDecay: '0.1' } } }))).toEqual(OF_LORA);
  });

  test('is used by a head', () => {
    const { spec } = headSettings(trained({ ...HEAD, ...VALUES }), 500);
    expect([spec.learning.optimizer.learningRate, spec.data.split.testRows]).toEqual(['0.3', 360]);
  });

  test.each([undefined, 359, 360])('is the number of test rows in own data: %s', (testRows) => {
    const own = {
      partition: 'own',
      schema: { columns: [{ name: 'x' }], classes: ['a', 'b'] },
      ...(testRows && { split: { testRows } }),
    };
    expect(chosenTestRows(trained({ data: own }).data.split)).toBe(testRows);
  });

  test('changes the digest only where it changes the training', () => {
    const digests = (spec: object) =>
      new Set([spec, { ...spec, learning: { batchSize: 32 } }].map((one) => specSha256Of(trained(one)))).size;
    expect([digests(PLAIN), digests(LORA)]).toEqual([1, 2]);
  });

  test('is part of an agreement', () => {
    const agreed = (spec: object) => settingsOf(withLocalFields(agreedSpecOf(spec).spec, {}));
    expect([agreed(LORA), agreed({ ...LORA, ...VALUES })]).toEqual([OF_LORA, AS_WRITTEN]);
  });

  test('reaches validators in a field of the charter that earlier releases do not read', () => {
    const model = { uid: 'u', name: 'one', generation: 1, probeSeed: 1, spec: trained({ ...LORA, ...VALUES }) };
    const { spec } = encodedModels([model])[0]!;
    expect(Object.keys(spec)).toEqual(['v3']);
    expect(readableModels([{ ...model, spec }]).models).toEqual([model]);
  });
});

describe('a Model of release 0.3.0', () => {
  const stored = ModelSpec.parse(LORA);

  test('gives validators the same spec, from its manifest and from a backup', () => {
    const lines = readFileSync(new URL('../../releases/recorded/0.3.0/specs.jsonl', import.meta.url), 'utf8')
      .trimEnd()
      .split('\n');
    const models = lines
      .map((line) => JSON.parse(line))
      .filter((one) => one.kind === 'Model' && one.stored !== undefined);
    expect(models.length).toBeGreaterThan(50);
    for (const one of models)
      for (const spec of [one.spec, one.stored]) expect(effectiveSpec(created(spec)), one.title).toEqual(one.stored);
  });

  test('keeps its settings when other fields are removed', () => {
    expect(inEffect(edited(created(stored), { learning: { peers: null, batchSize: null } }))).toEqual(OF_LORA);
  });

  test('uses a value that is changed to 32', () => {
    const other = edited(created(stored), { learning: { batchSize: 31 } });
    expect(inEffect(edited(other, { learning: { batchSize: 32 } }))).toEqual(OF_LORA.with(1, 32));
  });

  test('says how to get the 32 of its manifest', () => {
    const applied = JSON.stringify({ spec: { learning: { batchSize: 32 } } });
    const model = created(stored, { 'kubectl.kubernetes.io/last-applied-configuration': applied });
    expect(modelWarnings(model)).toEqual([expect.stringContaining('add batchSize to the list learning.explicit')]);
    const fixed = edited(model, { learning: { explicit: ['batchSize'] } });
    expect([inEffect(fixed)[1], modelWarnings(fixed)]).toEqual([32, []]);
  });
});

test('an agreed spec means the same whatever the agreement before it had', () => {
  const before = created(ModelSpec.parse({ ...LORA, learning: { batchSize: 4 } }), { [ANNOTATIONS.agreedUid]: 'u' });
  expect(inEffect({ ...before, spec: ModelSpec.parse(LORA), status: { ...before.status!, agreedUid: 'u' } })).toEqual(
    OF_LORA,
  );
});

test.each<[object, string[], object]>([
  [{}, [], PLAIN],
  [{}, [], LORA],
  [{ optimizer: { learningRate: '0.3', momentum: '0.9' } }, [], PLAIN],
  [{ optimizer: { weightDecay: '0.0001' } }, ['optimizer.learningRate', 'optimizer.momentum'], PLAIN],
  [{ optimizer: { momentum: '0.9' } }, ['optimizer.learningRate'], PLAIN],
  [{ optimizer: { learningRate: '0.1' } }, ['optimizer.momentum', 'optimizer.weightDecay'], HEAD],
  [
    { optimizer: { learningRate: '0.1', momentum: '0.9' } },
    ['optimizer.weightDecay'],
    { ...PLAIN, architecture: { preset: 'tabular' } },
  ],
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
  const named = modelWarnings(created({ ...spec, learning })).map((warning) => warning.split(' ')[0]);
  expect(named).toEqual(fields.map((field) => `learning.${field}`));
});
