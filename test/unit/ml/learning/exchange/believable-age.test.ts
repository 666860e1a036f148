import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { believableAge } from '../../../../../src/ml/learning/exchange/believable-age.ts';
import { engine, fleet, messageOf } from '../fleet.ts';

const age = fc.integer({ min: 0, max: 1e12 });

describe('the believable age', () => {
  it('is never above the highest honest age while less than a third lie, and never below the local age', () => {
    fc.assert(
      fc.property(age, fc.array(age, { minLength: 1, maxLength: 20 }), fc.infiniteStream(age), (own, honest, lies) => {
        const liars = Math.floor(honest.length / 2); // of 1 + honest + liars fewer than a third
        const told = [...honest, ...Array.from({ length: liars }, () => lies.next().value as number)];
        const believed = believableAge(own, told);
        expect(believed).toBeGreaterThanOrEqual(own);
        expect(believed).toBeLessThanOrEqual(Math.max(own, ...honest));
      }),
    );
  });

  it('is that of the older third where many are new, and unlimited without reports', () => {
    expect(believableAge(0, [5000, 5000, 0])).toBe(5000);
    expect(believableAge(0, [])).toBe(Number.POSITIVE_INFINITY);
    expect(believableAge(10, [7])).toBe(10);
  });
});

it('a made-up age of one validator in four does not spread to the others', async () => {
  const engines = await fleet(4);
  for (const each of engines) each.update();
  const [one, , , liar] = engines;
  liar!.load({ ...liar!.snapshot(), age: 9e11 });
  const sender = { relation: 'peer', trust: 1 } as const;
  expect(one!.merge(messageOf(liar!), { ...sender, ages: [10, 20, 9e11] })).toMatchObject({ accepted: true, age: 20 });
  // And a newcomer is as old as the honest are.
  const newcomer = await engine({ partition: { index: 1, of: 4 } });
  expect(newcomer.merge(messageOf(liar!), { ...sender, ages: [10, 20, 9e11] }).age).toBe(20);
});
