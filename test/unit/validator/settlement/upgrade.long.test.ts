import { expect, it } from 'vitest';
import { hasHistory, previousValidator } from '../../releases/sources.ts';
import { folder } from '../fixtures.ts';
import { digits, eventually } from '../flock.ts';
import { Consortium, JOINT_ID, type Owner } from '../joint/consortium.ts';
import { keyOf, Stage, untilAudited } from './stage.ts';

const model = digits({
  architecture: { preset: 'logistic' },
  learning: { waitMilliseconds: 1000, localSteps: 10, audit: {} },
  versions: { everyAge: 50 },
});

it.runIf(hasHistory())(
  'a job is paid in every period while its owners upgrade one by one, also with the first contracts',
  async () => {
    const released = await previousValidator(await folder());
    await using consortium = new Consortium(model);
    const a = await consortium.owner('a', 'exposed', ['']);
    const b = await consortium.owner('b', 'exposed', ['']);
    const deposits = [a, b].map(({ birds: [seat] }) => [seat, 100] as const);
    await using stage = await Stage.open(deposits, {
      model: model.uid,
      pay: 'audits',
      network: JOINT_ID,
      release: '0.3.0',
    });
    const { now } = stage;
    const follow = async (): Promise<void> => {
      for (const owner of [a, b]) {
        owner.flock.chain = await stage.charter();
        await consortium.charter(owner);
      }
    };
    const replace = async ({ flock, birds: [seat] }: Owner): Promise<void> => {
      await flock.stop(seat.name);
      await flock.start(seat, { now });
    };
    const pays = async (): Promise<bigint[]> => {
      const [job] = (await stage.view()).jobs;
      return deposits.map(([seat]) => job?.pays.find(({ key }) => key === keyOf(seat))?.amount ?? 0n);
    };
    const isPaid = async (period: number): Promise<void> => {
      const report = () => a.operator.reports.get(a.birds[0].name);
      const before = await pays();
      await eventually('a version', 120, async () => report()?.models[0]?.certified);
      // The first audit may be of steps from before a restart.
      for (const _ of [1, 2])
        await Promise.all([untilAudited(a.flock, 'flock-a0', ['b.0']), untilAudited(b.flock, 'flock-b0', ['a.0'])]);
      await stage.nextPeriod();
      await follow();
      await stage.settle(await stage.statement(period, a.operator.overlay, a.birds[0]));
      await follow();
      for (const [at, pay] of (await pays()).entries()) expect(pay).toBeGreaterThan(before[at]!);
      await eventually('the report', 60, async () => report()?.statement?.period === period || undefined);
      expect(report()?.payRules).toBe(2);
    };

    await consortium.agree([a, b]);
    await stage.nextPeriod();
    await follow();
    await Promise.all([a, b].map(({ flock, birds: [seat] }) => flock.start(seat, { now }, released)));
    await isPaid(1);
    await replace(a);
    await isPaid(2);
    await replace(b);
    await isPaid(3);
  },
);
