import { rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { createLearner, type LearnerInit } from '../../../src/ml/learning/index.ts';
import type { PrivacyLedger } from '../../../src/network/membership/index.ts';
import { planLeases } from '../../../src/operator/privacy/leases.ts';
import { patient } from '../../time-limits.ts';
import { DIGITS } from '../ml/learning/fleet.ts';
import { digits, eventually, Flock } from './flock.ts';

const STEPS = 160;
const model = digits({
  data: { source: { builtin: 'digits' }, classes: 10, scale: '16', partition: 'own' },
  learning: { waitMilliseconds: 20, privacy: { epsilon: '8', steps: STEPS, samplingRate: '0.1' } },
  versions: { everyAge: 500, minimumVoters: 2 },
});
const privacy = model.spec.learning.privacy!;

it('validators stop at the budget that they share, also after a restart and a lost volume', {
  timeout: patient(60_000),
}, async () => {
  await using flock = await Flock.make();
  const birds = [await flock.hatch('a'), await flock.hatch('b')] as const;
  for (const { folder } of birds) await writeFile(path.join(folder, 'own.csv'), gunzipSync(DIGITS));
  let taken = 0;
  const world = {
    createLearner(init: LearnerInit) {
      const learner = createLearner(init);
      const { update } = learner;
      return Object.assign(learner, {
        async update(leased = 0) {
          const result = await update(leased);
          taken += leased;
          return result;
        },
      });
    },
  };
  const models = () => Promise.all(birds.map(async ({ name }) => (await flock.status(name)).models[0]));
  let ledger: PrivacyLedger | undefined;
  /** Does what the operator does, once the validators have taken all steps of the last charter. */
  const lease = async (isIdle = true): Promise<void> => {
    const reports = !isIdle ? [] : await idle();
    ledger = planLeases({ privacy, recorded: ledger, spentInStatus: 0, reports });
    await flock.charter(
      birds.map(({ member }) => member),
      [{ ...model, privacy: ledger }],
    );
  };
  const idle = () =>
    eventually('all leased steps to be taken', 30, async () => {
      const all = await models();
      return all.every((one) => one?.privacy?.left === 0 && one.privacy.seen === ledger?.spent) ? all : undefined;
    });
  const restart = async (isVolumeLost: boolean): Promise<void> => {
    await flock.stop('b');
    if (isVolumeLost) await rm(path.join(birds[1].folder, 'state'), { recursive: true });
    await flock.start(birds[1], world);
  };

  await lease(false);
  for (const bird of birds) await flock.start(bird, world);
  await lease();
  await idle();
  // The charter still has the lease that it has used.
  await restart(true);
  await idle();
  expect(taken).toBe(20);

  // Steps that were leased to validators of the past count too.
  ledger = planLeases({ privacy, recorded: ledger, spentInStatus: STEPS - 15, reports: await idle() });
  await lease(false);
  await lease();
  await eventually('the last weights to be certified', 60, async () =>
    (await models()).every(({ certified }) => certified?.age >= 500) ? true : undefined,
  );
  await restart(false);
  await lease();
  await idle();
  expect([taken, ledger.spent]).toEqual([35, STEPS]);
  const answer = await fetch(`${flock.birds.get('a')?.running.url}/v1/models/digits:predict`, {
    method: 'POST',
    body: JSON.stringify({ instances: [new Array(64).fill(8)] }),
  });
  expect(answer.status).toBe(200);
});
