import { expect, test } from 'vitest';
import { firstState, type State } from '../../../../../src/validator/learn/loops/common-rounds/rules/state.ts';
import { type StartOptions, startOf } from '../../../../../src/validator/learn/loops/common-rounds/start.ts';

const [CERTIFIED, PRESENT] = ['a'.repeat(64), 'b'.repeat(64)];
const weights = { digest: CERTIFIED, age: 500, members: ['north'], loss: 1 };
const counted = (rounds: number) => [{ name: 'north', rounds, share: 1 }];
const ofVersion: State = { ...firstState(weights, 0), steps: 10, best: weights, members: counted(50) };

/** The learner has trained three rounds since the newest version, and the spec has changed. */
const startWith = (options: Partial<StartOptions>): Promise<State> =>
  startOf({
    learner: { snapshot: async () => ({ age: 530, tensors: [] }), maxMessageBytes: 0 },
    store: { put: async () => PRESENT, has: () => true },
    newest: { state: ofVersion, weights, isSameRun: false },
    ...options,
  } as unknown as StartOptions);

test('a change of the spec keeps the rounds that no version has counted yet', async () => {
  const earlier = { ...ofVersion, result: { ...weights, digest: PRESENT, age: 530 }, members: counted(53) };
  expect(await startWith({ steps: 10, earlier })).toMatchObject({ firstAge: 0, members: counted(53) });
});

test('a change of the spec before the first version keeps the counts, and the moments of a server optimizer', async () => {
  const kept = { members: counted(3), moments: { first: 'c'.repeat(64), steps: 3 } };
  const earlier = { ...firstState({ digest: PRESENT, age: 530 }, 527), ...kept };
  expect(await startWith({ steps: 1, earlier, newest: undefined, firstAge: 527 })).toMatchObject(kept);
});

test('rounds of another length are counted anew, and the best weights stay', async () => {
  expect(await startWith({ steps: 25 })).toMatchObject({ firstAge: 530, members: counted(0), best: weights });
});
