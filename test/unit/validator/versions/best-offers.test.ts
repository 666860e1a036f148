import { expect, it } from 'vitest';
import { BestOffers } from '../../../../src/validator/versions/best-offers.ts';
import { contentOf } from '../../../../src/validator/versions/propose-version.ts';

const weights = (age: number) => ({ age, tensors: [{ name: 'kernel', shape: [1], data: Float32Array.of(age) }] });

function proposer() {
  const seen = { ...weights(60), validationLoss: 0.6 };
  const best = async (limit: number) => (seen.validationLoss < limit ? { ...seen } : undefined);
  return { seen, best, snapshot: async () => weights(500) };
}

it('proposes the best weights only if they beat the best version', async () => {
  expect((await new BestOffers().next(proposer(), 0.7)).age).toBe(60);
  expect((await new BestOffers().next(proposer(), 0.6)).age).toBe(500);
});

it('gives up weights that are not chosen, until it has better ones', async () => {
  const [offers, learner] = [new BestOffers(), proposer()];
  const next = async () => (await offers.next(learner, 0.7)).age;
  expect([await next(), await next(), await next()]).toEqual([60, 60, 500]);
  learner.seen.age = 90;
  expect(await next()).toBe(90);
});

it('claims neither a loss nor fewer updates than the height, which voters of 0.3.0 would reject', async () => {
  const run = { description: {}, sha256: { spec: 'a', data: 'b', validation: 'c' } };
  const learner = proposer();
  const context = { run, incumbent: undefined, needsFormat1: false };
  expect(await contentOf(500, learner, context, () => new BestOffers().next(learner))).toEqual({
    tensors: weights(60).tensors,
    provenance: { ...run, updates: 500 },
  });
});
