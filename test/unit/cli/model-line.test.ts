import { expect, it } from 'vitest';
import { Model } from '../../../src/api/index.ts';
import { fleetState } from '../../../src/cli/fleet/state.ts';
import { fleetText } from '../../../src/cli/render/fleet.ts';
import { missingOf } from '../../../src/cli/up/not-ready.ts';

function stateAt(generation: number, learning: object = { target: { value: '0.9' } }) {
  const condition = { status: 'True', reason: 'Reconciled', message: '', lastTransitionTime: '2026-11-21T12:00:00Z' };
  const model = Model.parse({
    apiVersion: 'murmuration.dev/v1alpha1',
    kind: 'Model',
    metadata: { name: 'digits', generation },
    spec: { data: { source: { builtin: 'digits' }, classes: 10 }, learning },
    status: {
      observedGeneration: 1,
      conditions: ['Ready', 'Converged'].map((type) => ({ type, ...condition })),
      faultTolerance: { byzantine: 0, offline: 1 },
    },
  });
  return fleetState({ models: [model], fleets: [], nodes: [], shards: [] }, 0);
}

it('makes `murmur up` wait while the status of a Model is about an earlier spec', () => {
  const wished = { models: ['digits'], fleets: [], nodes: [] };
  expect([1, 2].map((generation) => missingOf(stateAt(generation), wished).length)).toEqual([0, 1]);
});

it('shows the fault tolerance of a Model as JSON and as text', () => {
  expect(stateAt(1).models[0]?.faultTolerance).toEqual({ byzantine: 0, offline: 1 });
  expect(fleetText(stateAt(1), 120)).toContain('Fault tolerance of digits: 1 validator offline, 0 dishonest');
});

it('does not promise that fault tolerance for the rounds of a secure sum', () => {
  expect(fleetText(stateAt(1, { commonRounds: {}, secureSum: true }), 200)).toContain(
    'Fault tolerance of digits: 1 validator offline, 0 dishonest, for certificates only. A secure sum needs every owner unless it skips absent ones, and finds no poisoning',
  );
});
