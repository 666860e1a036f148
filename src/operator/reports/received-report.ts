import type { Release } from '../../api/index.ts';
import type { FullReport, ModelReport, Report } from '../../network/overlay/index.ts';

/** A validator whose last report is older than this counts as silent. */
export const STALE_MS = 15_000;
/** A model without an update for this long is not being trained. */
export const STUCK_MS = 60_000;

/** How the other validators rate one, 0..1. */
export interface Reputation {
  readonly score: number;
  readonly storage: number;
  readonly learning: number;
  readonly interactions: number;
}

/** The last report of a validator. */
export interface ReceivedReport {
  readonly report: FullReport;
  /** When it was received. Unix ms on the operator's clock. */
  readonly at: number;
  /** Since when its reports say that it is connected to no other validator. Unix ms on the operator's clock. */
  readonly aloneSince?: number | undefined;
  /** From the reports of others; undefined if none has rated it. */
  readonly reputation: Reputation | undefined;
  /** When each model last got an update, by the model's uid. Unix ms on the operator's clock. */
  readonly trainedAt: ReadonlyMap<string, number>;
}

/** How far the clock of the validator is ahead of the operator's, ms. It is some seconds too low, since reports are delayed. */
export const clockAhead = ({ report, at }: ReceivedReport): number => report.at - at;

/** Whether the report is recent. @param now unix ms */
export const isFresh = (received: ReceivedReport | undefined, now: number): received is ReceivedReport =>
  received !== undefined && now - received.at <= STALE_MS;

/** The release of a validator, if it is older than 0.4.0. Each release has added a field to reports. */
export function oldReleaseOf({ votes, manifests, splits }: Report): Release | undefined {
  if (splits !== undefined) return undefined;
  return manifests !== undefined ? '0.3.0' : votes !== undefined ? '0.2.0' : '0.1.0';
}

/** With a score below this, what a validator reports about itself is ignored. */
const DISTRUSTED = 0.2;

/** Whether others rate a validator so low that its reports must not count. */
export const isDistrusted = (received: ReceivedReport | undefined): boolean =>
  received?.reputation !== undefined && received.reputation.score < DISTRUSTED;

/** The part of a report that is about one model. */
export const modelReport = (received: ReceivedReport, uid: string): ModelReport | undefined =>
  received.report.models.find((model) => model.uid === uid);

/** The same, but only from a recent report. @param now unix ms */
export const freshModelReport = (
  received: ReceivedReport | undefined,
  uid: string,
  now: number,
): ModelReport | undefined => (isFresh(received, now) ? modelReport(received, uid) : undefined);
