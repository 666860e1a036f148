import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { completeSpec, Model } from '../../../../src/api/index.ts';
import type { PrivacyLedger } from '../../../../src/network/membership/index.ts';
import { type LeaseWorld, leasesPart, planLeases } from '../../../../src/operator/privacy/leases.ts';
import { privacyPart } from '../../../../src/operator/privacy/status.ts';
import { StepLease } from '../../../../src/validator/privacy/step-leases.ts';

const model = Model.parse({
  apiVersion: 'murmuration.dev/v1alpha1',
  kind: 'Model',
  metadata: { name: 'mail' },
  spec: {
    data: { source: { builtin: 'spambase' }, partition: 'own' },
    learning: { strategy: 'gossip', privacy: { epsilon: '3', steps: 48 } },
  },
});
const privacy = model.spec.learning.privacy!;
const waiting = (holder: string, seen = 0, left = 0) => ({ privacy: { holder, left, seen } });
const plan = (world: Partial<LeaseWorld>): PrivacyLedger =>
  planLeases({ privacy, recorded: undefined, spentInStatus: 0, reports: [waiting('a'), waiting('b')], ...world });

describe('leases of steps', () => {
  it('are not repeated while they are on their way, or while enough steps are left', () => {
    const recorded = plan({});
    expect(recorded.leases).toEqual([
      { holder: 'a', from: 0, to: 3 },
      { holder: 'b', from: 3, to: 6 },
    ]);
    expect(plan({ recorded })).toEqual(recorded);
    expect(plan({ recorded, reports: [waiting('a', 6, 3), waiting('b', 6, 2)] })).toEqual(recorded);
  });

  it('are whole rounds of code, unless a validator would then get none', () => {
    const sizesWith = (roundSteps: number) => plan({ roundSteps }).leases.map(({ from, to }) => to - from);
    expect([2, 10, 50].map(sizesWith)).toEqual([
      [4, 4],
      [10, 10],
      [24, 24],
    ]);
  });

  it('are whole common rounds, so that owners with equal budgets end in the same round', () => {
    const sizesWith = (learning: object) => {
      const models = [
        {
          uid: 'u',
          name: 'mail',
          spec: completeSpec({ ...model.spec, learning: { ...model.spec.learning, ...learning } }),
        },
      ];
      const part = leasesPart({
        objects: [],
        ledger: {} as never,
        own: [{ uid: 'u', privacy, entry: { steps: 0 } } as never],
        standings: new Map(),
        reportsOn: () => [waiting('a')],
      });
      const [leased] = part.content!({ models } as never, { newest: [] } as never).models;
      return leased!.privacy!.leases.map(({ from, to }) => to - from);
    };
    expect([sizesWith({ localSteps: 10 }), sizesWith({ localSteps: 10, commonRounds: {} })]).toEqual([[6], [10]]);
  });

  it('go to all validators of code together, which divide the last steps', () => {
    const recorded = plan({ roundSteps: 20 });
    const next = (ofB: ReturnType<typeof waiting>) =>
      plan({ roundSteps: 20, recorded, reports: [waiting('a', 40), ofB] });
    expect(next(waiting('b'))).toEqual(recorded);
    expect(next(waiting('b', 40, 20)).leases).toEqual([
      { holder: 'a', from: 40, to: 44 },
      { holder: 'b', from: 44, to: 48 },
    ]);
  });

  it('divide the last steps of rounds evenly, also if the reports of some validators come later', () => {
    const world = { roundSteps: 10, privacy: { ...privacy, steps: 4000 } };
    const batch = ['a', 'b', 'c'].map((holder, i) => ({ holder, from: 3060 + 170 * i, to: 3230 + 170 * i }));
    const lefts = [
      [80, 180, 180],
      [70, 70, 180],
      [60, 60, 60],
    ];
    let recorded: PrivacyLedger = { ...plan(world), spent: 3570, leases: batch };
    for (const left of lefts) {
      const reports = batch.map(({ holder }, i) => waiting(holder, 3570, left[i]));
      recorded = plan({ ...world, recorded, reports });
    }
    expect(recorded.leases.map(({ from, to }) => to - from)).toEqual([144, 143, 143]);
  });

  it('let a validator of code that comes late catch up', () => {
    const recorded = plan({ roundSteps: 4, reports: [waiting('a'), waiting('b'), undefined] });
    const { leases } = plan({
      roundSteps: 4,
      recorded,
      reports: [waiting('a', 8, 4), waiting('b', 8, 4), waiting('c', 8)],
    });
    expect(leases).toEqual([...recorded.leases, { holder: 'c', from: 8, to: 12 }]);
  });

  it('wait for validators that read their data, but not for a minority that fails', () => {
    const spentWith = (...others: LeaseWorld['reports']) => plan({ reports: [waiting('a'), ...others] }).spent;
    expect(spentWith(waiting('b'), {})).toBe(0);
    expect(spentWith(undefined)).toBe(0);
    expect(spentWith(waiting('b'), undefined)).toBe(4);
    expect(spentWith(waiting('b'), { problem: { reason: 'DataMalformed', message: '' } })).toBe(4);
  });

  it('go on from the status, or from what validators have seen, if the charter is lost', () => {
    expect(plan({ spentInStatus: 47 })).toMatchObject({ spent: 48, leases: [{ from: 47, to: 48 }] });
    expect(plan({ reports: [waiting('a'), waiting('b', 48)] })).toMatchObject({ spent: 48, leases: [] });
  });

  it('end if the terms of the budget change', () => {
    const [lease, recorded] = [new StepLease('a'), plan({})];
    const changed = plan({ recorded, privacy: { ...privacy, steps: 100 } });
    for (const ledger of [recorded, changed]) lease.follow(ledger);
    expect([changed.spent, lease.take(10)]).toEqual([100, 0]);
  });

  it.each([undefined, 4])(
    'never allow more steps than are counted, with restarts, late reports and old charters, in rounds of %s',
    (roundSteps) => {
      const event = fc.tuple(
        fc.constantFrom('plan', 'report', 'follow', 'old', 'train', 'restart'),
        fc.nat(1),
        fc.nat(),
      );
      fc.assert(
        fc.property(fc.array(event, { minLength: 300, maxLength: 400 }), (events) => {
          const leases = [new StepLease('a'), new StepLease('b')];
          const reports = leases.map(({ report }) => ({ privacy: report }));
          const ledgers = [plan({ roundSteps })];
          let taken = 0;
          for (const [at, [what, who, number]] of events.entries()) {
            const lease = leases[who]!;
            if (what === 'plan') ledgers.push(plan({ roundSteps, recorded: ledgers.at(-1), reports }));
            else if (what === 'report') reports[who] = { privacy: lease.report };
            else if (what === 'train') taken += lease.take(10);
            else if (what === 'restart') leases[who] = number % 4 === 0 ? new StepLease(`${at}`) : lease;
            else lease.follow(ledgers.at(what === 'old' ? number % ledgers.length : -1)!);
            if (taken > Math.min(privacy.steps, ledgers.at(-1)!.spent)) return false;
          }
          return true;
        }),
        { numRuns: 30 },
      );
    },
  );
});

describe('the status of a Model with privacy', () => {
  const partOf = (leasedSteps: number | undefined, spentSteps = 0) =>
    privacyPart({ ...model, status: { privacy: { spentSteps } } } as never, { leasedSteps });

  it('has the epsilon of the leased steps, which never falls', () => {
    const epsilon = (...given: Parameters<typeof partOf>) => Number(partOf(...given).status?.privacy?.spentEpsilon);
    expect(epsilon(undefined)).toBe(0);
    expect(epsilon(10)).toBeLessThan(2.9);
    expect(epsilon(3, 10)).toBe(epsilon(10));
    expect(epsilon(48)).toBeCloseTo(3, 1);
  });

  it('says that the budget is spent once the last leased step is taken', () => {
    const reason = (leased: number, seen: number, left: number) =>
      partOf(leased).learning?.({ reports: [{ report: waiting('a', seen, left) }], versions: {} } as never)?.reason;
    expect([reason(45, 45, 0), reason(48, 45, 0), reason(48, 48, 3)]).toEqual([undefined, undefined, undefined]);
    expect(reason(48, 48, 0)).toBe('PrivacyBudgetSpent');
  });
});
