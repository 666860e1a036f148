/** Reads the versions of a Model from its status, for display. Operators before release 0.5.0 write only some of these fields. */

import { defined } from '../../lib/base/index.ts';
import { findCondition } from '../conditions.ts';
import type { StoredVersionStatus, VersionRole } from './history.ts';
import type { MetricName, Metrics } from './metrics.ts';
import type { Model, ModelStatus } from './model.ts';
import { parseMetrics } from './status-metrics.ts';

/** A certified version with its figures as numbers. */
export interface VersionFigures {
  readonly cid: string;
  readonly short: string;
  /** Its number. */
  readonly age: number;
  /** Number of training updates in its weights. */
  readonly updates: number;
  /** On the test rows of the data that it was trained on. Empty until it is measured. */
  readonly metrics: Metrics;
}

/** An entry of `status.versions`. */
export interface ListedVersion extends VersionFigures {
  readonly roles: readonly VersionRole[];
  /** RFC 3339. */
  readonly certifiedAt?: string;
  readonly voters?: number;
  readonly data?: NonNullable<StoredVersionStatus['data']>;
}

/** The versions of a Model that users need to know about. */
export interface VersionsOfModel {
  /** The certified version that answers requests. */
  readonly servedVersion?: VersionFigures;
  /** The version that `serving.gate` keeps from answering. It would pass if it had the value `needed`. */
  readonly heldBack?: VersionFigures & {
    readonly comparison?: { readonly metric: MetricName; readonly value: number; readonly needed: number };
  };
  /** While a version is pinned, as after a rollback: the best one if that is another, or else a newer one. */
  readonly passedOver?: VersionFigures & { readonly role: 'best' | 'newest' };
  /** A version that no validator has any more. */
  readonly lostVersion?: Pick<VersionFigures, 'cid' | 'short' | 'age'>;
  /** The stored versions, newest first. */
  readonly versions?: readonly ListedVersion[];
}

type VersionName = Pick<VersionFigures, 'cid' | 'short' | 'age'>;

/** The versions that the status of a Model names. A lost version has no other role. */
export function versionsOfModel({ status }: Pick<Model, 'status'>): VersionsOfModel {
  if (status === undefined) return {};
  const { heldBack, lostVersion: lost } = status;
  const served = status.servedVersion?.cid === lost?.cid ? undefined : status.servedVersion;
  const comparison = heldBack?.comparison && {
    metric: heldBack.comparison.metric,
    value: Number(heldBack.comparison.value),
    needed: Number(heldBack.comparison.needed),
  };
  return defined({
    servedVersion: served && figuresOf(served, status),
    heldBack: heldBack && { ...figuresOf(heldBack, status), ...defined({ comparison }) },
    passedOver: served && status.serving?.policy === 'pinned' ? passedOverBy(served, status) : undefined,
    lostVersion: lost && { cid: lost.cid, short: lost.short, age: lost.age },
    versions: status.versions
      ?.filter(({ cid }) => cid !== lost?.cid)
      .map(({ roles = [], certifiedAt, voters, data, ...version }) => ({
        ...figuresOf(version, status),
        roles,
        ...defined({ certifiedAt, voters, data }),
      })),
  });
}

/** The figures of a Model that are shown first. */
export interface Headline {
  readonly metrics: Metrics;
  /** The version that they belong to. Absent for the weights in training. */
  readonly version?: VersionFigures;
}

/**
 * The figures of the served version, once it is measured. Until then, those of the weights in training.
 * @param model its `metrics` are those of the weights in training
 */
export function headlineOf(
  model: Pick<VersionsOfModel, 'servedVersion'> & { readonly mainMetric: MetricName; readonly metrics: Metrics },
): Headline {
  const { servedVersion: version, mainMetric, metrics } = model;
  return version?.metrics[mainMetric] === undefined ? { metrics } : { metrics: version.metrics, version };
}

/** Whether requests go to the weights in training: with the policy `latest`, and with `best` until the first version is certified. */
export function isTrainingServed({ spec, status }: Pick<Model, 'spec' | 'status'>): boolean {
  const { serving, servedVersion, version, lostVersion } = status ?? {};
  if (spec.architecture.pretrained !== undefined || servedVersion !== undefined) return false;
  // The policy says what would answer, also while nothing can.
  if (!status?.updates || (findCondition({ status }, 'Serving')?.status ?? 'True') !== 'True') return false;
  return serving?.policy === 'latest' || (serving?.policy === 'best' && (version ?? lostVersion) === undefined);
}

/** A version can be in several fields of the status, of which only some have its metrics. */
function figuresOf({ cid, short, age }: VersionName, status: ModelStatus): VersionFigures {
  const entries = [status.servedVersion, status.bestVersion, ...(status.versions ?? [])].filter(
    (entry) => entry?.cid === cid,
  );
  const metrics = entries.find((entry) => entry?.metrics !== undefined)?.metrics;
  return { cid, short, age, updates: entries[0]?.updates ?? age, metrics: parseMetrics(metrics) };
}

function passedOverBy(pinned: VersionName, status: ModelStatus): VersionsOfModel['passedOver'] {
  const { bestVersion: best, version: newest } = status;
  if (best !== undefined && best.cid !== pinned.cid) return { ...figuresOf(best, status), role: 'best' };
  return newest !== undefined && newest.age > pinned.age ? { ...figuresOf(newest, status), role: 'newest' } : undefined;
}
