import { type ModelStatus, writtenStatus } from '../../api/index.ts';
import { effectiveSpec } from '../objects/effective-spec.ts';
import { digestOf } from '../reconcile/digest.ts';
import { counts, currentReports, type RecentReport, type Reported } from './world.ts';

type ObservedData = NonNullable<ModelStatus['observedData']>;

/** Which data the measurements in a status are about. */
export interface DataInUse {
  readonly observedData: ObservedData;
  /** The last status is about other data, so its measurements no longer count. */
  readonly isChanged: boolean;
  /** The reports that are about these data. */
  readonly reports: readonly RecentReport[];
}

/** Data change with `spec.data`, and with the content of a file once validators with more than half of the stake have read it. */
export function dataInUse(world: Reported): DataInUse {
  const { metadata } = world.model;
  const status = writtenStatus(world.model);
  const spec = effectiveSpec(world.model);
  // Who may send rows does not change what is measured. Regression reads the same labels as quantities.
  const task = spec.task === 'regression' ? spec.task : undefined;
  // The code chooses the rows, so other code counts as other data.
  const code = spec.code && { ...spec.code, rounds: undefined, timeoutSeconds: undefined };
  const specDigest = digestOf({ ...spec.data, users: undefined, probe: undefined, task, code });
  const before = status?.observedData;
  // Within one generation only new defaults can change the digest. Earlier releases recorded none.
  const isOtherSpec =
    (status?.observedGeneration ?? metadata.generation) !== metadata.generation && before?.specDigest !== specDigest;
  const known = isOtherSpec ? undefined : before?.contentDigest;
  const reports = currentReports(world);
  const contentDigest = readByMost(world, reports) ?? known;
  return {
    observedData: { specDigest, ...(contentDigest === undefined ? {} : { contentDigest }) },
    isChanged: isOtherSpec || (known !== undefined && known !== contentDigest),
    reports: reports.filter(
      ({ report: { data } }) => (data?.digest ?? contentDigest) === (contentDigest ?? data?.digest),
    ),
  };
}

function readByMost({ learners }: Reported, reports: readonly RecentReport[]): string | undefined {
  const total = learners.filter(counts).reduce((sum, { weight }) => sum + weight, 0);
  const stakes = new Map<string, number>();
  for (const { weight, report } of reports) {
    if (report.data !== undefined) stakes.set(report.data.digest, (stakes.get(report.data.digest) ?? 0) + weight);
  }
  return [...stakes].find(([, stake]) => stake * 2 > total)?.[0];
}
