import { describe, expect, test } from 'vitest';
import {
  API_VERSION,
  customResourceDefinition,
  everyAgeOf,
  type Model,
  ModelSpec,
  mainMetricOf,
  settingsOf as realSettingsOf,
  requiredAfter,
  weighsByRows,
  withValue,
} from '../../../src/api/index.ts';
import { applyDefaults, mergePatch } from '../../../src/embedded/fields/index.ts';
import type { Schema } from '../../../src/embedded/resource.ts';
import { modelWarnings } from '../../../src/operator/model/written-spec.ts';
import { effectiveSpec } from '../../../src/operator/objects/effective-spec.ts';

const SCHEMA = customResourceDefinition('Model').spec.versions[0]?.schema.openAPIV3Schema as Schema;
const CODE = { code: { runtime: 'torch' } };
const WITH_DATA = { ...CODE, data: { partition: 'own' } };
const STOPPING = { ...CODE, learning: { earlyStopping: {} } };

/** A Model as the API server stores it. */
const stored = (given: unknown): Model => applyDefaults(SCHEMA, given) as Model;
const created = (spec: object): Model =>
  stored({ apiVersion: API_VERSION, kind: 'Model', metadata: { name: 'one' }, spec });

/** What a validator finds in its charter. */
function settingsOf(model: Model): object {
  const spec = ModelSpec.parse(effectiveSpec(model));
  const { localSteps, merge, fanout, compression, earlyStopping } = spec.learning;
  const { patience } = realSettingsOf(spec);
  expect([everyAgeOf(spec), patience]).toEqual([spec.versions.everyAge, earlyStopping?.patience]);
  return { everyAge: everyAgeOf(spec), localSteps, merge, fanout, bits: compression.bits, patience };
}
const DEFAULTS = { everyAge: 5, localSteps: 50, merge: 'pooled', fanout: 7, bits: 8, patience: 50 };

describe('the defaults of a Model with code', () => {
  test('reach validators', () => {
    const model = created(STOPPING);
    expect(settingsOf(model)).toEqual(DEFAULTS);
    expect([weighsByRows(effectiveSpec(model)), mainMetricOf(model.spec)]).toEqual([true, 'loss']);
    expect(modelWarnings(model)).toEqual([]);
  });

  test.each([
    ['versions.everyAge', 2],
    ['versions.everyAge', 500],
    ['learning.localSteps', 10],
    ['learning.compression.bits', 32],
    ['learning.earlyStopping.patience', 7],
  ])('give way to %s: %s', (path, value) => {
    const model = created(withValue(STOPPING, path, value));
    expect(settingsOf(model)).toEqual({ ...DEFAULTS, [path.split('.').at(-1)!]: value });
    expect(modelWarnings(model)).toEqual([]);
  });

  test('have common rounds that wait for all, whatever fields of gossip are left in a manifest', () => {
    const model = created(withValue(STOPPING, 'learning.fanout', 2));
    expect(effectiveSpec(model).learning.commonRounds).toEqual({});
    expect(modelWarnings(model)).toEqual([expect.stringContaining('learning.fanout has no effect')]);
  });

  test('return when a field is removed', () => {
    const model = created(withValue(STOPPING, 'learning.localSteps', 2));
    expect(settingsOf(stored(mergePatch(model, { spec: { learning: { localSteps: null } } })))).toEqual(DEFAULTS);
  });
});

describe('code implies own data', () => {
  test('so validators get the same spec whether these are written or not', () => {
    expect(effectiveSpec(created(CODE)).data?.partition).toBe('own');
    expect(effectiveSpec(created(CODE))).toEqual(effectiveSpec(created(WITH_DATA)));
  });

  test.each(['iid', 'byLabel'])('and refuses the partition %s', (partition) => {
    const { error } = ModelSpec.safeParse({ ...CODE, data: { partition, source: { builtin: 'digits' } } });
    expect(error?.issues.map(({ message }) => message).join()).toContain('any data.partition but own');
  });

  test.each([
    ['learning.audit', {}],
    ['learning.workers', { admit: 'Invited' }],
  ])('so the refusal of %s does not ask for data', (path, value) => {
    const { error } = ModelSpec.safeParse(withValue(CODE, path, value));
    expect(error?.issues.map(({ message }) => message)).toEqual([expect.stringContaining('cannot be used with code')]);
  });
});

test('validators before release 0.6.0 must refuse privacy with code', () => {
  const spec = { ...CODE, learning: { commonRounds: {}, privacy: { epsilon: '1' } } };
  expect(requiredAfter('0.5.0', ModelSpec.parse(spec))).toContain('learning.privacy');
});

describe('a field without effect on code', () => {
  test.each([
    ['architecture.preset', 'mlp'],
    ['data.label', 'y'],
    ['data.classes', 2],
    ['data.missing', 'drop'],
    ['data.split.validationRows', 10],
    ['learning.epochs', 2],
    ['learning.compression.partitions', 2],
    ['learning.tokens', {}],
  ])('is refused: %s', (path, value) => {
    const { error } = ModelSpec.safeParse(withValue(WITH_DATA, path, value));
    expect(error?.issues.map(({ message }) => message).join()).toContain(`${path} cannot be used with code`);
  });

  test.each([
    ['data.format', 'csv', 'data.format'],
    ['data.split.seed', 1, 'data.split.seed'],
    ['data.split.testRows', 360, 'data.split.testRows'],
    ['learning.batchSize', 32, 'learning.batchSize'],
    ['learning.optimizer.name', 'adam', 'learning.optimizer'],
    ['serving.receipts', 'onRequest', 'serving.receipts'],
  ])('gets one warning: %s', (path, value, named) => {
    expect(modelWarnings(created(withValue(WITH_DATA, path, value)))).toEqual([
      expect.stringContaining(`${named} has no effect with code`),
    ]);
  });
});

test('validators of release 0.4.0 must refuse a Model because of its code', () => {
  expect(requiredAfter('0.4.0', effectiveSpec(created(CODE)))[0]).toBe('code');
});
