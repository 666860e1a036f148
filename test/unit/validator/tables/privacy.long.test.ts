import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, it } from 'vitest';
import { createLearner, type Learner, type LearnerInit } from '../../../../src/ml/learning/index.ts';
import type { PrivacyLedger } from '../../../../src/network/membership/index.ts';
import { planLeases } from '../../../../src/operator/privacy/leases.ts';
import { fileOf } from '../../ml/learning/columns/tables.ts';
import { eventually, Flock } from '../flock.ts';
import { tapTraffic, tracesOf } from '../traffic.ts';
import { evaluationBy, hatchWith, modelOfVisits, visits } from './fleet.ts';

const model = modelOfVisits({
  data: { partition: 'own' },
  learning: { waitMilliseconds: 20, privacy: { epsilon: '8', steps: 200, samplingRate: '0.1' } },
  versions: { everyAge: 50, minimumVoters: 2 },
});
const privacy = model.spec.learning.privacy!;

/** Only the second file has other codes, empty times and negative labels. Each would change the model if it were public. */
const FILES = [
  visits(2, 2000, 'secret'),
  visits(3, 2000, 'secret').map((row, i) => (i % 100 === 0 ? { ...row, drug: `secret${i}`, time: '', cost: -1 } : row)),
].map((rows) => String(fileOf(rows)));

it('with privacy, codes, empty cells and the sign of labels are those of the public rows', async () => {
  using traffic = tapTraffic();
  await using flock = await Flock.make();
  const birds = await Promise.all(['a', 'b'].map((name) => hatchWith(flock, name, visits(1, 3000))));
  await Promise.all(birds.map(({ folder }, i) => writeFile(path.join(folder, 'own.csv'), FILES[i]!)));
  const learners: Learner[] = [];
  const worldOf = (i: number) => ({
    createLearner(init: LearnerInit) {
      learners[i] = createLearner(init);
      return learners[i];
    },
  });
  const models = () => Promise.all(birds.map(async ({ name }) => (await flock.status(name)).models[0]));
  let ledger: PrivacyLedger | undefined;
  const lease = async (reports: Awaited<ReturnType<typeof models>>): Promise<void> => {
    ledger = planLeases({ privacy, recorded: ledger, spentInStatus: 0, reports });
    await flock.charter(
      birds.map(({ member }) => member),
      [{ ...model, privacy: ledger }],
    );
  };

  await lease([]);
  await Promise.all(birds.map((bird, i) => flock.start(bird, worldOf(i))));
  await eventually('a good certified version', 120, async () => {
    const all = await models();
    const isIdle = all.every((one) => one?.privacy?.left === 0 && one.privacy.seen === ledger?.spent);
    if (isIdle && ledger!.spent < privacy.steps) await lease(all);
    // Without the codes, the hour or the empty cells, R² is at most 0.67.
    const evaluation = await evaluationBy(flock, 'b');
    return evaluation?.version.cid !== undefined && evaluation.metrics.r2! > 0.72 ? true : undefined;
  });

  const [a, b] = learners as [Learner, Learner];
  expect(b.input).toEqual(a.input);
  expect(b.input?.targetScaling?.nonNegative).toBe(true);
  expect(b.misfits).toContainEqual(expect.stringContaining('Some labels are negative'));
  const told = Buffer.concat([traffic.sent(), Buffer.from(JSON.stringify(await flock.status('b')))]);
  for (const known of ['D299', 'charterSeq']) expect(told.includes(known), known).toBe(true);
  expect(tracesOf(FILES, told)).toEqual([]);
  expect(told.includes('labels are negative')).toBe(false);
});
