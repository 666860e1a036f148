import { describe, expect, it } from 'vitest';
import { ANNOTATIONS, Model } from '../../../../src/api/index.ts';
import type { ConfigMap, Existing } from '../../../../src/lib/kube/index.ts';
import { keptModelsOf } from '../../../../src/network/membership/index.ts';
import { keptModelsPart, planRecord, predecessorOf } from '../../../../src/operator/kept-models/plan.ts';

const data = { source: { builtin: 'spambase' }, partition: 'own' };
const modelOf = (uid: string, spec: object = {}, status?: object, metadata: object = {}): Model => ({
  ...Model.parse({
    apiVersion: 'murmuration.dev/v1alpha1',
    kind: 'Model',
    metadata: { name: 'mail', uid, ...metadata },
    spec: { data, learning: { privacy: { epsilon: '3' } }, ...spec },
  }),
  ...(status && { status: status as never }),
});
const trained = { version: { cid: 'bafy' }, privacy: { spentSteps: 25 } };
const recordsOf = (model: Model) =>
  planRecord(model, undefined, ['a']).map((action) => (action as { object: unknown }).object as Existing<ConfigMap>);
const records = recordsOf(modelOf('old', {}, trained));

describe('the record of a Model', () => {
  it('is written once it has spent steps, or has a version of an agreement, but not for a job', () => {
    const agreed = { version: trained.version, agreedUid: 'agreed' };
    const models = [
      modelOf('u', {}, trained),
      modelOf('u', { learning: {} }, agreed),
      modelOf('u', { learning: {} }, agreed, { annotations: { [ANNOTATIONS.job]: '1' } }),
      modelOf('u', { learning: {} }, { version: trained.version }),
      modelOf('u', {}, { privacy: { spentSteps: 0 } }),
    ];
    expect(models.map((one) => recordsOf(one).length)).toEqual([1, 1, 0, 0, 0]);
    expect(planRecord(modelOf('old', {}, trained), records[0], ['a'])).toEqual([]);
  });

  it('goes when all versions are lost', () => {
    const lost = modelOf('old', {}, { privacy: trained.privacy, lostVersion: {} });
    expect(planRecord(lost, records[0], ['a'])).toMatchObject([{ do: 'delete' }]);
  });

  it('is continued only by a new Model with the same name, architecture and budget', () => {
    expect(predecessorOf(modelOf('new'), records)).toMatchObject({ uid: 'old', status: trained });
    const others = [
      modelOf('new', {}, undefined, { name: 'post' }),
      modelOf('new', { architecture: { preset: 'logistic' } }),
      modelOf('new', { learning: { privacy: { epsilon: '4' } } }),
      modelOf('new', { learning: {} }),
      modelOf('new', {}, { observedGeneration: 1 }),
    ];
    expect(others.filter((one) => predecessorOf(one, records))).toEqual([]);
  });

  it('makes validators keep a model that the charter lacks, until its successor has its uid', () => {
    const part = keptModelsPart(records);
    const kept = (models: readonly object[]) =>
      keptModelsOf(part.content!({ models, members: [{ role: 'observer' }] } as never, {} as never));
    expect([kept([]), kept([{ uid: 'old' }])]).toEqual([['old'], []]);
    expect(part.models!([modelOf('new')])).toEqual([]);
  });
});
