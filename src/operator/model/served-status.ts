/** The part of a Model's status that is about its stored versions and their roles. Pure. */

import { isBestChosen, type ModelStatus, type ServingPolicy, shortCid, stalePromotionOf } from '../../api/index.ts';
import { defined } from '../../lib/base/index.ts';
import { effectiveSpec } from '../objects/effective-spec.ts';
import type { DesiredCondition } from '../reconcile/conditions.ts';
import { gateStatus } from './gate-status.ts';
import type { FindMajority } from './majority.ts';
import { finalFigures } from './measurements.ts';
import { servedAmong, UNCERTIFIED } from './served-version.ts';
import { measuredMetrics, type VersionIdentity } from './version-details.ts';
import { knownVersions, listVersions } from './version-list.ts';
import type { VersionStatus } from './version-status.ts';
import type { ModelWorld } from './world.ts';

export type ServedStatus = Pick<
  ModelStatus,
  'servedVersion' | 'bestVersion' | 'heldBack' | 'stalePromotion' | 'versions'
>;

type Version = NonNullable<ModelStatus['servedVersion']>;

/** What the roles of versions follow from, besides the world. */
export interface ServedOptions {
  readonly policy: ServingPolicy;
  /** Among the reports about the current spec and data. */
  readonly majority: FindMajority;
  readonly versions: VersionStatus;
  /** The recorded best version is gone. */
  readonly isGone: boolean;
  /** The last status is about other data. */
  readonly isDataChanged: boolean;
}

export interface Served {
  readonly status: ServedStatus;
  /** Condition Promoted. Absent without a gate. */
  readonly promoted?: DesiredCondition | undefined;
  /** Whether the weights in training are the ones that answer. */
  readonly isTrainingServed: boolean;
}

export function servedStatus(world: ModelWorld, options: ServedOptions): Served {
  const { policy, versions } = options;
  const newest = versions.version;
  const bestVersion = newest && bestOf(world, options);
  const known = newest === undefined ? [] : knownVersions(world, newest, bestVersion);
  const answer = servedAmong(world, known, policy);
  const served = answer === UNCERTIFIED ? undefined : answer;
  const servedVersion = served && versionOf(served, served.metrics);
  const stalePromotion = stalePromotionOf(world.model);
  const { heldBack, promoted } = gateStatus(world, {
    stalePromotion,
    policy,
    newest,
    servedVersion,
    isDataChanged: options.isDataChanged,
  });
  const roles = { served: served?.cid, heldBack: heldBack?.cid, best: bestVersion?.cid, newest: newest?.cid };
  const listed = listVersions(known, roles, world.model);
  const isBeforeFirst = policy.kind === 'best' && newest === undefined && versions.lostVersion === undefined;
  return {
    status: defined({
      servedVersion,
      bestVersion,
      heldBack,
      stalePromotion,
      versions: listed.length === 0 ? undefined : [...listed],
    }),
    promoted,
    isTrainingServed: answer === UNCERTIFIED || isBeforeFirst,
  };
}

/** A Model without data has one version, which answers. */
export const servedBase = (version: ModelStatus['version']): Served => ({
  status: version === undefined ? {} : { servedVersion: versionOf({ cid: version.cid, age: 0, updates: 0 }) },
  isTrainingServed: false,
});

/** The best version, as validators with more than half of the stake report it. The recorded one stays while they do not agree. */
function bestOf(world: ModelWorld, { majority, policy, isGone, isDataChanged }: ServedOptions): Version | undefined {
  const { model } = world;
  const before = isGone ? undefined : model.status;
  const claim = majority(({ best, certified, isResuming }) => {
    if (best !== undefined) return versionOf(best);
    // With own probes no manifest names the best version, so a new validator may not have heard of it yet.
    return isResuming && isBestChosen(effectiveSpec(model), policy) ? undefined : certified && 'none';
  })?.claim;
  const best = claim === 'none' ? undefined : (claim ?? before?.bestVersion);
  if (best === undefined) return undefined;
  // These metrics are on the present test rows. Those on earlier data are in the list of versions.
  const recorded = isDataChanged || before?.bestVersion?.cid !== best.cid ? undefined : before.bestVersion.metrics;
  const stays = finalFigures(world)((report) => report.best?.metrics !== undefined);
  return versionOf(best, (stays ? recorded : undefined) ?? measuredMetrics(majority, best.cid) ?? recorded);
}

function versionOf({ cid, age, updates }: VersionIdentity, metrics?: Version['metrics']): Version {
  return { cid, short: shortCid(cid), age, updates, ...defined({ metrics }) };
}
