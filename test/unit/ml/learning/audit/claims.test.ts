import { describe, expect, it } from 'vitest';
import { seeded } from '../../../../../src/lib/base/index.ts';
import { KEEP_MS } from '../../../../../src/ml/learning/audit/kept-states.ts';
import { LearnerStoppedError, TrainingDivergedError } from '../../../../../src/ml/learning/index.ts';
import { auditedSpec, flipBit, type Machine, machine, roundsOtherwise } from '../../../../fault/audits/machine.ts';
import { SPECS } from '../../../../fault/audits/specs.ts';

const counters = ({ engine }: Machine): number[] => engine.takeClaims().map(({ counter }) => counter);

describe('the claims of a validator', () => {
  it('have consecutive counters, without updates that diverge or have rows of users', async () => {
    const one = await machine();
    one.update();
    one.quirks.steps = () => Number.NaN;
    expect(() => one.update()).toThrow(TrainingDivergedError);
    one.quirks.steps = undefined;
    one.engine.lend({ features: new Float32Array(6).fill(1), labels: Int32Array.of(1) });
    expect(one.engine.update().age).toBe(6);
    one.engine.lend(undefined);
    one.update();
    const claims = one.engine.takeClaims();
    expect(claims).toMatchObject([
      { counter: 0, age: 0 },
      { counter: 1, age: 6 },
    ]);
    one.engine.repartition({ index: 4, of: 5 });
    expect(claims.map((claim) => one.engine.repeat(one.open(claim)!).verdict)).toEqual(['right', 'right']);
    expect(counters(one)).toEqual([]);
  });

  it('have the first message after the update, unless a merge came between', async () => {
    const one = await machine({ spec: auditedSpec(SPECS['Adam and parts']) });
    one.update();
    const first = one.engine.message()!;
    one.engine.message();
    one.update();
    one.engine.message();
    one.update();
    expect(one.engine.merge(first).accepted).toBe(true);
    one.engine.message();
    const claims = one.engine.takeClaims();
    expect(claims.map(({ frame }) => frame?.part?.index)).toEqual([0, 2, undefined]);
    expect(claims.map(one.open)).not.toContain(undefined);
  });

  it('pause while their states fill the memory, and training goes on', async () => {
    let [time, budget] = [0, 0];
    const warnings: string[] = [];
    const one = await machine({ now: () => time, stateBudget: () => budget, log: (_, text) => warnings.push(text) });
    budget = 2.5 * (one.engine.maxStateBytes + 1024);
    for (let i = 0; i < 3; i++) one.update();
    // The time for auditors has not begun.
    time += 10 * KEEP_MS;
    one.update();
    const claims = one.engine.takeClaims();
    time += KEEP_MS - 1;
    expect(one.engine.update()).toMatchObject({ age: 15, isUnclaimed: true });
    expect(claims.map((claim) => one.open(claim)?.claim.counter)).toEqual([0, 1]);
    expect(counters(one)).toEqual([]);
    time += 1;
    expect(one.engine.update().isUnclaimed).toBeUndefined();
    expect(counters(one)).toEqual([2]);
    expect(claims.map((claim) => one.open(claim)?.claim.counter)).toEqual([undefined, 1]);
    expect(warnings).toEqual([expect.stringMatching(/not claimed/)]);
  });

  it('are not opened if they, their state or their commitment are damaged', async () => {
    const one = await machine();
    const { state } = one.update();
    const claim = one.engine.takeClaims()[0]!;
    const { committed } = one;
    expect(one.open(claim)).toBeDefined();
    expect(one.open({ ...claim, end: claim.start })).toBeUndefined();
    expect(one.engine.openClaim(claim, { ...committed, run: 3 })).toBeUndefined();
    expect(one.engine.openClaim(claim, { ...committed, terms: { ...committed.terms, arithmetic: 0 } })).toBeUndefined();
    flipBit(state!, seeded(1));
    expect(one.open(claim)).toBeUndefined();
  });

  const DAMAGE: [string, (one: Machine) => void][] = [
    // Only in rows that the self-test does not have, which would find it too.
    ['rows', ({ caches }) => caches.at(-1)!.fill(0.25, 0, 1)],
    ['constants', ({ quirks }) => Object.assign(quirks, { steps: roundsOtherwise })],
  ];

  it.each(DAMAGE)('are not opened after damage to %s, although repeating matches', async (_, damage) => {
    const [one, auditor] = [await machine(), await machine({ validator: 'b' })];
    damage(one);
    // More than an epoch.
    for (let i = 0; i < 8; i++) one.update();
    const opened = one.engine.takeClaims().map(one.open);
    expect(opened).toContain(undefined);
    for (const update of opened) expect(update && auditor.engine.repeat(update).verdict).not.toBe('wrong');
    expect(() => one.update()).toThrow(LearnerStoppedError);
  });

  it.each(DAMAGE)('are not called wrong by an auditor with damaged %s', async (_, damage) => {
    const [one, auditor] = [await machine(), await machine({ validator: 'b' })];
    damage(auditor);
    const verdicts = Array.from({ length: 8 }, () => auditor.engine.repeat(one.work()).verdict);
    expect(verdicts).toContain('incomparable');
    expect(verdicts).not.toContain('wrong');
  });
});
