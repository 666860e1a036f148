import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { planLeases } from '../../../../src/operator/privacy/leases.ts';
import { DIGITS } from '../../ml/learning/fleet.ts';
import { eventually } from '../flock.ts';
import { Consortium } from '../joint/consortium.ts';
import { agreedModel, shownBy, startOwners, until, untilFinal } from './members.ts';

const ROWS = gunzipSync(DIGITS).toString().trim().split('\n');
const SITES = [ROWS.slice(0, 800), ROWS.slice(800, 1100), ROWS.slice(1100, 1300)];
const NEW_ROWS = ROWS.slice(1300).map((row) => row.split(',').map(Number));
const STEPS = 200;

// The public rows are the same digits and hold out most of them, so the sites train on a ninth of their rows.
// With so few rows and such long steps, the noise makes the model far too sure. Short steps would leave too little to tell from chance.
test.each([false, true])(
  'unequal owners serve one version that is as sure as it is right; secureSum: %s',
  async (secureSum) => {
    const model = agreedModel({
      data: { source: { builtin: 'digits' }, classes: 10, scale: '16', partition: 'own' },
      learning: {
        ...{ commonRounds: {}, ...(secureSum && { secureSum }), waitMilliseconds: 10, localSteps: 20 },
        optimizer: { maxVelocity: '100' },
        privacy: { epsilon: '8', steps: STEPS, samplingRate: '0.1' },
      },
      versions: { everyAge: 100 },
    });
    await using consortium = new Consortium(model);
    const owners = await startOwners(
      consortium,
      SITES.map((rows) => rows.join('\n')),
    );
    await eventually('all budgets to be leased', 90, async () => {
      for (const owner of owners) {
        const recorded = consortium.models.get(owner.name)?.privacy;
        const world = { recorded, spentInStatus: 0, reports: await shownBy([owner]) };
        const privacy = planLeases({ ...world, privacy: model.spec.learning.privacy! });
        consortium.models.set(owner.name, { ...model, privacy });
        if (privacy.spent !== recorded?.spent) await consortium.charter(owner);
      }
      return owners.every(({ name }) => consortium.models.get(name)?.privacy?.spent === STEPS) || undefined;
    });
    const [{ best }] = await untilFinal(owners);
    await until('the best version to answer', owners, ({ serves }) => serves === best.cid);

    const [{ flock, birds }] = owners;
    const answer = await fetch(`${flock.birds.get(birds[0].name)!.running.url}/v1/models/digits:predict`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ instances: NEW_ROWS.map((row) => row.slice(0, -1)) }),
    });
    const { predictions } = (await answer.json()) as { predictions: number[][] };
    const gaps = predictions.map(
      (one, at) => Math.max(...one) - Number(one.indexOf(Math.max(...one)) === NEW_ROWS[at]!.at(-1)),
    );
    expect(Math.abs(gaps.reduce((sum, gap) => sum + gap) / gaps.length)).toBeLessThan(0.15);
  },
);
