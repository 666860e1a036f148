import { expect, it } from 'vitest';
import { ModelSpec } from '../../../../src/api/index.ts';
import { findRegression, measurementsOf, UNREADY_MS } from '../../../../src/operator/fleet/upgrade/regression.ts';
import type { FleetMember } from '../../../../src/operator/fleet/world.ts';
import type { Model } from '../../../../src/operator/kinds.ts';
import { inPlace } from '../../../../src/operator/queue/queued-pod.ts';
import { trimPod } from '../../../../src/operator/watch/trim-objects.ts';
import { NOW, receivedReport } from '../cluster.ts';

const LONG_AGO = new Date(NOW - UNREADY_MS).toISOString();

const model = (status: object, generation = 1): Model =>
  ({
    metadata: { name: 'digits', uid: 'm', generation },
    spec: ModelSpec.parse({ data: { source: { builtin: 'digits' } }, versions: { everyAge: 500 } }),
    status,
  }) as never;

/** A validator with a pod that was created at this time. */
const member = (conditions: readonly object[] = [{ type: 'Ready', status: 'True' }], created = LONG_AGO): FleetMember =>
  ({
    node: { metadata: { name: 'flock-3' }, status: { conditions } },
    pod: { metadata: { creationTimestamp: created } },
  }) as never;

const BEFORE = { accuracy: '0.9', divergence: '0.03', updates: 1_000, version: { age: 800 } };

/** What is found after an update, if the Model and the reports of the validators have changed like this. */
function found(now: { status?: object; generation?: number; report?: object; validator?: FleetMember }) {
  const { report } = receivedReport('flock-3', NOW);
  const models = [{ uid: 'm', age: 1_000, loss: 0.1, accuracy: 0.9, divergence: 0.03, ...now.report }];
  const world = {
    models: [model({ ...BEFORE, ...now.status }, now.generation)],
    received: () => ({ ...receivedReport('flock-3', NOW), report: { ...report, models } }),
    members: [member()],
    now: NOW,
  };
  return findRegression(world, [now.validator ?? member()], measurementsOf([model(BEFORE)]))?.reason;
}

it('finds nothing while everything is about as before', () => {
  expect(found({})).toBeUndefined();
  expect(found({ report: { accuracy: 0.86, divergence: 0.2 }, status: { updates: 2_500 } })).toBeUndefined();
  expect(found({ report: { accuracy: null, divergence: null } })).toBeUndefined();
});

it('finds models that became worse, drifted apart or are no longer certified', () => {
  expect(found({ report: { accuracy: 0.8 } })).toBe('AccuracyFell');
  const evaluation = { age: 1, milliseconds: 8000, isBorrowed: true } as const;
  expect(found({ report: { accuracy: 0.8, evaluation } })).toBeUndefined();
  expect(found({ report: { divergence: 0.5 } })).toBe('ModelsDiverge');
  expect(found({ status: { updates: 3_000 } })).toBe('NotCertified');
});

it('does not blame the update for missing versions while validators rest, or the quorum waits for a new pod', () => {
  expect(found({ status: { updates: 4_730 }, report: { isAtRest: true } })).toBeUndefined();
  const status = { updates: 4_730, conditions: [{ type: 'Ready', status: 'False', reason: 'QuorumLost' }] };
  expect(found({ status, report: { uid: 'another' } })).toBeUndefined();
  expect(found({ status })).toBe('NotCertified');
});

it('does not blame the update after the Model was changed, or what a pod measures that has just started', () => {
  expect(found({ report: { accuracy: 0.1 }, generation: 2 })).toBeUndefined();
  const young = member(undefined, new Date(NOW - 10_000).toISOString());
  expect(found({ report: { accuracy: 0.1 }, validator: young })).toBeUndefined();
});

it('finds validators that do not become ready, unless the update cannot be the reason', () => {
  const unready = (reason: string, since = LONG_AGO) =>
    member([{ type: 'Ready', status: 'False', reason, message: 'Why.', lastTransitionTime: since }]);
  expect(found({ validator: unready('NoPeers') })).toBe('PodsNotReady');
  expect(found({ validator: unready('NoPeers', new Date(NOW - 60_000).toISOString()) })).toBeUndefined();
  expect(found({ validator: unready('NodeLost') })).toBeUndefined();
  const alone = { type: 'Learning', status: 'False', reason: 'LearnsAlone', message: 'Nobody takes its model.' };
  expect(found({ validator: member([{ type: 'Ready', status: 'True' }, alone]) })).toBe('ModelsDiverge');
});

it('judges a regression model by its R²', () => {
  const before = measurementsOf([model({ metrics: { r2: '0.8' } })]);
  const after = (r2: number) => {
    const last = receivedReport('flock-3', NOW);
    const models = [{ uid: 'm', age: 1_000, loss: 0.1, accuracy: null, divergence: null, metrics: { r2 } }];
    const world = {
      models: [model({})],
      members: [],
      received: () => ({ ...last, report: { ...last.report, models } }),
      now: NOW,
    };
    return findRegression(world, [member()], before)?.message;
  };
  expect(after(0.78)).toBeUndefined();
  expect(after(0.5)).toBe('The R² of model digits is 0.5 on flock-3. Before the update it was at least 0.8.');
});

it.each([
  ['still waits', undefined, undefined],
  ['has just started', new Date(NOW - 10_000).toISOString(), undefined],
  ['has started long ago', LONG_AGO, 'PodsNotReady'],
])('does not count the time in the queue of a pod that %s', (_, startTime, reason) => {
  const { node, pod } = member([{ type: 'Ready', status: 'False', reason: 'Pending', lastTransitionTime: LONG_AGO }]);
  const place = { queue: 'gpus', group: 'flock', role: 'a', counts: { a: 1 } };
  const queued = inPlace({ ...pod, spec: {}, status: { startTime } } as never, place);
  expect(found({ validator: { node, pod: trimPod(queued as never) } })).toBe(reason);
});
