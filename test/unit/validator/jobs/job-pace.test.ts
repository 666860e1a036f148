import { expect, it } from 'vitest';
import { KeptStates } from '../../../../src/ml/learning/audit/kept-states.ts';
import type { CharterJob } from '../../../../src/network/membership/index.ts';
import { JobPace } from '../../../../src/validator/jobs/job-pace.ts';

const chain = { genesis: 1000, periodSeconds: 10, nextPeriod: 1 };
/** A step costs 1. */
const JOB = { pay: 'audits', work: 800, end: 5, budget: '100000', earned: '0', price: '1000000', isPaused: false };

/** The pace of one of two validators, after these steps in the periods from 1 on. */
function paceAfter(steps: readonly number[], job: Partial<CharterJob> = {}, nextPeriod = 1) {
  const pace = new JobPace();
  const at = (period: number) => ({ chain: { ...chain, nextPeriod }, now: (1000 + period * 10) * 1000 });
  for (const [index, count] of steps.entries()) pace.count(count, at(index + 1));
  return pace.of({ ...at(steps.length), job: { ...JOB, ...job } as CharterJob, workers: 2 });
}

it('a validator rests after a quarter more than its share of a period, until the next one', () => {
  expect([[490], [500], [500, 0]].map((steps) => paceAfter(steps))).toEqual(['training', 'resting', 'training']);
});

it('a job is finished when it is paused, by the clock at its end, and with the work of its last period', () => {
  expect(paceAfter([0], { isPaused: true })).toBe('finished');
  expect(paceAfter([0, 0], { end: 2 })).toBe('finished');
  expect(paceAfter([0, 500], { end: 3 })).toBe('finished');
});

it.each([
  [10, 2500],
  [86_400, 120_000],
])(
  'with periods of %i s, a slow validator leaves %i ms for the last audits and the last version',
  (periodSeconds, left) => {
    const paceAt = (period: number, before: number) => {
      const now = (chain.genesis + period * periodSeconds) * 1000 - before;
      return new JobPace().of({ chain: { ...chain, periodSeconds }, job: JOB as CharterJob, workers: 2, now });
    };
    expect([paceAt(4, 1), paceAt(5, left + 1), paceAt(5, left)]).toEqual(['training', 'training', 'finished']);
  },
);

it('a validator stops at the budget before a statement says so, and goes on if some of it is left', () => {
  expect(paceAfter([500, 200], { budget: '1000' })).toBe('finished');
  expect(paceAfter([500, 200], { budget: '1000', earned: '400' }, 2)).toBe('training');
});

it('a job that pays by gain gets the steps that its pay is worth', () => {
  expect(paceAfter([5000], { pay: 'gain' })).toBe('training');
  expect(paceAfter([5000], { pay: 'gain', steps: 8000 })).toBe('resting');
});

it.each(['audits', 'gain'])('with pay by %s, a model with little room for claims gets few free steps', (pay) => {
  const job = { ...JOB, pay, work: 8000, steps: 10_000 } as CharterJob;
  const daily = { genesis: 0, periodSeconds: 86_400, nextPeriod: 0 };
  const states = new KeptStates({ stateBytes: 0, budget: () => 10 * 1024, now: () => now });
  const pace = new JobPace();
  let [now, claimed, unclaimed] = [0, 0, 0];
  for (; now < 1_000_000; now += 50) {
    const at = { chain: daily, job, workers: 2, now };
    if (pace.of(at) !== 'training') continue;
    const state = states.allocate();
    if (state === undefined) {
      pace.countUnclaimed(10, at);
      unclaimed += 10;
      continue;
    }
    states.keep(now, state);
    states.markTaken(now);
    pace.count(10, at);
    claimed += 10;
  }
  expect(claimed).toBe(5000);
  expect(unclaimed).toBeLessThan(1.25 * claimed);
});
