import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { createLearner, type LearnerInit } from '../../../../src/ml/learning/index.ts';
import { planLeases } from '../../../../src/operator/privacy/leases.ts';
import { DIGITS } from '../../ml/learning/fleet.ts';
import { eventually } from '../flock.ts';
import { Consortium } from '../joint/consortium.ts';
import { agreedModel, shownBy, startOwners, until, untilFinal } from './members.ts';

const ROWS = gunzipSync(DIGITS).toString().trim().split('\n');
const SITES = [ROWS.slice(0, 800), ROWS.slice(800, 1100), ROWS.slice(1100, 1300)];
const NEW_ROWS = ROWS.slice(1300).map((row) => row.split(',').map(Number));
/** Ten whole rounds, and a short one. */
const [STEPS, ROUND_STEPS] = [210, 20];

// Opacus with FedAvg reaches about .83 on these sites, and one run differs from the next by about .02.
test.each([false, true])(
  'with the default optimizer, small sites are as accurate as with Opacus, in exactly the steps of their budgets; secureSum: %s',
  async (secureSum) => {
    const model = agreedModel({
      data: {
        ...{ source: { builtin: 'digits' }, classes: 10, scale: '16', partition: 'own' },
        // The sites lose the digits that are held out. By default, that would be eight of nine.
        split: { testRows: 10, validationRows: 100 },
      },
      learning: {
        ...{ commonRounds: {}, ...(secureSum && { secureSum }), waitMilliseconds: 10, localSteps: ROUND_STEPS },
        privacy: { epsilon: '8', steps: STEPS, samplingRate: '0.1' },
      },
      versions: { everyAge: 100 },
    });
    const counts: { steps: number }[] = [];
    function countingLearner(init: LearnerInit) {
      const [learner, count] = [createLearner(init), { steps: 0 }];
      const { update } = learner;
      counts.push(count);
      return Object.assign(learner, {
        async update(leased = 0) {
          const { age } = await learner.snapshot();
          const result = await update(leased);
          count.steps += result.age - age;
          return result;
        },
      });
    }
    await using consortium = new Consortium(model);
    const files = SITES.map((rows) => rows.join('\n'));
    const owners = await startOwners(consortium, files, { createLearner: countingLearner });
    await eventually('all budgets to be leased', 90, async () => {
      for (const owner of owners) {
        const recorded = consortium.models.get(owner.name)?.privacy;
        const world = { recorded, roundSteps: ROUND_STEPS, spentInStatus: 0, reports: await shownBy([owner]) };
        const privacy = planLeases({ ...world, privacy: model.spec.learning.privacy! });
        consortium.models.set(owner.name, { ...model, privacy });
        if (privacy.spent !== recorded?.spent) await consortium.charter(owner);
      }
      return owners.every(({ name }) => consortium.models.get(name)?.privacy?.spent === STEPS) || undefined;
    });
    const [{ best, age }] = await untilFinal(owners);
    await until('the best version to answer', owners, ({ serves }) => serves === best.cid);
    expect(counts.map(({ steps }) => steps)).toEqual([STEPS, STEPS, STEPS]);
    expect(age).toBe(11 * ROUND_STEPS);

    const [{ flock, birds }] = owners;
    const answer = await fetch(`${flock.birds.get(birds[0].name)!.running.url}/v1/models/digits:predict`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ instances: NEW_ROWS.map((row) => row.slice(0, -1)) }),
    });
    const { predictions } = (await answer.json()) as { predictions: number[][] };
    const right = predictions.filter((one, at) => one.indexOf(Math.max(...one)) === NEW_ROWS[at]!.at(-1));
    expect(right.length / NEW_ROWS.length).toBeGreaterThan(0.74);
  },
);
