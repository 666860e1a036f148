import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { draftOf, type Facts, isNeeded, type Sheet } from '../../../../src/market/settlement/index.ts';
import {
  attested,
  chainOf,
  electorateOf,
  factsOf,
  jobOf,
  KEYS,
  objection,
  paysIn,
  rowOf,
  settled,
  sheetOf,
  versionOf,
} from './fixtures.ts';

const [A, B, C, D] = KEYS;
const worked = (period: number, steps: readonly number[]) => sheetOf({ rows: [rowOf(period, steps)] });
const withJob = (changes: Parameters<typeof jobOf>[0], nextPeriod = 0) => ({
  chain: chainOf({ work: [jobOf(changes)], nextPeriod }),
});
const needed = (facts: Facts): boolean => isNeeded(facts, draftOf(facts));

describe('pay', () => {
  it('is the price of the work, and is divided by shares where more was done than wanted', () => {
    expect(paysIn(draftOf(attested(0, worked(0, [100, 200, 300, 0]))))).toEqual([100_000n, 200_000n, 300_000n, 0n]);
    expect(paysIn(draftOf(attested(0, worked(0, [10_000, 30_000, 0, 0]))))).toEqual([5_000_000n, 5_000_000n, 0n, 0n]);
  });

  it('never falls or exceeds the quote, and all voters accept it, however statements and charters are delayed', () => {
    const steps = fc.array(fc.oneof(fc.constant(0), fc.nat(8000)), { minLength: 4, maxLength: 4 });
    const lag = fc.nat(3);
    const period = fc.record({ steps, isCertified: fc.boolean(), arrives: fc.boolean(), lags: fc.tuple(lag, lag) });
    const terms = fc.record({ budget: fc.bigInt(1n, 10n ** 8n).map(String), end: fc.integer({ min: 1, max: 14 }) });
    const property = fc.property(terms, fc.array(period, { minLength: 1, maxLength: 12, size: 'max' }), (job, all) => {
      const chains = [withJob(job).chain];
      const earlier: Facts['earlier'][number][] = [];
      const rows = all.map((one, at) => rowOf(at, one.steps));
      for (const [at, { isCertified, arrives, lags }] of all.entries()) {
        const seenWith = (behind: number) =>
          attested(at, sheetOf({ rows }), { chain: chains[Math.max(0, chains.length - 1 - behind)]!, earlier });
        const [proposer, voter] = [seenWith(lags[0]), seenWith(lags[1])];
        const draft = draftOf(proposer);
        // A voter that lags by more than seven periods has to wait for its charter.
        if (voter.chain.nextPeriod >= Math.min(proposer.chain.nextPeriod, at - 7))
          expect([undefined, 'it changes nothing']).toContain(objection(draft, voter));
        if (!isCertified) continue;
        earlier.push({ period: at, accounts: draft });
        if (!arrives) continue;
        const [before, after] = [chains.at(-1)!, settled(chains.at(-1)!, at, draft)];
        const { pays, earned } = after.work[0]!;
        const total = pays.reduce((sum, { amount }) => sum + BigInt(amount), 0n);
        expect(total).toBeLessThanOrEqual(BigInt(earned));
        // Only rounding is left over.
        expect(total).toBeGreaterThanOrEqual(BigInt(earned) - BigInt(4 * (at + 1)));
        for (const { key, amount } of before.work[0]!.pays)
          expect(BigInt(pays.find((pay) => pay.key === key)!.amount)).toBeGreaterThanOrEqual(BigInt(amount));
        chains.push(after);
      }
    });
    fc.assert(property, { numRuns: 60 });
  });

  it.each(['audits', 'gain'] as const)('for %s, changes by a tenth at most if a third lies', (pay) => {
    const lie = fc.record({ claimed: fc.nat(1e9), audited: fc.nat(1e9), doubted: fc.nat(1e9), stride: fc.nat(1e9) });
    const lies = fc.array(fc.oneof(lie, fc.constant({ claimed: 0, audited: 0, doubted: 0, stride: 0 })), {
      minLength: 4,
      maxLength: 4,
    });
    const property = fc.property(lies, fc.integer({ min: 1, max: 44 }), (told, weight) => {
      const honest = worked(0, [4000, 4000, 4000, 4000]);
      const tallies = told.map((tally, at) => ({ key: KEYS[at]!, failed: 0, ...tally }));
      const sheets = [honest, honest, honest, sheetOf({ rows: [rowOf(0, [], { tallies })] })];
      const facts = attested(0, sheets, { ...withJob({ pay }), electorate: electorateOf(0, [30, 30, 30, weight]) });
      const [paid, due] = [facts, { ...facts, sheets: attested(0, honest).sheets }].map((one) => paysIn(draftOf(one)));
      for (const at of KEYS.keys()) expect(Number(paid![at]) / Number(due![at])).toBeCloseTo(1, 1);
    });
    fc.assert(property, { numRuns: 50 });
  });

  it('does not follow from the word of a key about itself, or from the seats of its owner', () => {
    const [none, own] = [worked(0, [100, 100, 0, 0]), worked(0, [100, 100, 5000, 5000])];
    const workers = KEYS.map((key, at) => ({ key, owner: ['a', 'b', 'c', 'c'][at] }));
    const facts = attested(0, [none, none, own, own], { workers });
    expect(paysIn(draftOf(facts))).toEqual([100_000n, 100_000n, 0n, 0n]);
  });

  it('of a seat that only dials depends on those that it can reach', () => {
    const workers = KEYS.map((key) => ({ key, owner: key }));
    const [exposed, dialing] = [worked(0, [0, 100, 100, 100]), worked(0, [100, 0, 0, 0])];
    const sheets = [exposed, dialing, dialing, dialing].map((sheet, at) => {
      return { ...sheet, unexposed: [B, C, D].filter((key) => key !== KEYS[at]) };
    });
    expect(paysIn(draftOf(attested(0, sheets, { workers })))).toEqual(KEYS.map(() => 100_000n));
  });

  it('stops for convicted and slashed keys, and for those without a deposit', () => {
    const sheet = { ...worked(0, [100, 100, 100, 100]), convicted: [{ key: B, offence: 'DoubleVote' as const }] };
    const { keys } = chainOf();
    const chain = chainOf({
      keys: [keys[0]!, keys[1]!, { ...keys[2]!, state: 'Slashed' }, { key: D, limit: 1, wanted: 1 }],
    });
    const draft = draftOf(attested(0, sheet, { chain }));
    expect(paysIn(draft)).toEqual([100_000n, 0n, 0n, 0n]);
    expect(draft.verdicts).toEqual([]);
  });
});

