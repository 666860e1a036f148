/** `status.awaitedVoters`, and what it adds to condition Learning. Pure. */
import { type AwaitedVoter, awaitedVotersText, MAX_AWAITED_VOTERS, REASONS } from '../../api/index.ts';
import { compareNames } from '../../lib/base/index.ts';
import { type DesiredCondition, falseCondition } from '../reconcile/conditions.ts';
import type { Findings } from './findings.ts';
import type { RecentReport } from './world.ts';

/** One report is enough, since in a joint network only seats hear the other owners. */
export function awaitedVotersOf(reports: readonly RecentReport[]): AwaitedVoter[] {
  const named = reports.flatMap(({ report }) => report.awaitedVoters ?? []).sort((a, b) => a.votesFrom - b.votesFrom);
  return [...new Map(named.map((one) => [one.name, one])).values()]
    .sort((a, b) => compareNames(a.name, b.name))
    .slice(0, MAX_AWAITED_VOTERS);
}

/** A run whose last version waits for a voter is not stuck. Rounds that wait for a member keep their own message. */
export function withAwaitedVoters(learning: DesiredCondition, { reports, commonRounds }: Findings): DesiredCondition {
  const text = awaitedVotersText(awaitedVotersOf(reports));
  const isIdle = learning.reason === REASONS.Pending || learning.reason === REASONS.Stuck;
  if (text === undefined || !isIdle || commonRounds?.waitingFor !== undefined) return learning;
  return falseCondition('Learning', REASONS.Pending, text);
}
