import { describe, expect, it } from 'vitest';
import { silent } from '../../../../src/lib/base/index.ts';
import { type CertifiedStatement, ChainError, callId, type Outcome } from '../../../../src/market/chain/index.ts';
import type { Evidence } from '../../../../src/network/trust/index.ts';
import { type CallWorld, planCalls } from '../../../../src/operator/chain/calls.ts';
import { earnedBy, NO_EARNINGS, readEarnings, withPay } from '../../../../src/operator/chain/earnings.ts';
import { ourKeys } from '../../../../src/operator/chain/keys.ts';
import { Statements } from '../../../../src/operator/chain/statements.ts';
import { aJob, aKey, anAddress, aView } from '../../market/chain/views.ts';
import { a, aNode, aSpec, b, c, jointSpec } from './worlds.ts';

const [owner, stranger, account] = [anAddress(0xa1), anAddress(0xe1), anAddress(0xa2)];
const keys = [aKey(a.key), aKey(b.key, { owner: stranger }), aKey(c.key, { state: 'Slashed' })];
const view = aView({ keys, period: 12, nextPeriod: 3 });
const now = view.block.time * 1000;
const planned = (world: Partial<CallWorld>): string[] =>
  planCalls({
    ...{ view, now, slashing: 'Submit', evidence: [], statements: [], account },
    ...{ owners: { place: 0, count: 1 }, ours: new Set([a.key]) },
    ...world,
  }).map(callId);
const certified = (period: number) => ({ statement: { period } }) as CertifiedStatement;

describe('the calls of the operator', () => {
  it('slash keys of any owner that can be slashed, only if the spec says so', () => {
    const against = (voter: string, network = view.network) => ({ a: { vote: { voter, network } } }) as Evidence;
    const evidence = [against(a.stakeKey, 'ns/flock'), against(b.stakeKey), against(c.stakeKey)];
    expect(planned({ evidence })).toEqual([`slash/${b.key}`]);
    expect(planned({ evidence, slashing: 'Report' })).toEqual([]);
  });

  it('settle the statements that the chain can accept, oldest first', () => {
    const statements = [12, 11, 5, 4].map((period) => ({ certified: certified(period), since: now }));
    expect(planned({ statements })).toEqual(['settle/5', 'settle/11']);
    expect(planned({ statements, view: { ...view, nextPeriod: 6 }, now: now + 20_000 })).toEqual([
      'settle/11',
      'settle/12',
    ]);
  });

  it('let one owner after another settle, beginning with another in each period', () => {
    const sending = (period: number, ms: number) =>
      [0, 1, 2].filter((place) => {
        const statements = [{ certified: certified(period), since: now - ms }];
        return planned({ statements, owners: { place, count: 3 } }).length > 0;
      });
    expect([sending(10, 0), sending(11, 0), sending(11, 5000), sending(11, 10_000)]).toEqual([
      [1],
      [2],
      [0, 2],
      [0, 1, 2],
    ]);
  });

  it('collect and pay out only what is ours', () => {
    const pays = [a, b].map(({ key }) => ({ key, amount: 5n, collected: 2n }));
    const jobs = [aJob({ pays, assigned: 10n, collected: 4n }), aJob({ id: 2, pays, assigned: 10n, collected: 10n })];
    const owed = [owner, stranger, account].map((to) => ({ contract: 'jobs' as const, account: to, amount: 1n }));
    expect(planned({ view: { ...view, jobs, owed } })).toEqual([
      `collect/1/${a.key}`,
      `payOut/jobs/${owner}`,
      `payOut/jobs/${account}`,
    ]);
  });

  it('count all deposits as ours with one owner, and otherwise those of our validators and our withdrawal address', () => {
    expect(ourKeys(view, aSpec(), []).size).toBe(3);
    expect([...ourKeys(view, jointSpec(), [aNode(a.stakeKey)])]).toEqual([a.key]);
    expect([...ourKeys(view, jointSpec({ withdrawalAddress: owner }), [])]).toEqual([a.key, c.key]);
  });
});

it('asks another validator for a statement after one has failed or lied', async () => {
  const asked: string[] = [];
  const statements = new Statements(async ({ name }) => {
    asked.push(name);
    if (name === 'down') throw new Error('no answer');
    return [certified(11)];
  });
  const validators = ['down', 'liar', 'honest'].map((name) => ({
    name,
    peerId: name,
    report: { statement: { period: 11 } },
  }));
  const refresh = (outcomes: Outcome[] = []) =>
    statements.refresh({ view, now, validators, outcomes, log: silent } as never);
  expect(await refresh()).toEqual([]);
  const [held] = await refresh();
  expect(await refresh()).toEqual([held]);
  expect(asked).toEqual(['down', 'liar']);
  const call = { do: 'settle', certified: held!.certified } as const;
  expect(
    await refresh([{ id: '', call, state: 'Failed', error: new ChainError('Reverted', 'no quorum') }]),
  ).toHaveLength(1);
  expect(asked.at(-1)).toBe('honest');
});

it('remembers earnings after their jobs have left the view, in limited space', () => {
  const paid = (id: number, amount: bigint) =>
    aJob({ id, pays: [a, b].map(({ key }) => ({ key, amount, collected: 0n })) });
  const add = (before: typeof NO_EARNINGS, ...jobs: ReturnType<typeof paid>[]) =>
    withPay(readEarnings(JSON.stringify(before)), { ...view, jobs }, new Set([a.key]));
  const many = add(
    add(NO_EARNINGS, paid(1, 3n)),
    paid(1, 5n),
    ...Array.from({ length: 2100 }, (_, at) => paid(at + 2, 1n)),
  );
  const folded = add(add(many), paid(1, 5n));
  expect(Object.keys(folded.jobs)).toHaveLength(2000);
  expect([earnedBy(folded), earnedBy(folded, a.key), earnedBy(folded, b.key)]).toEqual([2105n, 2105n, 0n]);
});
