import type { Random } from '../../../../src/lib/base/index.ts';
import {
  type AuditOutcome,
  creditOf,
  drawClaims,
  findingsOf,
  sumOfFindings,
  type Tally,
  tallyOf,
} from '../../../../src/network/audit/index.ts';

/** Claims that a validator commits to at once, and the share of them that it has computed. */
export interface Batch {
  readonly count: number;
  readonly honest: number;
}

export interface Fleet {
  readonly auditors: number;
  /** How many of them report that all is well. */
  readonly friends?: number;
}

/** The tally of one honest auditor, with one step in each update. @param isComputed by batch and index */
function audit(
  batches: readonly Batch[],
  auditors: number,
  isComputed: (batch: number, index: number) => boolean,
  random: Random,
): Tally {
  let [seen, isFirst] = [0, true];
  const all = batches.map(({ count }, batch) => {
    const { indices, stride } = drawClaims({ count, seen, auditors, isFirst, random });
    [seen, isFirst] = [seen + count, false];
    const outcomes = indices.map((index): AuditOutcome => (isComputed(batch, index) ? 'passed' : 'unanswered'));
    return findingsOf({ count, steps: 1, stride, outcomes });
  });
  return tallyOf(sumOfFindings(all));
}

/** The tallies of all auditors of a validator that is silent when it is asked for what it has not computed. */
export function talliesOf(batches: readonly Batch[], { auditors, friends = 0 }: Fleet, random: Random) {
  const chance = new Map<number, number>();
  const isComputed = (batch: number, index: number): boolean => {
    const key = index * batches.length + batch;
    if (!chance.has(key)) chance.set(key, random());
    return chance.get(key)! < batches[batch]!.honest;
  };
  const honest = Array.from({ length: auditors - friends }, () => audit(batches, auditors, isComputed, random));
  const claimed = batches.reduce((sum, { count }) => sum + count, 0);
  const friendly = Array.from({ length: friends }, () => ({
    claimed,
    audited: claimed,
    failed: 0,
    doubted: 0,
    stride: 0,
  }));
  return [...honest, ...friendly].map((tally) => ({ ...tally, weight: 1 }));
}

/** Mean credited updates for each one that was computed. An honest validator gets 1. */
export function payOf(batches: readonly Batch[], fleet: Fleet, trials: number, random: Random): number {
  let credited = 0;
  for (let trial = 0; trial < trials; trial++) credited += creditOf(talliesOf(batches, fleet, random)).credited;
  return credited / trials / batches.reduce((sum, { count, honest }) => sum + count * honest, 0);
}
