import { expect, it } from 'vitest';
import { graphOf } from '../../../../src/ml/learning/index.ts';
import { fuzzLive } from '../../../fuzz/jobs/live.ts';
import { fuzzPlanned } from '../../../fuzz/jobs/planned.ts';

it('random jobs prevent no charter and no status', async () => {
  let chartered = 0;
  for (let seed = 1; seed <= 100; seed++) {
    const counts = await fuzzPlanned(seed).catch((cause: unknown) => {
      throw new Error(`npm run fuzz:jobs -- --seed ${seed} --minutes 0`, { cause });
    });
    chartered += counts.chartered;
  }
  expect(chartered).toBeGreaterThan(10);
});

it.each([
  ['has a field toString', '{"toString":1}'],
  ['is nested deeply', `${'['.repeat(12_000)}${']'.repeat(12_000)}`],
])('a layer whose argument %s is refused by name', (_, json) => {
  const keras = `{"class_name":"Sequential","config":{"layers":[{"class_name":"Dense","config":{"units":10,"batch_shape":[null,${json}]}}]}}`;
  expect(() => graphOf({ architecture: { keras }, classes: 10, columns: 64 })).toThrow('Remove that argument');
});

it('a validator goes on certifying beside random jobs from the chain', async () => {
  expect((await fuzzLive(1, 24)).chartered).toBeGreaterThan(0);
});
