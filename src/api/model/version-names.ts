/** Finds the stored version that a user names by its number or its CID. Pure. */
import { isVersionNumber, type StoredVersionStatus } from './history.ts';
import type { ModelStatus, WrittenSpec } from './model.ts';

type Listing = Pick<ModelStatus, 'versions' | 'serving'> | undefined;

/** The entry of `status.versions` with this number or CID. */
export const findVersion = (status: Listing, name: string): StoredVersionStatus | undefined =>
  status?.versions?.find(({ cid, age }) => cid === name || String(age) === name);

/**
 * The CID of the stored version with this number. Any other name is returned as it is, also a number that is not stored. A pinned number keeps
 * its CID, since numbers are given again after a fleet has lost its volumes and its keys.
 */
export function resolveVersion(status: Listing, name: string): string {
  const pinned = status?.serving?.pinnedVersion;
  return pinned !== undefined && String(pinned.age) === name ? pinned.cid : (findVersion(status, name)?.cid ?? name);
}

/** The versions that a spec names in `serving.version` and `learning.resumeFrom`, each by its number or its CID. */
export const namedVersions = ({ serving, learning }: WrittenSpec): readonly string[] =>
  [serving?.version, learning.resumeFrom].flatMap((name) =>
    name === undefined || name === 'best' || name === 'latest' ? [] : [name],
  );

/** The spec with CIDs in place of the numbers of stored versions. */
export function withVersionCids<Spec extends WrittenSpec>(spec: Spec, status: Listing): Spec {
  if (!namedVersions(spec).some(isVersionNumber)) return spec;
  const { serving, learning } = spec;
  return {
    ...spec,
    ...(serving?.version && { serving: { ...serving, version: resolveVersion(status, serving.version) } }),
    ...(learning.resumeFrom && { learning: { ...learning, resumeFrom: resolveVersion(status, learning.resumeFrom) } }),
  };
}
