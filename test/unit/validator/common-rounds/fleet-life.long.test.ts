import { expect, test } from 'vitest';
import { digits } from '../flock.ts';
import { Fleet } from './fleet.ts';
import { BRIEFLY, loseVolume, type Shown, sharesIn, until, untilFinal } from './members.ts';

const ENDLESS = { earlyStopping: { patience: 1_000_000 }, waitMilliseconds: 100 };
const modelWith = (learning: object = {}, more: object = {}) =>
  digits({
    architecture: { preset: 'logistic' },
    learning: { ...BRIEFLY, ...learning },
    versions: { everyAge: 200, minimumVoters: 1 },
    serving: { version: 'best' },
    ...more,
  });

const untilVersionAfter = (fleet: Fleet, before?: Shown) =>
  until('another version', [fleet], ({ certified }) => certified?.age > (before?.age ?? 0));

test('a fleet grows and shrinks during a run and after it', async () => {
  await using fleet = await Fleet.of(2, modelWith(ENDLESS));
  await untilVersionAfter(fleet);
  await fleet.grow(1);
  await until('three shares', [fleet], (one) => one.commonRounds && sharesIn(one)['flock-2'] === 0.3333);
  await fleet.shrink();
  const [two] = await until('two shares', [fleet], (one) => sharesIn(one)['flock-2'] === 0.5);
  await untilVersionAfter(fleet, two);

  await fleet.edit(modelWith());
  const [{ best, age }] = await untilFinal([fleet]);
  await fleet.grow(2);
  await untilFinal([fleet]);
  await fleet.shrink();
  await fleet.shrink();
  // New validators of a shared file bring no new rows.
  for (const shown of await untilFinal([fleet])) {
    expect(shown.best.cid).toBe(best.cid);
    expect(shown.age).toBeLessThanOrEqual(age);
  }
});

test('a suspended run goes on after a sleep, stops at its target, and stays there after another', async () => {
  await using fleet = await Fleet.of(2, modelWith(ENDLESS));
  await untilVersionAfter(fleet);
  await fleet.edit(modelWith(ENDLESS, { suspend: true }));
  const [suspended] = await until('a rest', [fleet], ({ isAtRest, age }, first) => isAtRest && age === first.age);
  await fleet.stop();
  await fleet.start();
  const [woken] = await until('the rounds', [fleet], ({ commonRounds, loss }) => commonRounds && loss);
  expect(woken.commonRounds.round - suspended.commonRounds.round).toBeOneOf([0, 1]);

  await fleet.edit(modelWith({ ...ENDLESS, target: { metric: 'loss', value: '0.3' }, stopAtTarget: true }));
  const untilTarget = () =>
    until(
      'the target',
      [fleet],
      ({ isAtTarget, serves, best }, first) => isAtTarget && best?.metrics && serves === first.best?.cid,
    );
  const [reached] = await untilTarget();
  expect(reached.best.metrics.loss).toBeLessThanOrEqual(0.3);
  await fleet.stop();
  await fleet.start();
  expect((await untilTarget())[0].age - reached.age).toBeLessThanOrEqual(2 * BRIEFLY.localSteps);

  // Nobody needs a validator that is added now and never starts.
  fleet.birds.push(await fleet.flock.hatch('absent'));
  await fleet.charter();
  fleet.birds.pop();
  await until('the new group', [fleet], (one) => 'absent' in sharesIn(one));
  fleet.skippedMs += 11_000;
  expect((await untilTarget())[0].commonRounds).not.toHaveProperty('waitingFor');
});

test('a run after a held-back one goes on from the approved weights, and forgets the best of that one', async () => {
  const withRate = (learningRate: string) =>
    modelWith({ optimizer: { learningRate } }, { serving: { version: 'best', gate: { promotion: 'Manual' } } });
  await using fleet = await Fleet.of(1, withRate('0.000001'));
  const [approved] = await untilFinal([fleet]);
  await until('its approval', [fleet], ({ serves }) => serves === approved.best.cid);
  await fleet.edit(withRate('0.1'));
  const [held] = await untilFinal([fleet], approved.certified.age);
  expect(held.best.metrics.accuracy).toBeGreaterThan(0.8);
  await fleet.edit(withRate('0.000002'));
  const [resumed] = await untilFinal([fleet], held.certified.age);
  expect(resumed.best.metrics.loss).toBeCloseTo(approved.best.metrics.loss, 1);
});

test.each([
  { how: 'above the lost ages', optimizer: {}, patience: 200 },
  {
    how: 'from the start of its schedule, without waiting at the lost heights',
    optimizer: { decaySteps: 3000 },
    patience: 8000,
  },
])('a fleet that has lost all volumes trains again $how', async ({ optimizer, patience }) => {
  await using fleet = await Fleet.of(
    2,
    modelWith({ optimizer, localSteps: 200, earlyStopping: { patience, minDelta: '0.9' } }),
  );
  const [{ certified }] = await untilVersionAfter(fleet);
  await fleet.stop();
  await Promise.all(fleet.birds.map((bird) => loseVolume(bird)));
  await fleet.charter({ certified: { version: certified.cid, age: 100_000 }, isLost: true });
  await fleet.start();
  await untilFinal([fleet], 100_000);
  await until('the new version to answer', [fleet], ({ serves, best }) => serves === best.cid);
});
