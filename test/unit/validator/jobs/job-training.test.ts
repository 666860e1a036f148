import { EventEmitter } from 'node:events';
import { expect, it, vi } from 'vitest';
import type { Sender } from '../../../../src/ml/learning/index.ts';
import { JobTraining, type JobTrainingOptions } from '../../../../src/validator/jobs/job-training.ts';
import type { Exchanging } from '../../../../src/validator/training-gate.ts';
import { digits } from '../flock.ts';

const model = digits({ learning: { localSteps: 10 } });
const losses = { before: 2, after: 1 };

/** The gate of one of two validators, for a job that pays for 40 steps in a period. */
function gateOf(pay: 'gain' | 'audits') {
  const work = [{ model: model.uid, pay, steps: 40, end: 5 }];
  const [merged, trained] = [vi.fn(), vi.fn()];
  const gate = new JobTraining({
    charter: () => ({ chain: { genesis: 0, periodSeconds: 10, nextPeriod: 0, work } }),
    tasks: () => [],
    colleagues: () => [{ peerId: 'b', metrics: {} }],
    work: new EventEmitter().on('merged', merged).on('trained', trained),
    now: () => 0,
  } as unknown as JobTrainingOptions);
  const learner = gate.meter(model, {
    update: async () => ({}),
    merge: async (_: Uint8Array, { isMeasured }: Sender) => (isMeasured ? { losses } : {}),
  } as unknown as Exchanging);
  return { gate, learner, merged, trained };
}

it('pauses a job after its share of the steps, and no other model', async () => {
  const { gate, learner, trained } = gateOf('gain');
  await learner.update();
  expect([gate.state(model.uid), trained.mock.calls]).toEqual(['train', [[model.uid, 10]]]);
  await learner.update();
  expect([gate.state(model.uid), gate.isDone(model.uid), gate.state('other')]).toEqual(['paused', false, 'train']);
});

it.each([
  ['gain', [[model.uid, 'b', losses]]],
  ['audits', []],
] as const)('measures received models only if that is paid: %s', async (pay, expected) => {
  const { learner, merged } = gateOf(pay);
  await learner.merge(new Uint8Array(), { relation: 'peer', peer: 'b', trust: 1 });
  expect(merged.mock.calls).toEqual(expected);
});

it.each([
  [1, 'paused'],
  [2, 'train'],
])('with a charter from before a job resumed, and %i of three colleagues at work: %s', (working, state) => {
  const work = [{ model: model.uid, pay: 'gain', steps: 40, end: 5, isPaused: true, bonded: ['0x1'] }];
  const gate = new JobTraining({
    charter: () => ({ chain: { genesis: 0, periodSeconds: 10, nextPeriod: 0, work } }),
    tasks: () => [],
    colleagues: () => ['b', 'c', 'd'].map((peerId, at) => ({ peerId, metrics: {}, isDone: at >= working })),
    hasHonest: (peers: string[]) => peers.length > 1,
    now: () => 0,
  } as unknown as JobTrainingOptions);
  // Others must not follow it in turn.
  expect([gate.state(model.uid), gate.isDone(model.uid)]).toEqual([state, true]);
});
