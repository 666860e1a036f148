import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import {
  ANNOTATIONS,
  API_VERSION,
  fieldAt,
  KINDS,
  ModelSpec,
  settingsOf,
  WrittenSpec,
  withValue,
} from '../../../../src/api/index.ts';
import { defined } from '../../../../src/lib/base/index.ts';
import { sha256OfJson } from '../../../../src/ml/learning/index.ts';
import type { Model } from '../../../../src/operator/kinds.ts';
import { migrated, needsMigration } from '../../../../src/operator/migrate/stored-model.ts';
import { modelWarnings } from '../../../../src/operator/model/written-spec.ts';
import { effectiveSpec } from '../../../../src/operator/objects/effective-spec.ts';
import { withoutRemovedFields } from '../../releases/recorded.ts';

const REMOVED = ['learning.inRounds', 'code.completeRounds'];

/** Models as the API server and the operator of 0.6.0 have stored them, each with the digest of the spec that its validators got. */
const STORED = readFileSync(new URL('../../releases/recorded/0.6.0/models.jsonl', import.meta.url), 'utf8')
  .trimEnd()
  .split('\n')
  .map((line) => {
    const { title, digest, ...rest } = JSON.parse(line);
    const spec = withoutRemovedFields(rest.spec);
    const model: Model = { apiVersion: API_VERSION, kind: 'Model', metadata: { name: 'one' }, ...rest, spec };
    const removed = Object.fromEntries(REMOVED.map((path) => [path, fieldAt(rest.spec, path)]));
    return { title: String(title), digest: String(digest), model, removed };
  });
const stored = (title: string): Model => STORED.find((one) => one.title === title)!.model;

/** As it is read back, once the operator has replaced the status. */
function written(model: Model): Model {
  const { metadata, spec } = migrated(model);
  return { ...model, metadata, spec: WrittenSpec.parse(spec), status: { observedGeneration: 2 } } as Model;
}

/** @param removed the values of the fields that the API server no longer gives out */
function digestOf(model: Model, removed: object = {}): string {
  const { serving: _, ...spec } = effectiveSpec(model);
  return sha256OfJson(
    Object.entries(defined(removed)).reduce<Record<string, unknown>>(
      (all, [path, value]) => withValue(all, path, value),
      spec,
    ),
  );
}

describe('a Model that 0.6.0 has stored', () => {
  test('gives validators the same spec before and after its migration, which the API server accepts', () => {
    expect(STORED.length).toBeGreaterThan(150);
    for (const { title, digest, model, removed } of STORED) {
      const after = written(model);
      expect([digestOf(model, removed), digestOf(after, removed)], title).toEqual([digest, digest]);
      expect(after.spec, title).toEqual(migrated(model).spec);
      expect(KINDS.Model.violatedTransitions(after, model), title).toEqual([]);
    }
  });

  test('is migrated once, also if the operator stops before it writes the status', () => {
    const model = stored('code with explicit lists');
    expect([needsMigration(model), needsMigration(migrated(model))]).toEqual([true, false]);
  });

  test('shows what it keeps in its spec', () => {
    expect(written(stored('a table')).spec).toMatchObject({
      data: { columnEncoding: 'basic', split: { testRows: 360, findGroups: false } },
      learning: { earlyStopping: { enabled: false } },
    });
    expect(written(stored('a table with adam')).spec.learning.optimizer).toEqual({ name: 'adam', learningRate: '0.3' });
    expect(written(stored('own data')).spec.learning.strategy).toBe('gossip');
  });

  test('loses the values that stood for others', () => {
    const { learning } = written(stored('code with values that were placeholders')).spec;
    expect([learning.fanout, learning.earlyStopping?.patience, learning.localSteps]).toEqual([
      undefined,
      undefined,
      10,
    ]);
  });

  test('stays exact in common rounds, although it has 8 bits', () => {
    const common = STORED.filter(({ model }) => model.spec.learning.commonRounds !== undefined);
    expect(common.some(({ model }) => model.spec.learning.compression?.bits === 8)).toBe(true);
    const bits = common
      .flatMap(({ model }) => [model, written(model)])
      .map((one) => settingsOf(effectiveSpec(one)).bits);
    expect(new Set(bits)).toEqual(new Set([32]));
  });

  test('gets a gate', () => {
    expect(effectiveSpec(stored('a table')).serving).toEqual({ version: 'best', gate: {} });
  });

  test('goes on serving the weights in training if it is from 0.2.0, and has no validation rows', () => {
    const model = { ...stored('a table, restored from a backup of 0.3.0'), status: { observedGeneration: 1 } } as Model;
    expect(effectiveSpec(written(model)).serving).toEqual({ version: 'latest' });
  });

  test('is told how to get a rate that suits Adam', () => {
    const model = written(stored('a table with adam'));
    expect(modelWarnings(model)).toEqual([expect.stringContaining('high for Adam: remove it')]);
    const advised = { ...model, spec: withValue(model.spec, 'learning.optimizer.learningRate', undefined) } as Model;
    expect([effectiveSpec(advised).learning.optimizer.learningRate, modelWarnings(advised)]).toEqual(['0.001', []]);
  });

  test.each(['code with explicit lists', 'a language model with explicit lists', 'a head with adam', 'preset tabular'])(
    'takes later edits as they are written: %s',
    (title) => {
      const model = written(stored(title));
      const fresh = (spec: WrittenSpec): Model => ({ ...model, metadata: { name: 'one' }, spec });
      for (const [path, value] of [
        ['learning.batchSize', undefined],
        ['learning.batchSize', 32],
        ['learning.fanout', undefined],
        ['learning.optimizer', undefined],
        ['learning.optimizer', { learningRate: '0.05', momentum: '0.9', weightDecay: '0' }],
      ] as const) {
        const spec = withValue(model.spec, path, value) as WrittenSpec;
        const [kept, wanted] = [{ ...model, spec }, fresh(spec)].map((one) => {
          const { optimizer, ...settings } = settingsOf(effectiveSpec(one));
          return [settings, Number(optimizer.weightDecay ?? 0)];
        });
        expect(kept, path).toEqual(wanted);
      }
    },
  );
});

test.each([
  '{"serving.apiKeySecretRef": "theirs", "learning.privacy": null, "architecture.preset": "cnn", "data.split.maxTestRows": 1}',
  '{"versions.everyAge": 0, "learning.explicit": 5, "learning.earlyStopping.patience": null, "__proto__": "x"}',
  '[',
])('the annotation %s cannot change what a Model does', (text) => {
  const spec = WrittenSpec.parse({ data: { source: { builtin: 'digits' } } });
  const modelWith = (annotations: object) => ({ metadata: { name: 'one', annotations }, spec }) as Model;
  const changed = effectiveSpec(modelWith({ [ANNOTATIONS.signedAs]: text }));
  expect(ModelSpec.parse(changed)).toEqual(effectiveSpec(modelWith({})));
});
