import { expect, it } from 'vitest';
import { VoteFloor } from '../../../../src/validator/versions/vote-floor.ts';
import { peer } from '../fixtures.ts';

const uid = 'digits';

/** Validators with these weights, the first of which starts; `hear` takes their ages in. */
function fleet(weights: readonly number[], certified = 1000) {
  const members = weights.map((weight, n) => ({ peerId: peer(n), weight }));
  const newest = { age: certified };
  const floor = new VoteFloor({
    self: peer(0),
    validators: () => members,
    certified: () => newest.age,
    everyAge: (model) => (model === uid ? 200 : undefined),
  });
  const model = { uid, loss: null, accuracy: null, divergence: null };
  const hear = (n: number, age: number): void => floor.onReport(peer(n), { models: [{ ...model, age }] });
  return { floor, hear, members, newest };
}

it('is one height above the age that more than a third of the weight reports', () => {
  const { floor, hear, newest } = fleet([1, 1, 1, 1]);
  hear(1, 1250);
  expect(floor.of(uid)).toBeUndefined();
  hear(2, 1300);
  expect(floor.of(uid)).toBe(1450);
  hear(3, 1100);
  expect(floor.of(uid)).toBe(1450);
  // It does not grow with the fleet.
  for (const n of [1, 2, 3]) hear(n, 5000);
  newest.age = 5000;
  expect(floor.of(uid)).toBe(1450);
  expect(floor.of('another')).toBeUndefined();
});

it.each([1, 9])('is not raised by one member with the stake %d that reports a huge age', (stake) => {
  const { floor, hear } = fleet([1, stake, 1, 1]);
  hear(1, 1e12);
  hear(2, 1250);
  hear(3, 1200);
  expect(floor.of(uid)).toBe(1450);
});

it('forgets a wrong age when it is corrected, and when its sender has left', () => {
  const { floor, hear, members } = fleet([1, 1, 1]);
  hear(1, 1e12);
  expect(floor.of(uid)).toBe(1e12 + 200);
  hear(1, 1250);
  expect(floor.of(uid)).toBe(1450);
  hear(2, 1e12);
  members.pop();
  expect(floor.of(uid)).toBe(1450);
});

it('uses the certified version where too few others have reported an age', () => {
  expect(fleet([1]).floor.of(uid)).toBe(1200);
  expect(fleet([5, 1]).floor.of(uid)).toBe(1200);
});

it('keeps nothing of a model that is forgotten', () => {
  const { floor, hear, newest } = fleet([1, 1, 1, 1]);
  for (const n of [1, 2]) hear(n, 1250);
  expect(floor.of(uid)).toBe(1450);
  floor.forget(uid);
  expect(floor.of(uid)).toBeUndefined();
  newest.age = 5000;
  for (const n of [1, 2]) hear(n, 1250);
  expect(floor.of(uid)).toBe(5200);
});
