import { expect, it } from 'vitest';
import type { TrainingModel } from '../../../../src/network/membership/index.ts';
import { TrainingPause } from '../../../../src/validator/learn/pause-training.ts';
import { silent } from '../fixtures.ts';
import { digits } from '../flock.ts';

const wanted = (learning: object): TrainingModel => {
  const model = digits();
  return { ...model, spec: { ...model.spec, learning: { ...model.spec.learning, ...learning } } };
};
const target = { metric: 'accuracy', value: '0.9' } as const;

function resting(learning: object = { target, stopAtTarget: true }) {
  const model = wanted(learning);
  const world = {
    now: 0,
    own: 0.95 as number | undefined,
    other: 0.95 as number | null | undefined,
    certified: 500 as number | undefined,
    age: 600,
    /** How far the other one is behind. */
    behind: 0,
    /** Of the content of the data. */
    digest: 'a',
    /** Accuracy of the best version. */
    best: undefined as number | undefined,
  };
  const pause = new TrainingPause({
    self: 'me',
    members: () => ['me', 'other'],
    report: (peer) =>
      peer !== 'other' || world.other === undefined
        ? undefined
        : {
            models: [
              { uid: model.uid, age: world.age - world.behind, loss: null, accuracy: world.other, divergence: null },
            ],
          },
    tasks: () => [{ model, progress: { age: world.age, accuracy: world.own }, sameData: { digest: world.digest } }],
    certifiedAge: () => world.certified,
    best: () =>
      world.best === undefined ? undefined : { cid: '', age: 500, updates: 500, metrics: { accuracy: world.best } },
    monotonic: () => world.now,
    log: silent,
  });
  const look = (change: Partial<typeof world> = {}) => {
    Object.assign(world, change);
    pause.look();
    return pause.state(model.uid) === 'paused';
  };
  return { look, every: model.spec.versions.everyAge };
}

it('pauses when all validators have reached the target, and resumes when one stays clearly below it for 30 s', () => {
  const { look } = resting();
  expect(look({ other: 0.89 })).toBe(false);
  expect(look({ other: 0.9 })).toBe(true);
  expect(look({ now: 10_000, other: 0.895 })).toBe(true);
  expect(look({ now: 20_000, other: 0.5 })).toBe(true);
  expect(look({ now: 49_000 })).toBe(true);
  expect(look({ now: 50_000 })).toBe(false);
});

it('resumes at once when the target is missed on new data', () => {
  const { look } = resting();
  expect(look()).toBe(true);
  expect(look({ own: 0.895 })).toBe(true);
  expect(look({ digest: 'b' })).toBe(false);
});

it('uses its own measurement for its own accuracy, not its report', () => {
  const { look } = resting();
  expect(look({ own: 0.8, other: 1 })).toBe(false);
  expect(look({ own: undefined })).toBe(false);
});

it('does not pause while a validator is silent, but stays paused when one becomes silent', () => {
  const { look } = resting();
  expect(look({ other: undefined })).toBe(false);
  expect(look({ other: 0.95 })).toBe(true);
  expect(look({ other: undefined, now: 60_000 })).toBe(true);
});

it('does not pause before a version within everyAge is certified', () => {
  const { look, every } = resting();
  expect(look({ certified: undefined })).toBe(false);
  expect(look({ certified: 100, age: 100 + every })).toBe(false);
  expect(look({ certified: 100 + every })).toBe(true);
});

it('pauses with the others when it is just beyond everyAge: they would send it nothing more', () => {
  const { look, every } = resting();
  expect(look({ certified: 100, age: 110 + every })).toBe(false);
  expect(look({ behind: 20 })).toBe(true);
});

it('pauses with a version that was trained after the target was reached, whatever its age', () => {
  const { look, every } = resting();
  expect(look({ age: 1000, certified: 1000 - every })).toBe(false);
  expect(look({ age: 1000 + 2 * every, certified: 999 })).toBe(false);
  expect(look({ age: 1000 + 3 * every, certified: 1000 })).toBe(true);
});

it.each([{}, { target }, { target, stopAtTarget: false }])('never pauses with %o', (learning) => {
  expect(resting({ target: undefined, ...learning }).look()).toBe(false);
});

it('goes on until the best version reaches the target too, or another version is certified', () => {
  expect(resting().look({ best: 0.95 })).toBe(true);
  const { look } = resting();
  expect(look({ best: 0.8 })).toBe(false);
  expect(look({ certified: 800, age: 810 })).toBe(true);
});
