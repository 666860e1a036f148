import { describe, expect, it } from 'vitest';
import { type CoreEvent, type Listed, viewOf } from '../../../src/ui/view.ts';
import {
  badExportStatus,
  condition,
  fleet,
  lostStatus,
  model,
  node,
  now,
  readyNode,
  regressionModel,
  shard,
} from '../cli/fleet/objects.ts';

const nothing: Listed = { fleets: [], nodes: [], models: [], shards: [] };
const view = (listed: Partial<Listed>, events: readonly CoreEvent[] = []) => {
  const all = { ...nothing, ...listed };
  return viewOf(all, events, now);
};
const converged = { conditions: [condition('Converged', 'True', 'TargetReached')], updates: 9, accuracy: '0.957' };
const event = (name: string, time: string, apiVersion = 'murmuration.dev/v1alpha1'): CoreEvent => ({
  apiVersion: 'v1',
  kind: 'Event',
  metadata: { name, uid: name },
  eventTime: time,
  involvedObject: { apiVersion, kind: 'Model', name: 'digits' },
  reason: name,
});

describe('the view of a namespace', () => {
  it('says what to do if there is nothing', () => {
    const { verdict, networks } = view({});
    expect(networks).toEqual([]);
    expect(verdict).toMatchObject({ mood: 'empty', title: 'Nothing runs here yet.' });
    expect(verdict?.commands).toContain('kubectl apply -f manifests/validator.yaml');
  });

  it('groups what learns together by network, with validators in the order of their numbers', () => {
    const nodes = [readyNode('flock-10'), readyNode('flock-2')];
    const { networks } = view({ fleets: [fleet(2, 2)], nodes, models: [model(converged)], shards: [shard(0, 3)] });
    expect(networks).toHaveLength(1);
    expect(networks[0]?.validators.map(({ name }) => name)).toEqual(['flock-2', 'flock-10']);
    expect(networks[0]?.models[0]).toMatchObject({ name: 'digits', metrics: { accuracy: 0.957 }, isConverged: true });
    expect(networks[0]?.models[0]?.shards).toHaveLength(1);
  });

  it('shows the progress of data only for the Model that they belong to', () => {
    const loading = 'embedding a.csv, 40 %';
    const shownFor = (name: string) => {
      const nodes = [readyNode('flock-0', { models: [{ name, age: 0, loading }] })];
      return view({ nodes, models: [model({})] }).networks[0]?.models[0]?.loading;
    };
    expect([shownFor('digits'), shownFor('other')]).toEqual([loading, undefined]);
  });

  it('leaves out what was not measured, instead of showing zero', () => {
    const [validator] = view({ nodes: [node('flock-0')] }).networks[0]?.validators ?? [];
    expect(validator).toStrictEqual({ name: 'flock-0', health: 'waiting', isReady: false, models: [] });
  });

  it('says that all is well when the targets are reached', () => {
    const { verdict } = view({ nodes: [readyNode('flock-0')], models: [model(converged)] });
    expect(verdict).toEqual({
      mood: 'good',
      title: 'digits has reached its target.',
      text: 'Accuracy 0.957. 1 of 1 validator is ready.',
    });
  });

  it('sums up a regression by its R², and says when it has stopped improving', () => {
    const models = [regressionModel({ conditions: [condition('Improving', 'False', 'Plateau')] })];
    expect(view({ nodes: [readyNode('flock-0')], models }).verdict).toEqual({
      mood: 'busy',
      title: 'prices has stopped improving.',
      text: 'Version 1000 has R² 0.832. 1 of 1 validator is ready.',
    });
  });

  it('has a held-back version as a problem, and says that the Model still answers', () => {
    const { verdict, problems, networks } = view({ models: [model(badExportStatus('heldBack'))] });
    expect(verdict).toMatchObject({
      mood: 'bad',
      text: expect.stringMatching(/^digits still answers with version 1000/),
    });
    expect(problems).toMatchObject([{ reason: 'HeldBack' }]);
    expect(networks[0]?.models[0]?.headline).toMatchObject({ version: { age: 1000 }, metrics: { accuracy: 0.86 } });
  });

  it('says that a version is pinned in place of the best one', () => {
    expect(view({ nodes: [readyNode('flock-0')], models: [model(badExportStatus('pinned'))] }).verdict).toEqual({
      mood: 'busy',
      title: 'digits is pinned to version 1000.',
      text: 'Version 1000 has accuracy 0.860. The best version is 3000. 1 of 1 validator is ready.',
    });
  });

  it('does not offer to roll back to the version that a rollback has replaced', () => {
    const [shown] = view({ models: [model(badExportStatus('pinned'))] }).networks[0]?.models ?? [];
    expect(shown?.rollbackCommand).toBe('murmur rollback digits --to 500 --namespace default');
  });

  it('shows nothing as served after the served version is lost', () => {
    const [shown] = view({ models: [model(lostStatus())] }).networks[0]?.models ?? [];
    expect([shown?.servedVersion, shown?.isTrainingServed, shown?.lostVersion?.age]).toEqual([
      undefined,
      undefined,
      1000,
    ]);
  });

  it('says that the validators are stopped only if every fleet is', () => {
    const models = [model(converged)];
    expect(view({ fleets: [fleet(0, 0)], models }).verdict).toEqual({
      mood: 'good',
      title: 'The validators are stopped.',
      text: 'Their volumes and keys are kept.',
    });
    expect(view({ fleets: [fleet(0, 0), fleet(2, 2)], models }).verdict?.text).toContain('0 of 2 validators');
  });

  it('names a problem once for all validators that have it', () => {
    const full = { conditions: [condition('Ready', 'False', 'VolumeFull')] };
    const nodes = [node('flock-0', full), node('flock-1', full), readyNode('flock-2')];
    const { verdict, problems, networks } = view({ nodes, models: [model(converged)] });
    expect(verdict).toMatchObject({ mood: 'bad', title: 'One problem needs attention.' });
    expect(problems).toMatchObject([{ reason: 'VolumeFull', names: ['flock-0', 'flock-1'] }]);
    expect(networks[0]?.validators.map(({ health }) => health)).toEqual(['troubled', 'troubled', 'ready']);
  });

  it('shows events of our objects only, the newest first', () => {
    const events = [
      event('Older', '2026-11-21T11:00:00.000000Z'),
      event('Newer', '2026-11-21T11:30:00.000000Z'),
      event('Other', '2026-11-21T11:40:00.000000Z', 'v1'),
    ];
    expect(view({}, events).events.map(({ reason }) => reason)).toEqual(['Newer', 'Older']);
  });
});

