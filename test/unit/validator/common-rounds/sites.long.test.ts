/** Hospitals whose files differ. All have patients of the same population. */

import { expect, test } from 'vitest';
import { seeded } from '../../../../src/lib/base/index.ts';
import type { TrainingModel } from '../../../../src/network/membership/index.ts';
import { patient } from '../../../time-limits.ts';
import { Consortium } from '../joint/consortium.ts';
import { Fleet } from './fleet.ts';
import { agreedModel, BRIEFLY, giveRows, startOwners, until, untilFinal } from './members.ts';

function patients(seed: number, quirk?: 'reversed' | 'other units'): string {
  const random = seeded(seed);
  const normal = () => Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
  const rows = Array.from({ length: 600 }, () => {
    const [age, weight, isMale] = [58 + 12 * normal(), 78 + 19 * normal(), random() < 0.5];
    const risk = (age - 58) / 8 + (weight - 78) / 12 + (isMale ? 1.2 : -1.2);
    const isIll = random() < 1 / (1 + Math.exp(-risk));
    const [factor, male, female] = quirk === 'other units' ? [2.2046, 'M', 'F'] : [1, 'male', 'female'];
    const label = isIll === (quirk === 'reversed') ? 'no' : 'yes';
    return [age.toFixed(0), isMale ? male : female, (weight * factor).toFixed(1), label].join();
  });
  return ['age,sex,weight,ill', ...rows].join('\n');
}

const RISK = {
  architecture: { preset: 'tabular' },
  learning: { commonRounds: {}, pace: 'adaptive', earlyStopping: { patience: 500, minDelta: '0.005' } },
  data: {
    ...{ partition: 'own', label: 'ill', missing: 'fill', columnEncoding: 'extended' },
    schema: {
      classes: ['no', 'yes'],
      columns: [
        { name: 'age', offset: '58', factor: '0.08', bins: ['35', '50', '58', '66', '81'] },
        { name: 'sex', categories: ['female', 'male', 'F', 'M'] },
        { name: 'weight', offset: '78', factor: '0.05', bins: ['44', '65', '78', '91', '115'] },
      ],
    },
  },
};

test('four owners serve one version, and all see that it fails at the one with reversed labels', async () => {
  await using consortium = new Consortium(agreedModel(RISK));
  const owners = await startOwners(consortium, [patients(1), patients(2), patients(3), patients(4, 'reversed')]);
  const bests = (await untilFinal(owners)).map(({ best }) => best);
  for (const { metrics } of bests.slice(0, 3)) expect(metrics.accuracy).toBeGreaterThan(0.68);
  expect(bests[3].metrics.accuracy).toBeLessThan(0.35);
  await until('the best version to answer', owners, ({ serves }) => serves === bests[0].cid);
  await expect
    .poll(() => owners[0].operator.reports.get('flock-a0')?.owners?.map(({ models }) => models[0]?.result))
    .toMatchObject(bests.slice(1).map(({ cid, metrics }) => ({ cid, metrics: { accuracy: metrics.accuracy } })));
  const ofReversed = () => owners[0].operator.reports.get('flock-a0')?.owners?.[2]?.models[0]?.result?.certainty;
  await expect.poll(ofReversed, { timeout: patient(20_000) }).toBeDefined();
  const { rows, low, high } = ofReversed()!;
  expect(rows).toBeGreaterThan(20);
  expect(low.accuracy).toBeLessThan(bests[3].metrics.accuracy);
  expect(high.auc).toBeLessThan(0.5);
});

test('two owners with other units and categories get a model that is good for both', async () => {
  await using consortium = new Consortium(agreedModel(RISK));
  const owners = await startOwners(consortium, [patients(1), patients(2, 'other units')]);
  for (const { best } of await untilFinal(owners)) expect(best.metrics.accuracy).toBeGreaterThan(0.68);
});

function gatedModel(): TrainingModel {
  const learning = { ...BRIEFLY, localSteps: 10, batchSize: 256, earlyStopping: { patience: 200, minDelta: '0.02' } };
  const columns = RISK.data.schema.columns.map(({ bins: _, ...column }) => column);
  const data = { partition: 'own', label: 'ill', schema: { ...RISK.data.schema, columns } };
  const spec = { data, architecture: { preset: 'logistic' }, learning, versions: { everyAge: 200 } };
  return agreedModel(spec, { serving: { version: 'best', gate: {} } });
}

test('a version that was held back does not answer while the rounds go on with a repaired file', async () => {
  await using consortium = new Consortium(gatedModel());
  const owners = await startOwners(consortium, [patients(1), patients(2)]);
  const [owner] = owners;
  const [good] = await untilFinal(owners);
  await until('the first version to answer', owners, ({ serves }) => serves === good.best.cid);
  // Fewer reversed rows only make the model less sure, and it would pass the gate on the right ones.
  await giveRows(owner.birds[0], patients(3, 'reversed').split('\n').slice(0, 300).join('\n'));
  const [bad] = await untilFinal(owners, good.certified.age);
  expect(bad.best.cid).not.toBe(good.best.cid);
  await giveRows(owner.birds[0], patients(1));
  const served = new Set<string>();
  await until('the repaired version to answer', [owner], ({ serves, best }) => {
    served.add(serves);
    return best.age > bad.certified.age && serves === best.cid;
  });
  expect(served).not.toContain(bad.best.cid);
});

test('a repaired file goes on from the weights before, also after two bad ones', async () => {
  await using fleet = await Fleet.of(2, gatedModel(), [patients(1), patients(2)]);
  const [good] = await untilFinal([fleet]);
  await until('the first version to answer', [fleet], ({ serves }) => serves === good.best.cid);
  let last = good;
  for (const seed of [3, 4]) {
    await giveRows(fleet.birds[0]!, patients(seed, 'reversed').split('\n').slice(0, 300).join('\n'));
    [last] = await untilFinal([fleet], last.certified.age);
    expect([last.best.cid === good.best.cid, last.serves]).toEqual([false, good.best.cid]);
  }
  await giveRows(fleet.birds[0]!, patients(1));
  await untilFinal([fleet], last.certified.age);
  const [repaired] = await until('the repaired version', [fleet], ({ serves, best }) => serves === best.cid);
  // No later round beats those weights on the same rows by minDelta. Only their calibration may differ.
  expect(repaired.best.metrics.auc).toBe(good.best.metrics.auc);
});
