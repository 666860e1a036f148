/** What the status records about one stored version. Each figure needs validators with more than half of the stake. Pure. */
import {
  formatMeasurement,
  type Lead,
  METRIC_NAMES,
  type ModelStatus,
  type StoredVersionStatus,
  shortCid,
} from '../../api/index.ts';
import { defined } from '../../lib/base/index.ts';
import type { ModelReport, StoredVersionReport } from '../../network/overlay/index.ts';
import { timeText } from '../reconcile/time-text.ts';
import { type FindMajority, medianOf } from './majority.ts';
import { formatMetrics, type IsFinal } from './measurements.ts';
import type { RecentReport } from './world.ts';

/** A version that stopped answering this much later than recorded has answered again in between. Smaller differences are delays of reports. */
const ANSWERED_AGAIN_MS = 60_000;

export type VersionIdentity = Pick<StoredVersionStatus, 'cid' | 'age' | 'updates'>;
type LeadStatus = NonNullable<StoredVersionStatus['lead']>;

/** Where the details of versions come from. */
export interface DetailSources {
  readonly majority: FindMajority;
  readonly isFinal: IsFinal;
  /** Converts a time on the clock of a validator, which may be wrong, to the operator's. Unix ms. */
  readonly ourTime: (node: string, at: number) => number;
}

export const listedIn = ({ versions }: ModelReport, cid: string): StoredVersionReport | undefined =>
  versions?.find((one) => one.cid === cid);

const withRoleIn = ({ best, pinned }: ModelReport, cid: string): ModelReport['best'] =>
  [best, pinned].find((one) => one?.cid === cid);

/** The entry of a version, without the roles that can change. What is recorded stays, since validators that joined later do not know it. */
export function describeVersion(
  { cid, age, updates }: VersionIdentity,
  recorded: Partial<StoredVersionStatus>,
  sources: DetailSources,
): StoredVersionStatus {
  const { majority, isFinal } = sources;
  const listed = (report: ModelReport): StoredVersionReport | undefined => listedIn(report, cid);
  const agreed = <T>(pick: (version: StoredVersionReport) => T | undefined): T | undefined =>
    majority((report) => {
      const version = listed(report);
      return version && pick(version);
    })?.claim;
  const middle = (pick: (version: StoredVersionReport, node: string) => number | undefined): number | undefined => {
    const numberIn = ({ report, node }: Pick<RecentReport, 'report' | 'node'>): number | undefined => {
      const version = listed(report);
      return version && pick(version, node);
    };
    const knowing = majority((report, node) => numberIn({ report, node }) !== undefined || undefined);
    return medianOf(knowing?.reports ?? [], numberIn);
  };
  const timeOf = (field: 'at' | 'until'): number | undefined =>
    middle(({ [field]: at }, node) => (at === undefined ? undefined : sources.ourTime(node, at)));

  // Lists come in turns, so a median of them depends on who has just sent one. It replaces what is recorded only if all are here.
  const hasAllLists = majority(() => true)?.reports.every(({ report }) => report.versions !== undefined);
  const stays = isFinal((report) => (withRoleIn(report, cid) ?? listed(report))?.metrics !== undefined);
  const metrics =
    (stays ? recorded.metrics : undefined) ??
    measuredMetrics(majority, cid) ??
    agreed((version) => formatMetrics(version.metrics ?? {})) ??
    (hasAllLists ? medianMetrics(majority, listed) : undefined) ??
    recorded.metrics ??
    medianMetrics(majority, listed);
  // Until a version is measured, validators give it the lead of the one before it.
  const isJustMeasured = recorded.metrics === undefined && metrics !== undefined;
  const lead =
    (stays && !isJustMeasured ? recorded.lead : undefined) ??
    measuredLead(majority, cid) ??
    agreed((version) => version.lead && formatLead(version.lead)) ??
    (hasAllLists ? medianLead(majority, (report) => listed(report)?.metrics && listed(report)?.lead) : undefined) ??
    (isJustMeasured ? undefined : recorded.lead) ??
    medianLead(majority, (report) => listed(report)?.lead) ??
    recorded.lead;
  const digest = recorded.data?.digest ?? agreed(({ data }) => data?.digest);
  const name = recorded.data?.name ?? agreed(({ data }) => data?.name);
  const [at, voters] = [timeOf('at'), middle((version) => version.voters)];
  const isWithdrawn = recorded.roles?.includes('withdrawn') || agreed((version) => version.isWithdrawn);
  return {
    ...(isWithdrawn && { roles: ['withdrawn' as const] }),
    ...{ cid, short: shortCid(cid), age, updates },
    ...defined({
      certifiedAt: recorded.certifiedAt ?? (at === undefined ? undefined : timeText(at)),
      voters: recorded.voters ?? (voters === undefined ? undefined : Math.floor(voters)),
      data: digest === undefined ? undefined : { digest, ...defined({ name }) },
      metrics,
      commonLoss: recorded.commonLoss ?? agreed(({ commonLoss }) => formatMeasurement(commonLoss ?? Number.NaN)),
      lead,
      servedUntil: isWithdrawn ? undefined : servedUntilOf(recorded.servedUntil, timeOf('until')),
    }),
  };
}

