import { REASONS } from '../../api/index.ts';
import type { RecentReport } from '../model/world.ts';
import { type DesiredCondition, falseCondition } from '../reconcile/conditions.ts';

/** The condition Learning while the rounds of a joint network wait for other owners. Pure. */
export function awaitedOwnersCondition(reports: readonly RecentReport[]): DesiredCondition | undefined {
  const owners = new Set(reports.flatMap(({ report }) => (report.problem === undefined && report.awaitedOwners) || []));
  if (owners.size === 0) return undefined;
  const message = `The rounds wait for ${[...owners].sort().join(', ')}, whose code does not run or who cannot be reached. See murmur network status.`;
  return falseCondition('Learning', REASONS.WaitingForCode, message);
}
