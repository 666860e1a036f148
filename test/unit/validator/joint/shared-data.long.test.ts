import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { FULL } from '../../../full-form.ts';
import { patient } from '../../../time-limits.ts';
import { noTraining } from '../audit/cheats.ts';
import { digits, eventually } from '../flock.ts';
import { eagerCheckerWorld, forgerWorld } from '../forger.ts';
import { Consortium, type Owner } from './consortium.ts';

vi.setConfig({ testTimeout: patient(120_000) });

const consortium = new Consortium(
  digits({
    architecture: { preset: 'logistic' },
    learning: { waitMilliseconds: 200, localSteps: 20, audit: {} },
    versions: { everyAge: 200 },
    serving: { version: 'best' },
  }),
);
const checks = Promise.withResolvers<void>();
let [a, b, c] = [] as unknown as [Owner, Owner, Owner];

const reportOf = ({ operator, birds }: Owner) => operator.reports.get(birds[0].name);
const convicts = (owner: Owner, guilty: Owner, reason: string) =>
  eventually(`${owner.name} to convict ${guilty.name}`, 90, async () =>
    reportOf(owner)?.convictions?.find((one) => one.peerId === guilty.birds[0].member.peerId && one.reason === reason),
  );

// The tests follow one another on one network, since starting validators takes most of the time.
beforeAll(async () => {
  a = await consortium.owner('a', 'exposed', ['']);
  b = await consortium.owner('b', 'exposed', ['']);
  c = await consortium.owner('c', 'dials', ['']);
  await consortium.agree([a, b, c]);
  await Promise.all([
    consortium.start(a, eagerCheckerWorld(200, checks.promise)),
    consortium.start(b, forgerWorld()),
    consortium.start(c),
  ]);
}, patient(60_000));

afterAll(() => consortium[Symbol.asyncDispose]());

it('owners with one validator each credit the work of the others, and certify versions of shared data', async () => {
  for (const owner of [a, b, c]) {
    const { credit } = await eventually(`credit and a version for ${owner.name}`, 90, async () => {
      const [model] = reportOf(owner)?.models ?? [];
      return model?.credit?.credited && model.best !== undefined ? model : undefined;
    });
    expect(credit?.audited).toBeGreaterThan(0);
    expect(reportOf(owner)?.convictions).toBeUndefined();
  }
});

it('one owner finds the forged answer of another, and the third convicts it too', async () => {
  checks.resolve();
  await Promise.all([convicts(a, b, 'ForgedAnswer'), convicts(c, b, 'ForgedAnswer')]);
  expect(reportOf(a)?.convictions).toHaveLength(1);
});

it.runIf(FULL)('an owner that claims steps without training is convicted', async () => {
  await c.flock.stop(c.birds[0].name);
  await consortium.start(c, { createLearner: noTraining });
  await convicts(a, c, 'FalseClaim');
});
