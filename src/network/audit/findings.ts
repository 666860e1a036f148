import { z } from 'zod';
import type { Tally } from './credit.ts';

/**
 * The outcome of one draw.
 * - `passed`: the update is right, and was work
 * - `worthless`: it is right, but could have been claimed without computing. This can happen to honest validators
 * - `unanswered`: the validator was silent, or refused
 * - `invalid`: the answer is not the drawn claim, breaks a rule, or cannot be compared although the terms are equal
 * - `wrong`: repeating the update gave another result twice
 */
export type AuditOutcome = 'passed' | 'worthless' | 'unanswered' | 'invalid' | 'wrong';

const amount = z.number().min(0);

export const findingsSchema = z.object({
  /** Number of accepted claims. */
  updates: amount,
  /** Steps, as in `Tally`. */
  claimed: amount,
  audited: amount,
  failed: amount,
  stride: amount,
  /** Claimed steps that all draws stand for, */
  tested: amount,
  /** those that did not pass, */
  doubted: amount,
  /** and those that were unanswered, invalid or wrong. */
  faulty: amount,
  /** Number of the last kind of draws. */
  faults: amount,
});

/** What an auditor has found about some claims of one validator. */
export type Findings = Readonly<z.output<typeof findingsSchema>>;

export interface FindingsOptions {
  readonly count: number;
  /** Steps of an update. */
  readonly steps: number;
  /** See `Draw`. */
  readonly stride: number;
  readonly outcomes: readonly AuditOutcome[];
}

/** The findings about `count` claims, from the outcomes of all that were drawn. */
export function findingsOf({ count, steps, stride, outcomes }: FindingsOptions): Findings {
  const failures = outcomes.filter((outcome) => outcome !== 'passed');
  const faults = failures.filter((outcome) => outcome !== 'worthless').length;
  return {
    updates: count,
    claimed: count * steps,
    audited: outcomes.length * steps,
    failed: failures.length * steps,
    stride: stride * steps,
    tested: outcomes.length * stride * steps,
    doubted: failures.length * stride * steps,
    faulty: faults * stride * steps,
    faults,
  };
}

export function sumOfFindings(all: readonly Findings[]): Findings {
  const sum = (field: keyof Findings): number => all.reduce((total, one) => total + one[field], 0);
  return {
    updates: sum('updates'),
    claimed: sum('claimed'),
    audited: sum('audited'),
    failed: sum('failed'),
    stride: Math.max(0, ...all.map(({ stride }) => stride)),
    tested: sum('tested'),
    doubted: sum('doubted'),
    faulty: sum('faulty'),
    faults: sum('faults'),
  };
}

/** The share of the claimed steps that these stand for. If chance brought fewer draws than expected, each counts for more. */
const shareOf = (steps: number, { claimed, tested }: Findings): number =>
  steps === 0 ? 0 : steps / Math.min(claimed, tested);

export function tallyOf(findings: Findings): Required<Tally> {
  const { claimed, audited, failed, doubted, stride } = findings;
  return {
    claimed,
    audited,
    failed,
    doubted: Math.round(claimed * shareOf(doubted, findings)),
    stride: Math.round(stride),
  };
}

/** What is left of a validator's reputation, 0..1: nothing if half of its work is faulty. One fault a day is free, since a restart can cause it. */
export function standingOf(findings: Findings): number {
  const { faulty, faults } = findings;
  return faults <= 1 ? 1 : Math.max(0, 1 - 2 * shareOf(faulty * (1 - 1 / faults), findings));
}
