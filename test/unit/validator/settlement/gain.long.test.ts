import { readFile } from 'node:fs/promises';
import { expect, it } from 'vitest';
import { createLearner } from '../../../../src/ml/learning/index.ts';
import { decodeSignedCharter, generateIdentity, memoryCharterStore } from '../../../../src/network/membership/index.ts';
import { createOverlay } from '../../../../src/network/overlay/index.ts';
import { patient } from '../../../time-limits.ts';
import type { Cheat } from '../audit/cheats.ts';
import { silent } from '../fixtures.ts';
import { digits, eventually, Flock, NETWORK } from '../flock.ts';
import { type Egg, keyOf, Stage } from './stage.ts';

const model = digits({
  architecture: { preset: 'logistic' },
  learning: { waitMilliseconds: 200, target: { value: '0.85' } },
  serving: { version: 'best' },
});

/** Adds noise to the weights that it has from others, in place of training. */
const noisy: Cheat = (init) => {
  const learner = createLearner(init);
  return Object.assign(learner, {
    async update() {
      const { age, tensors } = await learner.snapshot();
      for (const { data } of tensors) data.set(data.map((value) => value + (Math.random() - 0.5) / 50));
      await learner.load({ age, tensors });
      return { age, loss: 1 };
    },
  });
};

it('with one owner, gain is paid across a restart, noise is not, and the job ends at its target', {
  timeout: patient(180_000),
}, async () => {
  await using flock = await Flock.make();
  const eggs = await Promise.all(['a', 'b', 'c', 'noisy'].map((name) => flock.hatch(name)));
  const [a, b, c, cheater] = eggs as [Egg, Egg, Egg, Egg];
  const honest = [a, b, c];
  await using stage = await Stage.open(
    eggs.map((egg) => [egg, 100]),
    { model: model.uid, pay: 'gain' },
  );
  const { key: identity, peerId } = await generateIdentity();
  const base = { network: NETWORK, listen: [], charters: memoryCharterStore(), log: silent };
  const operator = createOverlay({ ...base, authority: flock.authority, identity });
  await using opened = new AsyncDisposableStack();
  opened.defer(() => operator.stop());
  await operator.start();
  const observer = { ...a.member, peerId, name: 'operator', role: 'observer', stakeKey: '', weight: 0 } as const;
  const members = [...eggs.map(({ member }) => member), { ...observer, addresses: [] }];
  const holders = eggs.map(({ member }) => member.peerId);
  const follow = async (): Promise<void> => {
    flock.chain = await stage.charter();
    await flock.charter(members, [model], [{ model: model.uid, index: 0, of: 1, holders }]);
    await operator.adopt(decodeSignedCharter(await readFile(flock.charterFile)));
  };
  const { now } = stage;
  const untilAtTarget = ({ name }: Egg) =>
    eventually(`${name} to have a version at the target`, 120, async () => {
      return (await flock.status(name)).models[0]?.best?.metrics?.accuracy >= 0.85 || undefined;
    });

  await stage.nextPeriod();
  await follow();
  await Promise.all([
    ...honest.map((egg) => flock.start(egg, { now })),
    flock.start(cheater, { now, createLearner: noisy }),
  ]);
  await Promise.all(honest.map(untilAtTarget));
  // Without their ledgers, the median would be 0 for everybody.
  await Promise.all(honest.map(({ name }) => flock.stop(name)));
  await Promise.all(honest.map((egg) => flock.start(egg, { now })));
  await Promise.all(honest.map(untilAtTarget));

  await stage.nextPeriod();
  await stage.settle(await stage.statement(1, operator, a));
  const { pays, end, result, isOver } = (await stage.view()).jobs[0]!;
  const payOf = (egg: Egg) => Number(pays.find(({ key }) => key === keyOf(egg))?.amount ?? 0n) / 1e12;
  expect(honest.reduce((sum, egg) => sum + payOf(egg), 0)).toBeGreaterThan(1000);
  expect(payOf(cheater)).toBeLessThan(Math.max(...honest.map(payOf)) / 4);
  expect({ end, isOver, pieces: result?.pieces }).toEqual({ end: 2, isOver: true, pieces: 3 });
});
