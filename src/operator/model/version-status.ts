import { agreedUidOf, type BaseVersion, type ModelStatus, modelUid, shortCid } from '../../api/index.ts';
import { inventoryTag, type ModelReport } from '../../network/overlay/index.ts';
import { timeText } from '../reconcile/time-text.ts';
import type { CertifiedVersion } from '../reports/certified-versions.ts';
import { isFresh, modelReport } from '../reports/received-report.ts';
import { keepsNothing, type Learner, type ModelWorld, recentReports } from './world.ts';

/** The part of a Model's status that is about its versions. */
export type VersionStatus = Pick<ModelStatus, 'version' | 'lostVersion'>;

type Version = NonNullable<ModelStatus['version']>;

/**
 * The newest certified version, and the one that was lost. A model goes back to an older version only after its newest one is lost. The loss is
 * recorded until a version with as many updates is certified, or the lost one is reported again.
 */
export function versionStatus(world: ModelWorld): VersionStatus {
  const before = world.model.status;
  const isLost = before?.version !== undefined && isNowhere(world, before.version);
  const lost = isLost && before.version !== undefined ? lossOf(before.version, before, world.now) : before?.lostVersion;
  // Reports of deleted validators are remembered until the next charter.
  const reported = lost === undefined || isReportedNow(world) ? world.version : undefined;
  const version = newest(world, isLost ? undefined : before?.version, reported);
  return {
    ...(version === undefined ? {} : { version }),
    ...(lost === undefined || (version !== undefined && version.age >= lost.age) ? {} : { lostVersion: lost }),
  };
}

/** The version of a Model without data is its base. It is never recorded as lost, since validators get the pinned files again. */
export function baseVersionStatus({ model, now }: ModelWorld, base: BaseVersion | undefined): VersionStatus {
  if (base === undefined) return {};
  const { cid, bytes, chunks } = base;
  const certifiedAt = model.status?.version?.certifiedAt ?? timeText(now);
  return { version: { cid, short: shortCid(cid), age: 0, certifiedAt, bytes, chunks } };
}

function lossOf(version: Version, status: ModelStatus, now: number): NonNullable<ModelStatus['lostVersion']> {
  const { cid, short, age, certifiedAt } = version;
  const servedData = status.versions?.find((one) => one.cid === status.servedVersion?.cid)?.data?.name;
  const heldBack = status.heldBack && { ...(servedData !== undefined && { servedData }) };
  return { cid, short, age, certifiedAt, lostAt: timeText(now), ...(heldBack && { heldBack }) };
}

/**
 * Whether every validator and server says itself that it has nothing of a version. One that is silent may have it on its volume. So may a
 * stopped server, but trainers do not wait for that one, so the status must not either.
 */
function isNowhere(world: ModelWorld, version: Version): boolean {
  const { model, learners, others = [], now } = world;
  const lacks = (node: Learner, isTrainer: boolean): boolean => {
    const { received } = node;
    if (!isFresh(received, now) || received.report.held.some(({ cid }) => cid === version.cid)) return false;
    const report = modelReport(received, modelUid(model));
    if (report === undefined) return !isTrainer && keepsNothing(world, node);
    // The version may only have been replaced by a newer one.
    const known = [report.certified, report.best, ...(report.versions ?? [])];
    if (known.some((one) => one !== undefined && one.age >= version.age)) return false;
    // An agreed model comes back from the other owners, so its trainers must have looked for it there.
    if (report.inventory !== undefined && !(isTrainer && agreedUidOf(model) !== undefined))
      return !report.inventory.includes(inventoryTag(version.cid));
    // Without an inventory, only this is proof: a trainer has looked for the version and then trained from fewer updates.
    return isTrainer ? report.loss !== null && report.age < version.age : received.report.disk.usedBytes === 0;
  };
  return (
    learners.every((node) => lacks(node, true)) && others.every((node) => node.stopped === true || lacks(node, false))
  );
}

const isReportedNow = ({ model, learners, version }: ModelWorld): boolean =>
  learners.some(({ received }) => received && modelReport(received, modelUid(model))?.certified?.cid === version?.cid);

function newest(
  world: ModelWorld,
  before: Version | undefined,
  version: CertifiedVersion | undefined,
): Version | undefined {
  if (version === undefined || (before !== undefined && version.age < before.age)) return before;
  const voters = Math.max(version.voters, ...recentReports(world).map(({ report }) => votersFor(report, version.cid)));
  const members = world.learners.filter(({ leaving }) => !leaving).length;
  // The time and the voters of a certificate are recorded only once.
  const same = before?.cid === version.cid ? before : undefined;
  return {
    cid: version.cid,
    short: shortCid(version.cid),
    age: version.age,
    certifiedAt: same?.certifiedAt ?? timeText(version.at),
    certifiedBy: same?.certifiedBy ?? `${voters} of ${Math.max(version.eligibleVoters ?? members, voters)}`,
    bytes: version.bytes,
    chunks: version.chunks,
  };
}

const votersFor = ({ certified }: ModelReport, cid: string): number => (certified?.cid === cid ? certified.voters : 0);
