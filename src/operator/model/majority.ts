import type { ModelReport } from '../../network/overlay/index.ts';
import { cappedWeights, median, weightOf } from '../../network/trust/index.ts';
import { counts, type RecentReport, type Reported } from './world.ts';

/** A claim, and the reports that make it. Their weights are capped, as in certificates. */
export interface Majority<T> {
  readonly claim: T;
  readonly reports: readonly RecentReport[];
}

/** Finds what validators with more than half of the stake say. A report with the claim undefined, or none, counts against all claims. */
export type FindMajority = <T>(
  claimOf: (report: ModelReport, node: string) => T | undefined,
) => Majority<T> | undefined;

/** Majorities among these reports. Claims are equal if their JSON is. */
export function majorityAmong(
  { learners }: Pick<Reported, 'learners'>,
  reports: readonly RecentReport[],
): FindMajority {
  const voters = cappedWeights(learners.filter(counts));
  const total = weightOf(voters);
  const weights = new Map(voters.map(({ node, weight }) => [node, weight]));
  const capped = reports.map((one) => ({ ...one, weight: weights.get(one.node) ?? 0 }));
  return (claimOf) => {
    const groups = Map.groupBy(capped, ({ report, node }) => JSON.stringify(claimOf(report, node)));
    const most = [...groups.values()].find((group) => weightOf(group) * 2n > total) ?? [];
    const claim = most[0] && claimOf(most[0].report, most[0].node);
    return claim === undefined ? undefined : { claim, reports: most };
  };
}

/** The median by stake of a number in these reports; undefined if none has it. */
export function medianOf(
  reports: readonly RecentReport[],
  numberIn: (report: RecentReport) => number | undefined,
): number | undefined {
  const values = reports.flatMap((one) => {
    const value = numberIn(one);
    return value === undefined ? [] : [{ value, weight: one.weight }];
  });
  return values.length === 0 ? undefined : median(values);
}
