import { describe, expect, it } from 'vitest';
import { Market } from '../../../bench/strategies/market.ts';
import { outcomesIn } from '../../../bench/strategies/outcome.ts';
import { STRATEGIES } from '../../../bench/strategies/strategies.ts';

type Name = keyof typeof STRATEGIES;

const SEEDS = [1, 2];

/** The strategies that miss the goal, as docs/benchmarks/market.md explains. They must not gain more. */
const KNOWN: Partial<Record<Name, { readonly advantage: number; readonly loss?: number }>> = {
  'work 5 % less': { advantage: 1.08 },
  'work half': { advantage: 1.13 },
  'squat with tiny jobs': { advantage: 1.07 },
  'squat with slow jobs': { advantage: 1.07 },
  'coalition: work half': { advantage: 1.15 },
};

describe.each([4, 7, 20])('among %i owners', (count) => {
  const outcomeOf = outcomesIn(count, SEEDS);

  it.each(Object.keys(STRATEGIES) as Name[])('"%s" stays within its limits, and costs others no bond', (name) => {
    const { advantage = 1.05, loss = 1 / 8 } = KNOWN[name] ?? {};
    const outcome = outcomeOf(STRATEGIES[name]);
    expect(outcome.advantage).toBeLessThanOrEqual(advantage);
    expect(outcome.loss).toBeLessThanOrEqual(loss);
    expect(outcome.lostBonds).toBe(0);
  });
});

it('keeps all bonds of jobs that lose their places', () => {
  const { jobs } = new Market({ owners: 4, strategy: STRATEGIES['squat with tiny jobs'], seed: 1 }).run().chain;
  const tiny = jobs.slice(0, 2);
  // Of 17 periods, at 100 steps each.
  for (const { earned, terms } of tiny) expect(earned).toBeLessThan((8n * terms.firstPrice) / 10_000n);
  expect(tiny.flatMap(({ bonds }) => bonds.map(({ state }) => state))).toEqual(new Array(8).fill('Held'));
});