describe('a bond', () => {
  const abandoned = (rows: Sheet['rows'], changes: Partial<Facts> = {}) =>
    draftOf(factsOf(1, sheetOf({ rows }), changes)).reports[0]?.abandoned ?? [];
  const idle = [100, 100, 100, 0];

  it('is lost after two whole periods without work', () => {
    expect(abandoned([rowOf(0, idle), rowOf(1, idle)])).toEqual([D]);
  });

  it('stays if the key did any work, nobody worked, the job was paused, or the periods are as short as a restart', () => {
    expect(abandoned([rowOf(0, [100, 100, 100, 10]), rowOf(1, idle)])).toEqual([]);
    expect(abandoned([rowOf(0, []), rowOf(1, idle)])).toEqual([]);
    expect(abandoned([rowOf(0, idle, { bonded: [] }), rowOf(1, idle)])).toEqual([]);
    expect(abandoned([rowOf(0, idle), rowOf(1, idle)], { chain: chainOf({ periodSeconds: 20 }) })).toEqual([]);
  });

  it('stays with pay: gain while the models of the key are merged, even if they gain nothing', () => {
    const tallies = [A, B, C].map((key) => ({ key, claimed: 0, audited: 5, failed: 0, doubted: 0, stride: 0 }));
    expect(abandoned([rowOf(0, [], { tallies }), rowOf(1, [], { tallies })], withJob({ pay: 'gain' }))).toEqual([D]);
  });

  it('stays with pay: gain if only one other key has merged its models', () => {
    const seeing = (steps: number[]) => sheetOf({ rows: [rowOf(0, steps), rowOf(1, steps)] });
    const sheets = [seeing([100, 100, 100, 1]), seeing(idle), seeing(idle), seeing(idle)];
    expect(draftOf(factsOf(1, sheets, withJob({ pay: 'gain' }))).reports[0]?.abandoned).toEqual([]);
  });
});

