import { expect, it } from 'vitest';
import type { Learner } from '../../../../src/ml/learning/index.ts';
import type { PrivacyLedger } from '../../../../src/network/membership/index.ts';
import { createValidatorMetrics } from '../../../../src/validator/context/metrics.ts';
import { JobTraining, type JobTrainingOptions } from '../../../../src/validator/jobs/job-training.ts';
import {
  buildLoop,
  type ExchangeEvents,
  type NeighbourOptions,
} from '../../../../src/validator/learn/loops/build-loop.ts';
import type { ExchangeLoop } from '../../../../src/validator/learn/loops/gossip/exchange-loop.ts';
import { type PrivacyGateOptions, privacyGate } from '../../../../src/validator/privacy/privacy-gate.ts';
import { StepLease } from '../../../../src/validator/privacy/step-leases.ts';
import { allGates, type TrainingGate } from '../../../../src/validator/training-gate.ts';
import { digits } from '../flock.ts';

const model = digits({
  data: { source: { builtin: 'digits' }, partition: 'own' },
  learning: { localSteps: 10, privacy: { epsilon: '8', steps: 25 } },
});

/** Runs 30 rounds of the real exchange loop, with a lease of `steps`. */
async function exchange(steps: number, changes: Partial<PrivacyGateOptions> | 'no gate' = {}) {
  const lease = new StepLease('a');
  lease.follow({ terms: '', spent: steps, leases: [{ holder: 'a', from: 0, to: steps }] } as unknown as PrivacyLedger);
  const [given, heights] = [[] as number[], new Set<number>()];
  // Leases must pass through the meters of other gates.
  const gates: TrainingGate[] = [new JobTraining({ charter: () => undefined } as JobTrainingOptions)];
  const gate = allGates(() => gates);
  const task = { model };
  const options = { task: () => task, lease: () => lease, reports: () => [], isAwaited: () => false };
  if (changes !== 'no gate') gates.push(privacyGate({ ...options, certifyAt: (_, at) => heights.add(at), ...changes }));
  const update = async (leased = 0) => {
    given.push(leased);
    return { age: given.reduce((a, b) => a + b), loss: 0 };
  };
  const alone = {
    self: 'a',
    members: () => ['a'],
    neighbours: () => [],
    random: () => 0,
    now: () => 0,
    monotonic: () => 0,
  };
  const loop = buildLoop(
    model,
    { update } as Learner,
    { ...alone, gate, metrics: createValidatorMetrics() } as unknown as NeighbourOptions,
    { updated: () => undefined } as unknown as ExchangeEvents,
  ) as ExchangeLoop;
  for (let round = 0; round < 30; round++) await loop.round(new AbortController().signal);
  return { rounds: given.length, steps: given.filter(Boolean), heights: [...heights], isDone: gate.isDone(model.uid) };
}

it('gives a private model no step without its gate', async () => {
  expect(await exchange(25, 'no gate')).toEqual({ rounds: 30, steps: [], heights: [], isDone: false });
});

it('takes the leased steps, lets the fleet settle, and waits for the next lease', async () => {
  expect(await exchange(15)).toEqual({ rounds: 22, steps: [10, 5], heights: [], isDone: false });
});

it('has the last weights certified once the budget is spent', async () => {
  expect(await exchange(25)).toEqual({ rounds: 23, steps: [10, 10, 5], heights: [200], isDone: true });
});

it('is not done while another validator has steps left', async () => {
  const reports = () => [{ age: 25, privacy: { holder: 'b', left: 1, seen: 25 } }];
  expect(await exchange(25, { reports })).toMatchObject({ heights: [], isDone: false });
});

it.each([
  ['a validator that is behind', { reports: () => [{ age: 0 }] }],
  ['another owner', { isAwaited: () => true }],
])('goes on exchanging without steps for %s', async (_, changes) => {
  expect(await exchange(25, changes)).toMatchObject({ rounds: 30, steps: [10, 10, 5], isDone: true });
});
