import { CID } from 'multiformats/cid';
import type { Clock } from '../../lib/base/index.ts';
import type { VersionId, VersionStore } from '../../ml/serving/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import type { Neighbours } from '../neighbours.ts';
import type { CertifiedVersion } from '../replicas/replicas.ts';
import type { StoredVersions } from '../replicas/stored-versions.ts';

/** After its start, a validator waits for at most this time for the reports of the other trainers. */
const LISTEN_MS = 10_000;
/** Within this time after its start, the present charter has replaced the one on a validator's volume. */
const CHARTER_MS = 30_000;

export interface VersionStoreOptions {
  readonly stored: Pick<StoredVersions, 'list' | 'served' | 'hasHadVersion' | 'isWithdrawn' | 'read'>;
  readonly retired: (uid: string) => readonly CertifiedVersion[];
  /** The age in the newest certificate of a model that is stored here, or 0. */
  readonly certifiedAge: (uid: string) => number;
  /** The peer ids of this owner's other validators that train a model. */
  readonly otherTrainers: (uid: string) => readonly string[];
  readonly neighbours: Pick<Neighbours, 'report'>;
  readonly clock: Pick<Clock, 'monotonic'>;
}

const idOf = ({ cid, age }: Pick<CertifiedVersion, 'cid' | 'age'>): VersionId => ({ cid: cid.toString(), age });

/** Whether the charter says that another version has taken the place of this one. */
function isReplaced({ history, isLost }: CharterModel, { cid, age }: VersionId): boolean {
  if (history === undefined || isLost) return false;
  return history.approved === undefined
    ? history.earlier.some(({ version }) => version === cid)
    : age < history.approved.age;
}

/** The versions as serving sees them. Requests and reports name versions by text. */
export function versionStoreOf(options: VersionStoreOptions): VersionStore {
  const { stored, retired, otherTrainers, neighbours, clock } = options;
  const startedAt = clock.monotonic();

  /** A validator with an empty volume can have a charter from before the first version. */
  const hasHadVersion = (model: CharterModel): boolean | undefined => {
    if (stored.hasHadVersion(model)) return true;
    const reports = otherTrainers(model.uid).map((peer) => neighbours.report(peer));
    const ofModel = reports.flatMap((report) => report?.models.find(({ uid }) => uid === model.uid) ?? []);
    if (ofModel.some(({ certified, best }) => (certified ?? best) !== undefined)) return true;
    const isListening = reports.includes(undefined) && clock.monotonic() - startedAt < LISTEN_MS;
    return isListening ? undefined : false;
  };

  const agesAtStart = new Map<string, number>();
  /** By uid: the CID of the version that was replaced while this validator was away, until it selects another. */
  const outdated = new Map<string, string>();
  /**
   * For example, a server stops with version 200 and starts again when the charter names 400 as served. Then 200 must not answer.
   * A server that has been running all along keeps answering with 200 until it has loaded 400.
   */
  const isOutdated = (model: CharterModel, version: VersionId): boolean => {
    const { uid, certified } = model;
    if (outdated.has(uid) && outdated.get(uid) !== stored.served(model)?.cid.toString()) outdated.delete(uid);
    if (clock.monotonic() - startedAt < CHARTER_MS) {
      const ageAtStart = agesAtStart.get(uid) ?? options.certifiedAge(uid);
      agesAtStart.set(uid, ageAtStart);
      // One that has missed no version knows better than the charter, as when a pin has just been removed.
      if (ageAtStart < (certified?.age ?? 0) && isReplaced(model, version)) outdated.set(uid, version.cid);
    }
    return outdated.get(uid) === version.cid && isReplaced(model, version);
  };

  return {
    list: (uid) => stored.list(uid).map(idOf),
    retired: (uid) => retired(uid).map(idOf),
    served: (model) => {
      const version = stored.served(model);
      return version && idOf(version);
    },
    hasHadVersion,
    isOutdated,
    isWithdrawn: (uid, { cid, age }) => stored.isWithdrawn(uid, { cid: CID.parse(cid), age }),
    read: (cid, signal) => stored.read(CID.parse(cid), signal),
  };
}
