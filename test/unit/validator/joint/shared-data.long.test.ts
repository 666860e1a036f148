import { afterAll, beforeAll, expect, it } from 'vitest';
import { anAddress } from '../../market/chain/views.ts';
import { noTraining } from '../audit/cheats.ts';
import { digits, eventually } from '../flock.ts';
import { eagerCheckerWorld, forgerWorld } from '../forger.ts';
import { Consortium, JOINT_ID, type Owner } from './consortium.ts';

const WORK = 1_000_000;
const model = digits({
  architecture: { preset: 'logistic' },
  learning: { waitMilliseconds: 200, localSteps: 20, audit: {} },
  // A forged answer can be checked only while its version is kept.
  versions: { everyAge: 210, keep: 100 },
  serving: { version: 'best' },
});
const consortium = new Consortium(model);
const genesis = Math.floor(Date.now() / 1000);
const checks = Promise.withResolvers<void>();
let [a, b, c] = [] as unknown as [Owner, Owner, Owner];

const reportOf = ({ operator, birds }: Owner) => operator.reports.get(birds[0].name);
const convicts = (owner: Owner, guilty: Owner, reason: string) =>
  eventually(`${owner.name} to convict ${guilty.name}`, 90, async () =>
    reportOf(owner)?.convictions?.find((one) => one.peerId === guilty.birds[0].member.peerId && one.reason === reason),
  );

/** Makes the model that of a job, in a period that has just begun. */
async function asJob(job: {
  readonly work: number;
  readonly isPaused: boolean;
  readonly isClosed?: boolean;
}): Promise<void> {
  const terms = { id: 1, model: model.uid, peerId: 'buyer', specDigest: `0x${JOINT_ID}`, pay: 'audits' } as const;
  const money = { budget: '1000000', price: '8', maxPrice: '8', earned: '0', pays: [], bonded: [] };
  for (const owner of [a, b, c]) {
    owner.flock.chain = {
      ...{ chainId: 1, stakes: anAddress(1), jobs: anAddress(2), network: JOINT_ID, isOpen: false },
      ...{ genesis, periodSeconds: 86_400, nextPeriod: 0, keys: [], snapshots: [], hosts: [], maxWeights: 650 },
      work: [{ ...terms, ...money, start: 0, end: 9, isClosed: false, ...job }],
    };
    await consortium.charter(owner);
  }
}

// The tests follow one another on one network, since starting validators takes most of the time.
beforeAll(async () => {
  a = await consortium.owner('a', 'exposed', ['']);
  b = await consortium.owner('b', 'exposed', ['']);
  c = await consortium.owner('c', 'dials', ['']);
  await consortium.agree([a, b, c]);
  await asJob({ work: WORK, isPaused: false });
  await Promise.all([
    consortium.start(a, eagerCheckerWorld(200, checks.promise)),
    consortium.start(b, forgerWorld()),
    consortium.start(c),
  ]);
});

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

it('they rest after their share of a job, and certify the last weights when it is paused', async () => {
  const modelsOf = () => [a, b, c].map((owner) => reportOf(owner)?.models[0]);
  expect(modelsOf().map((one) => one?.isPaused)).not.toContain(true);
  await asJob({ work: 100, isPaused: false });
  await eventually('all to rest', 90, async () => modelsOf().every((one) => one?.isPaused) || undefined);
  const youngest = Math.min(...modelsOf().map((one) => one!.age));
  await asJob({ work: WORK, isPaused: true });
  await eventually('a last version', 90, async () => {
    return modelsOf().every((one) => one?.isDone && one.certified!.age >= youngest) || undefined;
  });
});

it('one owner finds the forged answer of another, and the third convicts it too', async () => {
  checks.resolve();
  await Promise.all([convicts(a, b, 'ForgedAnswer'), convicts(c, b, 'ForgedAnswer')]);
  expect(reportOf(a)?.convictions).toHaveLength(1);
});

it('a closed job is still served after a restart, without a learner', async () => {
  await asJob({ work: WORK, isPaused: true, isClosed: true });
  const { name } = c.birds[0];
  await c.flock.stop(name);
  await consortium.start(c);
  const status = await eventually('the best version to be served', 90, async () => {
    const { url } = c.flock.birds.get(name)!.running;
    return (await fetch(`${url}/v1/models/digits/metadata`)).ok ? (await c.flock.status(name)).models[0] : undefined;
  });
  expect(status).toMatchObject({ age: 0, certified: { age: expect.any(Number) } });
});

it('an owner that claims steps without training is convicted', async () => {
  await asJob({ work: WORK, isPaused: false });
  await c.flock.stop(c.birds[0].name);
  await consortium.start(c, { createLearner: noTraining });
  await convicts(a, c, 'FalseClaim');
});
