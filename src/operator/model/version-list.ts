/** `status.versions`: which versions are listed, and with which roles. The status is the lasting memory of them. Pure. See ADR 97. */

import {
  findVersion,
  historyLengthOf,
  MAX_LISTED_VERSIONS,
  type ModelStatus,
  namedVersions,
  type StoredVersionStatus,
  servingPolicyOf,
  VERSION_ROLES,
  type VersionRole,
  withVersionCids,
} from '../../api/index.ts';
import { defined } from '../../lib/base/index.ts';
import { lastServedFirst } from '../objects/version-history.ts';
import { timeText } from '../reconcile/time-text.ts';
import { isFresh } from '../reports/received-report.ts';
import { type FindMajority, majorityAmong } from './majority.ts';
import { finalFigures } from './measurements.ts';
import { describeVersion, listedIn, type VersionIdentity } from './version-details.ts';
import { type ModelWorld, recentReports } from './world.ts';

type Newest = NonNullable<ModelStatus['version']>;

/** The CID of the version with each role. Earlier versions are known by their `servedUntil`. */
export type Roles = Readonly<Record<Exclude<VersionRole, 'earlier' | 'withdrawn'>, string | undefined>>;

const isNamedBy = ({ spec, status }: ModelWorld['model'], { cid, age }: VersionIdentity): boolean =>
  namedVersions(withVersionCids(spec, status)).some((name) => name === cid || name === String(age));

/**
 * The versions that validators keep, without their roles. A version gets in when validators with more than half of the stake name it, and
 * stays while any of them has it. Reports about an earlier spec count, since versions outlast a change.
 */
export function knownVersions(
  world: ModelWorld,
  newest: Newest,
  best: VersionIdentity | undefined,
): readonly StoredVersionStatus[] {
  const majority = majorityAmong(world, recentReports(world));
  const recorded = recordedVersions(world.model.status);
  // Later entries replace earlier ones. Only a list or a role says how many updates a version has.
  const identities: readonly (VersionIdentity | undefined)[] = [
    { cid: newest.cid, age: newest.age, updates: newest.age },
    ...[...recorded.values()].filter(
      (version) => version.cid === newest.cid || isKept(world, newest, majority, version),
    ),
    ...listedByMost(world, majority),
    majority(({ pinned }) => pinned && { cid: pinned.cid, age: pinned.age, updates: pinned.updates })?.claim,
    best,
  ];
  const byCid = new Map(identities.flatMap((one) => (one === undefined ? [] : [[one.cid, one] as const])));
  const received = new Map(world.learners.map((learner) => [learner.node, learner.received]));
  const ourTime = (node: string, at: number): number => {
    const last = received.get(node);
    return last === undefined ? world.now : Math.max(0, last.at - Math.max(0, last.report.at - at));
  };
  return [...byCid.values()].map((identity) => {
    const certificate = identity.cid === newest.cid ? certificateOf(newest) : {};
    return describeVersion(
      identity,
      { ...unlistedEnd(world, majority, identity), ...recorded.get(identity.cid), ...certificate },
      { majority, ourTime, isFinal: finalFigures(world) },
    );
  });
}

/**
 * A pin can replace the served version before most validators have said when, as while a fleet wakes. Without that time, the version would
 * leave the list with its details. It is dropped again for as long as the version is still served.
 */
function unlistedEnd(
  { model, learners, now }: ModelWorld,
  majority: FindMajority,
  { cid }: VersionIdentity,
): Partial<StoredVersionStatus> {
  if (cid !== model.status?.servedVersion?.cid || servingPolicyOf(model.spec).kind !== 'pinned') return {};
  const isUnlisted = majority(({ versions }) => versions && 'listed') === undefined;
  const [own, pinned] = [cid, pinnedCidOf(model) ?? cid].map((one) => findVersion(model.status, one)?.data?.digest);
  const isOtherRun = own !== undefined && pinned !== undefined && own !== pinned;
  return (isUnlisted || isOtherRun) && learners.some(({ received }) => received?.report.keepsHistory)
    ? { servedUntil: timeText(now) }
    : {};
}

