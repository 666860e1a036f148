import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { beforeAll, describe, expect, it } from 'vitest';
import { type Code, CURRENT, releasedCode } from '../../../bench/strategies/code.ts';
import { Market } from '../../../bench/strategies/market.ts';
import { outcomesIn } from '../../../bench/strategies/outcome.ts';
import { STRATEGIES } from '../../../bench/strategies/strategies.ts';
import { ACCEPTS, bonded, job, viewOf } from '../operator/jobs/fixtures.ts';
import { hasHistory } from '../releases/sources.ts';

type Name = keyof typeof STRATEGIES;

const SEEDS = [1, 2];
const owners = (count: number, code: Code = CURRENT): Code[] => new Array(count).fill(code);

/** The strategies that miss the goal, as docs/benchmarks/market.md explains. They must not gain more. */
const KNOWN: Partial<Record<Name, { readonly advantage: number; readonly loss?: number }>> = {
  'work 5 % less': { advantage: 1.08 },
  'work half': { advantage: 1.13 },
  'squat with tiny jobs': { advantage: 1.07 },
  'squat with slow jobs': { advantage: 1.07 },
  'coalition: work half': { advantage: 1.15 },
};

describe.each([4, 7, 20])('among %i owners', (count) => {
  const outcomeOf = outcomesIn(owners(count), SEEDS);

  it.each(Object.keys(STRATEGIES) as Name[])('"%s" stays within its limits, and costs others no bond', (name) => {
    const { advantage = 1.05, loss = 1 / 8 } = KNOWN[name] ?? {};
    const outcome = outcomeOf(STRATEGIES[name]);
    expect(outcome.advantage).toBeLessThanOrEqual(advantage);
    expect(outcome.loss).toBeLessThanOrEqual(loss);
    expect(outcome.lostBonds).toBe(0);
  });
});

it('keeps all bonds of jobs that lose their places', () => {
  const { jobs } = new Market({ owners: owners(4), strategy: STRATEGIES['squat with tiny jobs'], seed: 1 }).run().chain;
  const tiny = jobs.slice(0, 2);
  // Of 17 periods, at 100 steps each.
  for (const { earned, terms } of tiny) expect(earned).toBeLessThan((8n * terms.firstPrice) / 10_000n);
  expect(tiny.flatMap(({ bonds }) => bonds.map(({ state }) => state))).toEqual(new Array(8).fill('Held'));
});

describe.skipIf(!hasHistory())('with the code of release 0.3.0', () => {
  let released: Code;
  beforeAll(async () => {
    const folder = await mkdtemp(join(tmpdir(), 'murmuration-strategies-'));
    released = await releasedCode(folder);
    return () => rm(folder, { recursive: true });
  });

  it.each(['doubt others', 'race', 'squat with tiny jobs'] as const)(
    'the simulation finds that "%s" does harm',
    (name) => {
      expect(outcomesIn(owners(4, released), SEEDS)(STRATEGIES[name]).loss).toBeGreaterThan(1 / 8);
    },
  );

  it.each(['squat with tiny jobs', 'squat with budgets of 1 wei', 'buy its own job'] as const)(
    'two upgraded owners of four change no statement, with "%s"',
    (name) => {
      const statementsOf = (codes: readonly Code[]) =>
        new Market({ owners: codes, strategy: STRATEGIES[name], seed: 1 }).run().chain.statements;
      const mixed = statementsOf([...owners(2), ...owners(2, released)]);
      expect(mixed.length).toBeGreaterThanOrEqual(14);
      expect(mixed).toEqual(statementsOf(owners(4, released)));
    },
  );

  it('an upgraded owner gives the same phases and Models to any jobs', () => {
    const one = fc.record({
      price: fc.integer({ min: 400, max: 900 }),
      budget: fc.bigInt(1n, 10n ** 18n),
      earned: fc.constantFrom(0n, 0n, 1n),
      keys: fc.nat(2),
    });
    const ids = fc.array(fc.nat(16), { maxLength: 40, size: 'max' }).map((all) => new Set(all));
    const property = fc.property(fc.array(one, { maxLength: 16, size: 'max' }), ids, ids, (all, present, stuck) => {
      const jobs = all.map(({ price, keys, ...more }, at) => job(at + 1, price, { ...more, ...bonded(keys) }));
      const view = viewOf(jobs, { contractsRelease: '0.3.0' });
      const [ours, theirs] = [CURRENT, released].map(({ matchJobs }) =>
        matchJobs({ view, accepts: { ...ACCEPTS, maxJobs: 3 }, isJoint: true, present, stuck }).map(
          ({ phase, model }) => [phase, model?.uid],
        ),
      );
      expect(ours).toEqual(theirs);
    });
    fc.assert(property);
  });
});