describe('a statement', () => {
  const convicting = sheetOf({ convicted: [{ key: D, offence: 'FalseClaim' }] });

  it('has a verdict once a quorum has convicted, with the same digest each time, until it is applied', () => {
    expect(draftOf(factsOf(0, [convicting, convicting, sheetOf(), sheetOf()])).verdicts).toEqual([]);
    const { verdicts } = draftOf(factsOf(0, [convicting, convicting, convicting]));
    expect(verdicts).toMatchObject([{ key: D, offence: 'FalseClaim' }]);
    expect(draftOf(factsOf(5, convicting)).verdicts).toEqual(verdicts);
    const keys = chainOf().keys.map((one) => ({ ...one, isJudged: one.key === D }));
    expect(draftOf(factsOf(5, convicting, { chain: chainOf({ keys }) })).verdicts).toEqual([]);
  });

  it('changes the limits that a quorum wants', () => {
    const chain = chainOf({ keys: chainOf().keys.map((one) => ({ ...one, wanted: one.key === D ? 0 : 10 })) });
    const wanting = sheetOf({ members: [{ key: D, limit: 0 }] });
    expect(draftOf(factsOf(0, [wanting, wanting, sheetOf(), sheetOf()], { chain })).members).toEqual([]);
    expect(draftOf(factsOf(0, wanting, { chain })).members).toEqual([{ key: D, limit: 0 }]);
  });

  it('ends a job that has reached its target for most voters, and pays no later work', () => {
    const done = { ...worked(0, [100, 0, 0, 0]), done: [1] };
    expect(draftOf(factsOf(0, [done, done, sheetOf(), sheetOf()])).reports[0]?.isDone ?? false).toBe(false);
    const earlier = [{ period: 0, accounts: draftOf(factsOf(0, done)) }];
    const { reports } = draftOf(factsOf(1, worked(1, [100, 0, 0, 0]), { earlier }));
    expect(reports).toMatchObject([{ isDone: true, work: [100, 0] }]);
  });

  it('is not needed by an idle network, but to close a job, to raise its price, or for a new version', () => {
    const maxPrice = jobOf().price;
    const versions = [versionOf(7, 0)];
    expect(needed(factsOf(5, sheetOf(), { chain: chainOf({ work: [] }) }))).toBe(false);
    expect(needed(factsOf(5, sheetOf(), withJob({ maxPrice })))).toBe(false);
    expect(needed(factsOf(5, sheetOf(), withJob({ maxPrice, end: 6 })))).toBe(true);
    expect(needed(factsOf(6, sheetOf(), withJob({ maxPrice, end: 6 }, 6)))).toBe(false);
    expect(needed(factsOf(5, sheetOf()))).toBe(true);
    expect(needed(factsOf(5, sheetOf(), { ...withJob({ maxPrice }), versions }))).toBe(true);
    const earlier = [{ period: 3, accounts: { reports: [], versions } }];
    expect(needed(factsOf(5, sheetOf(), { ...withJob({ maxPrice }, 4), versions, earlier }))).toBe(false);
  });
});
