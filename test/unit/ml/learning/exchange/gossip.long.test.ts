import { describe, expect, it } from 'vitest';
import { TrainingSpec } from '../../../../../src/api/index.ts';
import { seeded } from '../../../../../src/lib/base/random.ts';
import { NEUTRAL, ReputationBook } from '../../../../../src/network/trust/index.ts';
import { digitsSpec, fleet, gossip, leastAccuracy, messageOf, SPAMBASE } from '../fleet.ts';

describe('gossip learning on the digits, four validators', () => {
  it('reaches 0.95 on every validator within 300 exchanges, each seeing a quarter of the data', async () => {
    const engines = await fleet(4);
    const refused = gossip(engines, 150);
    // What an honest model costs that is a little behind the others: one in twenty, of those that are no better than one's own.
    expect(refused).toBeLessThanOrEqual(0.05 * 600);
    expect(leastAccuracy(engines)).toBeGreaterThanOrEqual(0.95);
  });

  it('reaches 0.90 on every validator within 1000 exchanges, each knowing two to four digits', async () => {
    const spec = digitsSpec({
      data: { partition: 'byLabel' },
      learning: { localSteps: 2, optimizer: { learningRate: '0.3' } },
    });
    const engines = await fleet(4, { spec });
    let refused = gossip(engines, 200);
    // Not by luck at one moment: the running average does not swing towards one's own digits.
    for (let seed = 2; seed < 12; seed++) {
      refused += gossip(engines, 10, seed);
      expect(leastAccuracy(engines)).toBeGreaterThanOrEqual(0.91);
    }
    // An honest model may look like a poisoned one right after training on two digits, but rarely.
    expect(refused).toBeLessThanOrEqual(24);
  });

  it('still recognises all digits on a validator that knows few of them and hears from nobody', async () => {
    const spec = digitsSpec({ data: { partition: 'byLabel' }, learning: { localSteps: 2 } });
    const engines = await fleet(4, { spec });
    gossip(engines, 150);
    const [alone] = engines;
    const before = alone!.evaluate().accuracy;
    expect(before).toBeGreaterThan(0.9);
    for (let update = 0; update < 300; update++) alone!.update();
    expect(alone!.evaluate().accuracy).toBeGreaterThan(before - 0.01);
  });

  it.each([2, 3])(
    'comes together after %i of six validators with different digits were apart for long',
    async (apart) => {
      const spec = digitsSpec({ data: { partition: 'byLabel' }, learning: { localSteps: 2 } });
      const engines = await fleet(6, { spec });
      gossip(engines.slice(0, apart), 200);
      gossip(engines.slice(apart), 200);
      expect(leastAccuracy(engines)).toBeLessThan(0.6);
      gossip(engines, 150);
      expect(leastAccuracy(engines)).toBeGreaterThan(0.85);
    },
  );

  it('gives a good reputation to the only validator that knows some digits, and learns them from it though it is three times slower', async () => {
    const spec = digitsSpec({
      data: { partition: 'byLabel' },
      learning: { localSteps: 2, optimizer: { learningRate: '0.3' } },
    });
    const engines = await fleet(4, { spec });
    const random = seeded(1);
    const books = engines.map(() => new ReputationBook({ now: () => 0 }));
    const learning = (at: number, of: number) => books[at]!.of(String(of)).learning;
    const inboxes = engines.map(() => new Map<number, Uint8Array>());
    const waits = [1, 1, 1, 3];
    const due = waits.map((wait) => wait * random());
    for (let now = 0; now < 450; now = Math.min(...due)) {
      const at = due.indexOf(Math.min(...due));
      for (const [from, bytes] of inboxes[at]!) {
        const trust = Math.min(1, learning(at, from) / NEUTRAL);
        const { gain } = engines[at]!.merge(bytes, { relation: 'peer', trust });
        books[at]!.mergeEffect(String(from), gain);
      }
      inboxes[at]!.clear();
      engines[at]!.update();
      inboxes[(at + 1 + Math.floor(random() * 3)) % 4]!.set(at, messageOf(engines[at]!));
      due[at]! += waits[at]! * (0.5 + random());
    }
    for (const at of [0, 1, 2, 3])
      for (const of of [0, 1, 2, 3]) if (at !== of) expect(learning(at, of)).toBeGreaterThan(0.7);
    expect(leastAccuracy(engines)).toBeGreaterThanOrEqual(0.88);
  });
});

describe('gossip learning on Spambase, four validators, logistic regression', () => {
  const spambase = (partition: string) =>
    TrainingSpec.parse({
      architecture: { preset: 'logistic' },
      data: { source: { builtin: 'spambase' }, classes: 2, partition, split: { testRows: 461 } },
      learning: { localSteps: 4, optimizer: { learningRate: '0.1' } },
    });

  it.each(['iid', 'byLabel'])('reaches an error below 0.10 with partition %s', async (partition) => {
    const engines = await fleet(4, { spec: spambase(partition), data: SPAMBASE });
    gossip(engines, 150);
    expect(1 - leastAccuracy(engines)).toBeLessThanOrEqual(0.1);
  });
});
