import { describe, expect, it } from 'vitest';
import { ModelSpec, modelUid } from '../../../../src/api/index.ts';
import type { Existing } from '../../../../src/lib/kube/index.ts';
import type { ChainCharter } from '../../../../src/network/membership/index.ts';
import type { JobsWorld } from '../../../../src/operator/jobs/plan.ts';
import type { Model } from '../../../../src/operator/kinds.ts';
import { effectiveSpec } from '../../../../src/operator/objects/effective-spec.ts';
import { job, plan, viewOf } from './fixtures.ts';

const view = viewOf([job(1, 600)]);

/** The world after the Model of job 1 was created, and a charter was recorded. */
function running(more: Partial<JobsWorld> = {}) {
  const [action] = plan(more).actions;
  const created = (action?.do === 'create' && action.object) as Model;
  const model = { ...created, metadata: { ...created.metadata, uid: 'made' } } as Existing<Model>;
  const { work, models } = plan({ ...more, models: [model] });
  const recorded = {
    chain: { network: view.network, genesis: view.genesis, work } as ChainCharter,
    models: models.map((one) => ({
      uid: modelUid(one),
      name: 'job-1',
      generation: 1,
      probeSeed: 1,
      spec: effectiveSpec(one),
    })),
  };
  return { ...more, model, models: [model], recorded };
}

describe('the plan for jobs', () => {
  it('creates a Model, and then lists it with its job and writes nothing more', () => {
    const world = running();
    expect(world.model).toMatchObject({
      metadata: { name: 'job-1' },
      spec: { network: 'flock', learning: { audit: {} } },
    });
    expect(plan(world)).toMatchObject({ actions: [], work: [{ id: 1, model: 'made', isPaused: false }], models: [{}] });
  });

  it('keeps the Model of a job that only a newer release can read, and does not write it', () => {
    const world = running();
    const models = world.recorded.models.map((one) => ({ ...one, spec: { ...one.spec, future: 1 } }));
    const newer = { ...job(1, 600), spec: Buffer.from('{"future":1}') };
    for (const seen of [viewOf([newer]), viewOf([]), undefined])
      expect(plan({ ...world, view: seen, recorded: { ...world.recorded, models } })).toMatchObject({
        actions: [],
        models: [{ spec: { future: 1 } }],
      });
  });

  it('gives all owners one uid, and keeps the model in the charter while its Model is created again', () => {
    const [a, b] = ['a', 'b'].map((name) => running({ network: { namespace: name, name, quorum: '3/4' } }));
    expect(a!.recorded.chain.work).toEqual(b!.recorded.chain.work);
    expect(a!.recorded.models).toMatchObject([
      { uid: a!.recorded.chain.work[0]!.model, spec: { versions: { quorum: '3/4' } } },
    ]);
    expect(plan({ ...a, models: [] })).toMatchObject({ awaited: a!.recorded.models, actions: [{ do: 'create' }] });
  });

  it('asks for no more replicas than there are validators', () => {
    const replicasWith = (validators: number) =>
      running({ network: { namespace: 'a', name: 'a', validators } }).model.spec.shards.replicas;
    expect([0, 1, 4].map(replicasWith)).toEqual([3, 1, 3]);
  });

  it('undoes a change of the spec, except in local fields', () => {
    const { model, recorded } = running();
    const { learning, shards } = model.spec;
    const spec = { ...model.spec, learning: { ...learning, batchSize: 1 }, shards: { ...shards, replicas: 1 } };
    const { actions, models } = plan({ recorded, models: [{ ...model, spec }] });
    expect(actions).toEqual([expect.objectContaining({ patch: { spec: { learning: { batchSize: null } } } })]);
    expect(effectiveSpec(models[0]!)).toMatchObject({ learning: { batchSize: 32 }, shards: { replicas: 1 } });
  });

  it("never touches a user's Model of the same name, nor a copy of a job's", () => {
    const { model } = running();
    const spec = ModelSpec.parse({ data: { source: { builtin: 'spambase' } } });
    const own = { ...model, metadata: { ...model.metadata, annotations: {} }, spec };
    const copy = { ...model, metadata: { ...model.metadata, name: 'mine' } };
    const matches = [{ phase: 'Waiting', message: expect.stringContaining('Model job-1 exists') }];
    expect(plan({ models: [own, copy] })).toMatchObject({ actions: [], models: [], matches });
  });

  it('deletes the Model of an earlier deployment with the same name', () => {
    const { models } = running();
    expect(plan({ models, view: { ...view, genesis: view.genesis + 1 } })).toMatchObject({
      models: [],
      actions: [{ do: 'delete' }],
    });
  });

  it('matches as release 0.3.0 does in a joint network with its contracts', () => {
    const old = viewOf([job(1, 600, { budget: 1n })], { contractsRelease: '0.3.0' });
    const network = { namespace: 'a', name: 'a', quorum: '3/4' };
    expect(plan({ view: old, network }).work).toMatchObject([{ model: 'job-1-271a413bd339c570', isPaused: false }]);
    expect(plan({ view: old }).work).toEqual([]);
  });

  it.each(['0.3.0', '0.4.0'] as const)('changes nothing while contracts of %s cannot be read', (contractsRelease) => {
    const world = running({ view: { ...view, contractsRelease } });
    const { work, models } = plan(world);
    expect(plan({ ...world, view: undefined })).toEqual({
      matches: [],
      work,
      starts: { stuck: [], interrupted: [] },
      models,
      awaited: [],
      actions: [],
    });
  });

  it('keeps a job that the view no longer lists for an hour, and then deletes its Model', () => {
    const world = running();
    const viewIn = (seconds: number) => viewOf([], { block: { ...view.block, time: view.block.time + seconds } });
    const { work } = plan({ ...world, view: viewIn(0) });
    const later = { ...world, recorded: { ...world.recorded, chain: { ...world.recorded.chain, work } } };
    expect(plan({ ...later, view: viewIn(3599) })).toMatchObject({
      work: [{ isPaused: true }],
      models: [{}],
      actions: [],
    });
    expect(plan({ ...later, view: viewIn(3600) })).toMatchObject({ work: [], models: [], actions: [{ do: 'delete' }] });
  });
});