function servedUntilOf(recorded: string | undefined, reported: number | undefined): string | undefined {
  if (reported === undefined) return recorded;
  return recorded !== undefined && reported - Date.parse(recorded) < ANSWERED_AGAIN_MS ? recorded : timeText(reported);
}

/** The metrics of the best or the pinned version, which are in every report. */
export const measuredMetrics = (majority: FindMajority, cid: string): ModelStatus['metrics'] =>
  medianMetrics(majority, (report) => withRoleIn(report, cid));

/**
 * The lead among the validators that give `measuredMetrics`. With own test rows, medians among others would have another value than those,
 * so it is undefined while one of their lists is missing.
 */
function measuredLead(majority: FindMajority, cid: string): LeadStatus | undefined {
  const hasMeasured = (report: ModelReport): boolean => withRoleIn(report, cid)?.metrics !== undefined;
  const leadIn = (report: ModelReport) => (hasMeasured(report) ? listedIn(report, cid)?.lead : undefined);
  const { reports = [] } = majority((report) => hasMeasured(report) || undefined) ?? {};
  return reports.every(({ report }) => leadIn(report) !== undefined) ? medianLead(majority, leadIn) : undefined;
}

/** Each metric is the median by stake, once most validators have measured the version. */
function medianMetrics(
  majority: FindMajority,
  versionIn: (report: ModelReport) => Pick<StoredVersionReport, 'metrics'> | undefined,
): ModelStatus['metrics'] {
  const { reports = [] } = majority((report) => versionIn(report)?.metrics && 'measured') ?? {};
  const entries = METRIC_NAMES.flatMap((name) => {
    const valueIn = ({ report }: RecentReport): number | undefined => versionIn(report)?.metrics?.[name];
    const isKnown = reports.filter((one) => valueIn(one) !== undefined).length * 2 > reports.length;
    return isKnown ? [[name, medianOf(reports, valueIn)]] : [];
  });
  return formatMetrics(Object.fromEntries(entries));
}

/** The median of the leads that are in the metric of most validators. */
export function medianLead(
  majority: FindMajority,
  leadIn: (report: ModelReport) => Lead | undefined,
): LeadStatus | undefined {
  const found = majority((report) => leadIn(report)?.metric);
  if (found === undefined) return undefined;
  const middle = (field: 'value' | 'baseline'): number =>
    medianOf(found.reports, ({ report }) => leadIn(report)?.[field]) ?? Number.NaN;
  return formatLead({ metric: found.claim, value: middle('value'), baseline: middle('baseline') });
}

function formatLead(lead: Lead): LeadStatus | undefined {
  const [value, baseline] = [formatMeasurement(lead.value), formatMeasurement(lead.baseline)];
  return value === undefined || baseline === undefined ? undefined : { metric: lead.metric, value, baseline };
}
