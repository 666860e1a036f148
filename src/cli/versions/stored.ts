/** What the status and the spec of a Model say about its stored versions. Pure. */
import {
  ANNOTATIONS,
  findVersion,
  type Model,
  resolveVersion,
  type StoredVersionStatus,
  shortCid,
  type VersionRole,
} from '../../api/index.ts';
import { defined } from '../../lib/base/index.ts';

/** Whether the operator lists versions. That of release 0.4.0 does not, and its validators keep no history. */
export const hasHistory = ({ status }: Model): boolean => status?.versions !== undefined;

/** The stored versions, newest first. Without a list in the status, these are the served, the best and the newest one. */
export function storedVersionsOf({ status = {} }: Model): readonly StoredVersionStatus[] {
  if (status.versions !== undefined) return status.versions;
  const { servedVersion: served, bestVersion: best, version } = status;
  const newest = version && { cid: version.cid, short: version.short, age: version.age, updates: version.age };
  const byRole = { served, best, newest };
  const known = Object.values(byRole).filter((one) => one !== undefined);
  return known
    .filter((one) => one === known.find(({ cid }) => cid === one.cid))
    .map((one) => ({
      ...one,
      roles: (['served', 'best', 'newest'] as const).filter((role) => byRole[role]?.cid === one.cid),
      ...defined({ certifiedAt: one.cid === version?.cid ? version.certifiedAt : undefined }),
    }))
    .sort((a, b) => b.age - a.age);
}

/** The stored version with this number or CID. */
export const storedVersionNamed = (model: Model, name: string): StoredVersionStatus | undefined =>
  findVersion({ versions: [...storedVersionsOf(model)] }, name);

const hasRole = ({ roles = [] }: StoredVersionStatus, role: VersionRole): boolean => roles.includes(role);

/** The version that answered before the present one. */
export function previousVersionOf(model: Model): StoredVersionStatus | undefined {
  const endOf = ({ servedUntil }: StoredVersionStatus): number => Date.parse(servedUntil ?? '') || 0;
  return storedVersionsOf(model)
    .filter((one) => hasRole(one, 'earlier') && !hasRole(one, 'served'))
    .toSorted((a, b) => endOf(b) - endOf(a))[0];
}

/** The version that answers unless another one is pinned, or the gate holds it back. */
export function candidateOf(model: Model): StoredVersionStatus | undefined {
  const { bestVersion, version } = model.status ?? {};
  const cid = (bestVersion ?? version)?.cid;
  return cid === undefined ? undefined : (storedVersionNamed(model, cid) ?? bestVersion);
}

/** The CID in `serving.version`, or a number there that names no stored version. */
export function pinOf({ spec, status }: Model): string | undefined {
  const { version = 'best' } = spec.serving ?? {};
  return version === 'best' || version === 'latest' ? undefined : resolveVersion(status, version);
}

/** Whether `murmur rollback` has set the pin. A pin that somebody has changed since is theirs. */
export const isRolledBack = (model: Model): boolean =>
  pinOf(model) !== undefined && model.metadata.annotations?.[ANNOTATIONS.rolledBackTo] === pinOf(model);

/** The number of a version for messages, or its short CID if it is not stored. */
export const numberOf = (model: Model, name: string): string =>
  String(storedVersionNamed(model, name)?.age ?? shortCid(name));
