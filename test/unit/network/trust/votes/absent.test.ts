import { expect, it } from 'vitest';
import { Fleet } from './fleet.ts';

const [FIRST = 0, SECOND = 0, THIRD = 0] = new Fleet().order(100);
const absent = () => new Set([`peer-${FIRST}`]);
const proposers = (fleet: Fleet) =>
  new Set(fleet.messages('proposal').map((message) => message.kind === 'proposal' && message.proposal.proposer));

async function atFirstHeight(options: ConstructorParameters<typeof Fleet>[0]): Promise<Fleet> {
  const fleet = new Fleet(options);
  fleet.advance(100);
  await fleet.settle();
  return fleet;
}

it('certifies a version within a second if the first proposer is known to be absent', async () => {
  const fleet = await atFirstHeight({ dead: [FIRST], change: () => ({ absent }) });
  await fleet.seconds(1);
  expect(fleet.alive.map(({ certified }) => certified.length)).toEqual([1, 1, 1]);
  expect(proposers(fleet)).toEqual(new Set([`peer-${SECOND}`]));
});

it('takes the proposal of the first proposer if it only seemed to be absent', async () => {
  const fleet = await atFirstHeight({ change: () => ({ absent }) });
  expect(fleet.validators.map(({ certified }) => certified.length)).toEqual([1, 1, 1, 1]);
  expect(proposers(fleet)).toEqual(new Set([`peer-${FIRST}`]));
});

it('agrees on the same version with a validator that waits for the whole turn', async () => {
  const fleet = await atFirstHeight({ dead: [FIRST], change: (index) => (index === THIRD ? {} : { absent }) });
  await fleet.seconds(9);
  expect(fleet.alive.flatMap(({ certified }) => certified)).toEqual([]);
  await fleet.seconds(1);
  expect(fleet.alive.map(({ certified }) => certified.length)).toEqual([1, 1, 1]);
  expect(proposers(fleet)).toEqual(new Set([`peer-${SECOND}`]));
});

it('keeps a turn that has begun when the absent proposer comes back', async () => {
  let [isBack, isScored] = [false, false];
  const fleet = await atFirstHeight({
    dead: [FIRST],
    change: (index) => ({
      absent: () => (isBack ? new Set() : absent()),
      ...(index === THIRD && { score: async () => (isScored ? 'accept' : 'later') }),
    }),
  });
  await fleet.seconds(1);
  [isBack, isScored] = [true, true];
  await fleet.seconds(1);
  expect(fleet.alive.map(({ certified }) => certified.length)).toEqual([1, 1, 1]);
});
