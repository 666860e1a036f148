import { describe, expect, it } from 'vitest';
import type { ChainJob, JobStorage } from '../../../../src/market/chain/index.ts';
import { jobCalls, planBonds } from '../../../../src/operator/jobs/calls.ts';
import { charterJobs } from '../../../../src/operator/jobs/charter-jobs.ts';
import { type MatchOptions, matchJobs } from '../../../../src/operator/jobs/match.ts';
import { priceOf } from '../../../../src/operator/jobs/policy.ts';
import { jobStatuses } from '../../../../src/operator/jobs/status.ts';
import { anAddress, TOKEN } from '../../market/chain/views.ts';
import { ACCEPTS, bonded, job, KEYS, viewOf } from './fixtures.ts';

/** The phase of each job, with a star if it has a Model. */
const phases = (jobs: readonly ChainJob[], more: Partial<MatchOptions> = {}): string =>
  matchJobs({ view: viewOf(jobs), accepts: ACCEPTS, ...more })
    .map(({ phase, model }) => `${phase}${model === undefined ? '' : '*'}`)
    .join(' ');

describe('matching', () => {
  it.each([
    ['HighestPrice', 'Waiting Training* Waiting'],
    ['Oldest', 'Training* Waiting Waiting'],
    ['LargestBudget', 'Waiting Waiting Training*'],
  ] as const)('gives the place by %s', (order, expected) => {
    const view = viewOf([job(1, 600), job(2, 700), job(3, 600, { budget: 999n * TOKEN })]);
    expect(phases([], { view: { ...view, rules: { ...view.rules, order } } })).toBe(expected);
  });

  it.each([
    ['accepts no jobs', {}, undefined],
    ['no minGainPrice', { terms: { ...job(1, 0).terms, pay: 'gain' } }, ACCEPTS],
    ['highest price is 2000', {}, { ...ACCEPTS, minPrice: '2000.5' }],
    ['work of 1 ', { terms: { ...job(1, 0).terms, work: 1 } }, ACCEPTS],
    ['not in a format', { spec: Uint8Array.of(1) }, ACCEPTS],
  ] as const)('refuses with "%s"', (words, more, accepts) => {
    const [match] = matchJobs({ view: viewOf([job(1, 600, more)]), accepts });
    expect(match).toEqual({
      job: expect.anything(),
      hasPlace: false,
      phase: 'Refused',
      message: expect.stringContaining(words),
    });
  });

  it('waits for the price and for the deposits of the founders', () => {
    expect(phases([job(1, 499), job(2, 500)])).toBe('Waiting Training*');
    expect(phases([], { view: viewOf([job(1, 600)], { openedAt: 0 }) })).toBe('Waiting');
  });

  it('tells validators of one job that waits for its price, so that they make the statements that raise it', () => {
    const view = viewOf([job(1, 498), job(2, 499)]);
    const listed = charterJobs(matchJobs({ view, accepts: ACCEPTS }), {
      view,
      accepts: ACCEPTS,
      uidOf: () => undefined,
    });
    expect(listed).toMatchObject([{ id: 1, isPaused: true }]);
  });

  it('lets a job with a bond or with pay keep its place, also while its price is too low', () => {
    expect(phases([job(1, 600, bonded(1)), job(2, 900)])).toBe('Training* Waiting');
    expect(phases([job(1, 499, { earned: 1n }), job(2, 900)])).toBe('Paused* Waiting');
  });

  it('exceeds maxJobs for the promises of a third, but not for those of one owner', () => {
    expect(phases([job(1, 600, bonded(2)), job(2, 600, bonded(2))])).toBe('Training* Training*');
    expect(phases([job(1, 600, bonded(1)), job(2, 600, bonded(1))])).toBe('Training* Waiting');
  });

  it('has fewer places if the pay of all keys would not fit into a transaction', () => {
    const view = viewOf([job(1, 600), job(2, 600), job(3, 600)]);
    const keys = Array.from({ length: 400 }, (_, at) => ({ ...view.keys[0]!, key: anAddress(at + 1) }));
    const accepts = { ...ACCEPTS, maxJobs: 3 };
    expect(phases([], { view: { ...view, keys }, accepts })).toBe('Training* Training* Waiting');
  });

  it('keeps the result of a job that has lost its place, or that the policy no longer accepts', () => {
    expect(phases([job(1, 600), job(2, 900)], { present: new Set([1]) })).toBe('Paused* Training*');
    expect(phases([job(1, 600, { earned: 1n })], { accepts: undefined })).toBe('Paused*');
  });

  it('does not let a job that cannot be trained block the others', () => {
    expect(phases([job(1, 900), job(2, 600), job(3, 500)], { stuck: new Set([1]) })).toBe(
      'Training* Training* Waiting',
    );
  });

  it('does not let the bonds of one owner block a place', () => {
    expect(phases([job(1, 900, bonded(1)), job(2, 600)], { stuck: new Set([1]) })).toBe('Training* Training*');
  });

  it('ends a job by its budget or its end, and gives the place to the next', () => {
    const jobs = [job(1, 900, { earned: 100n * TOKEN }), job(2, 900, { end: 2 }), job(3, 600)];
    expect(phases(jobs)).toBe('Ended* Ended Training*');
  });

  it('keeps a closed job for an hour, and then only while we hold its result', () => {
    const { time } = viewOf([]).block;
    const result = { version: '0x01', pieceRoot: '0x02', pieces: 1, height: 1 } as const;
    const storage = { holdings: [{ key: KEYS[0], state: 'Open' }] } as unknown as JobStorage;
    const closed = [3599, 3600].map((ago, at) => job(at + 1, 600, { closedAt: time - ago, result, storage }));
    expect(phases(closed, { ourKeys: [KEYS[1]!] })).toBe('Ended* Ended');
    expect(phases(closed, { ourKeys: [KEYS[0]!] })).toBe('Ended* Ended*');
  });

  it('rounds a minimum price up to the smallest unit of the token', () => {
    expect(priceOf('0.0000011', { ...viewOf([]).token, decimals: 6 })).toBe(2n);
  });
});

