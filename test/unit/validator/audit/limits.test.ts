import { describe, expect, it } from 'vitest';
import type { Snapshot } from '../../../../src/ml/learning/index.ts';
import { AuditBudget } from '../../../../src/validator/audit/audit-budget.ts';
import { audited } from '../../../../src/validator/audit/audited-task.ts';
import { isUsualNorm, UsualNorms } from '../../../../src/validator/audit/usual-norms.ts';
import { MODEL, ScriptedLearner, STEPS, taskOf } from './fixtures.ts';

describe('the norm of start weights', () => {
  it.each([
    ['near that of an old model', 19, 100_000, true],
    ['above twice that of an old model', 21, 100_000, false],
    ['zero in an old model', 0, 100_000, false],
    ['zero in a young model', 0, 100, true],
    ['five times that of a young model', 50, 100, true],
    ['a thousand times that of a young model', 10_000, 100, false],
  ])('%s is usual: %4$s', (_, norm, age, isUsual) => {
    expect(isUsualNorm(norm, { age, norm: 10, size: 1 }, { model: MODEL, age, steps: STEPS })).toBe(isUsual);
  });

  it('is usual next to a head that has had one update', () => {
    expect(isUsualNorm(1, { age: STEPS, norm: 0, size: 1 }, { model: MODEL, age: STEPS, steps: STEPS })).toBe(true);
  });

  const version = (age: number, ...data: number[]): Snapshot => ({
    age,
    tensors: [{ name: 'w', shape: [data.length], data: Float32Array.from(data) }],
  });

  // The auditor's own weights have the norm 5, at age 1000.
  it.each<[string, Snapshot | undefined, boolean]>([
    ['the certified version', version(1000, 1, 0), false],
    ['the own weights, without a certified version', undefined, true],
    ['the own weights, if the certified version is old', version(400, 1, 0), true],
    ['the own weights, if the certified version has another architecture', version(1000, 1), true],
  ])('is compared with %s', async (_, certified, isUsual) => {
    const norms = new UsualNorms({ certified: async () => certified, monotonic: () => 0 });
    const task = audited(taskOf(new ScriptedLearner(), 1000))!;
    expect(await norms.isUsual(9, task, new AbortController().signal)).toBe(isUsual);
  });

  it('must not vanish next to the certified version', async () => {
    const norms = new UsualNorms({ certified: async () => version(10_000, 3, 4), monotonic: () => 0 });
    const task = audited(taskOf(new ScriptedLearner(), 10_000))!;
    expect(await norms.isUsual(0.05, task, new AbortController().signal)).toBe(false);
  });
});

it('a validator whose claims are costly to repeat gets only its share of the time', () => {
  const budget = new AuditBudget();
  let repeated = 0;
  for (let now = 0; now < 3_600_000; now += 1000) {
    const pace = { task: { model: MODEL }, auditors: 3, now };
    if (budget.accept(10, pace) === 0) continue;
    budget.spent(1000, pace);
    repeated += 1;
  }
  expect(repeated).toBeGreaterThanOrEqual(3600 / 12);
  expect(repeated).toBeLessThan(3600 / 12 + 40);
});
