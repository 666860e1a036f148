import { afterAll, beforeAll, expect, it } from 'vitest';
import { absenceOf } from '../../../src/api/index.ts';
import { systemClock } from '../../../src/lib/base/index.ts';
import { Model, ValidatorFleet } from '../../../src/operator/kinds.ts';
import { fleet, model, type Stage, setStage } from './stage.ts';

let stage: Stage;
beforeAll(async () => {
  stage = await setStage({ clock: { ...systemClock, now: () => Date.now() - 3_600_000 } });
});
afterAll(() => stage.end());

it('confirms statuses by the clock of the API server, although its own is an hour behind', async () => {
  await stage.apply(fleet('flock', 0));
  await stage.apply(model('digits'));
  const objects = await stage.until('both have a heartbeat', async () => {
    const both = [await stage.get(ValidatorFleet, 'flock'), await stage.get(Model, 'digits')];
    return both.every((one) => one?.status?.heartbeat) && both.map((one) => one!);
  });
  expect(absenceOf(objects, Date.now())).toBeUndefined();
  expect(absenceOf(objects, Date.now() + 46_000)).toBeDefined();
});