describe('the calls for jobs', () => {
  const optionsOf = (jobs: readonly ChainJob[], tokens: bigint, address = anAddress(0xa2)) => {
    const view = viewOf(jobs);
    const matches = matchJobs({ view, accepts: ACCEPTS });
    const isWorking = (key: string): boolean => key !== KEYS[1];
    return { view, matches, ourKeys: KEYS.slice(0, 3), account: { address, tokens }, isWorking };
  };

  it('post a bond for each of our keys that works and has none', () => {
    expect(jobCalls(optionsOf([job(1, 600, bonded(1)), job(2, 600)], 9n * TOKEN))).toEqual([
      { do: 'take', job: 1, key: KEYS[2] },
    ]);
  });

  it('say what is missing for a bond', () => {
    const { calls, problems } = planBonds(optionsOf([job(1, 600)], TOKEN));
    expect(calls).toHaveLength(1);
    expect(problems.get(1)).toContain('Send 1 tokens');
    expect(planBonds(optionsOf([job(1, 600)], TOKEN, anAddress(9))).problems.get(1)).toContain('not the operator');
  });

  it.each([
    [10n, undefined, 2],
    [11n, undefined, 0],
    [11n, '11', 2],
    [1n, '0', 0],
  ])('post a bond of %s with maxBond %s for %i keys', (bond, maxBond, keys) => {
    const options = optionsOf([job(1, 600, { bond: bond * TOKEN })], 99n * TOKEN);
    expect(jobCalls({ ...options, maxBond })).toHaveLength(keys);
  });

  it('name maxBond in the status of a job, and of an offer to keep its result', () => {
    const storage = { vacant: 1, bond: TOKEN } as JobStorage;
    const { matches, view, ourKeys, account } = optionsOf([job(1, 600), job(2, 600, { closedAt: 1, storage })], TOKEN);
    const message = expect.stringContaining('at most 0.5 are posted. To risk more, raise spec.chain.maxBond');
    expect(jobStatuses(matches, view, ourKeys, account, '0.5')).toMatchObject([{ message }, { message }]);
  });

  it('close our jobs and not those of strangers, and then take our bonds back', () => {
    const over = { end: 2, isOver: true };
    const jobs = [
      job(1, 600, { ...over, ...bonded(1) }),
      job(2, 600, over),
      job(3, 600, { closedAt: 1, ...bonded(4) }),
    ];
    expect(jobCalls(optionsOf(jobs, 0n))).toEqual([
      { do: 'close', job: 1 },
      ...KEYS.slice(0, 3).map((key) => ({ do: 'returnBond', job: 3, key })),
    ]);
  });
});
