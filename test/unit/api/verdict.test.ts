import { describe, expect, it } from 'vitest';
import { assess, isTrainingServed, type Model } from '../../../src/api/index.ts';
import { fleetState } from '../../../src/cli/fleet/state.ts';
import { fleetText } from '../../../src/cli/render/fleet.ts';
import { type Listed, viewOf } from '../../../src/ui/view.ts';
import { ago, condition, convergedModel, fleet, model, node, now, readyNode } from '../cli/fleet/objects.ts';

const converged = convergedModel();
const well: Listed = { fleets: [fleet(1, 1)], nodes: [readyNode('flock-0')], models: [converged], shards: [] };
const other = (learning: 'True' | 'False', reason: string, spec: object = {}): Model => {
  const one = model({ updates: 9, conditions: [condition('Learning', learning, reason)] }, spec);
  return { ...one, metadata: { ...one.metadata, name: 'other' } };
};
const starting = node('flock-0', { conditions: [condition('Ready', 'False', 'PodNotReady', 5)] });
const unheard = model({
  ...converged.status,
  conditions: [condition('Ready', 'False', 'NoReports', 5), ...(converged.status?.conditions?.slice(1) ?? [])],
});
const beating = <T extends { status?: object | undefined }>(object: T, seconds: number, intervalSeconds = 15): T => ({
  ...object,
  status: { ...object.status, heartbeat: { time: ago(seconds), intervalSeconds } },
});

it.each<[string, string, Partial<Listed>]>([
  ['converged', 'digits has reached its target.', {}],
  ['learning', 'other is learning.', { models: [converged, other('True', 'Reconciled')] }],
  ['converged', 'All models are trained.', { models: [converged, other('False', 'EarlyStopped')] }],
  ['trained', 'other is trained.', { models: [other('False', 'EarlyStopped')] }],
  [
    'trained',
    'other has ended below the target.',
    { models: [converged, other('False', 'EarlyStopped', { target: { value: '0.9' } })] },
  ],
  ['stopped', 'other is suspended.', { models: [other('False', 'Suspended')] }],
  ['starting', 'No validator is ready.', { nodes: [starting] }],
  ['starting', 'No validator is ready.', { nodes: [] }],
  ['starting', 'digits is waiting.', { models: [unheard] }],
  ['starting', 'Not all validators are ready.', { nodes: [starting, readyNode('flock-1')] }],
  ['troubled', 'The operator is away.', { fleets: [beating(fleet(1, 1), 46)] }],
])('is %s for the command, where the page says: %s', (verdict, title, change) => {
  const listed = { ...well, ...change };
  expect([fleetState(listed, now).verdict, viewOf(listed, [], now).verdict?.title]).toEqual([verdict, title]);
});

it('does not call a Model converged that has lost its validators', () => {
  expect(fleetText(fleetState({ ...well, models: [unheard] }, now), 200)[0]).toMatch(/waiting$/);
});

it('does not say that weights in training answer for a Model that cannot answer', () => {
  const of = (updates: number, is: 'True' | 'False') =>
    isTrainingServed(model({ updates, serving: { policy: 'best' }, conditions: [condition('Serving', is, 'Some')] }));
  expect([of(9, 'True'), of(9, 'False'), of(0, 'True')]).toEqual([true, false, false]);
});

it('names the members that are missing from the best round, on the page too', () => {
  const commonRounds = { round: 9, members: [], best: { round: 4, without: ['south'] } };
  const listed = { ...well, models: [model({ ...converged.status, commonRounds })] };
  const line = 'The best weights are those of round 4, which added no change of south.';
  expect(fleetText(fleetState(listed, now), 200).join('\n')).toContain(line);
  expect(viewOf(listed, [], now).networks[0]?.models[0]?.warnings).toEqual([line]);
});

describe('the operator', () => {
  const absenceWith = (change: Partial<Listed>) => assess({ ...well, ...change }, now).absence;

  it('is not missed during a change of leader, nor if it has announced a longer interval', () => {
    expect(absenceWith({ models: [beating(converged, 44)] })).toBeUndefined();
    expect(absenceWith({ models: [beating(converged, 200, 180)] })).toBeUndefined();
  });

  it('is missed if it has never seen an object, as in a namespace that it does not manage', () => {
    expect(absenceWith({ models: [model({ observedGeneration: -1 })] })?.message).toContain('created 2 min ago');
  });

  it('leaves figures whose age is shown, and a state that is unknown', () => {
    const state = fleetState({ ...well, models: [beating(converged, 300)] }, now);
    expect(state).toMatchObject({
      operatorAway: { since: ago(300), age: 300_000 },
      models: [{ state: { phase: 'Unknown', reason: 'OperatorAway' } }],
    });
    const lines = fleetText(state, 200);
    expect(lines[0]).toBe('The operator is away. This is the state of 5 min ago:');
    expect(lines.at(-1)).toMatch(/^✖ Namespace default: OperatorAway: .* murmur doctor$/);
  });

  it('does not turn a start that it has not seen end into a problem', () => {
    const nodes = [node('flock-0', { conditions: [condition('Ready', 'False', 'PodNotReady', 310)] })];
    const { problems } = assess({ ...well, nodes, models: [beating(converged, 300)] }, now);
    expect(problems.map(({ reason }) => reason)).toEqual(['OperatorAway']);
  });
});
