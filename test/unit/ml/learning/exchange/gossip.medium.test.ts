import { describe, expect, it } from 'vitest';
import { digitsSpec, engine, fleet, gossip, leastAccuracy, messageOf } from '../fleet.ts';

describe('gossip learning on the digits, four validators', () => {
  it('is needed: alone, with two to four digits, a validator stays below 0.45', async () => {
    const spec = digitsSpec({ data: { partition: 'byLabel' }, learning: { localSteps: 2 } });
    const alone = await engine({ spec });
    for (let i = 0; i < 300; i++) alone.update();
    expect(alone.evaluate().accuracy).toBeLessThan(0.45);
  });

  it('works when one of four sends harmful models', async () => {
    const engines = await fleet(4);
    gossip(engines, 40);
    const [liar, ...honest] = engines;
    const { age, tensors } = liar!.snapshot();
    liar!.load({ age, tensors: tensors.map((each) => ({ ...each, data: each.data.map((w) => -4 * w) })) });
    const poison = messageOf(liar!);
    for (let round = 0; round < 20; round++) {
      for (const each of honest) expect(each.merge(poison)).toMatchObject({ accepted: false });
      gossip(honest, 1, round);
    }
    expect(leastAccuracy(honest)).toBeGreaterThanOrEqual(0.95);
  });

  it('lets a new validator take over the fleet’s model with the first message', async () => {
    const engines = await fleet(4);
    gossip(engines, 60);
    const newcomer = await engine({ partition: { index: 3, of: 4 } });
    expect(newcomer.evaluate().accuracy).toBeLessThan(0.4);
    expect(newcomer.merge(messageOf(engines[0]!))).toMatchObject({ accepted: true, age: engines[0]!.age });
    expect(newcomer.evaluate().accuracy).toBeGreaterThanOrEqual(0.93);
    // What the newcomer sends meanwhile changes nothing and counts as no offence.
    const untrained = await engine({ partition: { index: 3, of: 4 } });
    const before = engines[1]!.snapshot();
    expect(engines[1]!.merge(messageOf(untrained))).toMatchObject({ accepted: true, age: before.age });
    expect(engines[1]!.snapshot()).toEqual(before);
  });
});
