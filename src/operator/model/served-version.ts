import { METRIC_NAMES, type Metrics, type ModelStatus, type ServingPolicy, shortCid } from '../../api/index.ts';
import { defined } from '../../lib/base/index.ts';
import type { ModelReport } from '../../network/overlay/index.ts';
import { median } from '../../network/trust/index.ts';
import type { FindMajority } from './majority.ts';
import { formatMetrics } from './measurements.ts';

/** The part of a Model's status that is about the versions with a role. */
export type ServedStatus = Pick<ModelStatus, 'servedVersion' | 'bestVersion'>;

type Version = NonNullable<ModelStatus['servedVersion']>;
type Identity = Pick<Version, 'cid' | 'age' | 'updates'>;

/** What the served and the best version follow from. */
export interface ServedWorld {
  readonly policy: ServingPolicy;
  readonly majority: FindMajority;
  /** The newest certified version. */
  readonly newest: ModelStatus['version'];
  /** What was recorded. It stays while validators do not agree, for example during a restart. */
  readonly before: ServedStatus | undefined;
  /** The recorded metrics are about other data. */
  readonly isDataChanged: boolean;
}

/** The version that answers and the best one, as validators with more than half of the stake report them. */
export function servedStatus(world: ServedWorld): ServedStatus {
  const { policy, majority, newest, before } = world;
  if (newest === undefined) return {};
  const best = majority(({ best, certified }) => (best === undefined ? certified && 'none' : identityOf(best)))?.claim;
  const bestVersion = best === 'none' ? undefined : withMetrics(world, best ?? before?.bestVersion);
  const servedVersion = policy.kind === 'latest' ? undefined : withMetrics(world, servedOf(world, newest));
  return defined({ servedVersion, bestVersion });
}

/** A Model without data has one version, which answers. */
export const servedBase = (version: ModelStatus['version']): ServedStatus =>
  version === undefined ? {} : { servedVersion: { cid: version.cid, short: version.short, age: 0, updates: 0 } };

const identityOf = ({ cid, age, updates }: Identity): Identity => ({ cid, age, updates });

const roleOf = ({ best, pinned }: ModelReport, cid: string | undefined): ModelReport['best'] =>
  [best, pinned].find((one) => one !== undefined && one.cid === cid);

function servedOf(
  { policy, majority, before }: ServedWorld,
  { cid, age }: Omit<Identity, 'updates'>,
): Identity | undefined {
  const claim = majority((report) => claimOf(report, policy))?.claim;
  if (claim === 'none') return undefined;
  return claim === 'newest' ? { cid, age, updates: age } : (claim ?? before?.servedVersion);
}

/** The certified version that answers on one validator; undefined while it changes to another one. */
function claimOf(report: ModelReport, policy: ServingPolicy): Identity | 'newest' | 'none' | undefined {
  if (report.serves === 'training') return 'none';
  if (policy.kind === 'pinned' && report.pinned === undefined && report.serves === undefined) return 'none';
  // Manifests of format 1 name no best version.
  if (policy.kind === 'best' && report.best === undefined) return report.certified && 'newest';
  const wanted = policy.kind === 'pinned' ? policy.cid : report.best?.cid;
  const served = roleOf(report, report.serves ?? wanted);
  if (served !== undefined) return identityOf(served);
  // The newest version answers if the best one is lost.
  return report.serves !== undefined && report.serves === report.certified?.cid ? 'newest' : undefined;
}

/** Each metric is the median by stake, once most validators have measured the version. */
function withMetrics(
  { majority, before, isDataChanged }: ServedWorld,
  version: Identity | undefined,
): Version | undefined {
  if (version === undefined) return undefined;
  const { cid } = version;
  const { reports = [] } = majority((report) => roleOf(report, cid)?.metrics && 'measured') ?? {};
  const medians: Metrics = Object.fromEntries(
    METRIC_NAMES.flatMap((name) => {
      const values = reports.flatMap(({ report, weight }) => {
        const value = roleOf(report, cid)?.metrics?.[name];
        return value === undefined ? [] : [{ value, weight }];
      });
      return values.length * 2 > reports.length ? [[name, median(values)]] : [];
    }),
  );
  const recorded = [before?.servedVersion, before?.bestVersion].find((one) => one?.cid === cid)?.metrics;
  const metrics = formatMetrics(medians) ?? (isDataChanged ? undefined : recorded);
  return { ...identityOf(version), short: shortCid(cid), ...(metrics === undefined ? {} : { metrics }) };
}