it('counts a validator as ready although it has a problem', () => {
  const conditions = [condition('Ready', 'True', 'Reconciled'), condition('Checkpointed', 'False', 'CheckpointFailed')];
  expect(view({ nodes: [node('flock-0', { conditions })] }).verdict?.text).toBe('1 of 1 validator is ready.');
});

it.each([
  ['Asleep', 'digits is asleep.'],
  ['Suspended', 'digits is suspended.'],
  ['EpochsCompleted', 'digits has ended below the target.'],
  ['Stuck', 'digits is waiting.'],
])('does not say that a Model with the reason %s is learning', (reason, title) => {
  const models = [model({ updates: 9, conditions: [condition('Learning', 'False', reason)] })];
  expect(view({ models, nodes: [readyNode('flock-0')] }).verdict?.title).toBe(title);
});

it('misses neither the pod nor the copies of a stopped validator', () => {
  const conditions = ['Ready', 'PodReady'].map((type) => condition(type, 'False', 'ScaledToZero'));
  const nodes = [readyNode('web-0'), node('flock-0', { conditions })];
  const { verdict, networks } = view({
    nodes,
    models: [model()],
    shards: [{ ...shard(0, 0), status: { conditions } }],
  });
  expect(verdict?.text).toBe('1 of 1 validator is ready, and 1 is stopped.');
  expect(networks[0]?.models[0]?.shards[0]?.whyUncounted).toBe('ScaledToZero it is.');
});
