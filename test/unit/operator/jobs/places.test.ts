import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { ChainJob, ChainView } from '../../../../src/market/chain/index.ts';
import { type MatchOptions, matchJobs } from '../../../../src/operator/jobs/match.ts';
import { TOKEN } from '../../market/chain/views.ts';
import { ACCEPTS, bonded, job, viewOf } from './fixtures.ts';

const accepts = { ...ACCEPTS, maxJobs: 2 };
const { terms } = job(1, 0);

/** A job that offers so many tokens in each period, and has paid so many in all. */
const offering = (id: number, offer: number, paid = 0, more: Partial<ChainJob> = {}): ChainJob =>
  job(id, 1000, {
    ...{ terms: { ...terms, work: offer * 1000 }, budget: 10n ** 6n * TOKEN, end: 1001 },
    ...{ earned: BigInt(paid) * TOKEN, assigned: BigInt(paid) * TOKEN, ...more },
  });

/** After so many periods of the jobs have been settled. */
const settled = (periods: number, jobs: readonly ChainJob[]): ChainView =>
  viewOf(jobs, { period: 1 + periods, nextPeriod: 1 + periods, periodSeconds: 86_400 });

const trained = (view: ChainView, more: Partial<MatchOptions> = {}): number[] =>
  matchJobs({ view, accepts, ...more }).flatMap((match) => (match.phase === 'Training' ? [match.job.id] : []));

describe('a job that pays 600 tokens in each period', () => {
  const large = job(3, 600, { budget: 6000n * TOKEN, terms: { ...terms, work: 1_000_000 } });
  const tiny = { terms: { ...terms, work: 100, periods: 1000 }, end: 1001, earned: TOKEN / 20n, ...bonded(4) };
  const blocked = [job(1, 500, tiny), job(2, 500, tiny), large];

  it('is trained instead of two with a higher price and a budget of 1 wei', () => {
    expect(trained(viewOf([...[1, 2].map((id) => job(id, 2000, { budget: 1n })), large]))).toEqual([3]);
  });

  it.each(['HighestPrice', 'Oldest', 'LargestBudget'] as const)(
    'is trained beside two that pay 0.05, with %s',
    (order) => {
      const view = viewOf(blocked);
      expect(trained({ ...view, rules: { ...view.rules, order } })).toContain(3);
    },
  );

  it('waits only while an owner may run release 0.3.0', () => {
    const old = viewOf(blocked, { contractsRelease: '0.3.0' });
    const message = expect.stringContaining('--min-pay');
    expect(matchJobs({ view: old, accepts, isJoint: true })[2]).toMatchObject({ phase: 'Waiting', message });
    expect(trained(old)).toContain(3);
    expect(trained(old, { isJoint: true, accepts: { ...accepts, minPay: '0' } })).toContain(3);
    expect(trained(viewOf(blocked), { isJoint: true })).toContain(3);
  });
});

describe('a place', () => {
  it('goes to the highest offer, not to the highest price', () => {
    expect(trained(settled(0, [job(1, 2000), offering(2, 10), offering(3, 10)]))).toEqual([2, 3]);
  });

  it('is lost to a job that has paid more, and not to one that only offers more', () => {
    const holders = [offering(1, 10, 50), offering(2, 20, 100)];
    expect(trained(settled(5, [...holders, offering(3, 600)]))).toEqual([1, 2, 3]);
    expect(matchJobs({ view: settled(5, [...holders, offering(3, 600, 600)]), accepts })).toMatchObject([
      { phase: 'Paused', model: { name: 'job-1' } },
      { phase: 'Training' },
      { phase: 'Training' },
    ]);
  });

  it('is safe while its job pays half of what others offer', () => {
    expect(trained(settled(5, [offering(1, 10, 50), offering(2, 10, 50), offering(3, 20)]))).toEqual([1, 2]);
  });

  it.each([
    ['pay a fraction of their offer', 1, {}],
    ['have earned, but have no result to pay for', 0, { earned: 5000n * TOKEN }],
    ['have bonds and never pay', 0, bonded(4)],
    ['are replaced in each period', 0, { start: 6 }],
  ])('is not blocked by jobs that %s', (_, paid, more) => {
    const squatters = [1, 2].map((id) => offering(id, 1000, paid, more));
    expect(trained(settled(5, [...squatters, offering(3, 10)]))).toContain(3);
  });

  it('needs minPay, from the budget and at the present price', () => {
    const jobs = [offering(1, 4), offering(2, 9), offering(3, 10, 0, { budget: 9n * TOKEN }), offering(4, 10)];
    const matches = matchJobs({ view: settled(0, jobs), accepts: { ...accepts, minPay: '10' } });
    expect(matches.map(({ phase }) => phase)).toEqual(['Refused', 'Waiting', 'Refused', 'Training']);
  });
});

describe('the trial', () => {
  it('goes to a job in about half of the periods if 30 others together offer as much', () => {
    const spam = Array.from({ length: 30 }, (_, at) => offering(at + 4, 20));
    const jobs = [offering(1, 1, 1), offering(2, 1, 1), offering(3, 600), ...spam];
    const won = Array.from({ length: 100 }, (_, at) => trained(settled(at, jobs))).filter((ids) => ids.includes(3));
    expect(won.length).toBeGreaterThan(35);
    expect(won.length).toBeLessThan(75);
  });

  it('is not given again to a job that has paid little of its offer', () => {
    expect(trained(settled(5, [offering(1, 10, 50), offering(2, 10, 50), offering(3, 600, 1)]))).toEqual([1, 2]);
  });

  it('begins at once if older jobs do not pay', () => {
    const jobs = [offering(1, 1000, 1), offering(2, 1000, 1), offering(3, 10, 0, { start: 6 })];
    expect(trained(settled(5, jobs))).toContain(3);
  });

  it('adds at most one place and a limited number of Models, whatever jobs have paid', () => {
    const one = fc.tuple(fc.integer({ min: 1, max: 999 }), fc.nat(3), fc.nat(4));
    const property = fc.property(fc.array(one, { minLength: 40, maxLength: 60 }), fc.nat(9), (all, periods) => {
      const view = settled(
        periods,
        all.map(([offer, paid, keys], at) => offering(at + 1, offer, paid, bonded(keys))),
      );
      const matches = matchJobs({ view, accepts, present: new Set(view.jobs.map(({ id }) => id)) });
      expect(trained(view).length).toBeLessThanOrEqual(3);
      expect(matches.filter(({ model }) => model).length).toBeLessThanOrEqual(3 + 16 + 8);
    });
    fc.assert(property, { numRuns: 30 });
  });
});
