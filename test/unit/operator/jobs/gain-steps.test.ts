import { expect, it } from 'vitest';
import { charterJobs } from '../../../../src/operator/jobs/charter-jobs.ts';
import { JobPace } from '../../../../src/validator/jobs/job-pace.ts';
import { TOKEN } from '../../market/chain/views.ts';
import { ACCEPTS, bonded, job, viewOf } from './fixtures.ts';

it.each([1, 10, 50])(
  'a job that pays by gain gets the steps that its budget buys at minPrice, in %i periods',
  (periods) => {
    const terms = { ...job(1, 0).terms, pay: 'gain', work: 1e9, periods } as const;
    const greedy = job(1, 500, { budget: 100n * TOKEN, terms, start: 0, end: periods, ...bonded(4) });
    const view = viewOf([greedy]);
    const [listed] = charterJobs([{ job: greedy, phase: 'Training' }], {
      view,
      accepts: ACCEPTS,
      uidOf: () => 'uid',
    });
    const pace = new JobPace();
    let steps = 0;
    for (let period = 0; period < periods; period++) {
      const at = { chain: { ...view, nextPeriod: 0 }, now: (view.genesis + period * view.periodSeconds) * 1000 };
      for (; steps < 1e6 && pace.of({ ...at, job: listed!, workers: 4 }) === 'training'; steps += 100)
        pace.count(100, at);
    }
    // 100 tokens buy 200,000 steps, from all four validators together.
    expect(4 * steps).toBe(200_000);
  },
);

it('a budget of less than a step for each period still gets one, since owners on release 0.3.0 train it', () => {
  const terms = { ...job(1, 0).terms, pay: 'gain', work: 1e9, periods: 1000 } as const;
  const thin = job(1, 500, { budget: TOKEN / 10n, terms, start: 0, end: 1000, ...bonded(4) });
  const options = { view: viewOf([thin]), accepts: ACCEPTS, uidOf: () => 'uid' };
  expect(charterJobs([{ job: thin, phase: 'Training' }], options)).toMatchObject([{ steps: 1 }]);
});