/** By CID. A status from before the list has only the served and the best version. */
function recordedVersions(status: ModelStatus | undefined): ReadonlyMap<string, StoredVersionStatus> {
  const all = [status?.bestVersion ?? [], status?.servedVersion ?? [], status?.versions ?? []].flat();
  return new Map(all.map((version) => [version.cid, version]));
}

/** `certifiedBy` is a text such as "3 of 4". */
function certificateOf({ certifiedAt, certifiedBy = '' }: Newest): Partial<StoredVersionStatus> {
  return { certifiedAt, ...defined({ voters: Number.parseInt(certifiedBy, 10) || undefined }) };
}

function listedByMost(world: ModelWorld, majority: FindMajority): readonly VersionIdentity[] {
  const cids = new Set(recentReports(world).flatMap(({ report }) => (report.versions ?? []).map(({ cid }) => cid)));
  return [...cids].flatMap(
    (cid) =>
      majority((report) => {
        const version = listedIn(report, cid);
        return version && { cid, age: version.age, updates: version.updates ?? version.age };
      })?.claim ?? [],
  );
}

/** Whether a recorded version stays. Without lists from most validators, nothing is known about it. */
function isKept(world: ModelWorld, newest: Newest, majority: FindMajority, version: StoredVersionStatus): boolean {
  const { model, learners, others = [], now } = world;
  // Deleted validators count, since their drains wait only for the versions that are listed.
  const holders = [...learners, ...others].map((one) => ({ ...one, leaving: false }));
  const reports = recentReports({ ...world, learners: holders });
  if (reports.some(({ report }) => report.serves === version.cid || listedIn(report, version.cid))) return true;
  const isAfterLoss = newest.age < (model.status?.version?.age ?? 0);
  if (isAfterLoss) return false;
  if (isNamedBy(model, version) || majority(({ versions }) => versions && 'listed') === undefined) return true;
  // Validators that joined later would not bring a version that has answered back into the list, so a silent one may be the last that has it.
  const isAnySilent = learners.some(({ received }) => !isFresh(received, now));
  return (version.servedUntil !== undefined || version.cid === model.status?.servedVersion?.cid) && isAnySilent;
}

function pinnedCidOf({ spec, status }: ModelWorld['model']): string | undefined {
  const policy = servingPolicyOf(withVersionCids(spec, status));
  return policy.kind === 'pinned' ? policy.cid : undefined;
}

/** The first `versions.history` of these. A pinned one is about to answer again, so it must not push another one out. */
function withinHistory(
  ended: readonly StoredVersionStatus[],
  model: ModelWorld['model'],
): readonly StoredVersionStatus[] {
  const pinned = pinnedCidOf(model);
  const others = ended.filter(({ cid }) => cid !== pinned);
  const length = historyLengthOf(model.spec);
  return ended.length <= length ? ended : others.slice(0, length);
}

/**
 * The list for the status, newest first. It has the versions with a role, those that the spec names, and the newest `versions.keep`.
 * An earlier version beyond `versions.history` loses that role, so the charter no longer names it and validators delete it.
 */
export function listVersions(
  known: readonly StoredVersionStatus[],
  roles: Roles,
  model: ModelWorld['model'],
): readonly StoredVersionStatus[] {
  const { spec } = model;
  const newestFirst = known.toSorted((a, b) => b.age - a.age || (a.cid < b.cid ? -1 : 1));
  const ended = lastServedFirst(newestFirst.filter(({ cid }) => cid !== roles.served));
  const earlier = withinHistory(ended, model);
  const entries = newestFirst.map((version): StoredVersionStatus => {
    const { servedUntil, ...rest } = version;
    const isEarlier = earlier.includes(version);
    const own = VERSION_ROLES.filter((role) => {
      if (role === 'withdrawn') return version.roles?.includes(role);
      return role === 'earlier' ? isEarlier : roles[role] === version.cid;
    });
    return { ...rest, ...(own.length > 0 && { roles: own }), ...(isEarlier && { servedUntil }) };
  });
  const needed = entries.filter((entry) => entry.roles !== undefined || isNamedBy(model, entry));
  const recent = entries.slice(0, spec.versions.keep);
  const listed = [...new Set([...needed, ...recent])].slice(0, MAX_LISTED_VERSIONS);
  return entries.filter((entry) => listed.includes(entry));
}
