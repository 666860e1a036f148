import { describe, expect, it } from 'vitest';
import { KeptStates } from '../../../../src/ml/learning/audit/kept-states.ts';
import { creditOf, drawClaims, findingsOf, sumOfFindings, tallyOf } from '../../../../src/network/audit/index.ts';
import { AuditDrain, MAX_DRAIN_MS } from '../../../../src/validator/audit/audit-drain.ts';
import { audited } from '../../../../src/validator/audit/audited-task.ts';
import { readCertified } from '../../../../src/validator/audit/build-audits.ts';
import { OPENING_TIMEOUT_MS } from '../../../../src/validator/audit/protocol.ts';
import { UsualNorms } from '../../../../src/validator/audit/usual-norms.ts';
import type { StoredVersions } from '../../../../src/validator/replicas/stored-versions.ts';
import { silent } from '../fixtures.ts';
import { ScriptedLearner, STEPS, taskOf } from './fixtures.ts';

describe('an honest validator with 125 updates and eight auditors, before a version is certified', () => {
  /** The tally of an auditor whose weights have this norm. It draws from the first claims, and after 110 updates. */
  async function tallyWith(norm: number) {
    const norms = new UsualNorms({ certified: async () => undefined, monotonic: () => 0 });
    const tensors = [{ name: 'w', shape: [1], data: Float32Array.of(norm) }];
    const findings = Array.from({ length: 25 }, async (_, report) => {
      const [count, seen] = [5, 5 * report];
      const random = () => (seen + count === 110 ? 0 : 0.99);
      const { indices, stride } = drawClaims({ count, seen, auditors: 8, isFirst: seen === 0, random });
      const age = (seen + count) * STEPS;
      const learner = Object.assign(new ScriptedLearner(), { snapshot: async () => ({ age, tensors }) });
      const isUsual = await norms.isUsual(1, audited(taskOf(learner, age))!, new AbortController().signal);
      return findingsOf({
        count,
        steps: STEPS,
        stride,
        outcomes: indices.map(() => (isUsual ? 'passed' : 'worthless')),
      });
    });
    return { ...tallyOf(sumOfFindings(await Promise.all(findings))), weight: 1 };
  }

  // If the second draw of that auditor fails, 54 % are left.
  it('gets all its credit although one of them has saturated weights', async () => {
    const tallies = await Promise.all([100, 1, 1, 1, 1, 1, 1, 1].map(tallyWith));
    expect(creditOf(tallies)).toEqual({ claimed: 1250, audited: 16 * STEPS, failed: 0, credited: 1250 });
  });
});

it('the weights of a head that overfits are usual, although the newest version has those of its first steps', async () => {
  const early = {
    manifest: { v: 2, age: 800, updates: 20 },
    tensors: [{ name: 'w', shape: [2], data: Float32Array.of(0.3, 0.4) }],
  };
  const versions = { newest: () => ({ cid: 'version' }), read: async () => early } as unknown as StoredVersions;
  const norms = new UsualNorms({
    certified: (uid, signal) => readCertified({ log: silent }, versions, uid, signal),
    monotonic: () => 0,
  });
  // The auditor's own weights have the norm 5.
  const isUsual = (norm: number) =>
    norms.isUsual(norm, audited(taskOf(new ScriptedLearner(), 1000))!, new AbortController().signal);
  expect([await isUsual(7), await isUsual(500)]).toEqual([true, false]);
});

it('a start state is kept for as long as a draw can wait behind slow steps', () => {
  let now = 0;
  const kept = new KeptStates({ stateBytes: 8, budget: () => 2 ** 20, now: () => now });
  kept.keep(0, kept.allocate()!);
  kept.markTaken(0);
  const isKeptAt = (time: number): boolean => {
    now = time;
    kept.allocate();
    return kept.get(0) !== undefined;
  };
  expect([OPENING_TIMEOUT_MS - 1, 2 * OPENING_TIMEOUT_MS].map(isKeptAt)).toEqual([true, false]);
});

describe('a validator that stops', () => {
  /** How long it waits, if a draw comes 500 ms after its last report and is answered at this time. */
  async function waited(answeredAt: number, hasCommitted = true): Promise<number> {
    let now = 0;
    const answer = Promise.withResolvers<void>();
    const sleep = async (milliseconds: number): Promise<void> => {
      now += milliseconds;
      if (now === 500) void drain.track(answer.promise);
      if (now === answeredAt) answer.resolve();
    };
    const drain = new AuditDrain({ monotonic: () => now, sleep });
    if (hasCommitted) drain.committed();
    await drain.run();
    return now;
  }

  it('answers the draws from its last commitment', async () => expect(await waited(2000)).toBe(2000));
  it('does not wait beyond the time that a pod has', async () => expect(await waited(60_000)).toBe(MAX_DRAIN_MS));
  it('does not wait without audits', async () => expect(await waited(2000, false)).toBe(0));
});

it('a start state is kept for longer still while a busy machine sends no reports', () => {
  let [now, reports] = [0, 0];
  const kept = new KeptStates({ stateBytes: 8, budget: () => 2 ** 20, now: () => now, reports: () => reports });
  kept.keep(0, kept.allocate()!);
  kept.markTaken(0);
  now = 5 * OPENING_TIMEOUT_MS;
  const isKeptAfter = (count: number): boolean => {
    reports = count;
    kept.allocate();
    return kept.get(0) !== undefined;
  };
  expect([2, 3].map(isKeptAfter)).toEqual([true, false]);
});
